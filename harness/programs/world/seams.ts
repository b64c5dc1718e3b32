/**
 * # Where Node is replaced
 *
 * All programs share one thread and Node's own modules. Only one program runs at a time, so a variable says whose
 * call it is. What is replaced lies below those modules, mostly in their bindings: sockets, HTTP, TLS, streams and
 * timers are Node's own code.
 */
import { createRequire } from 'node:module';
import { withOriginalFs } from './patches.ts';
import type { Program } from './program.ts';

/** Loads a module of Node, also an internal one. Many of them must not be loaded before their bindings are replaced. */
export const builtIn = <Exports>(name: string): Exports => load(name) as Exports;
const load = createRequire(import.meta.url);

export const { internalBinding } = builtIn<{
  internalBinding: <Binding>(name: string) => Binding;
}>('internal/test/binding');

/** A program may replace the global, and Node's own code accepts only these. */
export const NativePromise = Promise;

export const running: { program: Program | undefined } = { program: undefined };

/** For the work of the simulator, which uses the real disk. */
export function outside<Result>(work: () => Result): Result {
  const { program } = running;
  running.program = undefined;
  try {
    return work();
  } finally {
    running.program = program;
  }
}

/** What the thread has found out for all behaviours, by the question. */
const known = new Map<string, unknown>();

export function once<Result>(key: string, find: () => Result): Result {
  if (!known.has(key))
    known.set(
      key,
      outside(() => withOriginalFs(find)),
    );
  return known.get(key) as Result;
}

export interface Call<Self = unknown> {
  readonly program: Program;
  readonly self: Self;
  /** Calls the function that was replaced. */
  real(...args: readonly unknown[]): unknown;
}

/** Replaces a function or a class while a program runs, if this version of Node has it. */
export function replace<Args extends readonly unknown[], Self = unknown>(
  owner: object,
  name: string,
  instead: (call: Call<Self>, ...args: Args) => unknown,
): void {
  const original: unknown = Reflect.get(owner, name);
  if (typeof original !== 'function') return;
  const call = (self: Self, args: unknown[], real: Call['real']): unknown => {
    const { program } = running;
    return program ? instead({ program, self, real }, ...(args as unknown as Args)) : real(...args);
  };
  const value = new Proxy(original, {
    apply: (_, self, args) => call(self, args, (...all) => Reflect.apply(original, self, all)),
    construct: (_, args, type) =>
      call(undefined as Self, args, (...all) => Reflect.construct(original, all, type)) as object,
  });
  const enumerable = Object.getOwnPropertyDescriptor(owner, name)?.enumerable ?? true;
  outside(() =>
    Object.defineProperty(owner, name, { value, enumerable, writable: true, configurable: true }),
  );
}

const perProgramGetters = new WeakSet<object>();

export const isPerProgram = (getter: object): boolean => perProgramGetters.has(getter);

/** Gives each program its own value of a property, which is made when it is first read. */
export function perProgram(owner: object, name: string, make: (program: Program) => unknown): void {
  const original = Object.getOwnPropertyDescriptor(owner, name);
  const values = new WeakMap<Program, unknown>();
  let shared: unknown = original?.value;
  const get = (): unknown => {
    const { program } = running;
    if (program === undefined) return original?.get?.call(owner) ?? shared;
    if (!values.has(program)) values.set(program, make(program));
    return values.get(program);
  };
  perProgramGetters.add(get);
  Object.defineProperty(owner, name, {
    configurable: true,
    enumerable: original?.enumerable ?? true,
    get,
    set(value) {
      if (running.program === undefined) shared = value;
      else values.set(running.program, value);
    },
  });
}

/** The first call of one of these functions is refused, by its name. */
export function refuseCalls(owner: object, prefix: string, names: readonly string[]): void {
  for (const name of names) replace(owner, name, ({ program }) => program.cannot(prefix + name));
}

/** The number that libuv has for an error such as `ECONNRESET`. */
export const errno = (code: string): number => uv[`UV_${code}`] as number;
const uv = internalBinding<Record<string, number>>('uv');

/**
 * # Native modules
 *
 * A native module is loaded once, and its state is shared by all programs. Its functions are wrapped. One that starts
 * asynchronous work must report the result by a promise or by its last argument, once. The world holds that result back.
 */
import { createHook } from 'node:async_hooks';
import { basename, dirname, resolve } from 'node:path';
import { isPromise } from 'node:util/types';
import { abandonWorld, requireProcess, sendPosition } from './answer.ts';
import { framesOf } from './compile.ts';
import { beginJob, deliverLater } from './nativeJob.ts';
import type { Program } from './program.ts';
import { builtIn, internalBinding, once, outside, replace, running } from './seams.ts';
import { isBetterSqlite, simulateBetterSqlite, simulateNodeSqlite } from './sqlite.ts';

type Exports = Record<string, unknown>;
type Callable = (...args: unknown[]) => unknown;

/** Databases that would open real files. */
const STORAGE = /[\\/](?:sqlite3|@?libsql|@?duckdb|leveldown|classic-level|rocksdb|@?lmdb)[\\/]/;

/** These draw salts and keys from the operating system. */
const UNSEEDED = /[\\/]@node-rs[\\/]/;

/** A stack is slow to capture, so later calls in the same step are recorded without one. */
const MAX_STACKS = 20;

/** What Node itself calls asynchronous work has these names. Any other is that of a native module's thread. */
const { Providers } = internalBinding<{ Providers: object }>('async_wrap');
const OF_NODE = /^(?:Timeout|Immediate|TickObject|Microtask)$/;

/** The call of a wrapped function that is running, and the name of the asynchronous work that it has started. */
let current: { work?: string } | undefined;

const refuse = (what: string): never =>
  abandonWorld([`It uses ${what}. Turn that off in the test, or replace the package.`]);

const asyncWork = createHook({
  init(_id, type, _trigger, resource) {
    const { program } = running;
    if (!program || type in Providers || OF_NODE.test(type) || 'runInAsyncScope' in resource)
      return;
    if (current !== undefined) current.work = type;
    else {
      recordCall(program, 'a method');
      refuse(`a thread of a native module, for ${type}`);
    }
  },
});

const latest: { step?: unknown; calls: number; name?: string } = { calls: 0 };

/** For the report of a crash. */
function recordCall({ world, machine }: Program, name: string): void {
  if (latest.step !== world.step) Object.assign(latest, { step: world.step, calls: 0 });
  if (latest.calls++ > MAX_STACKS && latest.name === name) return;
  latest.name = name;
  const { folder } = world.order;
  const stack = latest.calls > MAX_STACKS ? '' : new Error().stack;
  const frames = once(`frames ${folder} ${stack}`, () => framesOf({ stack }, folder));
  sendPosition(machine.index, [`Its latest call of native code was ${name}.`, ...frames]);
}

function call(program: Program, name: string, real: Callable, args: readonly unknown[]): unknown {
  const [outer, own]: [typeof current, NonNullable<typeof current>] = [current, {}];
  let intercept: ((deliver: () => void) => void) | undefined;
  const last = args.at(-1);
  const apply = (callback: Callable, self: unknown, results: unknown[]): unknown =>
    intercept ? intercept(() => callback.apply(self, results)) : callback.apply(self, results);
  const hasCallback = typeof last === 'function';
  const unexpected = (): never =>
    refuse(`${name}, which calls back from a thread, for ${own.work}`);
  recordCall(program, name);
  current = own;
  try {
    const result = real(...(hasCallback ? args.with(-1, new Proxy(last, { apply })) : args));
    if (own.work === undefined) return result;
    intercept = unexpected;
    if (isPromise(result)) return deliverLater(program, result);
    if (!hasCallback) refuse(`a thread of a native module, for ${own.work}`);
    const complete = beginJob(program);
    intercept = (deliver) => {
      intercept = unexpected;
      complete(deliver);
    };
    return result;
  } finally {
    current = outer;
  }
}

/** Wraps a function, or the functions of a namespace or a class as far as they can be changed. */
function wrap(value: unknown, name: string, file: string, seen = new Set<unknown>()): unknown {
  const isNamespace = Object(value) === value && Object.getPrototypeOf(value) === Object.prototype;
  if (typeof value !== 'function' && !isNamespace) return value;
  const owner = value as object;
  const properties: PropertyDescriptorMap = seen.has(owner)
    ? {}
    : Object.getOwnPropertyDescriptors(owner);
  seen.add(owner);
  for (const [key, property] of Object.entries(properties)) {
    if (key === 'constructor' || !('value' in property)) continue;
    const wrapped = wrap(property.value, key, file, seen);
    if (wrapped !== property.value) Reflect.defineProperty(owner, key, { value: wrapped });
  }
  if (isNamespace) return value;
  const label = `${name} of ${basename(file)}`;
  return new Proxy(value as Callable, {
    apply(original, self, args) {
      const real: Callable = (...all) => Reflect.apply(original, self, all);
      return running.program ? call(running.program, label, real, args) : real(...args);
    },
  });
}

export function loadNative(program: Program, file: string): Exports {
  if (STORAGE.test(dirname(file).replace(/.*node_modules/, '')))
    program.cannot(`${basename(file)}, a native database that would change real files`);
  requireProcess();
  if (UNSEEDED.test(file)) program.world.hasSecrets = true;
  recordCall(program, `the loading of ${basename(file)}`);
  const exports = once(`native ${file}`, () => {
    const own = builtIn<Exports>(file);
    return isBetterSqlite(own) ? own : (wrap(own, 'the export', file) as Exports);
  });
  if (isBetterSqlite(exports)) return simulateBetterSqlite(program, exports);
  outside(() => asyncWork.enable());
  return exports;
}

export function simulateNativeModules(): void {
  replace(process, 'dlopen', ({ program }, module: { exports: unknown }, file: string) => {
    module.exports = loadNative(program, resolve(file));
  });
  simulateNodeSqlite();
}

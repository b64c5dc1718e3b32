/**
 * # Native modules
 *
 * A native module is loaded once, and all programs share its state. Its functions are wrapped. A function that starts
 * asynchronous work must report the result once, through a promise or a callback in its last argument. The world
 * delivers that result in a later step.
 */

import { createHook } from 'node:async_hooks';
import { basename, dirname, resolve } from 'node:path';
import { isPromise } from 'node:util/types';
import { asSimulator, computeOnce } from '../core/caller.ts';
import { abortWorld, requireChildProcess, sendCrashContext } from '../core/reply.ts';
import { builtIn, internalBinding, replace, running } from '../core/seams.ts';
import type { SimProgram } from '../core/simProgram.ts';
import { framesOf } from '../loading/compile.ts';
import { isPrismaEngine, prismaLibraryOf } from '../packages/prismaEngine.ts';
import { beginJob, deliverLater } from './nativeJob.ts';
import { isBetterSqlite, simulateBetterSqlite, simulateNodeSqlite } from './sqlite.ts';

type Exports = Record<string, unknown>;
type Callable = (...args: unknown[]) => unknown;

/** Databases that would open real files. */
const STORAGE_PACKAGES =
  /[\\/](?:sqlite3|@?libsql|@?duckdb|leveldown|classic-level|rocksdb|@?lmdb)[\\/]/;

/** These packages get random salts and keys from the operating system. */
const UNSEEDED_PACKAGES = /[\\/]@node-rs[\\/]/;

/** A stack is slow to capture, so later calls in the same step are recorded without one. */
const MAX_STACKS = 20;

/** The types of Node's own asynchronous resources. Any other type belongs to a native module's thread. */
const { Providers } = internalBinding<{ Providers: object }>('async_wrap');
const NODE_RESOURCE_TYPES = /^(?:Timeout|Immediate|TickObject|Microtask)$/;

/** The call of a wrapped function that is running, and the name of the asynchronous work that it has started. */
let currentCall: { work?: string } | undefined;

const abortUnsupported = (feature: string): never =>
  abortWorld([`It uses ${feature}. Turn that off in the test, or replace the package.`]);

const asyncWorkHook = createHook({
  init(_id, type, _trigger, resource) {
    const { program } = running;
    if (
      !program
      || type in Providers
      || NODE_RESOURCE_TYPES.test(type)
      || 'runInAsyncScope' in resource
    )
      return;
    if (currentCall !== undefined) currentCall.work = type;
    else {
      recordCall(program, 'a method');
      abortUnsupported(`a thread of a native module, for ${type}`);
    }
  },
});

const lastCall: { step?: unknown; calls: number; name?: string } = { calls: 0 };

/** Records a native call, for crash reports. */
function recordCall({ world, machine }: SimProgram, name: string): void {
  if (lastCall.step !== world.step) Object.assign(lastCall, { step: world.step, calls: 0 });
  if (lastCall.calls++ > MAX_STACKS && lastCall.name === name) return;
  lastCall.name = name;
  const { folder } = world.config;
  const stack = lastCall.calls > MAX_STACKS ? '' : new Error().stack;
  const frames = computeOnce(`frames ${folder} ${stack}`, () => framesOf({ stack }, folder));
  sendCrashContext(machine.index, [`Its latest call of native code was ${name}.`, ...frames]);
}

function callNative(
  program: SimProgram,
  name: string,
  real: Callable,
  args: readonly unknown[],
): unknown {
  const outerCall: typeof currentCall = currentCall;
  const thisCall: NonNullable<typeof currentCall> = {};
  let intercept: ((deliver: () => void) => void) | undefined;
  const last = args.at(-1);
  const apply = (callback: Callable, self: unknown, results: unknown[]): unknown =>
    intercept ? intercept(() => callback.apply(self, results)) : callback.apply(self, results);
  const hasCallback = typeof last === 'function';
  const onUnexpectedCallback = (): never =>
    abortUnsupported(`${name}, which calls back from a thread, for ${thisCall.work}`);
  recordCall(program, name);
  currentCall = thisCall;
  try {
    const result = real(...(hasCallback ? args.with(-1, new Proxy(last, { apply })) : args));
    if (thisCall.work === undefined) return result;
    intercept = onUnexpectedCallback;
    if (isPromise(result)) return deliverLater(program, result);
    if (!hasCallback) abortUnsupported(`a thread of a native module, for ${thisCall.work}`);
    const complete = beginJob(program);
    intercept = (deliver) => {
      intercept = onUnexpectedCallback;
      complete(deliver);
    };
    return result;
  } finally {
    currentCall = outerCall;
  }
}

/** Wraps a function, or those functions of a namespace or a class that can be redefined. */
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
      return running.program ? callNative(running.program, label, real, args) : real(...args);
    },
  });
}

export function loadNative(program: SimProgram, file: string): Exports {
  if (isPrismaEngine(file)) return prismaLibraryOf(program);
  if (STORAGE_PACKAGES.test(dirname(file).replace(/.*node_modules/, '')))
    program.rejectUnsupported(`${basename(file)}, a native database that would change real files`);
  requireChildProcess();
  if (UNSEEDED_PACKAGES.test(file)) program.world.hasSecrets = true;
  recordCall(program, `the loading of ${basename(file)}`);
  const exports = computeOnce(`native ${file}`, () => {
    const addon = builtIn<Exports>(file);
    return isBetterSqlite(addon) ? addon : (wrap(addon, 'the export', file) as Exports);
  });
  if (isBetterSqlite(exports)) return simulateBetterSqlite(program, exports);
  asSimulator(() => asyncWorkHook.enable());
  return exports;
}

export function simulateNativeModules(): void {
  replace(process, 'dlopen', ({ program }, module: { exports: unknown }, file: string) => {
    module.exports = loadNative(program, resolve(file));
  });
  simulateNodeSqlite();
}

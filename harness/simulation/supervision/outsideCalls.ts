/**
 * # Functions that hosts must not call
 *
 * A host is a synchronous function of its state, its clock and the packets that it receives. The process's timers,
 * clocks and random numbers would make it nondeterministic, or cause effects that no checker sees. These functions
 * therefore throw when a host calls them. Other code is unaffected.
 *
 * They are patched at the first host call in a turn of the event loop, and restored at the end of that turn. A turn has
 * thousands of steps, and patching for each would cost more than the step itself.
 */
import crypto from 'node:crypto';
import { syncBuiltinESMExports } from 'node:module';
import timers from 'node:timers';
import promisedTimers from 'node:timers/promises';
import { promiseHooks } from 'node:v8';
import type { CallObserver } from '../../../impl/framework/runningHost.ts';
import { HandlerError } from '../../../protocol/framework/described/handlerArguments.ts';

const TIMER_HINT = 'set a timer with `set`, and add its handler to `timers`';
const SYNC_HINT = 'do the work synchronously, or set a timer with `set`';
const CLOCK_HINT = 'read `now`';
const RANDOM_HINT = 'use `choose` instead';
const NETWORK_HINT = '`send` a message to a host that models the remote service';

const TIMERS = ['setTimeout', 'setInterval', 'setImmediate'];
const RANDOM = ['randomUUID', 'getRandomValues'];

let globals = globalThis;

/** Sets the global object whose functions are patched: that of the realm in which the hosts' code runs. */
export function setHostGlobals(hostGlobals: typeof globalThis): void {
  if (hostGlobals !== globals) endOutsideCalls();
  globals = hostGlobals;
}

/** Rows of [owner object, prefix in messages, function names, hint]. */
const forbiddenFunctions = (): readonly (readonly [
  object,
  string,
  readonly string[],
  string,
])[] => [
  [globals, '', TIMERS, TIMER_HINT],
  [timers, '', TIMERS, TIMER_HINT],
  [promisedTimers, '', TIMERS, TIMER_HINT],
  [globals, '', ['queueMicrotask'], SYNC_HINT],
  [globals.process, 'process.', ['nextTick'], SYNC_HINT],
  [globals, '', ['fetch'], NETWORK_HINT],
  [globals.Date, 'Date.', ['now'], CLOCK_HINT],
  [globals, 'new ', ['Date'], CLOCK_HINT],
  [globals.performance, 'performance.', ['now'], CLOCK_HINT],
  [globals.process.hrtime, 'process.hrtime.', ['bigint'], CLOCK_HINT],
  [globals.process, 'process.', ['hrtime', 'uptime'], CLOCK_HINT],
  [globals.Math, 'Math.', ['random'], RANDOM_HINT],
  [globals.crypto, 'crypto.', RANDOM, RANDOM_HINT],
  [crypto, 'crypto.', [...RANDOM, 'randomInt', 'randomBytes', 'randomFillSync'], RANDOM_HINT],
];

const PROMISE_MESSAGE =
  'it makes a promise, or calls something `async`; a handler returns nothing, not even a promise, and does all its work '
  + 'synchronously: to act later, set a timer with `set`';

/** A forbidden call, whose location is in the stack. */
export class OutsideCallError extends HandlerError {
  /** The function's name, or `undefined` if the host made a promise. */
  readonly callee: string | undefined;
  readonly kind: 'clock' | 'random' | 'async';

  constructor(callee?: string, hint?: string) {
    super(callee === undefined ? PROMISE_MESSAGE : `it must not call \`${callee}\`: ${hint}`);
    this.callee = callee;
    this.kind = hint === CLOCK_HINT ? 'clock' : hint === RANDOM_HINT ? 'random' : 'async';
  }
}

let isInHost = false;
/** The first forbidden call of the current host. Recorded because the host may catch the error. */
let violation: OutsideCallError | undefined;
let promises: Promise<unknown>[] = [];
let restoreAll: (() => void) | undefined;

/** Forbids these calls between `begin` and `end`. */
export const outsideCalls: CallObserver = {
  begin() {
    restoreAll ??= replaceAll();
    isInHost = true;
  },
  end() {
    isInHost = false;
    if (violation === undefined && promises.length === 0) return;
    const error = violation ?? new OutsideCallError();
    // Avoids unhandled rejections: the step has failed already.
    for (const promise of promises) promise.catch(() => {});
    reset();
    throw error;
  },
};

function reset(): void {
  isInHost = false;
  violation = undefined;
  promises = [];
}

/** Restores all functions immediately. Also needed if a host was terminated in the middle of a call. */
export function endOutsideCalls(): void {
  reset();
  restoreAll?.();
  restoreAll = undefined;
}

function replaceAll(): () => void {
  const realQueueMicrotask = queueMicrotask;
  const undo = forbiddenFunctions().flatMap(([owner, prefix, names, hint]) =>
    names.map((name) => replace(owner, name, prefix, hint)),
  );
  undo.push(
    promiseHooks.onInit((promise) => void (isInHost && promises.push(promise))) as () => void,
  );
  syncBuiltinESMExports();
  realQueueMicrotask(endOutsideCalls);
  return () => {
    for (const restore of undo) restore();
    syncBuiltinESMExports();
  };
}

/** Wraps a function so that hosts cannot call it. Returns a function that restores it. */
function replace(owner: object, name: string, prefix: string, hint: string): () => void {
  const real: unknown = Reflect.get(owner, name);
  if (typeof real !== 'function') return () => {};
  const throwIfInHost = (): void => {
    if (!isInHost || isCalledByNode(new Error().stack)) return;
    violation ??= new OutsideCallError(prefix + name, hint);
    throw violation;
  };
  const guarded = new Proxy(real, {
    apply(target, self, args) {
      throwIfInHost();
      return Reflect.apply(target, self, args);
    },
    construct(target, args, type) {
      // `new Date(value)` does not read the clock.
      if (args.length === 0) throwIfInHost();
      return Reflect.construct(target, args, type);
    },
  });
  const descriptor = Reflect.getOwnPropertyDescriptor(owner, name);
  const attributes = {
    configurable: true,
    enumerable: descriptor?.enumerable ?? false,
    writable: true,
  };
  Reflect.defineProperty(owner, name, { ...attributes, value: guarded });
  return () => {
    // Other code may have replaced it meanwhile.
    if (Reflect.get(owner, name) !== guarded) return;
    if (descriptor === undefined) Reflect.deleteProperty(owner, name);
    else Reflect.defineProperty(owner, name, descriptor);
  };
}

/**
 * True if Node itself is the caller, as in `console.log`. The caller's frame follows the header, the check and the
 * proxy trap.
 */
const isCalledByNode = (stack = ''): boolean => /[ (]node:/.test(stack.split('\n')[3] ?? '');

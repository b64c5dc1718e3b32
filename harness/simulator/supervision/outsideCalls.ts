/**
 * # Functions that hosts must not call
 *
 * A host is a synchronous function of its state, its clock and the packets that it receives. The process's timers,
 * clocks and random numbers would make it nondeterministic, or cause effects that no checker sees. These functions
 * therefore throw when a host calls them. Other code is unaffected. For a user's class that is passed to
 * `defineServer`, most are simulated instead; see {@link simulateOutsideCalls}.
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
import { TEMPORAL_CLOCKS, temporalNowOf } from '../temporalNow.ts';

const TIMER_HINT = 'set a timer with `set`, and add its handler to `timers`';
const SYNC_HINT = 'do the work synchronously, or set a timer with `set`';
const CLOCK_HINT = 'read `now`';
const RANDOM_HINT = 'use `choose` instead';
const LOCALE_HINT = 'pass a locale';
const NETWORK_HINT = '`send` a message to a host that models the remote service';

const TIMERS = ['setTimeout', 'setInterval', 'setImmediate'];
const DEFERRING = ['nextTick', 'setImmediate'];
/** The arguments that select the default locale, as strings. The second is an empty list. */
const DEFAULT_LOCALES = ['undefined', '', 'default'];
const RANDOM = ['randomUUID', 'getRandomValues'];
const NODE_RANDOM = ['randomUUIDv7', 'randomInt', 'randomBytes', 'randomFillSync'];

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
  [temporalNowOf(globals), 'Temporal.Now.', TEMPORAL_CLOCKS, CLOCK_HINT],
  [globals.performance, 'performance.', ['now'], CLOCK_HINT],
  [globals.process.hrtime, 'process.hrtime.', ['bigint'], CLOCK_HINT],
  [globals.process, 'process.', ['hrtime', 'uptime'], CLOCK_HINT],
  [globals.Math, 'Math.', ['random'], RANDOM_HINT],
  [globals.crypto, 'crypto.', RANDOM, RANDOM_HINT],
  [crypto, 'crypto.', [...RANDOM, ...NODE_RANDOM], RANDOM_HINT],
];

/** These use the default locale unless they are given one. They are patched only for {@link simulateOutsideCalls}. */
const localeFunctions = (): ReturnType<typeof forbiddenFunctions> => [
  [String.prototype, '', ['localeCompare', 'toLocaleLowerCase', 'toLocaleUpperCase'], LOCALE_HINT],
  [Date.prototype, '', ['toLocaleString', 'toLocaleDateString', 'toLocaleTimeString'], LOCALE_HINT],
  [Number.prototype, '', ['toLocaleString'], LOCALE_HINT],
  [BigInt.prototype, '', ['toLocaleString'], LOCALE_HINT],
  [
    Intl,
    'Intl.',
    ['Collator', 'NumberFormat', 'DateTimeFormat', 'ListFormat', 'DurationFormat'],
    LOCALE_HINT,
  ],
  ...Object.values(Object.getOwnPropertyDescriptors(globalThis.Temporal ?? {}))
    .flatMap(({ value }): object => value.prototype ?? [])
    .map((prototype) => [prototype, '', ['toLocaleString'], LOCALE_HINT] as const),
];

export interface OutsideCall {
  readonly kind: OutsideCallError['kind'] | 'locale';
  readonly callee: string;
  readonly args: readonly unknown[];
  /** Calls the real function. */
  invoke(args: readonly unknown[], locale?: string): unknown;
}

const kindOf = (hint?: string): OutsideCallError['kind'] =>
  hint === CLOCK_HINT ? 'clock' : hint === RANDOM_HINT ? 'random' : 'async';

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
    this.kind = kindOf(hint);
  }
}

let isInHost = false;
/** The first forbidden call of the current host. Recorded because the host may catch the error. */
let violation: OutsideCallError | undefined;
let promises: Promise<unknown>[] = [];
let restoreAll: (() => void) | undefined;
let restoreLocales: readonly (() => void)[] | undefined;
let simulator: ((call: OutsideCall) => unknown) | undefined;

/** Until `outsideCalls.end`, `simulate` handles clocks, random numbers, the locale, `nextTick` and `setImmediate`. */
export function simulateOutsideCalls(simulate: (call: OutsideCall) => unknown): void {
  restoreLocales ??= replaceEach(localeFunctions());
  simulator = simulate;
}

/** Forbids these calls between `begin` and `end`. */
export const outsideCalls: CallObserver = {
  begin() {
    restoreAll ??= replaceAll();
    isInHost = true;
  },
  end() {
    isInHost = false;
    simulator = undefined;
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
  simulator = undefined;
  violation = undefined;
  promises = [];
}

/** Restores all functions immediately. Also needed if a host was terminated in the middle of a call. */
export function endOutsideCalls(): void {
  reset();
  restoreAll?.();
  restoreAll = undefined;
  for (const restore of restoreLocales ?? []) restore();
  restoreLocales = undefined;
}

const replaceEach = (rows: ReturnType<typeof forbiddenFunctions>): (() => void)[] =>
  rows.flatMap(([owner, prefix, names, hint]) =>
    names.map((name) => replace(owner, name, prefix, hint)),
  );

function replaceAll(): () => void {
  const realQueueMicrotask = queueMicrotask;
  const undo = replaceEach(forbiddenFunctions());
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
  const callee = prefix + name;
  const kind = hint === LOCALE_HINT ? 'locale' : kindOf(hint);
  /**
   * If false, a stack trace decides whether Node itself is the caller, and then gets the real function. That is slow,
   * and loggers defer a callback for each line. So after the first simulated call, the caller is no longer checked.
   */
  let simulatesAllCallers = kind !== 'async';
  const intercept = (args: unknown[], invoke: (args: readonly unknown[]) => unknown): unknown => {
    if (!isInHost) return invoke(args);
    if (kind === 'locale') {
      const index = name === 'localeCompare' ? 1 : 0;
      if (!simulator || !DEFAULT_LOCALES.includes(String(args[index]))) return invoke(args);
      return simulator({
        kind,
        callee,
        args,
        invoke: (_, locale) => invoke(Object.assign(args, { [index]: locale })),
      });
    }
    const hasCallback = args.some((arg) => typeof arg === 'function');
    const isSimulated = kind === 'async' ? hasCallback && DEFERRING.includes(name) : !hasCallback;
    const simulate = isSimulated ? simulator : undefined;
    if (!(simulate && simulatesAllCallers) && isCalledByNode(new Error().stack))
      return invoke(args);
    if (simulate) {
      simulatesAllCallers = true;
      return simulate({ kind, callee, args, invoke });
    }
    violation ??= new OutsideCallError(callee, hint);
    throw violation;
  };
  const guarded = new Proxy(real, {
    apply: (target, self, args) => intercept(args, (each) => Reflect.apply(target, self, each)),
    construct(target, args, type) {
      // `new Date(value)` does not read the clock.
      if (kind !== 'locale' && args.length > 0) return Reflect.construct(target, args, type);
      return intercept(args, (each) => Reflect.construct(target, each, type)) as object;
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
 * True if Node itself is the caller, as in `console.log`. The caller is the stack's fourth line: it follows the
 * error's message, `intercept` and the proxy trap.
 */
const isCalledByNode = (stack = ''): boolean => /[ (]node:/.test(stack.split('\n')[3] ?? '');

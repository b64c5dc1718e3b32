/**
 * # Timers and clocks
 *
 * Every timer of Node is appended to a list, also those inside it, such as the timeouts of sockets. Here it becomes an
 * event of the world instead. When it is due, Node's own code runs it.
 */
import { setTimeout } from 'node:timers';
import type { Handle, Program } from './program.ts';
import { builtIn, internalBinding, outside, perProgram, replace, running } from './seams.ts';
import type { Event } from './world.ts';

interface Linked {
  _idleNext?: Linked;
  _idlePrev?: Linked;
}

interface Timer extends Linked, Handle {
  readonly _idleTimeout: number;
}

interface Timers {
  readonly Timeout: { readonly prototype: Handle };
  readonly timerListMap: Record<number, Linked | undefined>;
  readonly timerListQueue: { insert(list: Linked): void };
  getTimerCallbacks(runTicks: () => void): { processTimers(now: number): void };
}

export function simulateClocks(): void {
  simulateTimers();
  const RealDate = Date;
  const now = (): number => running.program?.now() ?? realNow();
  const realNow = Date.now;
  Date.now = now;
  globalThis.Date = new Proxy(RealDate, {
    apply: () => new RealDate(now()).toString(),
    construct: (_, args, type) =>
      Reflect.construct(RealDate, args.length > 0 ? args : [now()], type),
  });
  RealDate.prototype.constructor = Date;
  simulateFormats(now);
  replace(performance, 'now', ({ program }) => program.uptime());
  perProgram(performance, 'timeOrigin', (program) => program.now() - Math.floor(program.uptime()));
  replace(process, 'uptime', ({ program }) => program.uptime() / 1_000);
  const nanoseconds = (program: Program): number => Math.round(program.uptime() * 1e6) + 1e9;
  replace(process.hrtime, 'bigint', ({ program }) => BigInt(nanoseconds(program)));
  replace(process, 'hrtime', ({ program }, [seconds, rest]: readonly [number, number] = [0, 0]) => {
    const passed = nanoseconds(program) - seconds * 1e9 - rest;
    return [Math.floor(passed / 1e9), passed % 1e9];
  });
  // The garbage collector may cancel the timer of Node's own.
  replace(AbortSignal, 'timeout', ({ real }, delay: number) => {
    outside(() => real(delay));
    const controller = new AbortController();
    const reason = new DOMException('The operation was aborted due to timeout', 'TimeoutError');
    setTimeout(() => controller.abort(reason), delay).unref();
    return controller.signal;
  });
  const http = builtIn<object>('internal/http');
  replace(http, 'utcDate', () => new Date().toUTCString());
  replace(http, 'utcDateHeader', () => `Date: ${new Date().toUTCString()}\r\n`);
}

/** Without a date, these format the time of the real clock. */
function simulateFormats(now: () => number): void {
  const { prototype } = Intl.DateTimeFormat;
  const get = Object.getOwnPropertyDescriptor(prototype, 'format')?.get;
  Object.defineProperty(prototype, 'format', {
    get() {
      const format = get?.call(this);
      return (date: unknown = now()) => format(date);
    },
  });
  replace(prototype, 'formatToParts', ({ real }, date: unknown = now()) => real(date));
}

/** Node keeps its lists by their duration, and no timer has this one. */
const DUE = -1;

function simulateTimers(): void {
  const lists =
    builtIn<Record<'append' | 'remove', (...items: Linked[]) => void>>('internal/linkedlist');
  const { timerListMap, timerListQueue, getTimerCallbacks, Timeout } =
    builtIn<Timers>('internal/timers');
  const { processTimers } = getTimerCallbacks(() => {});
  const { append, remove } = lists;
  const events = new WeakMap<Linked, Event>();
  /** The one list that ever has a timer: the one that is due. */
  const due = { expiry: -1, id: 0, msecs: DUE } as Linked;
  due._idleNext = due._idlePrev = due;

  const cancel = (timer: Linked): void => {
    const event = events.get(timer);
    if (event === undefined) return;
    event.run = undefined;
    events.delete(timer);
    event.program?.handles.delete(timer as Timer);
  };
  lists.remove = (timer) => {
    cancel(timer);
    remove(timer);
  };
  lists.append = (_, item) => {
    const [{ program }, timer] = [running, item as Timer];
    cancel(timer);
    if (program === undefined) return;
    timer._idleNext = timer._idlePrev = timer;
    // The deprecated `timers.active` of Node 20 and 22 makes a timer of any object.
    if (!('hasRef' in item))
      Object.defineProperty(item, 'hasRef', { value: Timeout.prototype.hasRef });
    program.handles.add(timer);
    const run = (): void => {
      if (timerListMap[DUE] === undefined) timerListQueue.insert(due);
      timerListMap[DUE] = due;
      append(due, timer);
      processTimers(Number.MAX_SAFE_INTEGER);
    };
    events.set(timer, program.loop.setTimer(Math.trunc(timer._idleTimeout), run));
  };
  Object.assign(internalBinding<object>('timers'), {
    getLibuvNow: () => Math.floor(running.program?.uptime() ?? 0),
    scheduleTimer() {},
    toggleTimerRef() {},
  });
}

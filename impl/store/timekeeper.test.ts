import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { systemTimers } from '../framework/timers.ts';
import { StoreTime } from './machine/storeTime.ts';
import { Timekeeper } from './timekeeper.ts';

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

/** A server whose ticks are executed after a millisecond. */
function server(time = new StoreTime()) {
  const state = {
    time,
    leads: true,
    isLeaderGone: false,
    isAwaited: false,
    ticks: 0,
    noOps: 0,
    expiredAt: undefined,
  };
  const requests = {
    isBusy: false,
    send: () => state.noOps++,
    submit(tick, done) {
      requests.isBusy = true;
      state.ticks++;
      setTimeout(() => {
        const isApplied = time.tick(tick);
        const due = time.dueAfter(tick);
        if (due !== undefined) {
          state.expiredAt = performance.now();
          for (const table of [time, time.deadlines]) table.set(due, undefined);
        }
        requests.isBusy = false;
        done(isApplied);
      }, 1);
    },
  };
  const context = {
    store: () => ({ time }),
    leads: () => state.leads,
    isLeaderGone: () => state.isLeaderGone,
    isAwaited: () => state.isAwaited,
    beforeTick: vi.fn(),
  };
  const keeper = new Timekeeper(requests, context, systemTimers);
  const expire = (key, ttl) => {
    time.set(key, time.next(ttl));
    keeper.check();
    return performance.now() + ttl;
  };
  /** The key's timer is far longer, as after the store was down. */
  const expireAt = (key, inMs) => {
    time.deadlines.set(key, Date.now() + inMs);
    expire(key, 1e9);
    return performance.now() + inMs;
  };
  return Object.assign(state, { keeper, context, expire, expireAt });
}

test('a store without timers gets no ticks', () => {
  const leader = server();
  leader.keeper.check();
  leader.keeper.beforeWrite();
  vi.advanceTimersByTime(5_000);
  expect(leader.ticks).toBe(0);
});

test('a key expires just after its time to live, however long, with one tick per second', () => {
  const leader = server();
  leader.expire('other', 1e9);
  vi.advanceTimersByTime(700);
  const due = leader.expire('k', 600_000);
  vi.advanceTimersByTime(601_000);
  expect(leader.expiredAt - due).toBeGreaterThan(0);
  expect(leader.expiredAt - due).toBeLessThan(50);
  expect(leader.ticks).toBeLessThan(610);
});

test('a write is preceded by a tick', () => {
  const leader = server();
  leader.expire('k', 5_000);
  vi.advanceTimersByTime(720);
  leader.keeper.beforeWrite();
  vi.advanceTimersByTime(1);
  expect(leader.time.left('k')).toBe(4_300);
});

test('time without a leader does not count', () => {
  const leader = server();
  leader.leads = false;
  const due = leader.expire('k', 1_000);
  vi.advanceTimersByTime(3_000);
  leader.leads = true;
  leader.keeper.check();
  vi.advanceTimersByTime(2_000);
  expect(leader.expiredAt - due).toBeGreaterThan(3_000);
});

test('a server resynchronises its clock after a stale tick', () => {
  const leader = server();
  leader.expire('other', 1e9);
  vi.advanceTimersByTime(1_020);
  // Another leader has a slower clock, and starts a timer before the tick of this one is executed.
  leader.time.set('k', leader.time.next(2_000));
  leader.time.tick({ from: 20, to: 21, seen: 2 });
  const due = performance.now() + 2_000;
  vi.advanceTimersByTime(3_000);
  expect(leader.expiredAt).toBeGreaterThan(due);
});

test('a follower sends a no-op when ticks stop, or immediately when the leader has exited', () => {
  const follower = server();
  follower.leads = false;
  follower.expire('k', 1_000);
  vi.advanceTimersByTime(1_900);
  expect(follower.noOps).toBe(0);
  follower.isLeaderGone = true;
  follower.keeper.check();
  follower.keeper.check();
  expect(follower.noOps).toBe(1);
  vi.advanceTimersByTime(2_000);
  expect([follower.noOps, follower.ticks]).toEqual([2, 0]);
});

test('writes cause at most one tick in 20 ms, and none at a follower', () => {
  const state = server();
  state.expire('k', 5_000);
  const writeFor = (ms) => {
    for (let time = 0; time < ms; time++) {
      for (const _ of [1, 2]) state.keeper.beforeWrite();
      vi.advanceTimersByTime(1);
    }
  };
  writeFor(90);
  vi.advanceTimersByTime(500);
  state.leads = false;
  state.keeper.check();
  writeFor(90);
  state.keeper.close();
  expect([state.ticks, vi.getTimerCount()]).toEqual([4, 0]);
});

test('keys that one tick leaves over expire without a pause', () => {
  const leader = server();
  const [due] = [...'abc'].map((key) => leader.expire(key, 100));
  vi.advanceTimersByTime(1_000);
  // The timers start after 20 ms, a key outlives its deadline, and each tick takes a millisecond.
  expect(leader.expiredAt - due).toBe(20 + 1 + 3);
});

test('keys expire just after their deadline, without a pause between ticks', () => {
  const leader = server();
  const [due] = [...'abc'].map((key) => leader.expireAt(key, 2_500));
  vi.advanceTimersByTime(5_000);
  expect([leader.expiredAt - due, leader.ticks]).toEqual([1 + 3, 3 + 3]);
  expect(leader.context.beforeTick).toHaveBeenCalledTimes(leader.ticks);
});

test.for([
  [false, 1_020 + 1],
  [true, 500 + 1],
])('after the wall clock jumps past a deadline, a request waits: %s', ([isAwaited, ms]) => {
  const leader = server();
  const start = performance.now();
  leader.expireAt('k', 60_000);
  vi.advanceTimersByTime(500);
  vi.setSystemTime(Date.now() + 60_000);
  leader.isAwaited = isAwaited;
  if (isAwaited) leader.keeper.check();
  vi.advanceTimersByTime(2_000);
  expect(leader.expiredAt - start).toBe(ms);
});

test('a wall clock that is set back postpones a deadline, and causes no further ticks', () => {
  const leader = server();
  leader.expireAt('k', 2_000);
  vi.advanceTimersByTime(1_500);
  vi.setSystemTime(Date.now() - 60_000);
  vi.advanceTimersByTime(8_000);
  expect([leader.expiredAt, leader.ticks]).toEqual([undefined, 10]);
});

test('the timer of a waiter starts as soon as that of a key', () => {
  const { time, keeper } = server();
  time.waiters.set('waiter', time.next(5_000));
  keeper.check();
  vi.advanceTimersByTime(21);
  expect(time.waiters.isStarting).toBe(false);
});

test.for([
  ['leading', (state) => Object.assign(state, { leads: true })],
  ['a time without timers', ({ time }) => time.set('k', undefined)],
])('after %s, a follower sleeps for the full timeout', ([, interrupt]) => {
  const state = Object.assign(server(), { leads: false });
  state.expire('k', 1_000);
  vi.advanceTimersByTime(1_900);
  interrupt(state);
  state.keeper.check();
  state.leads = false;
  state.expire('k', 1_000);
  const check = vi.spyOn(state.keeper, 'check');
  vi.advanceTimersByTime(1_999);
  expect([state.noOps, check.mock.calls.length]).toEqual([0, 1]);
});

test('a server without a store yet keeps no time', () => {
  new Timekeeper({}, { store: () => undefined }, systemTimers).check();
  expect(vi.getTimerCount()).toBe(0);
});

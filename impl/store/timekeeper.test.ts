import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { StoreTime } from '../apps/storeTime.ts';
import { systemTimers } from '../framework/timers.ts';
import { Timekeeper } from './timekeeper.ts';

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

/** A server whose ticks are executed after a millisecond. */
function server(time = new StoreTime()) {
  const state = { time, leads: true, isLeaderGone: false, ticks: 0, pokes: 0, goneAt: undefined };
  const requests = {
    isBusy: false,
    send: () => state.pokes++,
    ask(tick, done) {
      requests.isBusy = true;
      state.ticks++;
      setTimeout(() => {
        const counts = time.tick(tick);
        if (time.due !== undefined) state.goneAt = performance.now();
        if (time.due !== undefined) time.set(time.due, undefined);
        requests.isBusy = false;
        done(counts);
      }, 1);
    },
  };
  const kept = {
    store: () => ({ time }),
    leads: () => state.leads,
    isLeaderGone: () => state.isLeaderGone,
  };
  const keeper = new Timekeeper(requests, kept, systemTimers);
  const expire = (key, ttl) => {
    time.set(key, time.next(ttl));
    keeper.check();
    return performance.now() + ttl;
  };
  return Object.assign(state, { keeper, expire });
}

test('a store without timers gets no ticks', () => {
  const leader = server();
  leader.keeper.check();
  leader.keeper.beforeWrite();
  vi.advanceTimersByTime(5_000);
  expect(leader.ticks).toBe(0);
});

test('a key goes just after its time, with one tick a second, however long that time is', () => {
  const leader = server();
  leader.expire('other', 1e9);
  vi.advanceTimersByTime(700);
  const due = leader.expire('k', 600_000);
  vi.advanceTimersByTime(601_000);
  expect(leader.goneAt - due).toBeGreaterThan(0);
  expect(leader.goneAt - due).toBeLessThan(50);
  expect(leader.ticks).toBeLessThan(610);
});

test('a write has the time in front of it', () => {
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
  expect(leader.goneAt - due).toBeGreaterThan(3_000);
});

test('a server whose tick was stale does not keep its clock', () => {
  const leader = server();
  leader.expire('other', 1e9);
  vi.advanceTimersByTime(1_020);
  // Another leader has a slower clock, and starts a timer before the tick of this one is executed.
  leader.time.set('k', leader.time.next(2_000));
  leader.time.tick({ from: 20, to: 21, seen: 2 });
  const due = performance.now() + 2_000;
  vi.advanceTimersByTime(3_000);
  expect(leader.goneAt).toBeGreaterThan(due);
});

test('another server makes a request when ticks stop, and at once when the leader is gone', () => {
  const follower = server();
  follower.leads = false;
  follower.expire('k', 1_000);
  vi.advanceTimersByTime(1_900);
  expect(follower.pokes).toBe(0);
  follower.isLeaderGone = true;
  follower.keeper.check();
  follower.keeper.check();
  expect(follower.pokes).toBe(1);
  vi.advanceTimersByTime(2_000);
  expect([follower.pokes, follower.ticks]).toEqual([2, 0]);
});

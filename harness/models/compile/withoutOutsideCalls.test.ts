import { randomInt, randomUUIDv7 } from 'node:crypto';
import { setTimeout as pause } from 'node:timers/promises';
import { expect, test, vi } from 'vitest';
import { runBatch } from '../../campaign/batch.ts';
import { exploreInstance } from '../../explorer/exploreInstance.ts';
import { outsideCalls } from '../../simulator/supervision/outsideCalls.ts';
import { defineSystem } from '../defineSystem.ts';
import { withWatchedHandlers } from './pureFunctions.ts';

const systemWithAction = (act, overrides = {}) =>
  defineSystem({
    name: 'acting',
    hosts: 2,
    messages: { hello: {} },
    initial: () => ({ n: 0 }),
    actions: {
      act(turn) {
        if (turn.state.n === 2) return;
        turn.update({ n: turn.state.n + 1 });
        act(turn);
      },
    },
    invariants: { 'there are hosts': ({ hosts }) => hosts.length > 0 },
    ...overrides,
  });

test.each([
  ['setTimeout', () => void setTimeout(() => {}), 'set a timer with `set`'],
  ['setInterval', () => void setInterval(() => {}), 'set a timer with `set`'],
  ['setImmediate', () => void setImmediate(() => {}), 'set a timer with `set`'],
  ['setTimeout', () => void pause(1), 'set a timer with `set`'],
  ['queueMicrotask', () => queueMicrotask(() => {}), 'do the work synchronously'],
  ['process.nextTick', () => process.nextTick(() => {}), 'do the work synchronously'],
  ['Date.now', () => void Date.now(), 'read `now`'],
  ['new Date', () => void new Date(), 'read `now`'],
  ['Temporal.Now.instant', () => void Temporal.Now.instant(), 'read `now`'],
  ['Temporal.Now.plainDateISO', () => void Temporal.Now.plainDateISO('UTC'), 'read `now`'],
  ['performance.now', () => void performance.now(), 'read `now`'],
  ['process.hrtime.bigint', () => void process.hrtime.bigint(), 'read `now`'],
  ['Math.random', () => void Math.random(), 'use `choose` instead'],
  ['crypto.randomUUID', () => void crypto.randomUUID(), 'use `choose` instead'],
  ['crypto.randomUUIDv7', () => void randomUUIDv7(), 'use `choose` instead'],
  ['crypto.randomInt', () => void randomInt(9), 'use `choose` instead'],
  ['fetch', () => void fetch('http://127.0.0.1'), '`send` a message'],
])('a handler that calls %s fails with a hint', (name, call, hint) => {
  const callAndCatch = () => {
    try {
      call();
    } catch {}
  };
  for (const act of [call, callAndCatch]) {
    const { actions } = withWatchedHandlers({ actions: { act }, timers: {}, on: {} }, outsideCalls);
    expect(() => actions.act({})).toThrow(`it must not call \`${name}\`: ${hint}`);
  }
});

test('a handler may compute with Temporal values, but a state may not hold one', () => {
  const day = (days) => Temporal.PlainDate.from('2030-01-01').add({ days });
  systemWithAction(({ state }) => void day(state.n)).check({ runs: 1 });
  const storing = systemWithAction(({ state, update }) => update({ n: day(state.n) }));
  expect(() => storing.check({ runs: 1 })).toThrow(/class PlainDate/);
});

test('a handler must not create promises, and their rejections are ignored', async () => {
  const later = async ({ send, next }) => {
    await undefined;
    send(next, { type: 'hello' });
  };
  expect(() => systemWithAction((turn) => void later(turn)).check({ runs: 1 })).toThrow(
    'makes a promise',
  );
  // An unhandled rejection would fail this test.
  await pause(1);
});

test('campaigns and the explorer both report a forbidden call', async () => {
  const system = systemWithAction(() => void Date.now());
  const { failure } = runBatch(system.campaigns[0], { options: {}, seed: 1, runs: 1 });
  expect(failure?.refusal.message).toContain('`Date.now`');
  const [instance] = (await system.exploration()).instances({});
  const { counterexample } = exploreInstance(instance).found;
  expect(JSON.stringify(counterexample?.violation)).toContain('`Date.now`');
});

test('other code can call these functions, and they are restored afterwards', async () => {
  const originals = { setTimeout, setImmediate, queueMicrotask, fetch, Date, randomInt };
  const [{ random }, { now }] = [Math, Date];
  const invariants = {
    'invariants are evaluated between handlers': () => new Date() > 0 && Math.random() < 1,
  };
  const system = systemWithAction(() => console.assert(new Date(5) instanceof Date), {
    invariants,
  });
  system.check({ runs: 1 });
  const expectRestored = () => {
    expect({ setTimeout, setImmediate, queueMicrotask, fetch, Date, randomInt }).toEqual(originals);
    expect([Math.random, Date.now]).toEqual([random, now]);
    expect(Object.hasOwn(performance, 'now')).toBe(false);
  };
  expectRestored();
  runBatch(system.campaigns[0], { options: {}, seed: 1, runs: 1 });
  await undefined;
  expectRestored();
});

test('fake timers are preserved', () => {
  vi.useFakeTimers({ now: 7 });
  try {
    systemWithAction(() => {}).check({ runs: 1 });
    expect(Date.now()).toBe(7);
    expect(() => systemWithAction(() => void Date.now()).check({ runs: 1 })).toThrow('`Date.now`');
    const callback = vi.fn();
    setTimeout(callback, 1_000);
    vi.advanceTimersByTime(1_000);
    expect(callback).toHaveBeenCalledOnce();
  } finally {
    vi.useRealTimers();
  }
});

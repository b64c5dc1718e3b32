import { randomInt } from 'node:crypto';
import { setTimeout as pause } from 'node:timers/promises';
import { expect, test, vi } from 'vitest';
import { runBatch } from '../search/campaign/batch.ts';
import { exploreInstance } from '../search/explorer/exploreInstance.ts';
import { defineSystem } from './defineSystem.ts';
import { withoutOutsideCalls } from './outsideCalls.ts';

const acting = (act, changes = {}) =>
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
    ...changes,
  });

test.each([
  ['setTimeout', () => void setTimeout(() => {}), 'set a timer with `set`'],
  ['setInterval', () => void setInterval(() => {}), 'set a timer with `set`'],
  ['setImmediate', () => void setImmediate(() => {}), 'set a timer with `set`'],
  ['setTimeout', () => void pause(1), 'set a timer with `set`'],
  ['queueMicrotask', () => queueMicrotask(() => {}), 'do all at once'],
  ['process.nextTick', () => process.nextTick(() => {}), 'do all at once'],
  ['Date.now', () => void Date.now(), 'read `now`'],
  ['new Date', () => void new Date(), 'read `now`'],
  ['performance.now', () => void performance.now(), 'read `now`'],
  ['process.hrtime.bigint', () => void process.hrtime.bigint(), 'read `now`'],
  ['Math.random', () => void Math.random(), 'leave it open with `choose`'],
  ['crypto.randomUUID', () => void crypto.randomUUID(), 'leave it open with `choose`'],
  ['crypto.randomInt', () => void randomInt(9), 'leave it open with `choose`'],
  ['fetch', () => void fetch('http://127.0.0.1'), '`send` a message'],
])('a handler that calls %s is told what to do instead', (name, call, instead) => {
  const caught = () => {
    try {
      call();
    } catch {}
  };
  for (const act of [call, caught]) {
    const { actions } = withoutOutsideCalls({ initial: () => ({}), actions: { act } });
    expect(() => actions.act({})).toThrow(`it must not call \`${name}\`: ${instead}`);
  }
});

test('a handler makes no promises, and what becomes of them makes no difference', async () => {
  const later = async ({ send, next }) => {
    await undefined;
    send(next, { type: 'hello' });
  };
  expect(() => acting((turn) => void later(turn)).check({ runs: 1 })).toThrow('makes a promise');
  // A rejection that nobody handles would fail this test.
  await pause(1);
});

test('it is told in short campaigns and by the explorer', async () => {
  const system = acting(() => void Date.now());
  const { failure } = runBatch(system.campaigns[0], { options: {}, seed: 1, runs: 1 });
  expect(failure?.refusal.message).toContain('`Date.now`');
  const [instance] = (await system.exploration()).instances({});
  const { counterexample } = exploreInstance(instance).found;
  expect(JSON.stringify(counterexample?.refusal)).toContain('`Date.now`');
});

test('everybody else can call these functions, and has them back afterwards', async () => {
  const known = { setTimeout, setImmediate, queueMicrotask, fetch, Date, randomInt };
  const [{ random }, { now }] = [Math, Date];
  const invariants = {
    'invariants are asked between handlers': () => new Date() > 0 && Math.random() < 1,
  };
  const right = acting(() => console.assert(new Date(5) instanceof Date), { invariants });
  right.check({ runs: 1 });
  const isBack = () => {
    expect({ setTimeout, setImmediate, queueMicrotask, fetch, Date, randomInt }).toEqual(known);
    expect([Math.random, Date.now]).toEqual([random, now]);
    expect(Object.hasOwn(performance, 'now')).toBe(false);
  };
  isBack();
  runBatch(right.campaigns[0], { options: {}, seed: 1, runs: 1 });
  await undefined;
  isBack();
});

test('timers of a test stay faked', () => {
  vi.useFakeTimers({ now: 7 });
  try {
    acting(() => {}).check({ runs: 1 });
    expect(Date.now()).toBe(7);
    expect(() => acting(() => void Date.now()).check({ runs: 1 })).toThrow('`Date.now`');
    const rings = vi.fn();
    setTimeout(rings, 1_000);
    vi.advanceTimersByTime(1_000);
    expect(rings).toHaveBeenCalledOnce();
  } finally {
    vi.useRealTimers();
  }
});

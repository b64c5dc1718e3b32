import { afterEach, expect, test } from 'vitest';

// An instance of its own, because other tests share the module and would lower the limits that are declared here.
const instance = './probes.ts?instance=test';
const { Limit, Probe, ProcessLocal, setProbeListener, Tap } = await import(instance);

const LIMIT = new Limit(100, { name: 'test', scope: 'disk', small: [2], goal: 'it is full' });

function listen(limits = {}) {
  const events = [];
  setProbeListener({
    valueFor: ({ name, standard }) => limits[name] ?? standard,
    onProbe: ({ goal }) => events.push(goal),
    onTap: (name, args) => events.push([name, ...args]),
  });
  return events;
}

afterEach(() => setProbeListener(undefined));

test('without a listener a limit has its standard value', () => {
  expect([99, 100, 101].map((amount) => LIMIT.isReachedBy(amount))).toEqual([false, true, true]);
  expect([99, 100, 101].map((amount) => LIMIT.isExceededBy(amount))).toEqual([false, false, true]);
  expect([99, 100, 101].map((amount) => LIMIT.clamp(amount))).toEqual([99, 100, 100]);
});

test('a listener lowers a limit, and learns when it is reached', () => {
  const events = listen({ test: 2 });
  expect([LIMIT.isReachedBy(1), events.length]).toEqual([false, 0]);
  expect([LIMIT.isReachedBy(2), events]).toEqual([true, ['it is full']]);
});

test('probes and taps report to the listener', () => {
  const events = listen();
  const probe = new Probe('disk', 'it is rare');
  expect([probe.hitIf(false), probe.hitIf(true)]).toEqual([false, true]);
  new Tap('tap').emit(1, 2);
  expect(events).toEqual(['it is rare', ['tap', 1, 2]]);
});

test('each simulated process has its own state', () => {
  const local = new ProcessLocal(() => ({ count: 0 }));
  local.value.count = 1;
  listen();
  expect([local.value.count++, local.value.count]).toEqual([0, 1]);
  listen();
  expect(local.value.count).toBe(0);
  setProbeListener(undefined);
  expect(local.value.count).toBe(1);
});

import { afterEach, beforeEach, expect, onTestFinished, test, vi } from 'vitest';
import { SignalExchange } from '../../client/signalExchange.ts';
import { awakeTimers } from '../../framework/pauses.ts';
import { setProbeListener } from '../../framework/probes.ts';
import { decodeSignal, encodeSignal } from '../../network/wire/signals.ts';
import { NumberingGate } from './numberingGate.ts';

const HOUR_MS = 3_600_000;
const { pauses } = awakeTimers;
let skippedMs = 0;
let stop: () => void;

beforeEach(() => {
  // This gives the test a clock of its own, whatever clients earlier tests have left open.
  setProbeListener({ valueFor: (knob) => knob.standard, onProbe() {}, onTap() {} });
  vi.useFakeTimers();
  const now = performance.now.bind(performance);
  skippedMs = 0;
  vi.spyOn(performance, 'now').mockImplementation(() => now() + skippedMs);
  stop = pauses.watch();
});

afterEach(() => {
  stop();
  setProbeListener(undefined);
  vi.restoreAllMocks();
  vi.useRealTimers();
});

function pause(): void {
  skippedMs += HOUR_MS;
}

test('an idle program is not paused, but a blocked one is, and one on a sleeping machine', () => {
  const before = pauses.count();
  const steps = [
    () => vi.advanceTimersByTime(60_000),
    pause,
    () => vi.setSystemTime(Date.now() + HOUR_MS),
  ];
  expect(steps.map((step) => [step(), pauses.count() - before][1])).toEqual([0, 1, 2]);
});

test('without clients there are no ticks, and their absence is no pause', () => {
  stop();
  const before = pauses.count();
  vi.advanceTimersByTime(60_000);
  expect(pauses.count()).toBe(before);
  stop = pauses.watch();
});

test('the clock stands still in a pause, except for one tick', () => {
  const before = awakeTimers.now();
  pause();
  expect(awakeTimers.now() - before).toBe(100);
});

test('a timer that became due in a pause waits for the rest of its time', () => {
  const timeouts = vi.spyOn(globalThis, 'setTimeout');
  const callback = vi.fn();
  awakeTimers.after(1_000, callback);
  pause();
  timeouts.mock.calls[0][0]();
  expect([callback.mock.calls.length, timeouts.mock.calls[1][1]]).toEqual([0, 900]);
});

test('after a pause, only the pong to a new ping shows that a client has caught up', () => {
  const pings = [];
  const onCaughtUp = vi.fn();
  const write = (frame) => pings.push(decodeSignal(frame).value);
  const signals = new SignalExchange(awakeTimers, { write, isWaiting: () => false, onCaughtUp });
  onTestFinished(() => signals.stop());
  signals.onSent(10);
  expect([signals.catchUp(), pings]).toEqual([true, []]);
  pause();
  expect([signals.catchUp(), signals.catchUp(), pings]).toEqual([false, false, [11]]);
  signals.onSignal(encodeSignal('pong', 10));
  expect(onCaughtUp).not.toHaveBeenCalled();
  pause();
  signals.onSignal(encodeSignal('pong', 11));
  expect([signals.catchUp(), onCaughtUp.mock.calls.length]).toEqual([true, 1]);
});

function gateOfThree() {
  const current = new Set();
  const network = {
    names: ['a', 'b', 'c'],
    connectionError() {},
    catchUp: vi.fn((server) => current.has(server)),
  };
  const sent = [];
  const gate = new NumberingGate(network, awakeTimers, () => sent.push(gate.passes()));
  const catchUp = async (server, waitMs = 0) => {
    current.add(server);
    gate.retry();
    await vi.advanceTimersByTimeAsync(waitMs);
    return sent.length;
  };
  return { gate, network, sent, catchUp };
}

test('without a pause, requests are numbered in a microtask, and no server is pinged', async () => {
  const { gate, network, sent } = gateOfThree();
  expect(gate.passes()).toBe(false);
  await Promise.resolve();
  expect([sent, network.catchUp.mock.calls]).toEqual([[true], []]);
});

test.for([
  ['a majority', 1, 0],
  ['a second, if only one server answers', 0, 1_000],
])('a request that was submitted before a pause waits for %s', async ([, server, waitMs]) => {
  const { gate, catchUp } = gateOfThree();
  gate.passes();
  pause();
  expect([await catchUp(0), await catchUp(server, waitMs)]).toEqual([0, 1]);
});

test('half of the servers are no majority', async () => {
  const { gate, network, catchUp } = gateOfThree();
  network.names.push('d');
  gate.passes();
  pause();
  expect([await catchUp(0), await catchUp(1), await catchUp(2)]).toEqual([0, 0, 1]);
});

test('a client that closes sends its requests at once', () => {
  const { gate, sent } = gateOfThree();
  gate.passes();
  pause();
  gate.close();
  expect(sent).toEqual([true]);
});

import { expect, test } from 'vitest';
import { VirtualTimers } from '../../harness/simulator/clients/virtualTimers.ts';
import { Alarm, Backoff, inTransitUntil } from './retry.ts';

test.each([
  ['while the request may be in socket buffers', 0, 3_000_000, 3_300],
  [
    'while full buffers drain and the server forwards the request, on a fast link',
    0,
    50_000_000,
    9_194.304,
  ],
  ['for as long as resending would take', 1 / 250, 2_000_000, 8_200],
  ['for at most 15 seconds', 1, 100_000_000, 15_000],
])('no reply is expected %s', (_, msPerByte, unanswered, ms) => {
  expect(inTransitUntil({ at: 1_000, msPerByte }, unanswered)).toBeCloseTo(1_000 + ms);
});

test('no transit time is allowed if no long message was sent', () => {
  expect(inTransitUntil(undefined, 1_000_000)).toBe(Number.NEGATIVE_INFINITY);
});

test('an alarm fires once, at its earliest time since it was cancelled', () => {
  const [timers, times] = [new VirtualTimers(), []];
  const start = timers.now();
  const alarm = new Alarm(timers, () => times.push(timers.now() - start));
  alarm.set(start + 1);
  alarm.cancel();
  for (const ms of [30, 10, 20]) alarm.set(start + ms);
  timers.pass(100);
  expect(times).toEqual([10]);
});

test('the back-off doubles three times, and every third timeout replaces the connection', () => {
  const backoff = new Backoff(100);
  const timeouts = Array.from(
    { length: 6 },
    () => `${backoff.onTimeout(true, 1) ? '!' : ''}${backoff.retryAt}`,
  );
  expect(timeouts.join(' ')).toBe('201 401 !801 801 801 !801');
});

test.for([
  ['a message', (backoff) => backoff.onMessage(), 200, 3],
  ['progress', (backoff) => backoff.restart(true, 5), 105, 2],
  ['the last reply', (backoff) => backoff.restart(false, 5), Infinity, 2],
  ['a missing reply', (backoff) => backoff.retrySoon(5), 25, 2],
  ['a transfer', (backoff) => backoff.postpone(500, false), 700, 3],
  ['a transfer with a missing reply', (backoff) => backoff.postpone(500, true), 520, 3],
  ['a finished transfer', (backoff) => backoff.postpone(0, false), 200, 2],
])('after a timeout, %s decides when to retry and when to reconnect', ([, act, ...expected]) => {
  const backoff = new Backoff(100);
  backoff.onTimeout(true, 0);
  act(backoff);
  expect([backoff.retryAt, [1, 2, 3].find(() => backoff.onTimeout(true, 0))]).toEqual(expected);
});

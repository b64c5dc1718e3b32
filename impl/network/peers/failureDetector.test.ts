import { expect, test } from 'vitest';
import { FailureDetector } from './failureDetector.ts';

const TIMES = { silenceMs: 5000, checkMs: 2500 };

/** Runs `times` checks. Returns the number of probes and state changes, and the final state. */
function check(
  detector: FailureDetector,
  times: number,
  { canProbe = true, isReading = true, movedAt = Number.NEGATIVE_INFINITY } = {},
) {
  let probes = 0;
  const connection = { isReading, movedAt, tell: () => void probes++ };
  const changes = Array.from({ length: times }, () => detector.check(connection, canProbe, 0));
  return { probes, changes: changes.filter(Boolean).length, isSilent: detector.isSilent };
}

test('an idle server is probed, and is marked silent if it does not answer', () => {
  const detector = new FailureDetector(TIMES);
  expect(check(detector, 3)).toEqual({ probes: 2, changes: 0, isSilent: false });
  expect(check(detector, 2)).toEqual({ probes: 2, changes: 1, isSilent: true });
  expect(detector.onReceived()).toBe(true);
  expect(check(detector, 3)).toEqual({ probes: 2, changes: 0, isSilent: false });
  expect(detector.onReceived()).toBe(false);
});

test('a server that sends data is not probed', () => {
  const detector = new FailureDetector(TIMES);
  for (let times = 0; times < 9; times++) {
    expect(check(detector, 1).probes).toBe(0);
    detector.onReceived();
  }
});

test('a server that cannot be probed is marked silent only if it misses heartbeats', () => {
  const options = { canProbe: false };
  expect(check(new FailureDetector(TIMES), 99, options)).toMatchObject({
    probes: 0,
    isSilent: false,
  });
  const heartbeats = (heartbeatMs: number) => new FailureDetector({ ...TIMES, heartbeatMs });
  expect(check(heartbeats(100), 4, options).isSilent).toBe(true);
  expect(check(heartbeats(10_000), 20, options).isSilent).toBe(false);
  expect(check(heartbeats(10_000), 21, options).isSilent).toBe(true);
});

test('a server is not marked silent while reading is paused or a long message is in transit', () => {
  expect(check(new FailureDetector(TIMES), 9, { isReading: false }).isSilent).toBe(false);
  expect(check(new FailureDetector(TIMES), 9, { movedAt: -5000 }).isSilent).toBe(false);
});

import { expect, test } from 'vitest';
import { inTransitUntil } from './retry.ts';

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

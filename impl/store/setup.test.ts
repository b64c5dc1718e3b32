import { expect, test } from 'vitest';
import { bumpedRevision } from './setup.ts';

const NOW = Date.UTC(2030, 0);
const DAY = 86_400_000;

test('a later restore of any backup starts above an earlier one that made 999 changes per millisecond', () => {
  const first = bumpedRevision(5_000, NOW);
  for (const backup of [0, 5_000, first + 7])
    expect(bumpedRevision(backup, NOW + DAY)).toBeGreaterThan(first + 999 * DAY);
});

test.for([0, NOW - DAY])('a clock at %d, behind the backup, still leaves a wide gap', (now) => {
  const backup = bumpedRevision(0, NOW);
  expect(bumpedRevision(backup, now)).toBeGreaterThan(backup + 1e12);
  expect(bumpedRevision(0, now)).toBeGreaterThan(1e15);
});

test('a backup that is ahead of the clock gets a higher revision at its second restore', () => {
  const backup = bumpedRevision(0, NOW + DAY);
  expect(bumpedRevision(backup, NOW + 1)).toBeGreaterThan(bumpedRevision(backup, NOW));
});

test('a clock in the far future still allows 10^15 changes', () => {
  expect(Number.isSafeInteger(bumpedRevision(0, Date.UTC(9999, 0)) + 1e15)).toBe(true);
});

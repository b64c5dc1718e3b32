import { expect, test } from 'vitest';
import { firstViolation } from './firstViolation.ts';

/** How each mutant violates the specification when invariants are not checked. */
test.each([
  ['sht', 'still-has-what-it-hands-on', 5, 'only sets change the table, each only its key'],
  ['sht', 'Accepts the last number again', 4, 'a request takes effect once'],
  ['lock', 'grants-to-a-stranger', 1, 'the new holder is a host'],
  ['rsl', 'answers-under-the-next-number', 13, 'what a server replies was executed'],
])('%s: %s', async (system, wrong, steps, clause) => {
  const record = await firstViolation(system, { wrong }, { invariants: false });
  expect(record.steps).toHaveLength(steps);
  expect(JSON.stringify(record.violation.reason)).toContain(`"${clause}"`);
});

test('an invariant kills the mutant in fewer steps', async () => {
  const { steps } = await firstViolation('sht', { wrong: 'still-has-what-it-hands-on' });
  expect(steps).toHaveLength(3);
});

test('a correct system has no violation', async () => {
  expect(await firstViolation('lock', { hosts: 2, epochs: 4 })).toBeUndefined();
});

test.each([
  [
    'grants-to-itsself',
    /^There is no mistake "grants-to-itsself"; the nearest are grants-to-itself\./,
  ],
  ['grants-epochs', /the nearest are grants-two-epochs-at-once, /],
  ['nonsense', /^There is no mistake "nonsense"\. `--wrong list` lists all 27$/],
])('similar names are suggested for an unknown mutant: %s', async (wrong, message) => {
  await expect(firstViolation('lock', { wrong })).rejects.toThrow(message);
});

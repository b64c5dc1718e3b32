import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import type { Patch } from '../mutant.ts';
import { complaintOf, PLANTED_CHANGES } from './provePlanted.ts';

const ROOT = new URL('../../../../', import.meta.url);

test('every planted change applies to the sources', () => {
  const applies = (patch: Patch): boolean =>
    readFileSync(new URL(patch.file, ROOT), 'utf8').split(patch.find).length === 2;
  const stale = PLANTED_CHANGES.filter(({ patches }) => !patches.every(applies));
  expect(stale.map(({ name }) => name)).toEqual([]);
});

const BUG = { isBug: true };

test('a bug is refused by a counterexample or an unproved obligation', () => {
  expect(complaintOf(BUG, { verdict: 'counterexample' })).toBeUndefined();
  expect(complaintOf(BUG, { verdict: 'undecided', cause: 'unproved' })).toBeUndefined();
  expect(complaintOf(BUG, { verdict: 'proved' })).toBe('a bug is proved');
});

test.each(['unsupported', 'annotation', 'malformed', 'mismatch', 'solver'] as const)(
  'a bug is not refused if the proof stops with the cause %s',
  (cause) => {
    expect(complaintOf(BUG, { verdict: 'undecided', cause })).toContain(cause);
  },
);

test('a bug that expects a rejection is refused only with that message', () => {
  const bug = { ...BUG, rejectedWith: 'servers that differ' };
  const rejection = { verdict: 'undecided', cause: 'unsupported' } as const;
  expect(complaintOf(bug, { ...rejection, detail: 'servers that differ in x' })).toBeUndefined();
  expect(complaintOf(bug, { ...rejection, detail: 'a generator' })).toContain('unsupported');
});

import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import type { Patch } from '../mutant.ts';
import { PLANTED_CHANGES } from './provePlanted.ts';

const ROOT = new URL('../../../../', import.meta.url);

test('every planted change applies to the sources', () => {
  const applies = (patch: Patch): boolean =>
    readFileSync(new URL(patch.file, ROOT), 'utf8').split(patch.find).length === 2;
  const stale = PLANTED_CHANGES.filter(({ patches }) => !patches.every(applies));
  expect(stale.map(({ name }) => name)).toEqual([]);
});

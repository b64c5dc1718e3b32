import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { applyPatch } from '../mutant.ts';
import { PLANTED_CHANGES } from './provePlanted.ts';

const ROOT = new URL('../../../../', import.meta.url);

test('every planted change applies to the protocol', () => {
  const stale = PLANTED_CHANGES.filter(({ patches }) => {
    try {
      patches.reduce(
        (source, each) => applyPatch(each, source),
        readFileSync(new URL(patches[0].file, ROOT), 'utf8'),
      );
      return false;
    } catch {
      return true;
    }
  });
  expect(stale.map(({ name }) => name)).toEqual([]);
});

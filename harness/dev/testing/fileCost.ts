/**
 * # The processor time of each test file
 *
 * Appends the seconds, the budget and the path to the file that `TEST_COSTS` names. Unlike elapsed time, that includes
 * imports, `beforeAll` and child processes, and omits the wait for a core. It misses a process that outlives its parent.
 */
import { appendFileSync, realpathSync } from 'node:fs';
import { relative } from 'node:path';
import { afterAll, expect } from 'vitest';
import { treeCpuSeconds } from '../bench/processTree.ts';
import { budgetOf } from './tiers.ts';

const costs = process.env['TEST_COSTS'];
if (costs !== undefined) {
  const start = treeCpuSeconds();
  const file = relative('.', realpathSync(expect.getState().testPath ?? '.'));
  afterAll(() => {
    appendFileSync(costs, `${(treeCpuSeconds() - start).toFixed(1)} ${budgetOf(file)} ${file}\n`);
  });
}

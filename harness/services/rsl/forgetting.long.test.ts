// @module-tag deep
import { afterEach, describe, expect, test, vi } from 'vitest';
import { SystemMonitor } from '../../../refinement/framework/systemMonitor.ts';
import { RslGhost } from '../../../refinement/rsl/ghost.ts';
import { runBatch } from '../../campaign/batch.ts';
import { withChange } from '../../dev/mutants/testDrivers.ts';
import { campaignAt } from '../../models/system.ts';
import { MUTATIONS } from './mistakes.ts';
import { system } from './system.ts';

afterEach(() => void vi.restoreAllMocks());

/** Makes monitors prune their ghost state after each step. Returns a count of the steps with a pruned history. */
function pruneAfterEachStep(): () => number {
  let prunedSteps = 0;
  const { observe } = SystemMonitor.prototype;
  vi.spyOn(SystemMonitor.prototype, 'observe').mockImplementation(function (step) {
    observe.call(this, step);
    this.forget();
    const { ghost } = this;
    if (ghost instanceof RslGhost && ghost.history.stateBefore(0) === undefined) prunedSteps++;
  });
  return () => prunedSteps;
}

describe('a monitor that prunes ghost state that no replica can refer to', () => {
  test.each([
    ['protocol', 20],
    ['impl', 10],
  ] as const)('reports no false violation at level %s', (level, runs) => {
    const prunedSteps = pruneAfterEachStep();
    const { failure } = runBatch(campaignAt(system, level), { options: {}, seed: 1, runs });
    expect(failure?.refusal.message).toBe(undefined);
    expect(prunedSteps()).toBeGreaterThan(100);
  });

  test.each([
    'promises and does not raise its promise',
    'proposes when one fewer than a quorum has promised',
    'truncateLog lacks the clause "a quorum has executed operations that the log still has"',
  ])('still kills the mutant: %s', (name) => {
    pruneAfterEachStep();
    const mutation = MUTATIONS.find((each) => each.name === name);
    const mutant = withChange(campaignAt(system, 'protocol'), mutation?.change);
    const { failure } = runBatch(mutant, {
      options: {},
      seed: 1,
      runs: 200,
      shrinkSignal: AbortSignal.abort(),
    });
    const violated = failure?.refusal.clause ?? '';
    expect(mutation?.clauses.some((clause) => violated.startsWith(clause))).toBe(true);
  });
});

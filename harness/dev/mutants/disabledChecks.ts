/**
 * # Mutants that disable a boundary check
 *
 * In these mutants a boundary's checker is never called, so it cannot report a violation. The campaign must detect that
 * and fail.
 */
import { formatBoundary } from '../../../refinement/framework/violation.ts';
import { runBatch } from '../../campaign/batch.ts';
import { vacuityOf } from '../../campaign/coverage/coverage.ts';
import type { CampaignOptions } from '../../campaign/generation/settings.ts';
import type { AnyCampaignService } from '../../campaign/services.ts';
import type { Level } from '../../simulator/simulatedLevel.ts';
import type { KillResult } from './killMutant.ts';
import type { Mutant, Patch } from './mutant.ts';

/** Enough behaviours for every boundary of every service to check something. */
const RUNS = 10;

/** Runs a short campaign, which should report that a boundary has checked nothing. */
export function runVacuityCheck(
  service: AnyCampaignService,
  { options, seed }: { readonly options: CampaignOptions; readonly seed: number },
): KillResult {
  const startedAt = performance.now();
  const { tally, failure } = runBatch(service, { options, seed, runs: RUNS });
  const clause = vacuityOf(tally);
  return {
    violation:
      failure?.refusal ?? (clause === undefined ? clause : { boundary: 'coverage', clause }),
    steps: tally.steps,
    seconds: (performance.now() - startedAt) / 1_000,
    length: undefined,
  };
}

/** Returns one mutant for each boundary, whose patches disable that boundary's check. */
export const disabledChecks = (
  level: Level,
  boundaries: Readonly<Record<string, readonly Patch[]>>,
  options: CampaignOptions = {},
): readonly Omit<Mutant, 'service'>[] =>
  Object.entries(boundaries).map(([boundary, patches]) => ({
    level,
    name: `${level}: nothing is checked at ${boundary}`,
    caughtBy: 'coverage',
    clauses: [`nothing was checked at ${formatBoundary(boundary)}`],
    options,
    patches,
  }));

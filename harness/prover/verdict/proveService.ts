/** # Proves the variants of a built-in service */

import type { LayeredOutcome } from '../layered/outcome.ts';
import { requireKnownParts } from '../layered/selection.ts';
import { withTerms } from '../proof/withTerms.ts';
import { proveLayered } from '../proveLayered.ts';
import type { ProofSolverOptions } from './proofSolver.ts';
import {
  hasPassed,
  type OnProgress,
  proveInTurn,
  type TaskContext,
  type TaskResults,
} from './proveInTurn.ts';
import { type ServiceClaim, triedVariants, type Variant } from './serviceClaim.ts';
import {
  explainFailedProof,
  explainLiveness,
  type ServiceCounterexample,
} from './serviceCounterexample.ts';

export interface VariantResult {
  readonly variant: Variant;
  readonly outcome: LayeredOutcome;
  /** An undecided outcome has one, too, if the search has reached a violation. */
  readonly counterexample?: ServiceCounterexample | undefined;
}

export interface ServiceResult extends TaskResults<VariantResult> {
  readonly claim: ServiceClaim;
}

export const failsLiveness = ({ outcome }: VariantResult): boolean =>
  !hasPassed(outcome) && outcome.property === 'liveness';

/** About this part of a proof's time passes before its first obligation is proved. */
const READING_SHARE = 0.25;

async function proveVariant(
  claim: ServiceClaim,
  variant: Variant,
  { solver, effort, onProgress }: TaskContext,
): Promise<VariantResult> {
  onProgress(0, 'reading the code');
  const outcome: LayeredOutcome = await withTerms(() => {
    variant.requireUnderstood?.();
    return proveLayered(variant.subject, {
      solver,
      effort,
      only: claim.only,
      property: claim.property,
      onProgress: (done, note) => onProgress(READING_SHARE + (1 - READING_SHARE) * done, note),
    });
  });
  if (hasPassed(outcome)) return { variant, outcome };
  if (outcome.property === 'liveness')
    return {
      variant,
      outcome,
      counterexample: 'live' in outcome ? explainLiveness(claim, variant, outcome) : undefined,
    };
  solver.close();
  onProgress(undefined, 'not proved; searching for a reachable violation');
  return { variant, ...(await explainFailedProof(claim, variant, outcome)) };
}

export async function proveService(
  claim: ServiceClaim,
  options: ProofSolverOptions,
  onProgress?: OnProgress,
): Promise<ServiceResult> {
  // After liveness has failed, the safety of the other variants still matters.
  let { property } = claim;
  const tasks = triedVariants(claim).map((variant) => ({
    name: variant.subject.name,
    async run(context: TaskContext) {
      const result = await proveVariant({ ...claim, property }, variant, context);
      if (failsLiveness(result)) property = 'safety';
      return result;
    },
    continuesAfter: (result: VariantResult) =>
      failsLiveness(result) && claim.property === undefined,
  }));
  const result = await proveInTurn(claim.system.name, tasks, options, onProgress);
  requireKnownParts(
    claim.only,
    result.results.map(({ outcome }) => outcome),
  );
  return { claim, ...result };
}

/** # Proves the variants of a built-in service */

import type { LayeredOutcome } from '../layered/outcome.ts';
import { proveLayered } from '../layered/proveLayered.ts';
import { requireKnownParts } from '../layered/selection.ts';
import { withTerms } from '../proof/induction.ts';
import type { ProofSolverOptions } from './proofSolver.ts';
import {
  hasPassed,
  type OnProgress,
  proveInTurn,
  type TaskContext,
  type TaskResults,
} from './proveInTurn.ts';
import type { ServiceClaim, Variant } from './serviceClaim.ts';
import { explainFailedProof, type ServiceCounterexample } from './serviceCounterexample.ts';

export interface VariantResult {
  readonly variant: Variant;
  readonly outcome: LayeredOutcome;
  /** An undecided outcome has one, too, if the search has reached a violation. */
  readonly counterexample?: ServiceCounterexample | undefined;
}

export interface ServiceResult extends TaskResults<VariantResult> {
  readonly claim: ServiceClaim;
}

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
      onProgress: (done, total, note) =>
        onProgress(READING_SHARE + ((1 - READING_SHARE) * done) / Math.max(1, total), note),
    });
  });
  if (hasPassed(outcome)) return { variant, outcome };
  solver.close();
  onProgress(undefined, 'not proved; searching for a reachable violation');
  return { variant, ...(await explainFailedProof(claim, variant, outcome)) };
}

export async function proveService(
  claim: ServiceClaim,
  options: ProofSolverOptions,
  onProgress?: OnProgress,
): Promise<ServiceResult> {
  const tasks = claim.variants.map((variant) => ({
    name: variant.subject.name,
    run: (context: TaskContext) => proveVariant(claim, variant, context),
  }));
  const result = await proveInTurn(claim.system.name, tasks, options, onProgress);
  requireKnownParts(
    claim.only,
    result.results.map(({ outcome }) => outcome),
  );
  return { claim, ...result };
}

/** # Proves the variants of a built-in service in turn, until one fails */
import { endOutsideCalls } from '../../simulation/supervision/outsideCalls.ts';
import type { LayeredOutcome } from '../layered/outcome.ts';
import { type LayeredOptions, proveLayered } from '../layered/proveLayered.ts';
import { withTerms } from '../proof/induction.ts';
import type { ExplainedCounterexample } from './counterexample.ts';
import { openProofSolver, type ProofSolverOptions } from './proofSolver.ts';
import type { OnProgress } from './proveClaim.ts';
import type { ServiceClaim, Variant } from './serviceClaim.ts';
import { explainFailedProof } from './serviceCounterexample.ts';
import { prepareSmtFolder, withSmtFiles } from './smtFiles.ts';

export interface VariantResult {
  readonly variant: Variant;
  readonly outcome: LayeredOutcome;
  /** An undecided outcome has one, too, if the search has reached a violation. */
  readonly counterexample?: (ExplainedCounterexample & { readonly hosts: number }) | undefined;
}

export interface ServiceResult {
  readonly claim: ServiceClaim;
  readonly solver: string;
  readonly results: readonly VariantResult[];
  /** The last result, unless all variants are proved. */
  readonly unproved: VariantResult | undefined;
}

/** About this part of a proof's time passes before its first obligation is proved. */
const READING_SHARE = 0.25;

/** Waits for the other proofs in this process, because they share the interpreter. */
const proveVariant = (variant: Variant, options: LayeredOptions): Promise<LayeredOutcome> =>
  withTerms(() => {
    variant.requireUnderstood?.();
    return proveLayered(variant.subject, options);
  });

export async function proveService(
  claim: ServiceClaim,
  options: ProofSolverOptions,
  onProgress: OnProgress = () => {},
): Promise<ServiceResult> {
  const { effort = 1, smt } = options;
  const solver = await openProofSolver(options);
  const results: VariantResult[] = [];
  try {
    if (smt !== undefined) prepareSmtFolder(smt);
    for (const [index, variant] of claim.variants.entries()) {
      const { name } = variant.subject;
      onProgress(index, `${name}: reading the code`);
      const outcome = await proveVariant(variant, {
        solver:
          smt === undefined ? solver : withSmtFiles(solver, smt, `${claim.system.name}, ${name}`),
        effort,
        onProgress: (done, total, note) =>
          onProgress(
            index + READING_SHARE + ((1 - READING_SHARE) * done) / Math.max(1, total),
            `${name}: ${note}`,
          ),
      });
      if (outcome.verdict === 'proved') {
        results.push({ variant, outcome });
        continue;
      }
      solver.close();
      onProgress(undefined, `${name}: not proved; searching for a reachable violation`);
      const counterexample = await explainFailedProof(claim, variant, outcome);
      results.push({ variant, outcome, counterexample });
      break;
    }
  } finally {
    solver.close();
    endOutsideCalls();
  }
  const unproved = results.find(({ outcome }) => outcome.verdict !== 'proved');
  return { claim, solver: solver.name, results, unproved };
}

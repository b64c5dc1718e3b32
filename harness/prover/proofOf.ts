/** # The proof of a system: a built-in service for any number of hosts, or a description in its configurations */
import { UsageError } from '../../impl/commandLine/usageError.ts';
import type { System } from '../system/system.ts';
import type { Outcome } from './proof/outcome.ts';
import { formatSuggestion, proveOrSuggest } from './suggest/report.ts';
import { type Claim, claimOf, type ProofSelection } from './verdict/claim.ts';
import type { ExplainedCounterexample } from './verdict/counterexample.ts';
import type { ProofSolverOptions } from './verdict/proofSolver.ts';
import { type OnProgress, proveClaim } from './verdict/proveClaim.ts';
import { proveService } from './verdict/proveService.ts';
import { formatVerdict, verdictJson } from './verdict/report.ts';
import { type ServiceClaim, serviceClaimOf } from './verdict/serviceClaim.ts';
import { formatServiceVerdict, serviceVerdictJson } from './verdict/serviceReport.ts';

interface ProofVerdict {
  /** What `--json` prints. */
  readonly json: { readonly verdict: Outcome['verdict'] };
  readonly counterexample: ExplainedCounterexample | undefined;
  format(showsTypes: boolean, isBrief?: boolean): string;
}

interface Proof {
  /** The total for `onProgress`. */
  readonly parts: number;
  run(options: ProofSolverOptions, onProgress?: OnProgress): Promise<ProofVerdict>;
}

/** Throws a UsageError if the prover cannot read this kind of system, or if the selection is invalid. */
export async function proofOf(
  system: System,
  selection: ProofSelection,
  suggests = false,
): Promise<Proof> {
  const claim = await serviceClaimOf(system, selection);
  if (claim === undefined) return describedProof(claimOf(system, selection), suggests);
  if (!suggests) return serviceProof(claim);
  throw new UsageError(
    `--suggest needs a description made with defineSystem; prove ${system.name} without it`,
  );
}

const serviceProof = (claim: ServiceClaim): Proof => ({
  parts: claim.variants.length,
  async run(options, onProgress) {
    const result = await proveService(claim, options, onProgress);
    return {
      json: serviceVerdictJson(result),
      counterexample: result.unproved?.counterexample,
      format: (...options) => formatServiceVerdict(result, ...options),
    };
  },
});

const describedProof = (claim: Claim, suggests: boolean): Proof => ({
  parts: claim.configurations.length,
  async run(options, onProgress) {
    const prove: typeof proveOrSuggest = suggests ? proveOrSuggest : proveClaim;
    const { suggestion, ...result } = await prove(claim, options, onProgress);
    const advice = suggestion ? [formatSuggestion(claim, suggestion)] : [];
    return {
      json: { ...verdictJson(result), ...(suggestion && { suggestion }) },
      counterexample: result.unproved?.counterexample,
      format: (...options) => [formatVerdict(result, ...options), ...advice].join('\n'),
    };
  },
});

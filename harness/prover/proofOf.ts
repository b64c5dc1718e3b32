/** # The proof of a system: a built-in service for any number of hosts, or a description in its configurations */

import { UsageError } from '../../impl/support/usageError.ts';
import { livenessPartsOf } from '../models/compile/compiledSystem.ts';
import type { System } from '../models/system.ts';
import { formatGaps, type Gap, gapsJson, isNotGreen } from '../traces/gaps.ts';
import { selectChecks } from './proof/checks.ts';
import { type Claim, claimOf, PROPERTIES, type ProofSelection } from './verdict/claim.ts';
import type { ExplainedCounterexample } from './verdict/counterexample.ts';
import type { ProofSolverOptions } from './verdict/proofSolver.ts';
import { proveClaim } from './verdict/proveClaim.ts';
import type { OnProgress, VerdictName } from './verdict/proveInTurn.ts';
import { proveService } from './verdict/proveService.ts';
import { formatVerdict, verdictJson } from './verdict/report.ts';
import { type ServiceClaim, serviceClaimOf, triedVariants } from './verdict/serviceClaim.ts';
import { formatServiceVerdict, serviceVerdictJson } from './verdict/serviceReport.ts';

interface ProofVerdict {
  /** What `--json` prints. `incomplete` means that all is proved that was tried, but that is NOT GREEN. */
  readonly json: { readonly verdict: VerdictName | 'incomplete' };
  /** True for exit code 0. */
  readonly isGreen: boolean;
  readonly counterexample: ExplainedCounterexample | undefined;
  format(showsTypes: boolean, isBrief?: boolean): string;
}

/** A verdict before its gaps are added. */
interface ProofResult extends Omit<ProofVerdict, 'isGreen'> {
  readonly json: { readonly verdict: VerdictName };
}

interface Proof<Verdict = ProofVerdict> {
  /** The total for `onProgress`. */
  readonly parts: number;
  run(options: ProofSolverOptions, onProgress?: OnProgress): Promise<Verdict>;
}

/** The options that only the command has. */
interface CommandOptions extends Pick<ServiceClaim, 'only'> {
  readonly suggest?: boolean | undefined;
}

/** Throws a UsageError if the prover cannot read this kind of system, or if the selection is invalid. */
export async function proofOf(
  system: System,
  selection: ProofSelection,
  { suggest = false, only }: CommandOptions = {},
): Promise<Proof> {
  const { property = 'safety' } = selection;
  if (!PROPERTIES.includes(property))
    throw new UsageError(
      `the property must be safety, liveness or invariants, not ${String(property)}`,
    );
  const claim = await serviceClaimOf(system, selection);
  if (claim === undefined) {
    const described = claimOf(system, selection);
    if (property === 'liveness')
      throw new UsageError(
        `liveness is proved only for lock, rsl and sht; check that of ${system.name} with \`ironfleet explore\``,
      );
    if (suggest && described.inference === undefined)
      throw new UsageError('--suggest prints inferred invariants; leave out --no-infer');
    const whole: Claim = suggest ? { ...described, inference: 'small' } : described;
    if (only === undefined)
      return withGaps(describedProof(whole), selection, gapsOf(described, selection));
    if (suggest) throw new UsageError('--suggest needs the whole proof; leave out --only');
    if (described.extent === 'any')
      throw new UsageError('--only checks fixed numbers of hosts; leave out --hosts any or --only');
    const partial = { ...described, only: selectChecks(described.checks, only) };
    return withGaps(describedProof(partial), selection, []);
  }
  if (!suggest) return withGaps(serviceProof({ ...claim, only }), selection, []);
  throw new UsageError(
    `--suggest needs a description made with defineSystem; prove ${system.name} without it`,
  );
}

/** The properties that the description and the selection name, and that no proof of a description covers. */
function gapsOf({ compiled }: Claim, { property }: ProofSelection): readonly Gap[] {
  const { clients } = compiled;
  // Linearizability is a safety property, so `safety` does not waive it.
  const waiver = `pass --property ${clients ? 'invariants' : 'safety'} here`;
  const linearizability = {
    text: "the linearizability of the clients' history was not proved",
    remedy: `Check it with \`ironfleet campaign\`, and ${waiver}`,
  };
  const liveness = livenessPartsOf(compiled).map((part) => ({
    text: `\`${part}\` was not proved`,
    remedy: `Check it with \`ironfleet explore\` or a campaign, and ${waiver}`,
  }));
  return [
    ...(clients && property !== 'invariants' ? [linearizability] : []),
    ...(property === undefined ? liveness : []),
  ];
}

const UNDECIDED: Gap = {
  text: 'the proof is undecided',
  remedy: 'Follow the hints above, or check the system with `ironfleet explore` or a campaign',
};

/** `unproved` lists what even a successful proof leaves out. */
const withGaps = (
  { parts, run }: Proof<ProofResult>,
  { strict = true }: ProofSelection,
  unproved: readonly Gap[],
): Proof => ({
  parts,
  async run(options, onProgress) {
    const { json, counterexample, format } = await run(options, onProgress);
    const { verdict } = json;
    const isRefused = verdict === 'counterexample';
    const gaps = isRefused ? [] : [...(verdict === 'undecided' ? [UNDECIDED] : []), ...unproved];
    const isIncomplete = verdict === 'proved' && isNotGreen(gaps, strict);
    return {
      json: { ...json, verdict: isIncomplete ? 'incomplete' : verdict, ...gapsJson(gaps, strict) },
      isGreen: !isRefused && !isNotGreen(gaps, strict),
      counterexample,
      format: (...style) => [format(...style), ...formatGaps(gaps, strict)].join('\n'),
    };
  },
});

const serviceProof = (claim: ServiceClaim): Proof<ProofResult> => ({
  parts: triedVariants(claim).length,
  async run(options, onProgress) {
    const result = await proveService(claim, options, onProgress);
    return {
      json: serviceVerdictJson(result),
      counterexample: result.unproved?.counterexample,
      format: (...options) => formatServiceVerdict(result, ...options),
    };
  },
});

const describedProof = (claim: Claim): Proof<ProofResult> => ({
  parts: claim.configurations.length,
  async run(options, onProgress) {
    const result = await proveClaim(claim, options, onProgress);
    return {
      json: verdictJson(result),
      counterexample: result.unproved?.counterexample,
      format: (...options) => formatVerdict(result, ...options),
    };
  },
});

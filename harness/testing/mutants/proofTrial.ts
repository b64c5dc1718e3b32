/** # A campaign and a proof of the lock. This module is loaded from a build that contains one mutant. */
import fc from 'fast-check';
import type { LayeredOutcome, LayeredUndecided } from '../../prover/layered/outcome.ts';
import { proveLayered } from '../../prover/layered/proveLayered.ts';
import { withTerms } from '../../prover/proof/induction.ts';
import { lockSubjects } from '../../prover/services/lock.ts';
import type { Solver } from '../../prover/smt/solver.ts';
import { lockProtocolCampaign } from '../../services/lock/campaign.ts';
import { namesOf } from '../../simulation/names.ts';

export interface ProofTrial {
  /** The violation of safety that the campaign has found. */
  readonly harm?: string | undefined;
  readonly outcome:
    | LayeredOutcome['verdict']
    | LayeredUndecided['cause']
    | 'not tried'
    | 'cannot start';
  readonly detail?: string;
}

const DURABLE = { hosts: 2, compatible: false, durable: true };
const CONFIGURATIONS = [
  DURABLE,
  { ...DURABLE, hosts: 3 },
  { ...DURABLE, durable: false },
  { ...DURABLE, compatible: true, durable: false },
];
const LIMITS = { maxEpoch: 1_000, retryPeriod: 3 };
const BEHAVIOURS = 8;
const STEPS = 200;

function findHarm(seed: number) {
  for (const configuration of CONFIGURATIONS) {
    const { durable, ...options } = configuration;
    const testCases = lockProtocolCampaign.shapes({
      ...options,
      steps: STEPS,
      settings: { durable },
    });
    try {
      for (const { config, plan } of fc.sample(testCases, { seed, numRuns: BEHAVIOURS })) {
        const { refusal: violation } = lockProtocolCampaign.behaviours(config).run(plan);
        if (violation?.boundary === 'B3' || violation?.boundary === 'B4')
          return { configuration, harm: `${violation.boundary}, ${violation.clause}` };
      }
    } catch (error) {
      return { configuration, harm: String(error) };
    }
  }
  return { configuration: DURABLE, harm: undefined };
}

export async function tryToProve(
  solver: Solver,
  seed: number,
  provesAll: boolean,
): Promise<ProofTrial> {
  const { configuration, harm } = findHarm(seed);
  if (harm === undefined && !provesAll) return { outcome: 'not tried' };
  const { hosts, compatible, durable } = configuration;
  const subject = lockSubjects.find(
    ({ mode }) => mode.compatible === compatible && mode.durable === durable,
  );
  if (subject === undefined) throw new Error('the lock has no proof for this mode');
  try {
    subject.build(namesOf(hosts), LIMITS as never);
  } catch (error) {
    // The mutant rejects its configuration, as it did in the campaign. A proof claims nothing about it.
    if (String(error) === harm) return { harm, outcome: 'cannot start' };
    throw error;
  }
  // Several mutants are tried at once, and their proofs must take turns.
  const result = await withTerms(() => proveLayered(subject, { solver }));
  return result.verdict === 'undecided'
    ? { harm, outcome: result.cause, detail: result.message }
    : { harm, outcome: result.verdict };
}

/** # A campaign and a proof of the lock. This module is loaded from a build that contains one mutant. */
import fc from 'fast-check';
import { proveSubject } from '../../prover/proof/induction.ts';
import type { Outcome, Undecided } from '../../prover/proof/outcome.ts';
import type { Solver } from '../../prover/smt/solver.ts';
import { lockSubject } from '../../prover/systems/lock.ts';
import { lockProtocolCampaign } from '../../services/lock/campaign.ts';

export interface ProofTrial {
  /** The violation of safety that the campaign has found. */
  readonly harm?: string | undefined;
  readonly outcome: Outcome['verdict'] | Undecided['cause'] | 'not tried' | 'cannot start';
  readonly detail?: string;
}

const DURABLE = { hosts: 2, compatible: false, durable: true };
const CONFIGURATIONS = [
  DURABLE,
  { ...DURABLE, hosts: 3 },
  { ...DURABLE, durable: false },
  { ...DURABLE, compatible: true, durable: false },
];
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
  const { hosts, ...mode } = configuration;
  try {
    const result = await proveSubject(() => lockSubject(hosts, mode), { solver });
    return result.verdict === 'undecided'
      ? { harm, outcome: result.cause, detail: result.message }
      : { harm, outcome: result.verdict };
  } catch (error) {
    // The mutant rejects its configuration, as it did in the campaign.
    if (String(error) === harm) return { harm, outcome: 'cannot start' };
    throw error;
  }
}

/** # The worker entry point for proofs of a changed protocol */
import type { LayeredOutcome, LayeredUndecided, Property } from '../../prover/layered/outcome.ts';
import { requireKnownParts } from '../../prover/layered/selection.ts';
import type { LayeredSubject } from '../../prover/layered/subject.ts';
import { withTerms } from '../../prover/proof/withTerms.ts';
import { proveLayered } from '../../prover/proveLayered.ts';
import { lockSubjects } from '../../prover/services/lock.ts';
import { rslSubjects } from '../../prover/services/rsl.ts';
import { shtSubjects } from '../../prover/services/sht.ts';
import { openSolver } from '../../prover/smt/solver.ts';
import { tuneCompiler } from '../../prover/tuneCompiler.ts';
import { MutantThread } from './thread.ts';

/** The entry point for `PatchedBuild`. */
export const PROOF_TRIAL = 'harness/dev/mutants/proofTrial.js';

const SUBJECTS = { lock: lockSubjects, rsl: rslSubjects, sht: shtSubjects };

/** Several times as long as a proof takes. */
const TIMEOUT_SECONDS = 600;

export type ServiceName = keyof typeof SUBJECTS;

export interface ProofJob {
  readonly service: ServiceName;
  /** The name of a subject: the protocol in one mode, with its proof. Default: the first. */
  readonly subject: string | undefined;
  /** The parts to check, as for `--only`. If they hold, the verdict is `partial`. */
  readonly only?: readonly string[] | undefined;
  /** Safety or liveness. Default: both. */
  readonly property?: Property | undefined;
  /** A Z3 executable. */
  readonly solver: string | undefined;
}

export interface ProofResult {
  /** `crashed` includes a timeout. */
  readonly verdict: LayeredOutcome['verdict'] | 'crashed';
  readonly cause?: LayeredUndecided['cause'];
  readonly detail?: string;
}

function summarize(outcome: LayeredOutcome): ProofResult {
  const { verdict } = outcome;
  if (verdict === 'proved' || verdict === 'partial') return { verdict };
  return verdict === 'counterexample'
    ? { verdict, detail: `${outcome.part}: ${outcome.condition}` }
    : { verdict, cause: outcome.cause, detail: outcome.message };
}

export async function runJob(job: ProofJob): Promise<ProofResult> {
  const subjects: readonly LayeredSubject[] = SUBJECTS[job.service];
  const subject = subjects.find(({ name }) => job.subject === undefined || name === job.subject);
  if (subject === undefined) throw new Error(`${job.service} has no proof for ${job.subject}`);
  const solver = await openSolver({ program: job.solver });
  try {
    tuneCompiler();
    const { only, property } = job;
    const outcome = await withTerms(() => proveLayered(subject, { solver, only, property }));
    requireKnownParts(only, [outcome]);
    return summarize(outcome);
  } finally {
    solver.close();
  }
}

/** Runs a job with the patched entry point `main`. It needs a thread, because the changed code may never return. */
export async function proveInThread(main: URL, job: ProofJob): Promise<ProofResult> {
  const thread = new MutantThread();
  try {
    return await thread.run<ProofResult>(main, job, TIMEOUT_SECONDS);
  } catch (error) {
    return { verdict: 'crashed', detail: String(error) };
  } finally {
    await thread.terminate();
  }
}

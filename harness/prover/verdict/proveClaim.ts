/** # Proves the configurations of a claim in turn, until one fails */
import { UsageError } from '../../../impl/commandLine/usageError.ts';
import { endOutsideCalls } from '../../simulation/supervision/outsideCalls.ts';
import { proveSubject } from '../proof/induction.ts';
import type { Outcome } from '../proof/outcome.ts';
import { openSolver } from '../smt/solver.ts';
import type { Subject } from '../systems/subject.ts';
import type { Claim, Configuration } from './claim.ts';
import { type ExplainedCounterexample, explainCounterexample } from './counterexample.ts';
import { prepareSmtFolder, withSmtFiles } from './smtFiles.ts';

/** Selects the solver and its limits. */
export interface ProofSolverOptions {
  /** A Z3 executable, such as `z3`. Default: the package `z3-solver`. */
  readonly solver?: string | undefined;
  /** The number of solver processes. Default: 1. */
  readonly jobs?: number | undefined;
  /** Multiplies the solver's limit, which counts steps, not time. Default: 1. */
  readonly effort?: number | undefined;
  /** A folder for the verification conditions, as SMT-LIB files. They replace those of earlier runs. */
  readonly smt?: string | undefined;
}

export interface ConfigurationResult {
  readonly configuration: Configuration;
  readonly outcome: Outcome;
  /** Empty if the prover rejected the description before it had a subject. */
  readonly scope: readonly string[];
  readonly counterexample?: ExplainedCounterexample;
}

export interface ClaimResult {
  readonly claim: Claim;
  readonly solver: string;
  readonly results: readonly ConfigurationResult[];
  /** The last result, unless all configurations are proved. */
  readonly unproved: ConfigurationResult | undefined;
}

/** `onProgress` receives the number of finished configurations, with a fraction for the current one. */
export async function proveClaim(
  claim: Claim,
  { solver: program, jobs = 1, effort = 1, smt }: ProofSolverOptions,
  onProgress: (done: number | undefined, note: string) => void = () => {},
): Promise<ClaimResult> {
  if (!Number.isInteger(jobs) || jobs < 1)
    throw new UsageError('jobs must be a whole number from 1');
  if (!Number.isFinite(effort) || effort <= 0)
    throw new UsageError('effort must be a positive number');
  const solver = await openSolver({ program, jobs });
  const results: ConfigurationResult[] = [];
  try {
    if (smt !== undefined) prepareSmtFolder(smt);
    for (const [index, configuration] of claim.configurations.entries()) {
      const { name } = configuration;
      let subject: Subject | undefined;
      const createSubject = (): Subject => {
        subject = configuration.subject();
        return subject;
      };
      onProgress(index, `${name}: reading the code`);
      const outcome = await proveSubject(createSubject, {
        solver:
          smt === undefined ? solver : withSmtFiles(solver, smt, `${claim.system.name}, ${name}`),
        effort,
        onProgress: (done, total) =>
          onProgress(index + done / Math.max(1, total), `${name}: ${done} of ${total} checks`),
      });
      const result = { configuration, outcome, scope: subject?.scope ?? [] };
      if (outcome.verdict === 'counterexample') {
        solver.close();
        onProgress(undefined, `${name}: a counterexample; searching for a reachable violation`);
        const hosts = subject?.hosts ?? [];
        const counterexample = await explainCounterexample(claim, configuration, hosts, outcome);
        results.push({ ...result, counterexample });
      } else {
        results.push(result);
      }
      if (outcome.verdict !== 'proved') break;
    }
  } finally {
    solver.close();
    endOutsideCalls();
  }
  const unproved = results.find(({ outcome }) => outcome.verdict !== 'proved');
  return { claim, solver: solver.name, results, unproved };
}

/** # Proves the configurations of a claim in turn, until one fails */
import { endOutsideCalls } from '../../simulation/supervision/outsideCalls.ts';
import { proveSubject } from '../proof/induction.ts';
import type { Outcome } from '../proof/outcome.ts';
import type { Subject } from '../systems/subject.ts';
import type { Claim, Configuration } from './claim.ts';
import { type ExplainedCounterexample, explainCounterexample } from './counterexample.ts';
import { openProofSolver, type ProofSolverOptions } from './proofSolver.ts';
import { prepareSmtFolder, withSmtFiles } from './smtFiles.ts';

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

/** Receives the number of finished configurations, with a fraction for the current one. */
export type OnProgress = (done: number | undefined, note: string) => void;

export async function proveClaim(
  claim: Claim,
  options: ProofSolverOptions,
  onProgress: OnProgress = () => {},
): Promise<ClaimResult> {
  const { effort = 1, smt } = options;
  const solver = await openProofSolver(options);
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

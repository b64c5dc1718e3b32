/** # Proves the configurations of a claim in turn, until one fails */

import { endOutsideCalls } from '../../simulation/supervision/outsideCalls.ts';
import { validateDescription } from '../../system/validateDescription.ts';
import { type ProofOptions, proveSubject, withTerms } from '../proof/induction.ts';
import type { Outcome } from '../proof/outcome.ts';
import { CapturedData } from '../symbolic/captures.ts';
import { codeOf } from '../systems/described.ts';
import type { Subject } from '../systems/subject.ts';
import type { Claim, Configuration } from './claim.ts';
import {
  type ExplainedCounterexample,
  explainCounterexample,
  explainSearch,
} from './counterexample.ts';
import { openProofSolver, type ProofSolverOptions } from './proofSolver.ts';
import {
  DEFAULT_SEARCH,
  FIRST_SEARCH,
  NO_SEARCH,
  type Reachability,
  type SearchLimits,
  searchReachable,
} from './reachability.ts';
import { prepareSmtFolder, withSmtFiles } from './smtFiles.ts';

export interface ConfigurationResult {
  readonly configuration: Configuration;
  /** Only a `verdict` if a search has found the violation. */
  readonly outcome:
    | Outcome
    | { readonly verdict: 'counterexample'; readonly condition?: undefined };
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

/** A violation that a search has reached is the answer, whatever a proof would say. */
function violationFound(
  claim: Claim,
  configuration: Configuration,
  search: Reachability,
): ConfigurationResult | undefined {
  const counterexample = explainSearch(claim, configuration, search);
  return (
    counterexample && {
      configuration,
      outcome: { verdict: 'counterexample' },
      scope: [],
      counterexample,
    }
  );
}

async function proveConfiguration(
  claim: Claim,
  configuration: Configuration,
  options: ProofOptions,
  onNote: (note: string) => void,
): Promise<ConfigurationResult> {
  const search = (limits: SearchLimits) =>
    searchReachable(claim.searchedSystem(), configuration.campaignOptions, limits);
  onNote('searching for a violation');
  const atOnce = violationFound(claim, configuration, await search(FIRST_SEARCH));
  if (atOnce) return atOnce;
  onNote('reading the code');
  let subject: Subject | undefined;
  const createSubject = (): Subject => {
    subject = configuration.subject();
    return subject;
  };
  const outcome = await proveSubject(createSubject, options);
  const result = { configuration, outcome, scope: subject?.scope ?? [] };
  if (outcome.verdict === 'proved') return result;
  // Code outside the subset may hang, or be impure.
  if (
    outcome.verdict === 'undecided'
    && (outcome.cause === 'unsupported' || outcome.cause === 'vacuous')
  )
    return result;
  options.solver.close();
  onNote('not proved; searching for a reachable violation');
  const found = 'state' in outcome && !outcome.step ? NO_SEARCH : await search(DEFAULT_SEARCH);
  const reached = violationFound(claim, configuration, found);
  if (reached || outcome.verdict === 'undecided') return reached ?? result;
  const counterexample = explainCounterexample(
    claim,
    configuration,
    subject?.hosts ?? [],
    outcome,
    found,
  );
  return { ...result, counterexample };
}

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
    const captured = await withTerms(
      async () => new CapturedData(codeOf(validateDescription(claim.description))),
    );
    for (const [index, configuration] of claim.configurations.entries()) {
      const { name } = configuration;
      const proofOptions = {
        solver:
          smt === undefined ? solver : withSmtFiles(solver, smt, `${claim.system.name}, ${name}`),
        effort,
        captured: captured instanceof CapturedData ? captured : undefined,
        onProgress: (done: number, total: number) =>
          onProgress(index + done / Math.max(1, total), `${name}: ${done} of ${total} checks`),
      };
      const result = await proveConfiguration(claim, configuration, proofOptions, (note) =>
        onProgress(index, `${name}: ${note}`),
      );
      results.push(result);
      if (result.outcome.verdict !== 'proved') break;
    }
  } finally {
    solver.close();
    endOutsideCalls();
  }
  const unproved = results.find(({ outcome }) => outcome.verdict !== 'proved');
  return { claim, solver: solver.name, results, unproved };
}

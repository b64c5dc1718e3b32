/** # Proves the configurations of a claim */

import { restrictsCrashes } from '../../models/compile/failureModel.ts';
import { proveSubject } from '../proof/induction.ts';
import type { Outcome, Proved, Undecided } from '../proof/outcome.ts';
import { withTerms } from '../proof/withTerms.ts';
import { CapturedData } from '../symbolic/captures.ts';
import { codeOf } from '../systems/described.ts';
import type { Subject } from '../systems/subject.ts';
import type { Claim, Configuration } from './claim.ts';
import {
  type ExplainedCounterexample,
  explainCounterexample,
  explainSearch,
} from './counterexample.ts';
import { ParameterizedProofs } from './parameterizedProofs.ts';
import type { ProofSolverOptions } from './proofSolver.ts';
import { type OnProgress, proveInTurn, type TaskContext, type TaskResults } from './proveInTurn.ts';
import {
  DEFAULT_SEARCH,
  FIRST_SEARCH,
  NO_SEARCH,
  type Reachability,
  type SearchLimits,
  searchAfterFailure,
  searchReachable,
  withSearchError,
} from './reachability.ts';

export interface ConfigurationResult {
  readonly configuration: Configuration;
  /** Only a `verdict` if a search has found the violation. */
  readonly outcome:
    | Outcome
    | {
        readonly verdict: 'counterexample';
        readonly condition?: undefined;
        readonly checks?: undefined;
      };
  /** Empty if the prover rejected the description before it had a subject. */
  readonly scope: readonly string[];
  readonly counterexample?: ExplainedCounterexample;
}

export interface ClaimResult extends TaskResults<ConfigurationResult> {
  readonly claim: Claim;
  /** Why an attempt at a proof for any number of hosts has failed. */
  readonly anyNumberFailure: Undecided | undefined;
}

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

const CRASH_SEARCH: SearchLimits = { states: 0, behaviours: 300 };

const NO_CRASH: Outcome = {
  verdict: 'undecided',
  cause: 'vacuous',
  message: `The failure model let no host crash in ${CRASH_SEARCH.behaviours} random behaviours.`,
  hint: 'Repair `faults.mayCrash`. For hosts that never crash, omit `faults` and `durable`.',
};

async function proveConfiguration(
  claim: Claim,
  configuration: Configuration,
  captured: CapturedData | undefined,
  parameterized: ParameterizedProofs,
  context: TaskContext,
): Promise<ConfigurationResult> {
  const { solver, effort, onProgress } = context;
  const search = (limits: SearchLimits) =>
    searchReachable(claim.searchedSystem(), configuration.campaignOptions, limits);
  onProgress(0, 'searching for a violation');
  const first = await search(FIRST_SEARCH);
  const earlyViolation = violationFound(claim, configuration, first);
  if (earlyViolation) return earlyViolation;
  const accept = async ({ scope, ...outcome }: Proved & Pick<Subject, 'scope'>) => {
    const isUnknown = restrictsCrashes(claim.compiled) && !first.hasRestarted;
    const isVacuous = isUnknown && !(await search(CRASH_SEARCH)).hasRestarted;
    return { configuration, outcome: isVacuous ? NO_CRASH : outcome, scope };
  };
  const general = await parameterized.first(configuration, context);
  if (general) return accept(general);
  onProgress(0, 'reading the code');
  let subject: Subject | undefined;
  const createSubject = (): Subject => {
    subject = configuration.subject();
    return subject;
  };
  const outcome = await proveSubject(createSubject, {
    solver,
    effort,
    captured,
    checks: claim.checks,
    only: claim.only,
    onProgress: (done, total) =>
      onProgress(done / Math.max(1, total), `${done} of ${total} checks`),
  });
  const result = { configuration, outcome, scope: subject?.scope ?? [] };
  if (outcome.verdict === 'partial') return result;
  if (outcome.verdict === 'proved') {
    const { failure } = parameterized;
    if (claim.extent === 'any' && failure) return { ...result, outcome: failure };
    return accept({ ...outcome, scope: result.scope });
  }
  // No further search: unsupported code may hang or be impure, and a vacuous check is no sign of a violation.
  if (
    outcome.verdict === 'undecided'
    && (outcome.cause === 'unsupported' || outcome.cause === 'vacuous')
  )
    return result;
  onProgress(undefined, 'not proved; searching for a reachable violation');
  // A counterexample without a step is an initial state, which is known to be reachable.
  const isInitial = 'state' in outcome && !outcome.step;
  const { search: found, reached } = await searchAfterFailure(
    async () => (isInitial ? NO_SEARCH : search(DEFAULT_SEARCH)),
    (each) => violationFound(claim, configuration, each),
  );
  if (reached) return reached;
  const stronger = isInitial ? undefined : await parameterized.afterFailure(configuration, context);
  if (stronger) return accept(stronger);
  if (outcome.verdict === 'undecided')
    return { ...result, outcome: withSearchError(outcome, found) };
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
  onProgress?: OnProgress,
): Promise<ClaimResult> {
  // Records the captured data before any search runs the code. If that fails, each proof tries again by itself.
  const data = await withTerms(async () => new CapturedData(codeOf(claim.compiled)));
  const captured = data instanceof CapturedData ? data : undefined;
  const parameterized = new ParameterizedProofs(claim, captured);
  const tasks = claim.configurations.map((configuration) => ({
    name: configuration.name,
    run: (context: TaskContext) =>
      proveConfiguration(claim, configuration, captured, parameterized, context),
  }));
  const results = await proveInTurn(claim.system.name, tasks, options, onProgress);
  return { claim, ...results, anyNumberFailure: parameterized.failure };
}

/**
 * # A batch of behaviours
 *
 * A campaign's unit of work: a number of behaviours generated from one seed and run sequentially on one core.
 * fast-check generates the test case of each behaviour. A failing behaviour is recorded as a schedule and shrunk to the
 * relevant events, in the simplest configuration.
 */

import { RESTART } from '../../refinement/framework/systemRefinement.ts';
import type { BoundaryViolation } from '../../refinement/framework/violation.ts';
import { counterName } from '../simulator/faults/counters.ts';
import {
  isTerminationClause,
  RERUN_STEP_TIMEOUT_MS,
} from '../simulator/supervision/stepTimeout.ts';
import { formatWaiver } from '../simulator/waivers.ts';
import {
  areSameRuns,
  determinismViolation,
  findNondeterminism,
  findNondeterministicReplay,
} from './behaviour/determinism.ts';
import {
  type CampaignFailure,
  FAILURE_VERSION,
  serialiseViolation,
  violationKey,
} from './behaviour/failure.ts';
import type { BehaviourOutcome } from './behaviour/outcome.ts';
import type { NewCoverage } from './corpusGuide.ts';
import { behavioursIfValid, shrinkAll, simplify, timeLimit } from './counterexamples/shrink.ts';
import { addAimCounts } from './coverage/aims.ts';
import { addCounts, addCoverage, type CampaignTally, emptyCoverage } from './coverage/coverage.ts';
import { addExercised } from './coverage/gaps.ts';
import { addNeverRun } from './coverage/linesNeverRun.ts';
import { addWaivable, waivableOf } from './coverage/waivableChecks.ts';
import { searchCrowds } from './crowds.ts';
import { addLargest, searchLargeNumbers } from './largeNumbers.ts';
import { withLimits } from './limitedRuns.ts';
import { addDeepTally, emptyDeepTally } from './phases/deepSearch.ts';
import { type SearchRequest, search, type TestCaseResult } from './search.ts';
import type { AnyCampaignService, TestCase } from './services.ts';

type StopSignal = Pick<AbortSignal, 'aborted'>;

export interface BatchRequest extends SearchRequest {
  /**
   * Violations found earlier, by {@link violationKey}. If set, the batch continues after a violation and records one
   * counterexample for each new one.
   */
  readonly known?: readonly string[] | undefined;
  /**
   * Stops the batch immediately. The results so far are returned, without the unfinished behaviour. Also stops
   * shrinking, unless `shrinkSignal` is set to control that separately.
   */
  readonly signal?: StopSignal;
  readonly shrinkSignal?: StopSignal;
  /** If set, the batch ends with the campaign's deep search of this number. */
  readonly deepSearch?: number | undefined;
  /**
   * If true, the batch runs only random behaviours, and reports only a mistake of the implementation. At any other
   * violation it ends without a failure.
   */
  readonly isSmokeTest?: boolean | undefined;
  /** Called after each behaviour with the totals so far. */
  readonly onBehaviour?: (tally: CampaignTally) => void;
  /**
   * Called with the number of events in a counterexample when it is found and as it shrinks, and with 0 when shrinking
   * is done.
   */
  readonly onShrink?: (events: number) => void;
  /** Called before and after a counterexample is shrunk, with the result to use if the batch is killed. */
  readonly onInterim?: (result: BatchResult) => void;
}

export interface BatchResult {
  readonly tally: CampaignTally;
  readonly failure: CampaignFailure | undefined;
  /** Counterexamples for other violations, if the batch continued after the first. */
  readonly others?: readonly CampaignFailure[] | undefined;
  readonly reached?: readonly NewCoverage[] | undefined;
  /** For each planned test case that was run. */
  readonly feedback?: readonly unknown[] | undefined;
}

/** Time limit for shrinking a counterexample. It is reached only on a very busy machine. */
const MAX_SHRINK_SECONDS = 300;

/** The boundaries that only an implementation can violate. */
const IMPLEMENTATION_BOUNDARIES: readonly (string | undefined)[] = ['B0', 'B1', 'B2', 'B5'];

/** The numeric fields of a tally. */
const ZERO_COUNTS = {
  behaviours: 0,
  steps: 0,
  anyStateSteps: 0,
  loneHosts: 0,
  loneSteps: 0,
  loneRestarts: 0,
  specSteps: 0,
  proofSteps: 0,
  trialRecoveries: 0,
  messages: 0,
  packets: 0,
  repeated: 0,
  requests: 0,
  calls: 0,
  histories: 0,
  unclear: 0,
  kept: 0,
  undecided: 0,
};

export const emptyTally = (): CampaignTally => ({
  ...ZERO_COUNTS,
  checked: {},
  ...emptyCoverage(),
});

export function runBatch(service: AnyCampaignService, request: BatchRequest): BatchResult {
  const { onShrink } = request;
  const tally = emptyTally();
  const isGuided = request.again !== undefined;
  const known = request.known && new Set(request.known);
  const failures: CampaignFailure[] = [];
  const reached: NewCoverage[] = [];
  const feedback: unknown[] = [];
  const resultWith = ([failure, ...others]: readonly CampaignFailure[]): BatchResult => ({
    tally,
    failure,
    others,
    ...(isGuided && { reached }),
    ...(feedback.length > 0 && { feedback }),
  });
  /** Shrinks and records a failure, unless it is known. Returns true if the batch ends with it. */
  const endsWith = ({ shape: testCase, outcome }: TestCaseResult): boolean => {
    const key = violationKey(outcome.violation);
    if (known?.has(key)) return false;
    request.onInterim?.(
      resultWith([...failures, unshrunkFailure(service, testCase, outcome, true)]),
    );
    onShrink?.(outcome.seen.steps);
    const failure = shrinkFailure(service, testCase, request, outcome);
    onShrink?.(0);
    if (failure !== undefined) failures.push(failure);
    request.onInterim?.(resultWith(failures));
    if (failure !== undefined) known?.add(key);
    return failure !== undefined && known === undefined;
  };
  for (const result of search(service, request)) {
    const { repeated, never, reached: cells, lone } = result;
    // A behaviour may be followed by the run of a lone host on invented packets. Either of them may fail.
    const decisive = lone?.failed ? lone : result;
    const { shape: testCase, outcome, failed } = decisive;
    tally.behaviours++;
    if (repeated) tally.repeated++;
    addOutcome(tally, result.outcome, never);
    addWaivable(tally, waivableOf(result.outcome.occasions, request.options));
    if (lone !== undefined) addLoneHost(tally, lone.outcome);
    request.onBehaviour?.(tally);
    if (request.planned?.length) feedback.push(failed ? undefined : outcome.feedback);
    const isOfImplementation = IMPLEMENTATION_BOUNDARIES.includes(outcome.violation?.boundary);
    if (failed && request.isSmokeTest && !isOfImplementation) break;
    if (failed && endsWith(decisive)) return resultWith(failures);
    if (!failed && cells !== undefined && cells.length > 0)
      reached.push({ shape: testCase, cells });
  }
  if (request.isSmokeTest) return resultWith(failures);
  const { deepSearch: index } = request;
  for (const result of searchExtremes(service, request, tally))
    if (result.failed && endsWith(result)) return resultWith(failures);
  if (index !== undefined && service.searchDeep !== undefined && !request.signal?.aborted) {
    request.onInterim?.(resultWith(failures));
    const result = service.searchDeep({ ...request, index, known, randomSteps: tally.steps });
    tally.deep = result.tally;
    if (result.failure !== undefined) failures.push(result.failure);
  }
  return resultWith(failures);
}

/** Runs the behaviours with many clients and with large numbers, which have their own fields in the tally. */
function* searchExtremes(
  service: AnyCampaignService,
  request: BatchRequest,
  tally: CampaignTally,
): Generator<TestCaseResult> {
  const searches = [
    [searchCrowds(service, request), addCrowd],
    [searchLargeNumbers(service, request, request.deepSearch), addCounters],
  ] as const;
  for (const [results, add] of searches) {
    for (const result of results) {
      if ('note' in result) {
        tally.exercised = addExercised(tally.exercised ?? {}, { notes: { [result.note]: 0 } });
        continue;
      }
      add(tally, result.outcome);
      yield result;
    }
  }
}

/** Builds a failure without a schedule; its plan reproduces it. */
const unshrunkFailure = (
  { name, level, programs }: AnyCampaignService,
  { config, plan }: TestCase<unknown>,
  { violation, seen }: BehaviourOutcome,
  endedEarly: boolean,
): CampaignFailure => ({
  version: FAILURE_VERSION,
  service: name,
  level,
  config,
  plan,
  ...(programs && { world: programs.world }),
  refusal: violation
    ? serialiseViolation(violation)
    : determinismViolation('two runs were not the same'),
  length: seen.steps,
  ...(endedEarly && { endedEarly }),
});

/**
 * Shrinks a failing test case to a minimal failure. Returns `undefined` if a step had timed out only because the
 * machine was busy. `first` is the outcome with which the search has found it.
 *
 * Only a deterministic violation counts. The long behaviour runs twice, and many times only if those runs differ. The
 * counterexample is always replayed many times, which is cheap once it is short.
 */
function shrinkFailure(
  service: AnyCampaignService,
  testCase: TestCase<unknown>,
  { onShrink, stepTimeoutMs: searchTimeoutMs, ...request }: BatchRequest,
  first: BehaviourOutcome,
): CampaignFailure | undefined {
  const { config, plan } = testCase;
  const behaviours = service.behaviours(config);
  const signal = request.shrinkSignal ?? request.signal;
  const stepTimeoutMs = searchTimeoutMs && Math.min(searchTimeoutMs, RERUN_STEP_TIMEOUT_MS);
  const wasEndless = isTerminationClause(first.violation?.clause);
  const heartbeat = heartbeatOf(signal);
  const { name, level, programs } = service;
  const common = { version: FAILURE_VERSION, service: name, level, config, plan } as const;
  if (programs !== undefined) {
    const limit = timeLimit(MAX_SHRINK_SECONDS, signal);
    const shrunk = programs.shrink(testCase, { signal: limit, lasting: heartbeat, onShrink });
    return { ...common, world: programs.world, ...shrunk };
  }
  // The search records no schedule, so the behaviour is run again.
  const options = { digest: true, signal: heartbeat, stepTimeoutMs, presumed: first.violation };
  const outcome = behaviours.run(plan, { ...options, schedule: true });
  const { violation: found, schedule, seen, end } = outcome;
  if (wasEndless && found === undefined) return undefined;
  const nondeterministic = (refusal: CampaignFailure['refusal'] | undefined) =>
    refusal && { ...common, refusal, length: seen.steps };
  const checkPlan = () =>
    wasEndless ? undefined : nondeterministic(findNondeterminism(behaviours, plan, heartbeat));
  if (found === undefined || schedule === undefined) {
    const unrepeated = determinismViolation('two runs were not the same, but more runs were');
    return checkPlan() ?? nondeterministic(unrepeated);
  }
  // The violation is a single step from an arbitrary state, so only the configuration can be simplified.
  if (end === 'violatedFromArbitraryState') {
    const step = { ...common, foundIn: config, length: 1 };
    return checkPlan() ?? { ...step, ...simplestStep(service, testCase, found) };
  }
  const other = first.digest === '' && !wasEndless ? behaviours.run(plan, options) : first;
  const isSuspect = !areSameRuns(outcome, other) || behaviours.impurity?.() !== undefined;
  const difference = isSuspect ? checkPlan() : undefined;
  if (difference !== undefined) return difference;
  const stoppable = withLimits(service, config, outcome, { signal, stepTimeoutMs });
  const limit = timeLimit(MAX_SHRINK_SECONDS, signal);
  const shrunk = shrinkAll(stoppable, testCase, schedule, found, limit, onShrink);
  const final = shrunk.outcome.violation;
  // A schedule cannot always reproduce the violation that the plan led to. Fall back to the plan alone.
  if (final === undefined)
    return checkPlan() ?? unshrunkFailure(service, testCase, outcome, signal?.aborted === true);
  const replayDifference = isTerminationClause(final.clause)
    ? undefined
    : findNondeterministicReplay(service.behaviours(shrunk.config), shrunk.schedule, {
        signal: heartbeat,
        presumed: final,
      });
  if (replayDifference !== undefined) return nondeterministic(replayDifference);
  return {
    ...common,
    config: shrunk.config,
    foundIn: config,
    schedule: shrunk.schedule,
    refusal: serialiseViolation(final),
    length: shrunk.schedule.events.length,
    ...(shrunk.endedEarly && { endedEarly: true }),
  };
}

/**
 * Returns a signal that never aborts, for work that must finish. It still polls `signal`, which is the batch's
 * heartbeat.
 */
const heartbeatOf = (signal: StopSignal | undefined): StopSignal => ({
  get aborted() {
    signal?.aborted;
    return false;
  },
});

/** Finds the simplest configuration in which a single step from an arbitrary state violates the same clause. */
function simplestStep(
  service: AnyCampaignService,
  { config, plan }: TestCase<unknown>,
  target: BoundaryViolation,
): Pick<CampaignFailure, 'config' | 'plan' | 'refusal'> {
  // The behaviour after that step is irrelevant.
  const onlyStep = { ...plan, steps: 0 };
  let violation = target;
  const simple = simplify(config, service.usual ?? config, (simpler) => {
    const outcome = behavioursIfValid(service, simpler)?.run(onlyStep);
    if (outcome?.end !== 'violatedFromArbitraryState' || outcome.violation.clause !== target.clause)
      return false;
    violation = outcome.violation;
    return true;
  });
  return { config: simple, plan: onlyStep, refusal: serialiseViolation(violation) };
}

/**
 * Adds one behaviour to the tally. `never` lists items that are impossible in its configuration and so are not reported
 * as missed.
 */
function addOutcome(
  tally: CampaignTally,
  outcome: BehaviourOutcome,
  never: readonly string[],
): void {
  const { seen, liveness, historyStats } = outcome;
  addCounts(tally.checked, outcome.checked ?? {});
  addOptional(tally, 'work', outcome.work);
  addOptional(tally, 'differences', seen.differences);
  if (outcome.undecidedAction !== undefined)
    addOptional(tally, 'undecidedActions', { [outcome.undecidedAction]: 1 });
  for (const waiver of new Set(outcome.waived?.map(formatWaiver)))
    addOptional(tally, 'waived', { [waiver]: 1 });
  if (outcome.exercised) tally.exercised = addExercised(tally.exercised ?? {}, outcome.exercised);
  if (outcome.aimed) tally.aimed = addAimCounts(tally.aimed ?? {}, outcome.aimed);
  tally.anyStateSteps += outcome.anyStateSteps;
  tally.proofSteps += seen.proofSteps ?? 0;
  tally.trialRecoveries += seen.trialRecoveries ?? 0;
  tally.requests += outcome.requests;
  for (const key of ['steps', 'specSteps', 'messages', 'packets'] as const) tally[key] += seen[key];
  if (liveness !== undefined) tally[liveness]++;
  if (historyStats !== undefined) {
    tally.histories++;
    tally.calls += historyStats.calls;
    if (historyStats.undecided > 0) tally.unclear++;
  }
  const { faults, disabled, clauses } = outcome;
  const sometimes = Object.fromEntries(
    Object.entries(outcome.sometimes).map(([name, happened]) => [name, happened ? 1 : 0]),
  );
  addCoverage(tally, { actions: seen.actions, disabled, clauses, faults, sometimes }, never);
}

function addOptional(
  tally: CampaignTally,
  table: 'work' | 'differences' | 'undecidedActions' | 'waived' | 'crowds',
  counts: Readonly<Record<string, number>> | undefined,
): void {
  if (counts === undefined) return;
  tally[table] ??= {};
  addCounts(tally[table], counts);
}

function addCounters(tally: CampaignTally, { counters = [] }: BehaviourOutcome): void {
  addLargest(tally, {});
  for (const { field, reached } of counters) addLargest(tally, { [counterName(field)]: reached });
}

function addCrowd(tally: CampaignTally, outcome: BehaviourOutcome): void {
  const { historyStats, liveness, undecidedAction } = outcome;
  addOptional(tally, 'crowds', {
    behaviours: 1,
    histories: historyStats?.undecided ?? 0,
    liveness: Number(liveness === 'undecided'),
    steps: Number(undecidedAction !== undefined),
  });
}

/** Lone hosts count towards no coverage goal, so that they cannot hide a gap in the behaviours of clusters. */
function addLoneHost(tally: CampaignTally, { seen }: BehaviourOutcome): void {
  tally.loneHosts++;
  tally.loneSteps += seen.steps;
  tally.loneRestarts += seen.actions[RESTART] ?? 0;
}

export function addTally(into: CampaignTally, from: CampaignTally): void {
  for (const key of Object.keys(ZERO_COUNTS) as (keyof typeof ZERO_COUNTS)[])
    into[key] += from[key];
  addCounts(into.checked, from.checked);
  addOptional(into, 'work', from.work);
  addOptional(into, 'differences', from.differences);
  addOptional(into, 'undecidedActions', from.undecidedActions);
  addOptional(into, 'waived', from.waived);
  addOptional(into, 'crowds', from.crowds);
  addNeverRun(into, from);
  addWaivable(into, from.waivable);
  addLargest(into, from.largest);
  if (from.exercised) into.exercised = addExercised(into.exercised ?? {}, from.exercised);
  if (from.aimed) into.aimed = addAimCounts(into.aimed ?? {}, from.aimed);
  if (from.deep) into.deep = addDeepTally(into.deep ?? emptyDeepTally(), from.deep);
  addCoverage(into, from);
}

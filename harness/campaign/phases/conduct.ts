/**
 * # The phases of a campaign
 *
 * A campaign replays the failures in its corpus, smoke-tests an implementation, explores the shortest behaviours, runs
 * random ones in turn with deep searches, and confirms the failures that it has found. The command and the checks in
 * tests share these steps, and differ only in their runner. A *companion* is another campaign that runs alongside: see
 * `turns.ts`.
 */
import { plural } from '../../../impl/support/counts.ts';
import { UsageError } from '../../../impl/support/usageError.ts';
import { addTally, emptyTally } from '../batch.ts';
import { type CampaignFailure, violationKey } from '../behaviour/failure.ts';
import { BATCH_SIZE, type CampaignRequest, type CampaignResult } from '../campaign.ts';
import type { Corpus } from '../corpus.ts';
import { failuresIn } from '../counterexamples/violationSet.ts';
import { neverHappened } from '../coverage/coverage.ts';
import { gapsIn } from '../coverage/gaps.ts';
import type { AnyCampaignService } from '../services.ts';
import { assess, hasFixedOption } from '../verdict.ts';
import { confirmFailures } from './confirmation.ts';
import type { ExplorationResult } from './exploration.ts';
import { tryMinority } from './minority.ts';
import { replayFailures } from './savedFailures.ts';
import { awaited, type MaybePromise, type Task } from './task.ts';
import { type CombinedResult, decisivePart } from './turns.ts';

export interface CampaignSubject {
  readonly service: AnyCampaignService;
  readonly request: CampaignRequest;
  readonly corpus?: Corpus | undefined;
  /** The campaign that replays a failure. The explorer's failures are at the protocol level. */
  serviceOf(failure: CampaignFailure): AnyCampaignService;
}

export interface PhaseRunner {
  /** Runs a request with `isSmokeTest`. Its behaviours count only if one of them fails. */
  smokeTest(request: CampaignRequest): MaybePromise<CampaignResult>;
  explore(request: CampaignRequest): MaybePromise<ExplorationResult>;
  /** Runs the random behaviours. */
  run(request: CampaignRequest): MaybePromise<CombinedResult>;
  /** Receives a sentence about a limit of the tool. */
  note(text: string): void;
  /** Called at once with a failure that the explorer has found. */
  onFailure?(failure: CampaignFailure): void;
  /** Interrupts the campaign. A synchronous runner has none. */
  readonly signal?: AbortSignal;
}

/** The result of a campaign that ran no behaviours, for example because a saved failure still fails. */
const EMPTY_RESULT: CampaignResult = {
  tally: emptyTally(),
  failure: undefined,
  never: [],
  seconds: 0,
  jobs: 0,
};

/** Random behaviours keep the rest of the time limit, however long the exploration took. */
const EXPLORE_TIME_SHARE = 0.25;

/** If the explorer's finding cannot be replayed, this many random behaviours look for one that can. */
const RUNS_AFTER_FINDING = 100;

/** Most mistakes of an implementation show in this many behaviours, which cost a fraction of the exploration. */
const SMOKE_TEST_RUNS = 10;

/** Returns the request and the result that decide the verdict. The request is a companion's if that has failed. */
export function* conductCampaign(
  subject: CampaignSubject,
  runner: PhaseRunner,
): Task<{ readonly request: CampaignRequest; readonly result: CampaignResult }> {
  const { service, corpus, serviceOf } = subject;
  for (const remark of service.remarks(subject.request.options)) runner.note(remark);
  const savedFailures = corpus ? replayFailures(corpus, serviceOf) : [];
  const known = savedFailures.map(({ refusal: violation }) => violationKey(violation));
  const results =
    savedFailures.length > 0 && !subject.request.keepGoing
      ? EMPTY_RESULT
      : yield* exploreAndRun(service, { ...subject.request, known }, runner);
  const { request, result, notes } = decisivePart(subject.request, results);
  for (const note of notes) runner.note(note);
  const newFailures = yield* confirmFailures(failuresIn(result), serviceOf, runner.signal);
  const [failure, ...others] = [...newFailures, ...savedFailures];
  return { request, result: { ...result, failure, others } };
}

/** A failure that the explorer finds ends the campaign, unless `keepGoing` is set. */
function* exploreAndRun(
  service: AnyCampaignService,
  request: CampaignRequest,
  runner: PhaseRunner,
): Task<CombinedResult> {
  const startedAt = performance.now();
  if (needsSmokeTest(service, request)) {
    const runs = Math.min(request.runs ?? SMOKE_TEST_RUNS, SMOKE_TEST_RUNS);
    const seconds = request.seconds && EXPLORE_TIME_SHARE * request.seconds;
    const smokeTest = { ...request, runs, seconds, jobs: 1, isSmokeTest: true };
    const result = yield* awaited(runner.smokeTest(smokeTest));
    if (result.failure !== undefined) return result;
  }
  const exploration = yield* awaited(runner.explore(request));
  const { explored, failure, exploredViolation, impurity, error, abortedBy } = exploration;
  const elapsed = (performance.now() - startedAt) / 1_000;
  const { known = [], seconds: limit, keepGoing } = request;
  const fewRuns = Math.min(request.runs ?? RUNS_AFTER_FINDING, RUNS_AFTER_FINDING);
  const brief = { runs: fewRuns, spareRuns: undefined, searchesDeep: false };
  // A function of the description is impure. A few random behaviours may show that as a replayable failure.
  if (impurity !== undefined) {
    const result = yield* awaited(runner.run({ ...request, ...brief, keepGoing: false }));
    if (result.failure === undefined) throw new UsageError(impurity);
    return result;
  }
  const explorationGap = gapOf(exploration, service.explorerChecks?.(request.options) ?? []);
  if (error !== undefined && explorationGap === undefined)
    runner.note(`The shortest behaviours were not explored first: ${error}`);
  const isModelUnusable = error === undefined ? abortedBy === 'hang' : !exploration.canSearchDeep;
  const remaining = {
    ...request,
    ...(exploredViolation && !keepGoing && brief),
    // The deep search uses the explorer's model, too.
    ...(isModelUnusable && { searchesDeep: false }),
    known: failure ? [...known, violationKey(failure.refusal)] : known,
    seconds: limit && limit - Math.min(elapsed, EXPLORE_TIME_SHARE * limit),
  };
  if (failure === undefined || known.includes(violationKey(failure.refusal))) {
    const result = yield* runAndExtend(remaining, runner);
    const isOver =
      (result.failure ?? exploredViolation) !== undefined || result.stoppedBy === 'signal';
    const trial = isOver ? {} : tryMinority(service, request);
    return { ...result, explored, exploredViolation, explorationGap, ...trial };
  }
  runner.onFailure?.(failure);
  const result = keepGoing
    ? yield* awaited(runner.run(remaining))
    : { ...EMPTY_RESULT, seconds: elapsed };
  return { ...result, explored, failure, others: failuresIn(result) };
}

/** Adds the spare behaviours if they may meet a missed goal. Deep searches count towards none, so they have no more. */
function* runAndExtend(request: CampaignRequest, runner: PhaseRunner): Task<CombinedResult> {
  const first = yield* awaited(runner.run(request));
  const { runs = 0, spareRuns, options } = request;
  if (spareRuns === undefined || first.failure || first.stoppedBy) return first;
  const requireCoverage = request.requireCoverage || !hasFixedOption(options);
  const { vacuity, requiredGoals } = assess({ ...request, requireCoverage }, first);
  const missed = vacuity ?? requiredGoals[0] ?? gapsIn(first.tally.exercised)[0]?.text;
  if (missed === undefined) return first;
  runner.note(`Running ${plural(spareRuns, 'more behaviour')}, for what is unchecked: ${missed}`);
  const spare = { ...request, runs: spareRuns, firstBatch: runs / BATCH_SIZE, searchesDeep: false };
  const second = yield* awaited(runner.run(spare));
  const tally = emptyTally();
  for (const each of [first, second]) addTally(tally, each.tally);
  return { ...second, tally, never: neverHappened(tally), seconds: first.seconds + second.seconds };
}

/**
 * The exploration runs only the protocol, so the first random behaviours of an implementation precede it. Only the
 * descriptions with a deep search are explored. A property of fast-check supplies its one behaviour itself, and an
 * implementation need not follow a wrong rule.
 */
const needsSmokeTest = (service: AnyCampaignService, request: CampaignRequest): boolean =>
  service.level === 'impl'
  && service.searchDeep !== undefined
  && !request.keepGoing
  && request.runs !== 1
  && request.options.settings?.['wrong'] === undefined;

const ABORTED = {
  hang: 'the first exploration hung, because a function of the description does not return in some state',
  time: 'the first exploration did not finish within --time',
};

/** `checks` are the parts of the description that only the explorer checks in every state. */
function gapOf(
  { abortedBy, error }: ExplorationResult,
  checks: readonly string[],
): string | undefined {
  if (abortedBy !== undefined) return ABORTED[abortedBy];
  if (error === undefined || checks.length === 0) return undefined;
  const names = checks.map((name) => `\`${name}\``).join(' and ');
  return `${names} need the first exploration, which failed (${error}); turn \`strict\` off to leave them to random behaviours`;
}

/**
 * # Campaigns
 *
 * Runs many behaviours of a service on all cores and sums their statistics. The behaviours, and so the verdict, depend
 * only on the seed and the number of runs, not on the number or speed of the cores. With a time limit, the machine
 * affects only how many of them are run.
 */

import { availableParallelism } from 'node:os';
import { systemTimers } from '../../impl/framework/timers.ts';
import type { Level } from '../simulator/simulatedLevel.ts';
import { AimHistory } from './aimHistory.ts';
import { addTally, type BatchResult, emptyTally } from './batch.ts';
import type { CampaignFailure } from './behaviour/failure.ts';
import type { Corpus } from './corpus.ts';
import { CorpusGuide } from './corpusGuide.ts';
import { ViolationSet } from './counterexamples/violationSet.ts';
import { type CampaignTally, neverHappened } from './coverage/coverage.ts';
import type { CampaignOptions } from './generation/settings.ts';
import { deepSearchOf } from './phases/deepSearch.ts';
import type { SystematicSearch } from './services.ts';
import { type CampaignSpeed, SpeedMeter } from './speed.ts';
import { type BatchPlan, SystematicBatches } from './systematicSearch.ts';
import type { BatchJob, BatchRunner, BatchStopSignals, OnInterim } from './threads/batchRunner.ts';
import { ReorderBuffer } from './threads/reorderBuffer.ts';
import { StopFlag } from './threads/stopFlag.ts';

export interface CampaignRequest {
  readonly service: string;
  /** The absolute path of the module that exports the system, unless it is built in. */
  readonly module?: string | undefined;
  readonly level: Level;
  readonly options: CampaignOptions;
  /** The name of the deliberate mistake in the protocol, if any. */
  readonly mistake?: string | undefined;
  readonly seed: number;
  /** The number of behaviours to run; unlimited if undefined. */
  readonly runs: number | undefined;
  /** This many further behaviours run if those leave something unchecked; see `phases/conduct.ts`. */
  readonly spareRuns?: number | undefined;
  /** The seeds of the batches before this one have been used. Default: 0. */
  readonly firstBatch?: number | undefined;
  /** The time limit, if any. Shrinking a counterexample may take up to {@link SHRINKING_SECONDS} longer. */
  readonly seconds: number | undefined;
  /** The number of threads; by default one per core, but no more than there are batches. */
  readonly jobs: number | undefined;
  /**
   * Fails the campaign if coverage is incomplete. Implied if the campaign has at least the default length and no option
   * is fixed.
   */
  readonly requireCoverage: boolean;
  /** If false, what would make the campaign NOT GREEN is only a note. Default: true. */
  readonly strict?: boolean | undefined;
  /** Accepts a deadlock that the first exploration sees. */
  readonly allowDeadlock?: boolean | undefined;
  /** Only for a user's description: the coverage goals that even a short campaign must meet. */
  readonly namedGoals?: readonly string[] | undefined;
  /** What restricts the behaviours, such as a failure model, one sentence each. */
  readonly assumptions?: readonly string[] | undefined;
  /** The default number of behaviours for this service, which is enough for full coverage. */
  readonly usualRuns?: number | undefined;
  /** True if the system specifies only packets, so that its specification need not take a step. */
  readonly specifiesOnlyPackets?: boolean | undefined;
  /** Continues after a violation to find others. `known` lists violations to skip, by boundary and clause. */
  readonly keepGoing?: boolean | undefined;
  readonly known?: readonly string[] | undefined;
  /** The batch size, set only for programs. The campaign's first behaviour is then run twice. */
  readonly batch?: number | undefined;
  /** True if the programs have probes. Later batches then prefer pairs of probe and fault that have not been tried. */
  readonly hasProbes?: boolean | undefined;
  /** True if batches also search for deep violations. */
  readonly searchesDeep?: boolean | undefined;
  /** True for the few behaviours that precede the exploration; see `phases/conduct.ts`. */
  readonly isSmokeTest?: boolean | undefined;
  /** Cuts behaviours short once they stop reaching rare states. */
  readonly guided?: boolean | undefined;
}

/** Callbacks and dependencies that the caller supplies besides the request. */
export interface CampaignHooks {
  /**
   * Called several times a second with the totals so far, the number of events in the counterexample being shrunk (if
   * any), and the speed after the warm-up (once known).
   */
  readonly onProgress?: (tally: CampaignTally, shrinking?: number, stepsPerSecond?: number) => void;
  /** Called as soon as a new violation is found. */
  readonly onFailure?: ((failure: CampaignFailure) => void) | undefined;
  readonly onInterim?: OnInterim | undefined;
  /** Stops the campaign early. It still returns the results so far. */
  readonly signal?: AbortSignal;
  /** Creates the batch runner. `threads` is the number of threads to use, if it runs batches in this process. */
  readonly runnerFor: (stop: BatchStopSignals, threads: number) => BatchRunner;
  /** Supplies behaviours from earlier campaigns and stores useful ones for the next. Used with `guided`. */
  readonly corpus?: Pick<Corpus, 'behaviours' | 'save'> | undefined;
  /** Supplies the test cases that precede random ones. */
  readonly systematicSearch?: SystematicSearch | undefined;
}

/** A summary of an exhaustive search that precedes the random behaviours. */
export interface FirstStates {
  /** Such as `raft, 3 hosts`. */
  readonly instance: string;
  /** Whether clients made requests; absent if there are none. */
  readonly clients?: boolean;
  readonly states: number;
  /** The depth that the search reached. */
  readonly depth: number;
  /** True if all reachable states were explored. */
  readonly complete: boolean;
  /** Whether `exploreWhile` has left some unexpanded. */
  readonly isBounded?: true;
  /** True if the search ended at a violation that the simulator cannot reproduce. */
  readonly isRefused?: true;
  /** Legal but probably unintended behaviour, one sentence each. */
  readonly warnings?: readonly string[];
  /** The lines of a shortest path to a deadlock in which messages wait for ever, if the search has seen one. */
  readonly deadlock?: readonly string[];
}

/** A violation that the explorer has found and the simulator cannot reproduce, so that it has no failure file. */
export interface ExploredViolation {
  /** The line that begins with REFUSED. */
  readonly verdict: string;
  /** The violated clauses, and the steps that lead there. */
  readonly report: string;
  /** The options with which `ironfleet explore` finds it. */
  readonly flags: readonly string[];
}

/** See `phases/minority.ts`. */
export interface MinorityTrial {
  readonly behaviours: number;
  /** A violation of liveness that needs a host to stay down. */
  readonly stall?: CampaignFailure | undefined;
}

export interface CampaignResult extends CampaignSpeed {
  /** The states that were explored before the first behaviour, if any were. */
  readonly explored?: readonly FirstStates[] | undefined;
  readonly exploredViolation?: ExploredViolation | undefined;
  /** What stayed unchecked because that exploration did not finish. */
  readonly explorationGap?: string | undefined;
  readonly minority?: MinorityTrial | undefined;
  readonly tally: CampaignTally;
  readonly failure: CampaignFailure | undefined;
  /** Counterexamples for other violations, if the campaign continued after the first. */
  readonly others?: readonly CampaignFailure[] | undefined;
  /** The coverage items that were never reached. */
  readonly never: readonly string[];
  readonly jobs: number;
  /** Why the campaign stopped early. Undefined if it ran all its behaviours or stopped at a violation. */
  readonly stoppedBy?: 'signal' | 'time' | undefined;
  /** The number of behaviours kept for the next campaign, if there is a corpus. */
  readonly kept?: number | undefined;
  /** What the systematic search tried and did not try, if there was one. */
  readonly scope?: readonly string[] | undefined;
}

/** How many behaviours a thread runs between two reports. */
export const BATCH_SIZE = 100;

/** A campaign stops after this many distinct violations, even with `keepGoing`. */
const MAX_VIOLATIONS = 20;

/** The interval between progress reports. */
const PROGRESS_MS = 200;

/** The interval between saves of the corpus. */
const SAVE_MS = 2_000;

/** How long shrinking may continue past the campaign's time limit. */
export const SHRINKING_SECONDS = 5;

/** Derives the seed of a batch. Neighbouring batches and campaigns get very different seeds. */
export const seedOf = (seed: number, batch: number): number =>
  Math.imul((seed | 0) ^ Math.imul(batch + 1, 0x9e3779b1), 0x85ebca6b) | 0;

/** Numbers the batches, and passes the feedback of earlier ones to each. */
class BatchPlanner {
  /** The number of the next batch. */
  next = 0;
  readonly systematic: SystematicBatches | undefined;
  readonly #request: CampaignRequest;
  readonly #runs: number;
  readonly #batchSize: number;
  readonly #aims: AimHistory | undefined;

  constructor(request: CampaignRequest, search: SystematicSearch | undefined) {
    this.#request = request;
    this.#runs = request.runs ?? Number.POSITIVE_INFINITY;
    this.#batchSize = request.batch ?? BATCH_SIZE;
    this.#aims = request.hasProbes ? new AimHistory() : undefined;
    this.systematic = search && new SystematicBatches(search, this.#batchSize, this.#runs);
  }

  get hasNext(): boolean {
    return this.systematic?.hasNext ?? this.next * this.#batchSize < this.#runs;
  }

  runNext(run: (job: BatchJob) => Promise<BatchResult>): Promise<BatchResult> {
    const request = this.#request;
    const index = this.next++;
    const deepSearch = request.searchesDeep ? deepSearchOf(index) : undefined;
    const job: BatchJob = {
      system: request.module ?? request.service,
      level: request.level,
      options: request.options,
      seed: seedOf(request.seed, (request.firstBatch ?? 0) + index),
      runs: Math.min(this.#batchSize, this.#runs - index * this.#batchSize),
      ...(index === 0 && request.batch !== undefined && { repeatsFirst: true }),
      ...(deepSearch !== undefined && { deepSearch }),
      ...(request.isSmokeTest && { isSmokeTest: true }),
    };
    const runPlan = async (plan: BatchPlan): Promise<BatchResult> =>
      plan.runs === 0 ? { tally: emptyTally(), failure: undefined } : run({ ...job, ...plan });
    return (
      this.systematic?.run(index, runPlan)
      ?? this.#aims?.run(index, (aimed) => run({ ...job, aimed }))
      ?? run(job)
    );
  }
}

export async function runCampaign(
  request: CampaignRequest,
  { onProgress, onFailure, onInterim, signal, runnerFor, corpus, systematicSearch }: CampaignHooks,
): Promise<CampaignResult> {
  const { seed, runs = Number.POSITIVE_INFINITY, seconds, batch: batchSize = BATCH_SIZE } = request;
  const stop = new StopController(seconds, signal);
  const threads =
    request.jobs ?? Math.min(availableParallelism(), Math.ceil(runs / batchSize) || 1);
  const runner = runnerFor(stop, threads);
  // `finished` and `known` are updated as batches finish; `tally` and `violations`, the result, in batch order.
  const finished = emptyTally();
  const tally = emptyTally();
  const maxViolations = request.keepGoing ? MAX_VIOLATIONS : 1;
  const known = new ViolationSet(request.known);
  const violations = new ViolationSet(request.known);
  const speed = new SpeedMeter();
  const planner = new BatchPlanner(request, systematicSearch);
  // Every second behaviour of a batch may come from the corpus.
  const guide = corpus && new CorpusGuide(seed, corpus.behaviours, batchSize / 2);
  // Sum results in batch order, so that nothing depends on which thread finishes first. The earliest batch with a
  // violation supplies its counterexample. Batches after the last wanted violation are ignored.
  const results = new ReorderBuffer<BatchResult & { readonly isComplete: boolean }>((result) => {
    guide?.recordBatch(result.reached ?? [], result.isComplete);
    if (violations.failures.length >= maxViolations) return;
    addTally(tally, result.tally);
    violations.add(result);
    // The running batches may still add to the corpus, but are too slow to wait for with programs (`request.batch`).
    if (violations.failures.length >= maxViolations && (request.batch || !guide)) stop.abort();
  });
  // With programs, a failure counts as found while it is shrunk. Another slow behaviour would take a core from that.
  const pending = (): number =>
    Number(request.batch !== undefined && runner.progress().shrinking !== undefined);
  const shouldContinue = (): boolean =>
    !stop.search.aborted && planner.hasNext && known.failures.length + pending() < maxViolations;
  const reportProgress = () => {
    const { behaviours, steps, shrinking } = runner.progress();
    const soFar = { behaviours: finished.behaviours + behaviours, steps: finished.steps + steps };
    const { stepsPerSecond } = speed.measure(soFar.steps);
    onProgress?.({ ...finished, ...soFar }, shrinking, stepsPerSecond);
  };
  const save = (): void => guide && corpus?.save(guide.usefulTestCases);
  const saveTimer = corpus && setInterval(save, SAVE_MS);
  const progressTimer = onProgress && setInterval(reportProgress, PROGRESS_MS);
  const work = async (): Promise<void> => {
    while (shouldContinue()) {
      const batch = planner.next;
      const learned = {
        ...(request.keepGoing && { known: known.keys }),
        ...(request.guided && { again: guide?.testCasesFor(batch) ?? [] }),
      };
      const result = await planner.runNext((job) => runner.run({ ...job, ...learned }, onInterim));
      addTally(finished, result.tally);
      for (const failure of known.add(result)) onFailure?.(failure);
      results.add(batch, { ...result, isComplete: result.tally.behaviours === batchSize });
    }
  };
  try {
    await Promise.all(Array.from({ length: runner.atOnce }, work));
  } finally {
    stop.dispose();
    clearInterval(progressTimer);
    clearInterval(saveTimer);
    save();
    await runner.close();
  }
  const isComplete =
    violations.failures.length >= maxViolations
    || tally.behaviours >= runs
    || systematicSearch?.isFutile;
  const stoppedBy = isComplete ? undefined : signal?.aborted ? 'signal' : 'time';
  const [failure, ...others] = violations.failures;
  const scope = failure ? undefined : await planner.systematic?.summary(tally.behaviours);
  const found = { tally, failure, others, never: neverHappened(tally), scope };
  const kept = guide?.usefulTestCases.length;
  return { ...found, ...speed.measure(finished.steps), jobs: runner.threads, stoppedBy, kept };
}

/** Stops the threads on a signal or at the time limit. Shrinking may run a little past the limit. */
class StopController implements BatchStopSignals {
  readonly search = new StopFlag();
  readonly shrinking = new StopFlag();
  readonly interrupt: AbortSignal | undefined;
  readonly #cancel: readonly (() => void)[];
  readonly abort = (): void => {
    this.search.abort();
    this.shrinking.abort();
  };

  constructor(seconds: number | undefined, signal: AbortSignal | undefined) {
    this.interrupt = signal;
    if (signal?.aborted) this.abort();
    else signal?.addEventListener('abort', this.abort);
    this.#cancel =
      seconds === undefined
        ? []
        : [
            systemTimers.after(seconds * 1_000, () => this.search.abort()),
            systemTimers.after((seconds + SHRINKING_SECONDS) * 1_000, this.abort),
          ];
  }

  dispose(): void {
    for (const cancel of this.#cancel) cancel();
    this.interrupt?.removeEventListener('abort', this.abort);
  }
}

/**
 * # Campaigns that take turns
 *
 * `campaign store` also runs its *companions*, the campaigns `coordination` and `availability`. Their batches of
 * behaviours alternate on the same cores, so each has had its share however early the command stops. Taking turns does
 * not change which behaviours a campaign runs.
 */
import { availableParallelism } from 'node:os';
import { plural } from '../../../impl/support/counts.ts';
import { emptyTally } from '../batch.ts';
import {
  type CampaignHooks,
  type CampaignRequest,
  type CampaignResult,
  runCampaign,
} from '../campaign.ts';
import { failuresIn } from '../counterexamples/violationSet.ts';
import type { AnyCampaignService } from '../services.ts';
import type { BatchRunner, BatchStopSignals } from '../threads/batchRunner.ts';
import { verdictOf } from '../verdict.ts';

export interface Companion {
  readonly service: AnyCampaignService;
  readonly request: CampaignRequest;
}

interface Part {
  readonly request: CampaignRequest;
  readonly result: CampaignResult;
}

export interface CombinedResult extends CampaignResult {
  readonly companions?: readonly Part[];
}

/**
 * Gives each free core to the campaign that has started the smallest share of its default length. Ties go to the longest
 * one, whose behaviours are the cheapest.
 */
class Cores {
  #free: number;
  readonly #waiting: { readonly share: number; readonly defaultRuns: number; start(): void }[] = [];

  constructor(count: number) {
    this.#free = count;
  }

  /** Wraps a runner, so that its batches wait for a core. */
  schedule(runner: BatchRunner, defaultRuns: number, stop: BatchStopSignals): BatchRunner {
    let runs = 0;
    return {
      atOnce: runner.atOnce,
      threads: runner.threads,
      run: async (job, onInterim) => {
        const share = runs / defaultRuns;
        runs += job.runs;
        this.#dispatchSoon();
        await new Promise<void>((start) => this.#waiting.push({ share, defaultRuns, start }));
        try {
          if (stop.search.aborted) return { tally: emptyTally(), failure: undefined };
          return await runner.run(job, onInterim);
        } finally {
          this.#free++;
          this.#dispatchSoon();
        }
      },
      progress: () => runner.progress(),
      close: () => runner.close(),
    };
  }

  /** The delay lets all campaigns submit their next batch. */
  #dispatchSoon(): void {
    setImmediate(() => {
      this.#waiting.sort((a, b) => a.share - b.share || b.defaultRuns - a.defaultRuns);
      const next = this.#waiting.splice(0, this.#free);
      this.#free -= next.length;
      for (const { start } of next) start();
    });
  }
}

/** A violation in one campaign stops the others, unless they keep going. Progress is that of `request`. */
export async function runInTurns(
  request: CampaignRequest,
  companions: readonly CampaignRequest[],
  { signal, onProgress, onInterim, onFailure, runnerFor }: CampaignHooks,
): Promise<CombinedResult> {
  const { jobs = availableParallelism(), keepGoing } = request;
  const cores = new Cores(jobs);
  const stopMain = new AbortController();
  const turns = companions.map((companion) => ({ companion, stop: new AbortController() }));
  const stopAllBut = (spared?: AbortController): void => {
    for (const each of [stopMain, ...turns.map(({ stop }) => stop)])
      if (each !== spared) each.abort();
  };
  const stopAll = (): void => stopAllBut();
  if (signal?.aborted) stopAll();
  signal?.addEventListener('abort', stopAll);
  const hooksFor = ({ usualRuns = 1 }: CampaignRequest, own: AbortController): CampaignHooks => ({
    signal: own.signal,
    onFailure,
    onInterim(failure) {
      // This campaign has found a violation. It is spared, so that it can finish shrinking.
      if (!keepGoing && !own.signal.aborted) stopAllBut(own);
      onInterim?.(failure);
    },
    runnerFor: (stop) => cores.schedule(runnerFor(stop, jobs), usualRuns, stop),
  });
  let mainTally = emptyTally();
  const runCompanion = async ({ companion, stop }: (typeof turns)[number]): Promise<Part> => ({
    request: companion,
    result: await runCampaign(companion, {
      ...hooksFor(companion, stop),
      onProgress(_, shrinking) {
        if (shrinking !== undefined) onProgress?.(mainTally, shrinking);
      },
    }),
  });
  try {
    const [parts, result] = await Promise.all([
      Promise.all(turns.map(runCompanion)),
      runCampaign(request, {
        ...hooksFor(request, stopMain),
        onProgress(...args) {
          [mainTally] = args;
          const isStoppedByCompanion = !signal?.aborted && stopMain.signal.aborted;
          if (!isStoppedByCompanion) onProgress?.(...args);
        },
      }),
    ]);
    return { ...result, companions: parts };
  } finally {
    stopAll();
    signal?.removeEventListener('abort', stopAll);
  }
}

/**
 * Returns the campaign that decides the verdict, and notes about the others. The first with a violation decides.
 * Otherwise the main one does, with one exception: if it is green, a companion that is not green overrules it, provided
 * that the companion was interrupted or that coverage is required.
 */
export function decisivePart(
  request: CampaignRequest,
  { companions = [], ...result }: CombinedResult,
): Part & { readonly notes: readonly string[] } {
  const own = { request, result };
  if (companions.length === 0) return { ...own, notes: [] };
  const parts = [own, ...companions];
  const failed = parts.find((part) => part.result.failure !== undefined);
  if (failed !== undefined) {
    const [, ...others] = parts.flatMap((part) => failuresIn(part.result));
    return { request: failed.request, result: { ...failed.result, others }, notes: [] };
  }
  const isGreen = (part: Part): boolean => verdictOf(part.request, part.result) === 'green';
  const isRequired = (part: Part): boolean =>
    request.requireCoverage === true || part.result.stoppedBy === 'signal';
  const overrules = (part: Part): boolean => isRequired(part) && !isGreen(part);
  const decisive = isGreen(own) ? (companions.find(overrules) ?? own) : own;
  return { ...decisive, notes: parts.filter((part) => part !== decisive).map(summaryOf) };
}

const summaryOf = ({ request, result: { tally, never } }: Part): string =>
  `campaign ${request.service} ran too: no violation in ${plural(tally.behaviours, 'behaviour')}`
  + (never.length > 0 ? `; missed ${plural(never.length, 'coverage goal')}` : '');

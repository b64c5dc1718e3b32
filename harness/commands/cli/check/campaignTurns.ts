/**
 * # Two campaigns that take turns
 *
 * `campaign store` also runs `coordination`. Their batches alternate on the same cores, so both have run whenever the
 * command stops. Each has the behaviours that it would have alone.
 */
import { availableParallelism } from 'node:os';
import { plural } from '../../../../impl/commandLine/counts.ts';
import { emptyTally } from '../../../search/campaign/batch.ts';
import {
  type CampaignHooks,
  type CampaignRequest,
  type CampaignResult,
  runCampaign,
} from '../../../search/campaign/campaign.ts';
import { failuresIn } from '../../../search/campaign/counterexamples/violationSet.ts';
import { verdictOf } from '../../../search/campaign/report.ts';
import type { AnyCampaignService } from '../../../search/campaign/services.ts';
import type {
  BatchRunner,
  BatchStopSignals,
} from '../../../search/campaign/threads/batchRunner.ts';
import { BatchThreads } from '../../../search/campaign/threads/batchThreads.ts';

export interface Companion {
  readonly service: AnyCampaignService;
  readonly request: CampaignRequest;
}

interface Part {
  readonly request: CampaignRequest;
  readonly result: CampaignResult;
}

export interface CombinedResult extends CampaignResult {
  readonly companion?: Part;
}

/** Gives each free core to the campaign that has started the smaller share of its default length. */
class Cores {
  #free: number;
  readonly #waiting: { readonly share: number; start(): void }[] = [];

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
        await new Promise<void>((start) => this.#waiting.push({ share, start }));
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

  /** The delay lets both campaigns submit their next batch. */
  #dispatchSoon(): void {
    setImmediate(() => {
      const next = this.#waiting.sort((a, b) => a.share - b.share).splice(0, this.#free);
      this.#free -= next.length;
      for (const { start } of next) start();
    });
  }
}

/** A violation in one campaign stops the other, unless they keep going. Progress is that of `request`. */
export async function runInTurns(
  request: CampaignRequest,
  companion: CampaignRequest,
  { signal, onProgress, onInterim, onFailure, runnerFor }: CampaignHooks,
): Promise<CombinedResult> {
  const { jobs = availableParallelism(), keepGoing } = request;
  const cores = new Cores(jobs);
  const stopOwn = new AbortController();
  const stopCompanion = new AbortController();
  const stopBoth = (): void => {
    stopOwn.abort();
    stopCompanion.abort();
  };
  if (signal?.aborted) stopBoth();
  signal?.addEventListener('abort', stopBoth);
  const hooksFor = (
    { usualRuns = 1 }: CampaignRequest,
    own: AbortController,
    other: AbortController,
  ): CampaignHooks => ({
    signal: own.signal,
    onFailure,
    onInterim(failure) {
      if (!keepGoing && !own.signal.aborted) other.abort();
      onInterim?.(failure);
    },
    runnerFor: (stop) =>
      cores.schedule(runnerFor?.(stop) ?? new BatchThreads(jobs, stop), usualRuns, stop),
  });
  let tally = emptyTally();
  try {
    const [second, result] = await Promise.all([
      runCampaign(companion, {
        ...hooksFor(companion, stopCompanion, stopOwn),
        onProgress(_, shrinking) {
          if (shrinking !== undefined) onProgress?.(tally, shrinking);
        },
      }),
      runCampaign(request, {
        ...hooksFor(request, stopOwn, stopCompanion),
        onProgress(...args) {
          [tally] = args;
          if (signal?.aborted || !stopOwn.signal.aborted) onProgress?.(...args);
        },
      }),
    ]);
    return { ...result, companion: { request: companion, result: second } };
  } finally {
    stopBoth();
    signal?.removeEventListener('abort', stopBoth);
  }
}

/** Returns the part that decides the verdict, and a note about the other. */
export function decisivePart(
  request: CampaignRequest,
  { companion, ...result }: CombinedResult,
): Part & { readonly note?: string } {
  if (companion === undefined) return { request, result };
  if (result.failure !== undefined) {
    const [, ...others] = [...failuresIn(result), ...failuresIn(companion.result)];
    return { request, result: { ...result, others } };
  }
  if (companion.result.failure !== undefined) return companion;
  const own = { request, result };
  const isGreen = (part: Part): boolean => verdictOf(part.request, part.result) === 'green';
  const isRequired = request.requireCoverage || companion.result.stoppedBy === 'signal';
  return isRequired && isGreen(own) && !isGreen(companion)
    ? { ...companion, note: summaryOf(own) }
    : { ...own, note: summaryOf(companion) };
}

const summaryOf = ({ request, result: { tally, never } }: Part): string =>
  `campaign ${request.service} ran too: no violation in ${plural(tally.behaviours, 'behaviour')}`
  + (never.length > 0 ? `; missed ${plural(never.length, 'coverage goal')}` : '');

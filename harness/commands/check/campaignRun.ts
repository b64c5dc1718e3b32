/** # Runs the phases of a campaign in threads or on workers, and shows their progress */

import { stopSignal } from '../../../impl/server/stopSignals.ts';
import { plural } from '../../../impl/support/counts.ts';
import { terminalText } from '../../../impl/support/terminalText.ts';
import { type CampaignHooks, type CampaignRequest, runCampaign } from '../../campaign/campaign.ts';
import type { Corpus } from '../../campaign/corpus.ts';
import type { CampaignTally } from '../../campaign/coverage/coverage.ts';
import { gapsIn, transcriptsIn } from '../../campaign/coverage/gaps.ts';
import type { PhaseRunner } from '../../campaign/phases/conduct.ts';
import { type Companion, runInTurns } from '../../campaign/phases/turns.ts';
import type { AnyCampaignService } from '../../campaign/services.ts';
import { BatchThreads, SharedThreads } from '../../campaign/threads/batchThreads.ts';
import type { OpenQueue } from '../../queue/openQueue.ts';
import { BATCH_THREAD } from '../../registry/load.ts';
import { showProgress } from '../output/progress.ts';
import { exploreFirst, preparePrograms } from './exploreFirst.ts';

interface RunContext {
  readonly service: AnyCampaignService;
  readonly companions: readonly Companion[];
  readonly queue?: OpenQueue | undefined;
  readonly corpus?: Corpus | undefined;
  readonly showsProgress: boolean;
  readonly note: PhaseRunner['note'];
  readonly onFailure: NonNullable<CampaignHooks['onFailure']>;
  readonly onInterim: CampaignHooks['onInterim'];
}

const SHRINKING_NOTE = 'Found a violation; confirming and shrinking it:';

export function threadedRunner(context: RunContext): PhaseRunner {
  const { service, queue, showsProgress, note, onFailure } = context;
  return {
    smokeTest: (request) =>
      runWithProgress(request, { ...context, queue: undefined, corpus: undefined }),
    explore: (request) =>
      service.programs
        ? preparePrograms(service.programs, request, showsProgress)
        : exploreFirst(request, showsProgress),
    async run(request) {
      const result = await runWithProgress(request, context);
      queue?.requireWork(result);
      return result;
    },
    note,
    onFailure,
    signal: stopSignal(),
  };
}

async function runWithProgress(request: CampaignRequest, context: RunContext) {
  const progress = campaignProgress(request, context);
  const pool = new SharedThreads(BATCH_THREAD);
  let hasAnnounced = false;
  try {
    const hooks: CampaignHooks = {
      onProgress: progress.update,
      onFailure(failure) {
        progress.countFailure();
        context.onFailure(failure);
      },
      onInterim(failure) {
        context.onInterim?.(failure);
        // Shrinking often takes ten times as long as the search, and the clause may be all that the user needs.
        if (context.showsProgress && !hasAnnounced)
          progress.log(terminalText(`${SHRINKING_NOTE}\n${failure.refusal.message}`));
        hasAnnounced = true;
      },
      // The first signal stops the campaign, which still reports its results.
      signal: stopSignal(),
      runnerFor: (stop, threads) =>
        context.queue?.runnerFor(stop) ?? new BatchThreads(pool, threads, stop),
      corpus: context.corpus,
      systematicSearch: context.service.programs?.systematicSearch(request.seed, request.options),
    };
    const companions = context.companions.map((each) => each.request);
    if (companions.length === 0) return await runCampaign(request, hooks);
    return await runInTurns(request, companions, hooks);
  } finally {
    progress.stop();
  }
}

function campaignProgress(request: CampaignRequest, { showsProgress, corpus, queue }: RunContext) {
  const startedAt = performance.now();
  const seconds = (): number => (performance.now() - startedAt) / 1_000;
  const { runs, seconds: limit } = request;
  const progress = showProgress(
    `campaign ${request.service}`,
    runs ?? limit ?? 1,
    showsProgress,
    limit === undefined && runs !== undefined ? durationNote(runs) : undefined,
  );
  let violations = 0;
  const noted = new Set<string>();
  const update = (tally: CampaignTally, shrinking?: number, stepsPerSecond?: number): void => {
    for (const note of newFailedRequests(tally, noted)) progress.log(terminalText(note));
    const rate = Math.round(stepsPerSecond ?? tally.steps / seconds());
    const throughput =
      tally.behaviours === 0 && request.level === 'program'
        ? `waiting for the first behaviour, ${Math.round(seconds())} s`
        : `${tally.behaviours} behaviours, ${rate} steps/s`;
    const violationCount = violations === 0 ? undefined : `${violations} failed`;
    const status = [violationCount, corpus?.writeError, queue?.summary, throughput]
      .filter(Boolean)
      .join('; ');
    if (shrinking !== undefined) {
      progress.update(
        undefined,
        `shrinking a counterexample, ${shrinking} events; Ctrl-C shows it`,
      );
    } else if (stopSignal().aborted || seconds() > (limit ?? Number.POSITIVE_INFINITY)) {
      progress.update(undefined, 'stopping');
    } else {
      progress.update(runs === undefined ? seconds() : tally.behaviours, status);
    }
  };
  return {
    update,
    log: progress.log,
    countFailure: () => violations++,
    stop: () => progress.stop(),
  };
}

/**
 * Returns a note for each request to a backend that has never succeeded, unless it is in `noted`. Returns none after a
 * fatal gap in coverage, because the campaign is then about to end, and its report shows these requests.
 */
function newFailedRequests({ exercised }: CampaignTally, noted: Set<string>): readonly string[] {
  const transcripts = [...transcriptsIn(exercised)].filter(([gap]) => !noted.has(gap));
  if (transcripts.length === 0 || gapsIn(exercised).some(({ isFatal }) => isFatal)) return [];
  for (const [gap] of transcripts) noted.add(gap);
  return transcripts.map(([, text]) => `NOTE - This request has not succeeded so far:\n${text}`);
}

const durationNote =
  (runs: number) =>
  (minutes: number): string =>
    `NOTE - ${plural(runs, 'behaviour')} will take about ${plural(minutes, 'minute')}. `
    + 'Ctrl-C gives the verdict so far.';

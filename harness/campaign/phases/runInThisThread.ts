/** # Runs a campaign's random behaviours synchronously, for tests */
import { STEP_TIMEOUT_MS } from '../../simulator/supervision/stepTimeout.ts';
import { addTally, type BatchRequest, type BatchResult, emptyTally, runBatch } from '../batch.ts';
import { BATCH_SIZE, type CampaignRequest, seedOf } from '../campaign.ts';
import type { CampaignTally } from '../coverage/coverage.ts';
import type { AnyCampaignService } from '../services.ts';
import { deepSearchOf } from './deepSearch.ts';

const NEVER_ABORTED = { aborted: false };

/** No other thread detects a step that hangs, so each step has a timeout. */
export const runBatchInThisThread = (
  service: AnyCampaignService,
  request: BatchRequest,
): BatchResult =>
  runBatch(service, { ...request, stepTimeoutMs: STEP_TIMEOUT_MS, shrinkSignal: NEVER_ABORTED });

/**
 * Runs the behaviours up to the first failure, or until `isDone` accepts their tally. A model gets the same behaviours
 * as in threads. Programs get the same systematic search, which needs them all in one batch.
 */
export function runInThisThread(
  service: AnyCampaignService,
  {
    options,
    seed,
    runs = service.runs,
    searchesDeep,
    isSmokeTest,
  }: Pick<CampaignRequest, 'options' | 'seed' | 'runs' | 'searchesDeep' | 'isSmokeTest'>,
  isDone?: (tally: CampaignTally) => boolean,
): BatchResult {
  const isOfPrograms = service.programs !== undefined;
  const batchSize = isOfPrograms ? runs : BATCH_SIZE;
  const tally = emptyTally();
  const signal = { aborted: false };
  const onBehaviour = (batch: CampaignTally): void => {
    const sum = emptyTally();
    for (const each of [tally, batch]) addTally(sum, each);
    signal.aborted = isDone?.(sum) === true;
  };
  for (let index = 0; index * batchSize < runs && !signal.aborted; index++) {
    const result = runBatchInThisThread(service, {
      options,
      seed: isOfPrograms ? seed : seedOf(seed, index),
      runs: Math.min(batchSize, runs - index * batchSize),
      repeatsFirst: isOfPrograms,
      deepSearch: searchesDeep ? deepSearchOf(index) : undefined,
      isSmokeTest,
      signal,
      ...(isDone && { onBehaviour }),
    });
    addTally(tally, result.tally);
    if (result.failure !== undefined) return { tally, failure: result.failure };
  }
  return { tally, failure: undefined };
}

/** # `--corpus`: opens the folder with the behaviours and failures of earlier campaigns, and replays the failures */
import { terminalText } from '../../../impl/support/terminalText.ts';
import { UsageError } from '../../../impl/support/usageError.ts';
import type { CampaignFailure } from '../behaviour/failure.ts';
import { Corpus, type SavedFailure } from '../corpus.ts';
import { explainFailure } from '../counterexamples/explainFailure.ts';
import { reproduceInCurrentWorld } from '../counterexamples/worldVersion.ts';
import type { CampaignOptions } from '../generation/settings.ts';
import type { AnyCampaignService } from '../services.ts';

const DEFAULT_CORPUS_BYTES = 16_000_000;

/** Throws a UsageError if the folder cannot be used. */
export function openCorpus(
  folder: string,
  service: AnyCampaignService,
  options: CampaignOptions,
  maxBytes = DEFAULT_CORPUS_BYTES,
): Corpus {
  const corpus = new Corpus(folder, service, options, maxBytes);
  for (const note of corpus.warnings) log(`NOTE - ${note}`);
  const { length } = corpus.behaviours;
  if (length > 0) log(`Behaviours to replay from earlier campaigns: ${length}`);
  return corpus;
}

const rankOf = ({ failure }: SavedFailure): number => (failure.level === 'protocol' ? 0 : 1);

/** A bug in the description comes before those of its implementation, as in the campaign that found them. */
const descriptionsFirst = (a: SavedFailure, b: SavedFailure): number => rankOf(a) - rankOf(b);

/** Replays the failures that earlier campaigns found, and returns those that still fail. */
export function replayFailures(
  { failures }: Corpus,
  serviceOf: (failure: CampaignFailure) => AnyCampaignService,
): readonly CampaignFailure[] {
  const failing = failures
    .toSorted(descriptionsFirst)
    .flatMap((each) => stillFailing(each, serviceOf(each.failure)) ?? []);
  if (failures.length > 0) {
    log(`Earlier failures that still reproduce: ${failing.length} of ${failures.length}`);
  }
  for (const { path, failure } of failing) log(`  ${path}: ${failure.refusal.clause}`);
  return failing.map(({ failure }) => failure);
}

function stillFailing(saved: SavedFailure, service: AnyCampaignService): SavedFailure | undefined {
  const { path } = saved;
  try {
    const { failure, isReproduced, note } = reproduceInCurrentWorld(service, saved.failure);
    if (!isReproduced) log(`NOTE - ${path}: ${note}`);
    return explainFailure(service, failure).violation === undefined
      ? undefined
      : { ...saved, failure };
  } catch (error) {
    if (!(error instanceof UsageError)) throw error;
    log(`NOTE - ${path} is not used: ${error.message}`);
    return undefined;
  }
}

const log = (line: string): void => void process.stderr.write(`${terminalText(line)}\n`);

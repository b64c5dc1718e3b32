/** # Turns a user's choices into the request for a campaign */
import { randomInt } from 'node:crypto';
import { UsageError } from '../../../impl/support/usageError.ts';
import type { CampaignRequest } from '../campaign.ts';
import type { CampaignOptions } from '../generation/settings.ts';
import type { AnyCampaignService } from '../services.ts';
import { isLongEnoughToSearch } from './deepSearch.ts';

/** The choices that do not affect which configurations are generated. */
export interface RunChoices {
  readonly module?: string | undefined;
  readonly seed?: number | undefined;
  readonly runs?: number | undefined;
  readonly time?: number | undefined;
  readonly jobs?: number | undefined;
  readonly requireCoverage?: boolean | undefined;
  readonly strict?: boolean | undefined;
  readonly allowDeadlock?: boolean | undefined;
  readonly keepGoing?: boolean | undefined;
  readonly guided?: boolean | undefined;
  /** The folder of the corpus. */
  readonly corpus?: string | undefined;
}

/** Throws a UsageError if the options are invalid or contradict each other. */
export function requestFor(
  service: AnyCampaignService,
  options: CampaignOptions,
  choices: RunChoices,
): CampaignRequest {
  const { module, runs, time, jobs, requireCoverage } = choices;
  const hasCorpus = choices.corpus !== undefined;
  const errors = service.optionErrors(options);
  if (errors.length > 0) throw new UsageError(errors.join('; '));
  // The bug that `--wrong` plants, if any.
  const mistake = service.mistakeIn?.(options);
  if (mistake !== undefined && hasCorpus)
    throw new UsageError(
      '--wrong would leave its failure in the corpus for all later campaigns; omit --corpus',
    );
  const assumptions = service.assumptions?.(options) ?? [];
  const keepGoing = choices.keepGoing ?? hasCorpus;
  const enoughRuns = keepGoing || hasCorpus ? undefined : service.enoughRuns;
  const isDefaultLength = runs === undefined && time === undefined;
  return {
    service: service.name,
    module,
    level: service.level,
    options,
    mistake,
    seed: choices.seed ?? randomInt(2 ** 31),
    runs: isDefaultLength ? (enoughRuns ?? service.runs) : runs,
    ...(isDefaultLength && enoughRuns && { spareRuns: service.runs - enoughRuns }),
    seconds: time,
    jobs,
    requireCoverage: requireCoverage ?? false,
    strict: choices.strict ?? requireCoverage ?? service.strict ?? true,
    allowDeadlock: choices.allowDeadlock,
    namedGoals: service.namedGoals?.(options),
    ...(assumptions.length > 0 && { assumptions }),
    usualRuns: service.runs,
    specifiesOnlyPackets: service.specifiesOnlyPackets || undefined,
    batch: service.programs?.batch,
    // Only programs with probes, which mark rare states in their code, have the method `steer`.
    hasProbes: service.programs?.steer && true,
    keepGoing,
    searchesDeep: (service.searchDeep && isLongEnoughToSearch(runs, options)) || undefined,
    // `--guided` is ignored if there is a deep search, which replaces it. A corpus always needs the coverage map.
    guided: (choices.guided === true && service.searchDeep === undefined) || hasCorpus,
  };
}

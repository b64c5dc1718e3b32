/** # Decides from the options of `ironfleet campaign` what to run, and which files to write */
import { parse, resolve } from 'node:path';
import { UsageError } from '../../../impl/support/usageError.ts';
import type { CampaignRequest } from '../../campaign/campaign.ts';
import {
  type CampaignOptions,
  type CampaignSettings,
  flagOf,
  LIST,
} from '../../campaign/generation/settings.ts';
import { requestFor } from '../../campaign/phases/request.ts';
import type { Companion } from '../../campaign/phases/turns.ts';
import type { AnyCampaignService } from '../../campaign/services.ts';
import { campaignAt, isModule, type System } from '../../models/system.ts';
import { loadSystem } from '../../registry/load.ts';
import type { Level } from '../../simulator/simulatedLevel.ts';

export interface CampaignCommandOptions {
  readonly level?: Level;
  readonly runs?: number;
  readonly time?: number;
  readonly seed?: number;
  readonly once?: boolean;
  readonly jobs?: number;
  readonly queue?: string | true;
  readonly hosts?: number;
  readonly replicas?: number;
  readonly steps?: number;
  readonly compatible?: boolean;
  readonly requireCoverage?: boolean;
  readonly strict?: boolean;
  readonly allowDeadlock?: boolean;
  readonly wrongSteps?: boolean;
  readonly failureFile?: string;
  readonly keepGoing?: boolean;
  readonly guided?: boolean;
  readonly corpus?: string;
  readonly corpusSize?: number;
  readonly report?: string;
  readonly verbose?: boolean;
  readonly ci?: boolean;
  readonly junit?: string;
  readonly json?: boolean;
}

export type CampaignPlan = Awaited<ReturnType<typeof planCampaign>>;

/** In a plan, `service` is the system's campaign at one level, and `request` has the settings for running it. */
export async function planCampaign(
  system: System,
  nameOrPath: string,
  options: CampaignCommandOptions,
) {
  const service = chosenCampaign(system, options);
  const module = isModule(nameOrPath) ? resolve(nameOrPath) : undefined;
  rejectOptionsOfOtherLevels(system, service, options);
  const request = requestOf(service, module, options);
  const companions = await companionsOf(system, request, options);
  const { name } = parse(nameOrPath);
  const failureFile = options.failureFile ?? `${name}.failure.json`;
  const junitFile = options.junit ?? (options.ci ? `${name}.junit.xml` : undefined);
  return { system, name, options, service, request, companions, failureFile, junitFile };
}

/** Throws a UsageError if the options are invalid or contradict each other. */
function requestOf(
  service: AnyCampaignService,
  module: string | undefined,
  options: CampaignCommandOptions,
): CampaignRequest {
  const { hosts, replicas, steps, compatible } = options;
  if (hosts !== undefined && replicas !== undefined && hosts !== replicas) {
    throw new UsageError('--hosts and --replicas are the same, and cannot be different');
  }
  const campaignOptions: CampaignOptions = {
    hosts: hosts ?? replicas,
    steps,
    compatible,
    wrongSteps: options.wrongSteps,
    settings: pickSettings(service, options),
  };
  return requestFor(service, campaignOptions, { ...options, module });
}

/** The campaign at `--level`, or else at the level that a setting implies, or else the first. */
function chosenCampaign(system: System, options: CampaignCommandOptions): AnyCampaignService {
  const implied = system.campaigns.find(({ level, settings }) =>
    Object.keys(options).some((name) => settings[name]?.defaultLevel === level),
  );
  return campaignOf(
    system,
    options.level ?? implied?.level ?? system.scenarios?.levelOf({ ...options }),
  );
}

/** If a setting's option has the value `LIST`, as in `--wrong list`, returns that setting's possible values. */
export function valuesToList(system: System, options: CampaignCommandOptions) {
  const { settings } = chosenCampaign(system, options);
  return Object.entries(options)
    .map(([name, value]) => (value === LIST ? settings[name]?.values?.() : undefined))
    .find((values) => values !== undefined);
}

export function campaignOf(system: System, level: Level | undefined): AnyCampaignService {
  try {
    return campaignAt(system, level);
  } catch (error) {
    throw new UsageError((error as RangeError).message);
  }
}

/** Throws a UsageError if an option applies only to another level of the system. */
function rejectOptionsOfOtherLevels(
  { campaigns }: System,
  { level, settings }: AnyCampaignService,
  options: object,
): void {
  const allSettings = campaigns.flatMap((other) => Object.keys(other.settings));
  const unsupported = Object.keys(options).find(
    (name) => allSettings.includes(name) && !Object.hasOwn(settings, name),
  );
  if (unsupported !== undefined)
    throw new UsageError(`${flagOf(unsupported)} does not apply to the level ${level}`);
}

const pickSettings = ({ settings }: AnyCampaignService, options: object): CampaignSettings =>
  Object.fromEntries(Object.entries(options).filter(([name]) => Object.hasOwn(settings, name)));

/**
 * Returns the *companions*: other built-in campaigns of the same code, which take turns with this one. If this one has
 * half its default number of runs, so has each of them.
 */
async function companionsOf(
  system: System,
  request: CampaignRequest,
  options: CampaignCommandOptions,
): Promise<readonly Companion[]> {
  const { runs, usualRuns = 1, seed, level } = request;
  if (system.companions === undefined || level !== 'program' || selectsBehaviours(request, options))
    return [];
  const systems = await Promise.all(system.companions.map((name) => loadSystem(name)));
  return systems.map((companion) => {
    const service = campaignAt(companion);
    // With only `--time`, `runs` is undefined, and the companion gets the same time limit.
    const length = runs && { runs: Math.ceil((service.runs * runs) / usualRuns) };
    return { service, request: requestOf(service, undefined, { ...options, seed, ...length }) };
  });
}

/** True if the options restrict the behaviours to run, or tie the campaign to a corpus or to workers. */
function selectsBehaviours(request: CampaignRequest, { corpus, queue }: CampaignCommandOptions) {
  const { hosts, settings = {} } = request.options;
  return [hosts, corpus, queue, ...Object.values(settings)].some((each) => each !== undefined);
}

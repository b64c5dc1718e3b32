/**
 * # The interface between campaigns and services
 *
 * For each level at which a service can run, it defines how to generate random configurations and how to run behaviours
 * of a configuration.
 */

import type { Schema } from '../../impl/zod.ts';
import type { Plan } from '../simulator/faults/plan.ts';
import type { Level } from '../simulator/simulatedLevel.ts';
import type { Behaviours } from './behaviour/behaviour.ts';
import type { CampaignFailure } from './behaviour/failure.ts';
import type { AimCounts } from './coverage/coverage.ts';
import { type Arbitrary, toLocalArbitrary } from './generation/arbitrary.ts';
import type {
  CampaignOptions,
  CampaignSettings,
  SettingDefinitions,
} from './generation/settings.ts';
import type { DeepSearchRequest, DeepSearchResult } from './phases/deepSearch.ts';

/** A configuration of a service and a plan of faults. Together they determine a behaviour. */
export interface TestCase<Config> {
  readonly config: Config;
  readonly plan: Plan;
}

type StopSignal = Pick<AbortSignal, 'aborted'>;

/** Options for shrinking. `lasting` never aborts; polling it serves as a heartbeat. */
export interface ShrinkOptions {
  readonly signal: StopSignal;
  readonly lasting: StopSignal;
  readonly onShrink?: ((events: number) => void) | undefined;
}

/** Chooses test cases from the results of earlier ones: see `systematicSearch.ts`. */
export interface SystematicSearch {
  /** True if the next test cases depend on the feedback of one that has been taken. */
  readonly needsFeedback: boolean;
  /** True if the feedback shows that further behaviours would check nothing. The campaign then ends. */
  readonly isFutile: boolean;
  /** Returns up to `count` test cases, or none if the search is complete. */
  take(count: number): readonly TestCase<unknown>[];
  /** Records the feedback of the oldest test case that has none yet. It is undefined if that did not pass. */
  record(feedback: unknown): void;
  /** Sentences for the verdict on what was tried, and what was not. `behaviours` includes the random ones. */
  summary(behaviours: number): readonly string[];
}

/**
 * Extra operations for campaigns of programs. Their behaviours are slow, and their configuration includes all their
 * faults.
 */
export interface ProgramSupport {
  /** The number of behaviours in a batch. */
  readonly batch: number;
  /** The version of the simulated world. */
  readonly world: number;
  /**
   * Does the setup that every thread would otherwise repeat before its first behaviour. Throws `Stopped` if aborted.
   */
  prepare(signal: StopSignal): Promise<void>;
  /**
   * Runs a counterexample without blocking signal handlers, and caches it for the next `run`. Throws `Stopped` if
   * aborted.
   */
  preload(testCase: TestCase<unknown>, signal: StopSignal): Promise<void>;
  shrink(
    testCase: TestCase<unknown>,
    options: ShrinkOptions,
  ): Omit<CampaignFailure, 'version' | 'service' | 'level' | 'plan'>;
  /** Makes the pairs of probe and fault in `tried` less likely. Only for programs with probes. */
  steer?(testCase: TestCase<unknown>, tried: AimCounts): TestCase<unknown>;
  /** Creates the search whose test cases precede random ones, if the programs have one. */
  systematicSearch(seed: number, options: CampaignOptions): SystematicSearch | undefined;
  /** Sends each request once, in order. Returns `undefined` if there are no `requests`. Throws `Stopped` if aborted. */
  runOnce(seed: number, signal: StopSignal): Promise<SerialReport | undefined>;
  /** Runs a behaviour in the user's debugger. */
  inspect(testCase: TestCase<unknown>, inspection: Inspection): void;
  /** Describes a configuration in a few words. */
  tell(config: unknown): string;
}

export interface SerialReport {
  readonly text: string;
  /** True if every request has succeeded. */
  readonly isSuccess: boolean;
}

export interface Inspection {
  /** The step to stop at, as the table of steps names it; by default the violating one. */
  readonly step: string | undefined;
  readonly port: number;
  /** Receives the instructions for attaching a debugger. */
  log(text: string): void;
}

interface ServiceInfo<ServiceSettings> {
  readonly name: string;
  readonly level: Level;
  /** The default number of behaviours in a campaign. */
  readonly runs: number;
  /** If set, a default campaign ends after this many behaviours, provided that they have left nothing unchecked. */
  readonly enoughRuns?: number;
  readonly programs?: ProgramSupport;
  /** Whether it specifies only packets, so that its specification has no steps to take. */
  readonly specifiesOnlyPackets?: boolean;
  /** The description's own value of `strict`, which an option overrides. */
  readonly strict?: boolean | undefined;
  /** Only for a user's description: the coverage goals that it names. */
  namedGoals?(options: CampaignOptions): readonly string[];
  /** Only for a description with `clients`, whose configurations take a `crowd`: see `crowds.ts`. */
  readonly crowds?: {
    readonly defaultClients: number;
    /** The behaviours of the description without its implementation. */
    descriptionAlone(config: unknown): Behaviours;
  };
  /** What restricts the behaviours, such as a failure model, one sentence each. The verdict repeats them. */
  assumptions?(options: CampaignOptions): readonly string[];
  /** The parts of the description that only the explorer checks in every state, if it can with these options. */
  explorerChecks?(options: CampaignOptions): readonly string[];
  /** Further coverage goals, and whether a behaviour meets them by having this configuration. */
  configGoals?(config: unknown, options: CampaignOptions): Readonly<Record<string, boolean>>;
  /** The settings that this service has. */
  readonly settings: SettingDefinitions;
  /** Validates the options. Returns one sentence for each reason why no configuration satisfies them. */
  optionErrors(options: CampaignOptions<ServiceSettings>): readonly string[];
  /** Returns warnings about options that are valid but probably unintended, one sentence each. */
  remarks(options: CampaignOptions<ServiceSettings>): readonly string[];
  /** The coverage goals that these options rule out. */
  never?(options: CampaignOptions): readonly string[];
  /** The name of the deliberate mistake that these options put into the protocol, if any. */
  mistakeIn?(options: CampaignOptions): string | undefined;
}

export interface CampaignService<
  Config,
  ServiceSettings extends CampaignSettings = CampaignSettings,
> extends ServiceInfo<ServiceSettings> {
  readonly config: Schema<Config>;
  /**
   * The default configuration: few hosts and clients, and the servers' default parameters. Counterexamples are shrunk
   * towards it.
   */
  readonly usual?: Config;
  shapes(options: CampaignOptions<ServiceSettings>): Arbitrary<TestCase<Config>>;
  behaviours(config: Config): Behaviours;
}

/** A service with its types erased. Configurations and setting names are validated at run time. */
export interface AnyCampaignService extends ServiceInfo<CampaignSettings> {
  readonly usual?: unknown;
  /** Only for a user's description: searches for deep violations, after the random behaviours of a batch. */
  searchDeep?(request: DeepSearchRequest): DeepSearchResult;
  /** Only for a description that does not state its tolerance: see `phases/minority.ts`. */
  withMinorityDown?(options: CampaignOptions): AnyCampaignService | undefined;
  /** A default campaign also runs one behaviour of this service per `every` of its own: see `loneHosts.ts`. */
  readonly loneHosts?: { readonly service: AnyCampaignService; readonly every: number };
  shapes(options: CampaignOptions): Arbitrary<TestCase<unknown>>;
  /** Throws a ZodError if `config` is not valid for this service. */
  behaviours(config: unknown): Behaviours;
}

export const isLoneConfig = (config: unknown): boolean => 'loneHost' in Object(config);

/** Returns the default configuration of the same kind as `config`. */
export const defaultConfigFor = (
  { usual, loneHosts }: AnyCampaignService,
  config: unknown,
): unknown => (loneHosts !== undefined && isLoneConfig(config) ? loneHosts.service.usual : usual);

/** Erases the types of a service's configurations and settings. */
export const anyService = <Config, ServiceSettings extends CampaignSettings = CampaignSettings>(
  service: CampaignService<Config, ServiceSettings>,
): AnyCampaignService => ({
  ...service,
  optionErrors: (options) => service.optionErrors(options as CampaignOptions<ServiceSettings>),
  remarks: (options) => service.remarks(options as CampaignOptions<ServiceSettings>),
  shapes: (options) => {
    for (const name of Object.keys(options.settings ?? {})) {
      if (Object.hasOwn(service.settings, name)) continue;
      throw new RangeError(`${service.name} has no setting "${name}"`);
    }
    return toLocalArbitrary(service.shapes(options as CampaignOptions<ServiceSettings>));
  },
  behaviours: (config) => service.behaviours(service.config.parse(config)),
});

/**
 * # What varies between behaviours of running replicas
 *
 * Each `with…` function turns some test cases of `campaign.ts` into a special kind, selected by the plan's seed. Small
 * limits hide each other's bugs: a short log is soon replaced by a snapshot, and a short timeout ends every wait.
 * Frequent writes do the same. So some behaviours have the servers' defaults with a few tight parameters, and nearly
 * all draw their mix of requests.
 */
import { DEFAULT, type Parameters } from '../../../protocol/rsl/configuration.ts';
import { LIBRARY_EVERY } from '../../campaign/generation/clientLibrary.ts';
import { calmFaults } from '../../campaign/generation/plans.ts';
import { type CampaignOptions, fixesNothing } from '../../campaign/generation/settings.ts';
import type { TestCase } from '../../campaign/services.ts';
import { NO_FAULTS } from '../../simulator/faults/faults.ts';
import type { Plan } from '../../simulator/faults/plan.ts';
import { randomDiskSettings } from '../../simulator/hosts/diskSettings.ts';
import { Random } from '../../simulator/random.ts';
import type { RequestMix, RslConfig } from './configuration.ts';
import { executesOnce } from './hosts.ts';

type RslTestCase = TestCase<RslConfig>;

/** Mixed into the seed, so that each variation has random numbers of its own. */
const STREAMS = {
  parameters: 0x51ed_270b,
  mix: 0x2c1b_3c6d,
  audit: 0x297a_2d39,
  sweeps: 0x1b56_c4e9,
  checksums: 0x68e3_1da4,
  tracking: 0x3d4e_95b7,
} as const;

const TIGHT_VALUES = {
  maxBatchSize: [1, 2],
  maxBatchBytes: [1, 40],
  maxBatchDelay: [0],
  baselineViewTimeout: [100],
  retryPeriod: [5, 20],
  maxCachedBytes: [1, 30],
} satisfies Partial<Record<keyof Parameters, readonly number[]>>;

const TIGHT_RATE = 0.25;
/** A few operations, which are sent one at a time. */
const SHORT_CATCH_UP_BYTES = 2_400;
/** These two decide whether a replica catches up from votes, decisions or a snapshot, so they are tight more often. */
const WINDOWS = [1, 2, 4, 16, DEFAULT.maxLogLength];
const CATCH_UP_BYTES = [
  0,
  0,
  SHORT_CATCH_UP_BYTES,
  SHORT_CATCH_UP_BYTES,
  12_000,
  DEFAULT.maxCatchUpBytes,
];

/** Among behaviours with fixed members, the share with *quiet phases*, in which the faults pause for an audit. */
const QUIET_RATE = 0.4;
const MAX_QUIET_PHASES = 3;
/** More transactions have too many interleavings for the linearizability check. */
const CLIENTS = { kv: [2, 8, 16], store: [2, 4] } as const;
const CALLERS = 2;
const FAULT_FACTORS = [0.1, 0.1, 0.5];
const STEPS_PER_PHASE = [150, 300, 600];

/** Steady clients leave many calls without a reply. Among transactions, that is too much for the linearizability check. */
const steadyClientsFor = ({ application }: RslConfig) =>
  application === 'store' ? {} : ({ steadyClients: true } as const);

/** A *roomy* service has three replicas, few faults, and the default parameters except for a random few. */
function roomyService({ config, plan }: RslTestCase, random: Random): RslTestCase {
  const tight = Object.entries(TIGHT_VALUES)
    .filter(() => random.happens(TIGHT_RATE))
    .map(([name, values]) => [name, random.pick(values)]);
  const parameters = {
    ...DEFAULT,
    ...Object.fromEntries(tight),
    maxLogLength: random.pick(WINDOWS),
    maxCatchUpBytes: random.pick(CATCH_UP_BYTES),
    durable: random.happens(0.5),
  };
  const application = config.application === 'store' ? 'store' : 'kv';
  return {
    config: { replicas: 3, application, parameters, clients: random.pick(CLIENTS[application]) },
    plan: { ...plan, faults: calmFaults(plan.faults, random.pick(FAULT_FACTORS)) },
  };
}

/**
 * If the reply cache may evict a client, selects *tracked* sequence numbers, which are still executed at most once: for
 * all seeds of client libraries, and half of the others.
 */
export function withTracking({ config, plan }: RslTestCase): RslTestCase {
  const random = new Random(plan.seed ^ STREAMS.tracking);
  const isChosen = plan.seed % LIBRARY_EVERY === 0 || random.happens(0.5);
  const mayEvict = !config.parameters.compatible && !executesOnce(config);
  return { config: isChosen && mayEvict ? { ...config, tracked: true } : config, plan };
}

/** Drops strangers and the audit if client libraries are tracked: an evicted untracked request may execute twice. */
export function withOnlyTrackedCallers({ config, plan }: RslTestCase): RslTestCase {
  if (!(config.tracked && config.clientLibrary)) return { config, plan };
  const { audit: _, ...unaudited } = config;
  return { config: unaudited, plan: { ...plan, faults: { ...plan.faults, stranger: 0 } } };
}

/** Uses a roomy service for quiet phases, and for client libraries if the generated one may execute a request twice. */
export const withRoomyService =
  (options: CampaignOptions) =>
  (testCase: RslTestCase): RslTestCase => {
    if (!fixesNothing(options)) return testCase;
    const random = new Random(testCase.plan.seed ^ STREAMS.parameters);
    const hasFixedMembers = testCase.config.founders === undefined;
    const isQuiet = random.happens(QUIET_RATE) && hasFixedMembers;
    const { config, plan } = roomyService(testCase, random);
    // `withClientLibrary` later selects these seeds, if the service executes each request at most once.
    if (plan.seed % LIBRARY_EVERY === 0)
      return testCase.config.tracked || executesOnce(testCase.config)
        ? testCase
        : { config: { ...config, clients: CALLERS }, plan };
    if (!isQuiet) return testCase;
    const quietPhases = 1 + random.below(MAX_QUIET_PHASES);
    const steps = options.steps ?? (1 + quietPhases) * random.pick(STEPS_PER_PHASE);
    return {
      config: { ...config, ...steadyClientsFor(config), quietPhases },
      plan: { ...plan, steps },
    };
  };

/** One in this many behaviours has many state transfers. Their seeds differ from those of client libraries. */
const LAGGING_EVERY = 8;
const LAGGING_STEPS = 1_500;
const FAST_DISKS = [0.1, 0.1, 0.1];

export const isLagging = (options: CampaignOptions, { seed }: Plan): boolean =>
  fixesNothing(options) && (seed >>> 0) % LAGGING_EVERY === 2;

/**
 * A majority works well, while one follower is overloaded and quickly requests a state transfer. The records on its
 * disk then supersede one another.
 */
function laggingService(options: CampaignOptions, { config, plan }: RslTestCase): RslTestCase {
  const random = new Random(plan.seed ^ STREAMS.parameters);
  const parameters = {
    ...DEFAULT,
    durable: true,
    maxLogLength: random.pick([4, 8, 16]),
    maxBatchSize: random.pick([1, 4]),
    retryPeriod: 3,
    maxCatchUpBytes: random.pick([0, 0, 0, SHORT_CATCH_UP_BYTES]),
  };
  const overloadedHost = {
    host: 1 + random.below(2),
    loss: random.pick([0.4, 0.6, 0.6]),
    delayMs: random.pick([10, 300, 300]),
  };
  const faults = { ...NO_FAULTS, restart: random.pick([0, 0.01]) };
  const disks = { ...randomDiskSettings(random, 3), latencyFactors: FAST_DISKS };
  const { application } = config;
  return {
    config: {
      replicas: 3,
      clients: 3,
      ...steadyClientsFor(config),
      application,
      parameters,
      overloadedHost,
      disks,
    },
    plan: { ...plan, faults, steps: options.steps ?? LAGGING_STEPS },
  };
}

export const withLagging =
  (options: CampaignOptions) =>
  (testCase: RslTestCase): RslTestCase =>
    isLagging(options, testCase.plan) ? laggingService(options, testCase) : testCase;

const randomMix = (random: Random): RequestMix => ({
  readRate: random.pick([0, 0, 0.5, 0.9]),
  hotKeyRate: random.pick([0, 0, 0.9]),
  // Only an occasional value is long, so that a limit lies between the sizes of two requests.
  maxValueBytes: random.pick([0, 0, 100, 3_000]),
});

/** Draws the mix of requests, and the disks. */
export function withMix({ config, plan }: RslTestCase): RslTestCase {
  if (config.availability) return { config, plan };
  const random = new Random(plan.seed ^ STREAMS.mix);
  const disk = config.parameters.durable && { disks: randomDiskSettings(random, config.replicas) };
  const requests = config.application !== 'counter' && { mix: randomMix(random) };
  return { config: { ...disk, ...requests, ...config }, plan };
}

const SWEEP_RATE = 0.2;
const SWEPT_KEYS = 36;
const SWEEPING_CLIENTS = 32;
const SMALL_PAGES = { entryChunkBytes: 200 };

/**
 * In a *sweep*, clients fill and drain many keys, while an overloaded replica keeps fetching the state. The service is
 * `kv`, because a store's range reads would join too many keys for the linearizability check.
 */
export const withSweeps =
  (options: CampaignOptions) =>
  (testCase: RslTestCase): RslTestCase => {
    const { founders, clientLibrary, handOverEveryMs } = testCase.config;
    // `laggingService` would drop these settings.
    const hasOtherVariation = (founders ?? clientLibrary ?? handOverEveryMs) !== undefined;
    const random = new Random(testCase.plan.seed ^ STREAMS.sweeps);
    if (!fixesNothing(options) || hasOtherVariation || !random.happens(SWEEP_RATE)) return testCase;
    const { config, plan } = laggingService(options, testCase);
    const filled = {
      application: 'kv',
      clients: SWEEPING_CLIENTS,
      steadyClients: true,
      parameters: {
        ...config.parameters,
        maxBatchSize: DEFAULT.maxBatchSize,
        durable: random.happens(0.7),
      },
      sweptKeys: SWEPT_KEYS,
      limits: SMALL_PAGES,
    } as const;
    return { config: { ...config, ...filled }, plan };
  };

const CHECKSUM_RATE = 0.3;

export const withChecksums = ({ config, plan }: RslTestCase): RslTestCase =>
  config.parameters.durable && new Random(plan.seed ^ STREAMS.checksums).happens(CHECKSUM_RATE)
    ? { config: { ...config, checksums: true }, plan }
    : { config, plan };

/**
 * Adds an audit, before or after the write of the liveness check: each must pass without help from the other. The audit
 * comes first with quiet phases, otherwise last with an availability check, and otherwise at random.
 */
export function withAuditOrder({ config, plan }: RslTestCase): RslTestCase {
  if (config.parameters.compatible) return { config, plan };
  const random = new Random(plan.seed ^ STREAMS.audit);
  const isFirst = config.quietPhases !== undefined || (!config.availability && random.happens(0.5));
  return { config: { ...config, audit: isFirst ? 'beforeWrite' : 'afterWrite' }, plan };
}

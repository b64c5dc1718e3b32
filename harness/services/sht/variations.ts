/**
 * # Variations of generated configurations
 *
 * Limits that are all small hide each other: the first that is reached keeps a behaviour from the others. So some
 * behaviours have one tight limit, and defaults otherwise. The plan's seed decides, as it does for the workload.
 */
import { DEFAULT, type Parameters } from '../../../protocol/sht/configuration.ts';
import { calmFaults, DEFAULT_STEPS } from '../../campaign/generation/plans.ts';
import { type CampaignOptions, fixesNothing } from '../../campaign/generation/settings.ts';
import type { TestCase } from '../../campaign/services.ts';
import { randomDiskSettings } from '../../simulator/hosts/diskSettings.ts';
import { Random } from '../../simulator/random.ts';
import type { ShtConfig } from './configuration.ts';
import { randomWorkload } from './workload.ts';

type ShtTestCase = TestCase<ShtConfig>;

/** Mixed into the seed, so that the variations are independent. */
const SALTS = {
  parameter: 0x51ed_270b,
  workload: 0x2545_f491,
  clientLimit: 0x68e3_1da4,
  disks: 0x297a_2d39,
  sweeps: 0x2c1b_3c6d,
  quiet: 0x1b56_c4e9,
} as const;

const TIGHT_PARAMETER_RATE = 0.25;
const WORKLOAD_RATE = 0.5;
const CLIENT_LIMIT_RATE = 0.4;
const QUIET_RATE = 0.1;
const MAX_QUIET_PHASES = 2;

const TIGHT_PARAMETERS = {
  maxValueBytes: [1, 20, 256],
  maxStoreBytes: [150, 300, 900],
  maxDelegationKeys: [1, 2, 4],
  maxDelegationBytes: [1, 12, 100],
  maxDelegationsUnderWay: [1],
  maxOrders: [1, 2],
  maxRanges: [2, 4],
  maxUnacked: [1, 2, 4],
  maxUnackedBytes: [1, 10, 100],
  maxPeers: [3, 5],
  maxResent: [1, 2],
} satisfies Partial<Record<keyof Parameters, readonly number[]>>;

const TIGHT_CLIENT_LIMITS = {
  inFlightBytes: [1, 100],
  maxRequests: [2, 6],
  maxRequestBytes: [96, 256],
} satisfies Record<keyof NonNullable<ShtConfig['clientLimits']>, readonly number[]>;

function pickOne(choices: Readonly<Record<string, readonly number[]>>, random: Random) {
  const [name, values] = random.pick(Object.entries(choices));
  return { [name]: random.pick(values) };
}

export function withOneTightParameter({ config, plan }: ShtTestCase): ShtTestCase {
  const random = new Random(plan.seed ^ SALTS.parameter);
  const { compatible, resendPeriod } = config.parameters;
  if (compatible || !random.happens(TIGHT_PARAMETER_RATE)) return { config, plan };
  const { lastHost: _, ...uniform } = config;
  const parameters = { ...DEFAULT, resendPeriod, ...pickOne(TIGHT_PARAMETERS, random) };
  return { config: { ...uniform, parameters }, plan };
}

/**
 * Sets one mix of requests for all clients: always if they use the client library, and otherwise at random. Without
 * it, each has its own mix. With `longValues` the clients have a fixed profile, and get no workload.
 */
export function withWorkload({ config, plan }: ShtTestCase): ShtTestCase {
  const random = new Random(plan.seed ^ SALTS.workload);
  const isChosen = random.happens(WORKLOAD_RATE) || config.clientLibrary !== undefined;
  if (!isChosen || config.longValues) return { config, plan };
  return { config: { ...config, workload: randomWorkload(random) }, plan };
}

export function withDisks({ config, plan }: ShtTestCase): ShtTestCase {
  if (!config.durable) return { config, plan };
  const disks = randomDiskSettings(new Random(plan.seed ^ SALTS.disks), config.hosts);
  return { config: { ...config, disks }, plan };
}

/** Pauses the faults for checks of liveness. The client library's check leaves faults behind, so it must come last. */
export function withQuietPhases({ config, plan }: ShtTestCase): ShtTestCase {
  const random = new Random(plan.seed ^ SALTS.quiet);
  const hasSpecialClients = (config.clientLibrary ?? config.longValues) !== undefined;
  if (hasSpecialClients || !random.happens(QUIET_RATE)) return { config, plan };
  return { config: { ...config, quietPhases: 1 + random.below(MAX_QUIET_PHASES) }, plan };
}

export function withOneTightClientLimit({ config, plan }: ShtTestCase): ShtTestCase {
  const random = new Random(plan.seed ^ SALTS.clientLimit);
  if (config.clientLibrary === undefined || !random.happens(CLIENT_LIMIT_RATE))
    return { config, plan };
  return { config: { ...config, clientLimits: pickOne(TIGHT_CLIENT_LIMITS, random) }, plan };
}

const SWEEP_RATE = 0.15;
const SWEEP_FAULT_FACTOR = 0.1;
const BLOCK_SIZES = [2, 4, 4, 8];
const BLOCK_COUNTS = [6, 12, 20];

/**
 * Sometimes replaces the configuration with one for *sweeps*: a client fills and drains a table of many small blocks,
 * while another moves ranges away and back. Not if that would discard the user's options, or a feature under test.
 */
export const withSweeps =
  (options: CampaignOptions) =>
  ({ config, plan }: ShtTestCase): ShtTestCase => {
    const random = new Random(plan.seed ^ SALTS.sweeps);
    const testsFeature =
      (config.clientLibrary ?? config.longValues ?? config.lastHost) !== undefined;
    if (!fixesNothing(options) || testsFeature || !random.happens(SWEEP_RATE))
      return { config, plan };
    const tableBlockSize = random.pick(BLOCK_SIZES);
    const maxDelegationKeys = random.pick([2 * tableBlockSize + 1, DEFAULT.maxDelegationKeys]);
    const filled = {
      hosts: random.pick([2, 3]),
      clients: 1,
      keys: tableBlockSize * random.pick(BLOCK_COUNTS),
      administrators: true,
      parameters: { ...DEFAULT, maxDelegationKeys, resendPeriod: 100 },
      durable: config.durable ?? false,
      sweeps: true,
      // Delegated entries stay packed in their message only if they fill half of its buffer, so buffers are not pooled.
      limits: { tableBlockSize, packedEntries: 1, pooledBytes: 0 },
    } as const;
    const faults = calmFaults(plan.faults, SWEEP_FAULT_FACTOR);
    return { config: filled, plan: { ...plan, faults, steps: options.steps ?? DEFAULT_STEPS } };
  };

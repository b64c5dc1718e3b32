/**
 * # What varies between behaviours of running replicas
 *
 * Small limits hide each other's bugs: a short log is soon replaced by a snapshot, and a short timeout ends every wait.
 * Frequent writes do the same. So some behaviours have the servers' defaults with a few tight parameters, and most draw
 * their mix of requests. The plan's seed decides.
 */
import { DEFAULT, type Parameters } from '../../../protocol/rsl/configuration.ts';
import { LIBRARY_EVERY } from '../../search/campaign/generation/clientLibrary.ts';
import { type CampaignOptions, fixesNothing } from '../../search/campaign/generation/settings.ts';
import type { TestCase } from '../../search/campaign/services.ts';
import { Random } from '../../simulation/random.ts';
import type { RequestMix, RslConfig } from './configuration.ts';

type RslTestCase = TestCase<RslConfig>;

/** Each variation has random numbers of its own. */
const STREAMS = { parameters: 0x51ed_270b, mix: 0x2c1b_3c6d, audit: 0x297a_2d39 } as const;

const TIGHT_VALUES = {
  maxBatchSize: [1, 2],
  maxBatchBytes: [1, 40],
  maxBatchDelay: [0],
  baselineViewTimeout: [100],
  retryPeriod: [5, 20],
  maxCachedBytes: [1, 30],
} satisfies Partial<Record<keyof Parameters, readonly number[]>>;

const TIGHT_RATE = 0.25;
/** These two decide whether a replica catches up from votes, decisions or a snapshot, so they are tight more often. */
const WINDOWS = [1, 2, 4, 16, DEFAULT.maxLogLength];
const CATCH_UP_BYTES = [0, 0, 2_000, 8_000, DEFAULT.maxCatchUpBytes];

/** The share of behaviours with quiet phases, among those with fixed members. */
const QUIET_RATE = 0.3;
const MAX_QUIET_PHASES = 3;
/** More transactions have too many interleavings for the linearizability check. */
const CLIENTS = { kv: [2, 6, 12], store: [2, 4] } as const;
const MAX_LATENCY_MS = 5;

/** Three replicas, each of whose parameters is tight or not, independently. Audits interrupt their faults. */
export const withQuietPhases =
  (options: CampaignOptions) =>
  ({ config, plan }: RslTestCase): RslTestCase => {
    const random = new Random(plan.seed ^ STREAMS.parameters);
    const isPlain = config.founders === undefined && plan.seed % LIBRARY_EVERY !== 0;
    if (!fixesNothing(options) || !isPlain || !random.happens(QUIET_RATE)) return { config, plan };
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
    const clients = random.pick(CLIENTS[application]);
    const quietPhases = 1 + random.below(MAX_QUIET_PHASES);
    // An audit would wait for every clock that was set back.
    const faults = {
      ...plan.faults,
      jump: 0,
      latency: Math.min(plan.faults.latency, MAX_LATENCY_MS),
    };
    return {
      config: { replicas: 3, application, parameters, clients, steadyClients: true, quietPhases },
      plan: { ...plan, faults },
    };
  };

const randomMix = (random: Random): RequestMix => ({
  readRate: random.pick([0, 0, 0.5, 0.9]),
  hotKeyRate: random.pick([0, 0, 0.9]),
  // Only an occasional value is long, so that a limit lies between the sizes of two requests.
  maxValueBytes: random.pick([0, 0, 100, 2_000]),
});

/** From a snapshot after every few records, to hardly any. */
const SNAPSHOT_AFTER_BYTES = [300, 1_500, 1_500, 6_000];

/** Draws the mix of requests, and the length of the log on disk. */
export function withMix({ config, plan }: RslTestCase): RslTestCase {
  if (config.availability) return { config, plan };
  const random = new Random(plan.seed ^ STREAMS.mix);
  const disk = config.parameters.durable && {
    snapshotAfterBytes: random.pick(SNAPSHOT_AFTER_BYTES),
  };
  const requests = config.application !== 'counter' && { mix: randomMix(random) };
  return { config: { ...config, ...disk, ...requests }, plan };
}

/** Adds an audit. The write of the liveness check must succeed before it, too, so either may come first. */
export function withAuditOrder({ config, plan }: RslTestCase): RslTestCase {
  if (config.parameters.compatible) return { config, plan };
  const random = new Random(plan.seed ^ STREAMS.audit);
  const isFirst = config.quietPhases !== undefined || (!config.availability && random.happens(0.5));
  return { config: { ...config, audit: isFirst ? 'beforeWrite' : 'afterWrite' }, plan };
}

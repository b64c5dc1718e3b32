/**
 * # Scenarios of a comparison
 *
 * A scenario is a deployment and one client program. The program runs in rounds, and the *loads* of a round run
 * concurrently. The loads are the scenario's calls, so shrinking removes them.
 */
import { z } from '../../../impl/zod.ts';
import { ANY_SCENARIO } from '../../programs/scenario.ts';
import type { SteadyDelays } from '../../simulator/faults/steadyDelays.ts';

const SHARED_OPERATIONS = [
  'get',
  'set',
  'delete',
  'setWithTtl',
  'expire',
  'persist',
  'ttl',
  'increment',
  'append',
  'compareAndSet',
  'transaction',
  'getMany',
  'setMany',
  'list',
  'watch',
] as const;

/** `lock` and `tryLock` release the lock at once. `hold` keeps it until the program ends. */
export const OPERATIONS = {
  library: [...SHARED_OPERATIONS, 'revision', 'holder', 'lock', 'tryLock', 'hold'],
  redis: SHARED_OPERATIONS,
} as const;

export type Route = keyof typeof OPERATIONS;
export type Operation<Of extends Route = Route> = (typeof OPERATIONS)[Of][number];

/** Each library client is shared by all its loads, and so is the pool of Redis connections. */
export const CLIENTS = ['library1', 'library2', 'redis'] as const;

const load = z.strictObject({
  client: z.enum(CLIENTS),
  /** Determines the calls, and names the keys that they write. */
  seed: z.int().min(0),
  round: z.int().min(0),
  /** From the start of the round. */
  delayMs: z.number().min(0),
  /** A burst makes all calls at once, workers make one each at a time, and arrivals do not wait for replies. */
  pattern: z.discriminatedUnion('type', [
    z.strictObject({ type: z.literal('burst') }),
    z.strictObject({ type: z.literal('workers'), workers: z.int().min(1) }),
    z.strictObject({ type: z.literal('arrivals'), gapMs: z.number().positive() }),
  ]),
  count: z.int().min(1).max(10_000),
  operations: z.array(z.enum(OPERATIONS.library)).min(1),
  /** This share of the calls has values of `longBytes`. */
  longShare: z.number().min(0).max(1),
  longBytes: z.int().min(1),
  /** This share of the calls uses keys that not all users may use. */
  restrictedShare: z.number().min(0).max(1),
  /** The number of keys of `getMany` and `setMany`. */
  width: z.int().min(1),
  /** The number of Redis connections that take turns. */
  connections: z.int().min(1),
  /** The timeout of `get` and `set` in a library client, if it is not the default. */
  timeoutMs: z.number().positive().optional(),
});

const setup = z.strictObject({
  /** The main modules of the releases. Without `later`, this code is tested. */
  earlier: z.string(),
  later: z.string().optional(),
  /** The parts that are of the later release in its run. */
  upgraded: z.enum(['all', 'clients', 'servers']),
  servers: z.int().min(3).max(7),
  tls: z.boolean(),
  hasUsers: z.boolean(),
  /** One-way delays: between the program and each server, and between any two servers. */
  clientMs: z.number().positive(),
  serverMs: z.number().positive(),
  flushMs: z.number().positive(),
  /** The bandwidth of each server's link. By default it is unlimited. */
  megabits: z.number().min(1).optional(),
  redisAt: z.enum(['leader', 'follower']),
  lockTtlMs: z.int().min(100),
});

export const scenario = z.strictObject({ ...ANY_SCENARIO, setup, calls: z.array(load).max(100) });

export type ComparisonScenario = Readonly<z.infer<typeof scenario>>;
export type Setup = ComparisonScenario['setup'];
export type Load = ComparisonScenario['calls'][number];

export const routeOf = ({ client }: Pick<Load, 'client'>): Route =>
  client === 'redis' ? 'redis' : 'library';

/** The time of one write in an idle service: to the leader, to a follower's disk, and back. */
export const roundTripMs = ({
  clientMs,
  serverMs,
  flushMs,
}: Pick<Setup, 'clientMs' | 'serverMs' | 'flushMs'>): number => 2 * (clientMs + serverMs) + flushMs;

/** A merged write waits for up to one round trip, and takes another. Jitter needs a margin beyond that. */
const SAFE_TIMEOUT_ROUND_TRIPS = 3;

/** True if luck decides whether the calls meet their timeout. */
export const isTooTight = ({ timeoutMs }: Load, setup: Setup): boolean =>
  timeoutMs !== undefined && timeoutMs < SAFE_TIMEOUT_ROUND_TRIPS * roundTripMs(setup);

/** All servers are equally far, so times do not depend on which one a release elects. The last machine is the program's. */
export function delaysOf({ servers, clientMs, serverMs, flushMs }: Setup): SteadyDelays {
  const fromServer = [...Array<number>(servers).fill(serverMs), clientMs];
  const linkMs = [...Array<number[]>(servers).fill(fromServer), [clientMs]];
  return { layout: 'three regions', linkMs, diskMs: [flushMs] };
}

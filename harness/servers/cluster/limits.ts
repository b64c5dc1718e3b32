/** # The limits and probes of servers: which apply to a service, and what small limits excuse */
import '../../../impl/identity/certificate.ts';
import '../../../impl/main/rsl/server.ts';
import '../../../impl/main/sht/server.ts';
import '../../../impl/resp/serveRedisClients.ts';
import type { ProbeScope } from '../../../impl/framework/probes.ts';
import type { Random } from '../../simulator/random.ts';
import {
  knobsIn,
  type LimitChoice,
  randomLimits,
  type SmallLimits,
} from '../../simulator/smallLimits.ts';
import type { ServiceDeployment } from './deployments.ts';
import { LIMIT_OPTIONS } from './serverOptions.ts';

const REPLICA = ['memory', 'server', 'replica', 'replicaServer'] as const;

const SCOPES: Readonly<Record<string, readonly ProbeScope[]>> = {
  IronRSLKV: REPLICA,
  IronRSLStore: [...REPLICA, 'store', 'storeServer', 'storeReplies'],
  IronSHT: ['memory', 'server', 'table', 'tableServer'],
};

export const scopesOf = ({ type }: ServiceDeployment): readonly ProbeScope[] => [
  'disk',
  ...(SCOPES[type] ?? []),
];

/** Lower bounds for limits. Below them, requests take too long for a lock with a short time to live. */
const MIN_VALUES: Readonly<Record<string, number>> = { logBytes: 3_000 };

export const limitsIn = (scopes: readonly ProbeScope[]): readonly LimitChoice[] => [
  ...knobsIn(scopes).map(({ name, scope, small }) => ({
    name,
    scope,
    small: small.filter((value) => value >= (MIN_VALUES[name] ?? 0)),
  })),
  ...LIMIT_OPTIONS.filter(({ scope }) => scopes.includes(scope)),
];

/** These are seldom reached, even when they are small. */
const SELDOM_REACHED =
  /^(?:merged|forgottenKey|respInFlight|clientOutbox|relayFrame|confirm|chunk|transferFrame|waiters|expiredAtOnce|tableBlockSize|packedEntries|delegationBytes)/;

/**
 * Lowers a random subset of the limits, and the seldom reached ones more often, since a campaign has few behaviours.
 */
export function randomServerLimits(random: Random, choices: readonly LimitChoice[]): SmallLimits {
  const seldom = choices.filter(({ name }) => SELDOM_REACHED.test(name));
  return {
    ...randomLimits(random, choices, random.pick([0.3, 0.7])),
    ...randomLimits(random, seldom, 0.5),
  };
}

const isIn = (scope: ProbeScope, limit: string): boolean =>
  knobsIn([scope]).some(({ name }) => name === limit);

/** True if a tick may have to queue, or expires only some of the due keys. */
export const mayDelayExpiry = (small: SmallLimits = {}): boolean =>
  Object.keys(small).some((name) => !isIn('disk', name));

/** The lowered limits that affect the store's replies. Their names are those of the fields of `StoreLimits`. */
export const storeLimitsIn = (small: SmallLimits = {}): SmallLimits =>
  Object.fromEntries(Object.entries(small).filter(([name]) => isIn('storeReplies', name)));

/**
 * # Pipelines whose replies are lost for good
 *
 * A server may then repeat a read of a Redis client, but never a write. The reply must be too long for the reply cache,
 * and its connection must break while it is in flight.
 */

import { UNCACHED_REPLY } from '../../../impl/rsl/executor.ts';
import type { Random } from '../../simulation/random.ts';
import { COUNTERS, KEYS, type ServiceDeployment, serverNames } from './deployments.ts';
import type { ServerScenario, ServerScenarioOptions } from './scenario.ts';
import { nextId } from './scenario.ts';

const CLIENTS = ['redis1', 'redis2', 'redis3'];
const ROUNDS = 3;
const CACHED_BYTES = 400;

/** These limits would split a pipeline into single commands. */
const SPLITTING_LIMITS = /^(?:resp(?:InFlight|Expected)|group|merged)/;

export const canLoseReplies = (
  { operations }: ServiceDeployment,
  { kinds, earlier }: ServerScenarioOptions,
): boolean => earlier === undefined && kinds.includes('reset') && operations.includes('increment');

export function withLostReplies(random: Random, scenario: ServerScenario): ServerScenario {
  const calls = [...scenario.calls];
  const faults = [...scenario.faults];
  let id = nextId(calls);
  for (let round = 0; round < ROUNDS; round++) {
    const at = Math.floor((round * scenario.healsAt + random.below(scenario.healsAt)) / ROUNDS);
    for (const client of CLIENTS) {
      const key = random.pick(KEYS);
      calls.push(
        { client, at, id: id++, op: 'set', key, bytes: CACHED_BYTES },
        { client, at, id: id++, op: 'increment', key: random.pick(COUNTERS), together: true },
        { client, at, id: id++, op: 'get', key, together: true },
      );
    }
    const aim = {
      from: at,
      probe: UNCACHED_REPLY.goal,
      target: 'machine' as const,
      victims: [...serverNames(scenario.setup.servers)],
      timing: 'after' as const,
    };
    faults.push({ kind: 'reset', program: 'server1', at, for: 0, by: 0, aim });
  }
  const kept = Object.entries(scenario.setup.limits ?? {}).filter(
    ([name]) => !SPLITTING_LIMITS.test(name),
  );
  const limits = { ...Object.fromEntries(kept), cachedBytes: CACHED_BYTES };
  return {
    ...scenario,
    faults,
    calls: calls.sort((a, b) => a.at - b.at),
    setup: { ...scenario.setup, limits },
  };
}

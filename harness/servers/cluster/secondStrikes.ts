/**
 * # Second strikes: faults that follow a hand-over or a recovery
 *
 * A hand-over or a recovery may do damage that shows only at the next fault. So a fault waits for the end of one, and the
 * audit resets all connections once more. Times are in milliseconds.
 */
import { HANDED_OVER } from '../../../impl/store/client/lock.ts';
import { FAULT_KINDS, FAULTS, type Fault, type FaultKind } from '../../programs/scenario.ts';
import type { Random } from '../../simulator/random.ts';
import { AT_LEADER, hasAimedFaults } from './aimedFaults.ts';
import { PAUSING_KINDS } from './audit/openClients.ts';
import { LONG_VALUE_BYTES } from './callGenerator.ts';
import { CLIENTS, type ServiceDeployment, serverNames } from './deployments.ts';
import type { ServerScenario } from './scenario.ts';

/** Patterns of events, by their names. */
type Events = Readonly<Record<string, string>>;

const RECOVERY: Events = { 'a recovery': '^server\\d+ Recovered the data' };
const REPLICA_EVENTS: Events = {
  ...RECOVERY,
  'a change of leader': AT_LEADER.victim,
  'a state transfer': '^server\\d+ takes adoptState',
};

const EVENTS: Readonly<Record<string, Events>> = {
  IronLock: { ...RECOVERY, 'the hand-over of the lock': '^server\\d+ .*I hold the lock' },
  IronSHT: { ...RECOVERY, 'the arrival of a range': '^server\\d+ takes adopt$' },
  IronRSLKV: REPLICA_EVENTS,
  IronRSLStore: { ...REPLICA_EVENTS, 'the hand-over of a lock': HANDED_OVER.goal },
};

export const handOversOf = ({ type }: ServiceDeployment): Events => EVENTS[type] ?? {};

const STRIKES: readonly FaultKind[] = ['crash', 'crash', 'stop', 'partition', 'pause', 'reset'];
const DURATIONS_MS = [30, 300, 700];

/** The first election is over by then. */
const FROM_MS = 200;

/** Longer than most small limits. */
const SMALL_LONG_BYTES = 3_000;

export function withSecondStrikes(
  random: Random,
  served: ServiceDeployment,
  base: ServerScenario,
  kinds: readonly FaultKind[] = FAULT_KINDS,
): ServerScenario {
  const { setup, faults, latency } = base;
  const possible = STRIKES.filter(
    (kind) => kinds.includes(kind) && (setup.data || !FAULTS[kind].mayKill),
  );
  if (possible.length === 0 || !hasAimedFaults(base)) return base;
  const strikes = Object.entries(handOversOf(served))
    .filter(() => random.happens(0.5))
    .map(([name, event]): Fault => {
      const kind = random.pick(possible);
      // The victim is the server of the event, or else the leader or a random server.
      const victim = event.startsWith('^server') && random.happens(0.6) ? event : AT_LEADER.victim;
      const delay = random.below(random.pick([1, 4, 20]) * latency);
      return {
        kind,
        program: random.pick(serverNames(setup.servers)),
        at: FROM_MS,
        for: FAULTS[kind].isInstant ? 0 : random.pick(DURATIONS_MS),
        by: 0,
        after: { name, event, victim, delay, count: random.pick([1, 1, 2]) },
      };
    });
  return { ...base, faults: [...faults, ...strikes] };
}

/** Lets the audit reset all connections, and makes one client write a long value afterwards. */
export function withLastStrike(
  random: Random,
  base: ServerScenario,
  kinds: readonly FaultKind[] = FAULT_KINDS,
): ServerScenario {
  const { calm, limits = {} } = base.setup;
  if (calm) return base;
  const writes = base.calls.filter(
    ({ op, client }) => op === 'set' && PAUSING_KINDS.includes(CLIENTS[client] ?? ''),
  );
  const lastWrite = writes.length > 0
    && !limits['storeBytes'] && {
      client: random.pick(writes).client,
      bytes: Object.keys(limits).length > 0 ? SMALL_LONG_BYTES : LONG_VALUE_BYTES,
    };
  const resetsAgain = kinds.includes('reset');
  return { ...base, setup: { ...base.setup, resetsAgain, ...(lastWrite && { lastWrite }) } };
}

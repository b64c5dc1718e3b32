/**
 * # Long lives
 *
 * A restart clears what a server has left behind in an earlier role. So in these behaviours none restarts, and the
 * leader is cut off again and again, until each server has led twice and the first a third time. Times are in
 * milliseconds.
 */
import { FAULTS, type Fault, type FaultKind } from '../../programs/scenario.ts';
import type { Random } from '../../simulator/random.ts';
import { AT_LEADER } from './aimedFaults.ts';
import { serverNames } from './deployments.ts';
import type { ServerScenario } from './scenario.ts';

export const LONG_LIFE_GOAL = 'a server becomes the leader for the third time without a restart';

export const TERM_MS = 900;
/** The start of each term. */
export const TERMS = Array.from({ length: 7 }, (_, term) => 300 + term * TERM_MS);

/** Long enough for the followers to give up on a silent leader. */
const ISOLATION_MS = 700;

const ISOLATIONS = ['pause', 'partition', 'cut'] as const;

export const canLiveLong = (kinds: readonly FaultKind[], servers = 3): boolean =>
  servers >= 3 && ISOLATIONS.some((kind) => kinds.includes(kind));

/** Replaces the faults that end or stall servers with one change of leader at the end of each term. */
export function withLongLives(
  random: Random,
  base: ServerScenario,
  kinds: readonly FaultKind[],
): ServerScenario {
  const possible = ISOLATIONS.filter((kind) => kinds.includes(kind));
  const isolations = TERMS.flatMap((start): Fault[] => {
    const kind = random.pick(possible);
    const at = start + TERM_MS - ISOLATION_MS / 2 - random.below(100);
    const fault = { kind, program: 'server1', at, for: ISOLATION_MS, by: 0, after: AT_LEADER };
    // A leader that is cut off from only the other servers still has its clients.
    const keepsClients = kind !== 'pause' && random.happens(0.5);
    return keepsClients
      ? serverNames(base.setup.servers).map((peer) => ({ ...fault, peer }))
      : [fault];
  });
  const harmless = base.faults.filter(({ kind }) => FAULTS[kind].isInstant);
  return {
    ...base,
    faults: [...harmless, ...isolations],
    healsAt: Math.max(base.healsAt, ...isolations.map((fault) => fault.at + fault.for)),
  };
}

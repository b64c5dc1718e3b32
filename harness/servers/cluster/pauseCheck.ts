/**
 * # The bound on the pause of a planned change
 *
 * A leader that is stopped or replaced hands over. A busy client then waits for some round trips, but not for the
 * timeout of a view or a request. A new or idle client may first try a follower. No watcher waits for the timeout of
 * its poll. Times are in milliseconds.
 */
import type { ClientCall } from '../../programs/history.ts';
import { EPISODE_MS, type ServerScenario } from './scenario.ts';

/** Servers and clients are connected by then. */
export const CALM_FROM_MS = 1_000;

type Bound = readonly [ms: number, packets: number];

const ANY_CLIENT: Bound = [2_200, 50];

/** These clients write throughout the first episode. The Redis client of a restarted server is new. */
export const BUSY_CLIENTS: Readonly<Record<string, Bound>> = {
  library2: [500, 20],
  relayed2: [700, 50],
  redis3: ANY_CLIENT,
};

/** A second `watch` writes a key, and waits until the watcher has seen that. */
const BOUNDED = ['get', 'set', 'delete', 'increment', 'watch'];

/** Returns how long a call may take, or `undefined` if there is no bound. */
export function pauseBound(
  { setup, latency }: ServerScenario,
  { request, client }: ClientCall,
  calledAt: number,
): number | undefined {
  if (!setup.calm || calledAt < CALM_FROM_MS || !BOUNDED.includes(Object(request).op))
    return undefined;
  const [ms, packets] = (calledAt < EPISODE_MS && BUSY_CLIENTS[client]) || ANY_CLIENT;
  return ms + packets * latency;
}

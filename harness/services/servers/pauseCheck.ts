/**
 * # The bound on the pause of a planned change
 *
 * A leader that is stopped or replaced hands over. Its clients then wait for some round trips, but never for the
 * timeout of a view, a request or a poll. Times are in milliseconds.
 */
import type { ClientCall } from '../../programs/history.ts';
import type { ServerScenario } from './scenario.ts';

/** Servers and clients are connected by then. */
export const CALM_FROM_MS = 1_000;

const [MAX_PAUSE_MS, PACKETS] = [1_500, 20];

/** How many requests these calls make, one after the other. A second `watch` writes a key and waits to see that. */
const REQUESTS: Readonly<Record<string, number>> = {
  get: 1,
  set: 1,
  delete: 1,
  increment: 1,
  watch: 2,
};

/** Returns how long a call may take, or `undefined` if there is no bound. */
export function pauseBound(
  { setup, latency }: ServerScenario,
  { request, client }: ClientCall,
  calledAt: number,
): number | undefined {
  const requests = REQUESTS[Object(request).op];
  // Each command of the shell connects anew.
  if (!setup.calm || requests === undefined || client === 'shell' || calledAt < CALM_FROM_MS)
    return undefined;
  return requests * (MAX_PAUSE_MS + PACKETS * latency);
}

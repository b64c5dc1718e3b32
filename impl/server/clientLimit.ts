/**
 * # The limit of clients at the service's port
 *
 * Replicas recognise a resent write only while its client is in the reply cache. All replicas must agree on that
 * cache's size, so `maxclients=` cannot enlarge it. Redis clients need no entries: they share those of their server.
 */
import type { NamedParameters } from '../network/hello.ts';
import { DEFAULT_LIMITS } from '../network/transportLimits.ts';

/** The spare entries are for servers, administrators and clients that have just left. */
const REPLIES_PER_CLIENT = 2;

/** Allows more than the default only as far as the reply cache does, and warns if that is less than `wanted`. */
export function clientLimit(
  wanted: number,
  parameters: NamedParameters | undefined,
  warn: (line: string) => void,
): number {
  const { cachedreplies } = parameters ?? {};
  if (typeof cachedreplies !== 'number') return wanted;
  const allowed = Math.max(DEFAULT_LIMITS.clients, Math.floor(cachedreplies / REPLIES_PER_CLIENT));
  if (wanted <= allowed) return wanted;
  warn(
    `WARNING - The service's port admits ${allowed} clients, not maxclients=${wanted}: with cachedreplies=${cachedreplies}, `
      + `a resent write could execute twice. Give all servers cachedreplies=${REPLIES_PER_CLIENT * wanted}; `
      + 'if they have data, restore a backup into a new service',
  );
  return allowed;
}

/**
 * # The limit of clients at the service's port
 *
 * Replicas can answer a resent write only while its client is in the reply cache. All replicas must agree on that
 * cache's size, so `maxclients=` cannot enlarge it. A store enlarges it with an `upgrade` entry in its log, and a server
 * admits more clients once it has executed that entry. Redis clients need no entries: they share those of their server.
 */
import { type ClientLimit, DEFAULT_LIMITS } from '../network/transportLimits.ts';
import type { ServerSettings } from './serverSettings.ts';

/** The spare entries are for servers, administrators and clients that have just left. */
const REPLIES_PER_CLIENT = 2;

type Settings = Pick<ServerSettings, 'maxclients' | 'sharedOptions' | 'minCachedReplies'>;

/** Allows more than the default only as far as the reply cache does. */
function allowedClients({
  maxclients = DEFAULT_LIMITS.clients,
  sharedOptions,
  minCachedReplies = 0,
}: Settings): number {
  const { cachedreplies } = sharedOptions ?? {};
  if (typeof cachedreplies !== 'number') return maxclients;
  const cached = Math.floor(Math.max(cachedreplies, minCachedReplies) / REPLIES_PER_CLIENT);
  return Math.min(maxclients, Math.max(DEFAULT_LIMITS.clients, cached));
}

/** Returns the limit of a fully upgraded service, and warns if that is less than `maxclients=`. */
export function finalClientLimit(settings: Settings, warn: (line: string) => void): number {
  const allowed = allowedClients(settings);
  const { maxclients = allowed } = settings;
  if (allowed < maxclients) {
    warn(
      `WARNING - The service's port admits ${allowed} clients, not maxclients=${maxclients}: with more, `
        + `a resent write could be forgotten. Give all servers cachedreplies=${REPLIES_PER_CLIENT * maxclients}; `
        + 'if they have data, restore a backup into a new service',
    );
  }
  return allowed;
}

/** Returns the limit while the service's state has this `minCachedReplies`. */
export function currentClientLimit(
  settings: Settings,
  minCachedReplies: number | undefined,
): ClientLimit {
  const clients = allowedClients({ ...settings, minCachedReplies });
  const { maxclients = clients } = settings;
  if (clients === maxclients) return { clients };
  const condition =
    clients < allowedClients(settings)
      ? 'applies once all servers are upgraded and connected, and this one has caught up'
      : `needs cachedreplies=${REPLIES_PER_CLIENT * maxclients} on all servers`;
  return { clients, reason: `maxclients=${maxclients} ${condition}` };
}

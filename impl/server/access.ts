/**
 * # Who gets in
 *
 * A client needs a key, unless its address is in the networks of `allow=`. A service without client keys also serves
 * loopback, and listens nowhere else without that option. A service with client keys does not trust loopback, because a
 * proxy or a sidecar makes any client look local.
 *
 * Without TLS nothing proves a key, so the address decides for servers, too. The Redis port has its own logins; see
 * `impl/resp/access.ts`.
 */

import { isLoopback } from '../identity/networks.ts';
import type { Access } from '../network/connection/gate.ts';
import { UsageError } from '../support/usageError.ts';
import type { ServerSettings } from './serverSettings.ts';

/** Throws a {@link UsageError} if the service has client keys that cannot be checked. */
export function accessOf({
  service: { friendlyName, clients, useSsl },
  allow,
  acceptClients,
}: Pick<ServerSettings, 'service' | 'allow' | 'acceptClients'>): Access {
  const hasClientKeys = clients !== undefined;
  if (hasClientKeys && !useSsl) {
    throw new UsageError(`Service ${friendlyName} has Clients, whose keys only TLS can check`);
  }
  const isAuthenticated = useSsl && (hasClientKeys || !acceptClients);
  return {
    needsKey: (address) => !allow?.includes(address) && (hasClientKeys || !isLoopback(address)),
    checkListenAddress(address) {
      if (isAuthenticated || allow !== undefined || isLoopback(address)) return;
      const lacking = useSsl ? 'client keys' : 'TLS';
      throw new UsageError(
        `Service ${friendlyName} has no ${lacking}, so this server listens only on loopback, not on ${address}. `
          + 'Name the networks of its servers and clients, such as allow=10.0.0.0/24: every machine in them may read '
          + 'and change all data. Or move to a new service, for which create-certs makes keys',
      );
    },
  };
}

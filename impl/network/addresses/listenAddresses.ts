/**
 * # Choosing listen addresses
 *
 * A server listens on the addresses that its host name resolves to, since peers dial those. But Debian and Ubuntu map a
 * machine's own name to 127.0.1.1, which other machines cannot reach. In that case the server listens there, for local
 * programs, and also on the address from which it reaches the other servers.
 */
import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { isIP } from 'node:net';
import { isLocalhost, isLoopback } from '../../identity/networks.ts';
import { TransientUsageError } from '../../support/usageError.ts';
import { resolveName } from './sharedLookups.ts';

export interface ListenAddresses {
  readonly addresses: readonly string[];
  /** A warning for the operator. */
  readonly warning?: string;
  /** True if another address may appear once the other servers are resolvable and routable. */
  readonly mayGrow?: boolean;
}

/** A host name or IP address, and a port. */
export interface SocketAddress {
  readonly host: string;
  readonly port: number;
}

/** The operating system's name resolution and routing. */
export interface Routes {
  /** Resolves a host name. Returns an empty list if it is unknown. */
  resolve(host: string): Promise<readonly string[]>;
  /** Returns the local source address for a destination, or `undefined` if there is no route. */
  from(destination: SocketAddress): Promise<string | undefined>;
}

const systemRoutes: Routes = {
  resolve: async (host) => (isIP(host) > 0 ? [host] : resolveName(host)),
  async from({ host, port }) {
    const socket = createSocket(isIP(host) === 6 ? 'udp6' : 'udp4');
    try {
      // Connecting a UDP socket sends nothing; the kernel only selects a route.
      socket.connect(port, host);
      await once(socket, 'connect');
      return socket.address().address;
    } catch {
      return undefined;
    } finally {
      socket.close();
    }
  },
};

/**
 * Returns the addresses to listen on for `host`, given the other servers. Throws a {@link TransientUsageError} if the
 * name does not resolve.
 */
export async function listenAddresses(
  host: string,
  others: readonly SocketAddress[],
  routes: Routes = systemRoutes,
): Promise<ListenAddresses> {
  if (isIP(host) > 0) return { addresses: [host] };
  const resolvedAddresses = await routes.resolve(host);
  const reachable = resolvedAddresses.filter((candidate) => !isLoopback(candidate));
  if (reachable.length > 0) return { addresses: reachable };
  const address = preferred(resolvedAddresses);
  if (address === undefined) {
    throw new TransientUsageError(
      `Cannot listen on ${host}: no such host; check the name, or give addr=`,
    );
  }
  if (isLocalhost(host)) return { addresses: [address] };
  const problem = `WARNING - The name ${host} leads to ${address} on this machine, where no other machine reaches it`;
  const advice = 'correct /etc/hosts, or give the right address with addr=';
  const outbound = await outboundAddress(others, routes);
  if (outbound !== undefined) {
    return {
      addresses: [address, outbound],
      warning: `${problem}; so this server listens on ${outbound}, too. If that is wrong, ${advice}`,
    };
  }
  return {
    addresses: [address],
    warning: `${problem}. If others should, ${advice}`,
    mayGrow: !(await areAllLocal(others, routes)),
  };
}

/** True if all names resolve to loopback addresses. Otherwise a route may appear later. */
async function areAllLocal(others: readonly SocketAddress[], routes: Routes): Promise<boolean> {
  const results = await Promise.all(others.map(({ host }) => routes.resolve(host)));
  return results.every((addresses) => addresses.length > 0 && addresses.every(isLoopback));
}

/** The address from which this machine reaches other machines of the service, if there are some. */
export async function outboundAddress(
  others: readonly SocketAddress[],
  routes: Routes = systemRoutes,
): Promise<string | undefined> {
  const resolved = others.map(async ({ host, port }) => {
    const address = preferred(
      (await routes.resolve(host)).filter((candidate) => !isLoopback(candidate)),
    );
    return address === undefined ? undefined : routes.from({ host: address, port });
  });
  return (await Promise.all(resolved)).find((candidate) => candidate !== undefined);
}

/**
 * Returns the `host` option for `listen`. `::` is omitted: Node then binds both families, or IPv4 alone on a machine
 * without IPv6, where an explicit `::` would fail.
 */
export const bindHost = (address: string): string | undefined =>
  address === '::' ? undefined : address;

/** True if listening may succeed later after failing with this code. */
export const isTransientListenError = (code: string | undefined): boolean =>
  ['EADDRINUSE', 'EADDRNOTAVAIL', 'ENOTFOUND', 'EAI_AGAIN'].includes(code ?? '');

/** The first IPv4 address, or else the first. */
const preferred = (addresses: readonly string[]): string | undefined =>
  addresses.find((address) => isIP(address) === 4) ?? addresses[0];

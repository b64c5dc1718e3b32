/**
 * # Where a server listens
 *
 * On the addresses that its name leads to, where the others look for it. But installers of Debian and Ubuntu
 * have a machine's own name lead to 127.0.1.1, which no other machine reaches. So a server with such a
 * name listens there, for programs of its machine, and on the address from which it reaches the others.
 */
import { createSocket } from 'node:dgram';
import { lookup } from 'node:dns/promises';
import { once } from 'node:events';
import { isIP } from 'node:net';
import { TransientUsageError } from '../commandLine/usageError.ts';
import type { Address } from './listener.ts';

export interface ListenAddresses {
  readonly addresses: readonly string[];
  /** What people should know about it. */
  readonly warning?: string;
  /** Whether there may be another address once the names of others are known, and the way to them. */
  readonly mayGrow?: boolean;
}

/** What the system knows of the network. */
export interface Routes {
  /** The addresses that a name leads to; none if it is unknown. */
  resolve(host: string): Promise<readonly string[]>;
  /** The address that this machine has for another, if there is a way there. */
  from(there: Address): Promise<string | undefined>;
}

const systemRoutes: Routes = {
  async resolve(host) {
    const found = await lookup(host, { all: true }).catch(() => []);
    return found.map(({ address }) => address);
  },
  async from({ host, port }) {
    const socket = createSocket(isIP(host) === 6 ? 'udp6' : 'udp4');
    try {
      // To connect a socket of UDP sends nothing; the system only chooses the way.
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

/** Where the server of a name listens among `others`. Throws a {@link TransientUsageError} if the name is unknown. */
export async function listenAddresses(
  host: string,
  others: readonly Address[],
  routes: Routes = systemRoutes,
): Promise<ListenAddresses> {
  if (isIP(host) > 0) return { addresses: [host] };
  const all = await routes.resolve(host);
  const reachable = all.filter((one) => !isLoopback(one));
  if (reachable.length > 0) return { addresses: reachable };
  const address = preferred(all);
  if (address === undefined) {
    throw new TransientUsageError(
      `Cannot listen on ${host}: no such host; check the name, or give addr=`,
    );
  }
  if (/^(?:.*\.)?localhost\.?$/i.test(host)) return { addresses: [address] };
  const leads = `WARNING - The name ${host} leads to ${address} on this machine, where no other machine reaches it`;
  const toChoose = 'correct /etc/hosts, or give the right address with addr=';
  const outer = await outerAddress(others, routes);
  if (outer !== undefined) {
    return {
      addresses: [address, outer],
      warning: `${leads}; so this server listens on ${outer}, too. If that is wrong, ${toChoose}`,
    };
  }
  return {
    addresses: [address],
    warning: `${leads}. If others should, ${toChoose}`,
    mayGrow: !(await areHere(others, routes)),
  };
}

/** Whether all names lead to this machine itself. Otherwise there may be a way to others later. */
async function areHere(others: readonly Address[], routes: Routes): Promise<boolean> {
  const found = await Promise.all(others.map(({ host }) => routes.resolve(host)));
  return found.every((addresses) => addresses.length > 0 && addresses.every(isLoopback));
}

/** The address from which this machine reaches other machines of the service, if there are some. */
export async function outerAddress(
  others: readonly Address[],
  routes: Routes = systemRoutes,
): Promise<string | undefined> {
  const resolved = others.map(async ({ host, port }) => {
    const address = preferred((await routes.resolve(host)).filter((one) => !isLoopback(one)));
    return address === undefined ? undefined : routes.from({ host: address, port });
  });
  return (await Promise.all(resolved)).find((one) => one !== undefined);
}

/**
 * What a socket is told to listen there. With no address it takes both families, as `::` should, or IPv4 alone
 * on a machine without IPv6, where `::` would be refused.
 */
export const bindingTo = (address: string): string | undefined =>
  address === '::' ? undefined : address;

/** Whether it may be possible later to listen where that fails with this code now. */
export const mayPass = (code: string | undefined): boolean =>
  ['EADDRINUSE', 'EADDRNOTAVAIL', 'ENOTFOUND', 'EAI_AGAIN'].includes(code ?? '');

/** The first IPv4 address, or else the first. */
const preferred = (addresses: readonly string[]): string | undefined =>
  addresses.find((address) => isIP(address) === 4) ?? addresses[0];

const isLoopback = (address: string): boolean => address.startsWith('127.') || address === '::1';

/**
 * # Extra ports
 *
 * Ports for other protocols than the service's own, such as HTTP and Redis. A server opens one only if an option
 * enables it.
 */
import type { Server } from 'node:net';
import { hostAddress, hostAndPort } from '../../identity/hostAddress.ts';
import { port, type ValueKind } from '../../support/keyValue.ts';
import { TransientUsageError, UsageError } from '../../support/usageError.ts';
import { bindHost, isTransientListenError } from './listenAddresses.ts';

export interface PortAddress {
  readonly host: string;
  readonly port: number;
}

/** Parses `[ADDR:]PORT`. The address defaults to loopback. */
export const portAddress = (example: number): ValueKind<PortAddress> => ({
  mustBe:
    `must be a port, such as ${example}, which only this machine reaches, or an address and a port, such as `
    + `0.0.0.0:${example}, or [::]:${example} with IPv6, which others reach as well`,
  read(value) {
    const [, address = '127.0.0.1', number = ''] = /^(?:(.+):)?(\d+)$/.exec(value.trim()) ?? [];
    const host = hostAddress.read(address);
    const parsedPort = port.read(number);
    return host === undefined || parsedPort === undefined ? undefined : { host, port: parsedPort };
  },
});

/** Throws a {@link UsageError} that names the option if the server cannot listen there. */
export async function listenAt(
  server: Server,
  address: PortAddress,
  { option, what }: { readonly option: string; readonly what: string },
): Promise<void> {
  const { host, port } = address;
  await new Promise<void>((resolve, reject) => {
    server.once('error', ({ code, message }: NodeJS.ErrnoException) => {
      const reason = code === 'EADDRINUSE' ? 'another program uses this port' : message;
      const text = `Cannot answer ${what} at ${hostAndPort(address)}: ${reason}; give ${option}= another address`;
      reject(isTransientListenError(code) ? new TransientUsageError(text) : new UsageError(text));
    });
    server.listen({ port, host: bindHost(host) }, resolve);
  });
  // A failed connection affects only its peer.
  server.on('error', () => {});
}

/**
 * # Ports for others than servers and clients of the service
 *
 * A server opens one only if an option says so.
 */
import type { Server } from 'node:net';
import { port, type ValueKind } from '../commandLine/keyValue.ts';
import { TransientUsageError, UsageError } from '../commandLine/usageError.ts';
import { hostAddress, hostAndPort } from '../identity/hostAddress.ts';
import { bindHost, isTransientListenError } from '../network/listenAddresses.ts';

export interface PortAddress {
  readonly host: string;
  readonly port: number;
}

/** A port alone is one of this machine, which others cannot reach. */
export const portAddress = (example: number): ValueKind<PortAddress> => ({
  mustBe:
    `must be a port, such as ${example}, which only this machine reaches, or an address and a port, such as `
    + `0.0.0.0:${example}, or [::]:${example} with IPv6, which others reach as well`,
  read(value) {
    const [, address = '127.0.0.1', number = ''] = /^(?:(.+):)?(\d+)$/.exec(value.trim()) ?? [];
    const [host, found] = [hostAddress.read(address), port.read(number)];
    return host === undefined || found === undefined ? undefined : { host, port: found };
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
      const why = code === 'EADDRINUSE' ? 'another program uses this port' : message;
      const text = `Cannot answer ${what} at ${hostAndPort(address)}: ${why}; give ${option}= another address`;
      reject(isTransientListenError(code) ? new TransientUsageError(text) : new UsageError(text));
    });
    server.listen({ port, host: bindHost(host) }, resolve);
  });
  // A connection that fails concerns only its peer.
  server.on('error', () => {});
}

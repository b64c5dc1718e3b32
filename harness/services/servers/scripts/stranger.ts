/** # What strangers send. None of it is a request that a service could execute. */
import { randomBytes } from 'node:crypto';
import { connect } from 'node:net';
import { readServiceIdentity } from '../../../../impl/identity/identity.ts';
import { transientIdentity } from '../../../../impl/identity/transientIdentity.ts';
import { Transport } from '../../../../impl/network/transport.ts';
import { type Directory, SERVICES, type Served, serviceFile } from '../served.ts';
import { below, pick } from './script.ts';

/** Of nothing, of TLS, of a key of 32 bytes with a long frame, of a long command of Redis, and of HTTP. */
const BEGINNINGS = [
  '',
  '\x16\x03\x01\x02\x00\x01',
  `\0\0\0\0\0\0\0\x20${'s'.repeat(32)}\0\0\0\0\0\x70\0\0`,
  '*3\r\n$3\r\nSET\r\n$1000000\r\n',
  'GET /metrics HTTP/1.1\r\n',
];

/** More than any service has. */
const MESSAGE_TYPES = 20;

export async function disturb(served: Served, { service, servers }: Directory): Promise<void> {
  if (below(3) === 0) await forge(serviceFile(served, service));
  else breakOff(pick(servers) ?? '', pick(Object.values(SERVICES[service])) ?? 0);
}

/** Sends the beginning of something, or nothing, and leaves in some way. */
function breakOff(host: string, port: number): void {
  const socket = connect(port, host);
  const start = Buffer.from(pick(BEGINNINGS) ?? '', 'latin1');
  socket
    .on('error', () => {})
    .resume()
    .unref();
  socket.write(Buffer.concat([start, randomBytes(pick([0, 3, 40, 2_000]) ?? 0)]));
  const leave = pick(['end', 'destroy', 'resetAndDestroy'] as const) ?? 'end';
  setTimeout(() => socket.destroyed || socket[leave](), pick([1, 100, 20_000])).unref();
}

/** Connects as a client does, and sends messages of small numbers, as those of servers are, whole or cut. */
async function forge(file: string): Promise<void> {
  const service = readServiceIdentity(file);
  const transport = Transport.connect({ service, me: await transientIdentity(service) });
  for (let count = 0; count < 10; count++) {
    const bytes = Buffer.alloc(8 * (1 + below(6)));
    for (let at = 7; at < bytes.length; at += 8)
      bytes[at] = at === 7 ? 1 + below(MESSAGE_TYPES) : below(4);
    transport.send(
      pick(service.servers)?.endPoint ?? '',
      bytes.subarray(0, bytes.length - below(2) * below(8)),
    );
  }
  transport.flush();
  setTimeout(() => transport.close(), 500);
}

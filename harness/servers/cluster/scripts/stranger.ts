/** # The stranger: sends invalid input, and tries to read from a service that must not serve it */

import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { connect } from 'node:net';
import { createClientCredentials } from '../../../../impl/identity/certificate.ts';
import { readServiceIdentity } from '../../../../impl/identity/identity.ts';
import { KEY_KINDS } from '../../../../impl/identity/keyKinds.ts';
import { transientIdentity } from '../../../../impl/identity/transientIdentity.ts';
import { Transport } from '../../../../impl/network/transport.ts';
import { HELD_BYTES } from '../../../../impl/network/transportLimits.ts';
import type { Shell } from '../../../programs/world/shell.ts';
import { hasClientKeys } from '../access.ts';
import { failIfAny } from '../audit/verdicts.ts';
import {
  PREFIX,
  SERVICES,
  type ServiceDeployment,
  type ServiceDirectory,
  serviceFile,
} from '../deployments.ts';
import { connectLibrary } from './library.ts';
import { pick, randomBelow, type ScriptConfig } from './script.ts';

const KEY_FRAME = `\0\0\0\0\0\0\0\x20${'s'.repeat(32)}`;
const LONG_FRAME = `${KEY_FRAME}\0\0\0\0\0\x70\0\0`;

/** For each port, the beginnings of its protocol. */
const PREFIXES = {
  port: ['', '\x16\x03\x01\x02\x00\x01', KEY_FRAME, LONG_FRAME],
  resp: ['*3\r\n$3\r\nSET\r\n$1000000\r\n', 'AUTH stranger wrong\r\nPING\r\n'],
  http: ['GET /metrics HTTP/1.1\r\n'],
};

/** More than any service has. */
const MESSAGE_TYPES = 20;

/** How long the stranger waits for a connection, and for a reply. */
const TIMEOUT_MS = 500;

export async function intrude(
  { served, setup }: ScriptConfig,
  shell: Shell,
  directory: ServiceDirectory,
): Promise<void> {
  await sendInvalidInput(served, directory);
  const isExcluded = hasClientKeys(setup) || setup.admits === 'networks';
  if (!isExcluded || served.operations.length === 0) return;
  // A proxy makes the stranger look local, and such a port may have no login.
  const isRedisOpen = setup.admits === 'keys';
  const [viaLibrary, viaRedis] = await Promise.all(
    [readWithoutKey(served, directory), !isRedisOpen && readWithoutLogin(directory)].map((read) =>
      Promise.resolve(read).catch(() => false),
    ),
  );
  failIfAny(shell, 'a stranger is not served', [
    ...(viaLibrary ? ['it has read a key at the port of the service'] : []),
    ...(viaRedis ? ['it has read a key at the Redis port'] : []),
  ]);
  shell.addOutput({ type: 'note', text: 'has tried to read without a key' });
}

/**
 * Resolves to true if the read is answered. Half the time the stranger lists itself as an administrator in its copy of
 * the service file. Its hello then does not admit that it has no key, like that of a client of the original.
 */
async function readWithoutKey(served: ServiceDeployment, { service }: ServiceDirectory) {
  const file = readServiceIdentity(serviceFile(served, service));
  const identity = await transientIdentity(file);
  const ownCopy = randomBelow(2) === 0 ? file : { ...file, administrators: [identity] };
  const signal = AbortSignal.timeout(2 * TIMEOUT_MS);
  const options = { identity, timeout: TIMEOUT_MS, connectTimeout: TIMEOUT_MS, signal };
  const client = await connectLibrary(served, ownCopy, options);
  await client.execute({ op: 'get', key: PREFIX, value: '' }).finally(() => client.close());
  return true;
}

async function readWithoutLogin({ service, resp }: ServiceDirectory): Promise<boolean> {
  const server = pick(resp);
  if (server === undefined) return false;
  const socket = connect(SERVICES[service].resp, server).on('error', () => {});
  socket.write(`GET ${PREFIX}\r\n`);
  const signal = AbortSignal.timeout(TIMEOUT_MS);
  const [reply] = await once(socket, 'data', { signal }).finally(() => socket.destroy());
  return String(reply).startsWith('$');
}

/** None of it is a request that a service could execute. */
async function sendInvalidInput(
  served: ServiceDeployment,
  { service, servers }: ServiceDirectory,
): Promise<void> {
  if (randomBelow(3) === 0) return sendForgedMessages(serviceFile(served, service));
  const host = pick(servers) ?? '';
  const ports = SERVICES[service];
  const overflowsInboxes = HELD_BYTES.value < HELD_BYTES.standard && randomBelow(2) === 0;
  if (overflowsInboxes)
    return sendAndDisconnect(host, ports.port, LONG_FRAME, Buffer.alloc(HELD_BYTES.value));
  for (const port of ['port', 'resp', 'http'] as const) {
    const prefix = pick(randomBelow(4) > 0 ? PREFIXES[port] : Object.values(PREFIXES).flat()) ?? '';
    // Logins are checked one at a time, so some of these connections close while they wait.
    for (let count = port === 'resp' ? 4 : 1; count > 0; count--)
      sendAndDisconnect(host, ports[port], prefix, randomBytes(pick([0, 3, 40, 2_000]) ?? 0));
  }
}

/** Closes the connection in a random way. */
function sendAndDisconnect(host: string, port: number, prefix: string, rest: Buffer): void {
  const socket = connect(port, host);
  socket.on('error', () => {}).resume();
  // Node forgets an earlier `unref` or `end` when it tries a host's next address.
  socket.once('connect', () => socket.unref());
  socket.write(Buffer.concat([Buffer.from(prefix, 'latin1'), rest]));
  const closeMethod = pick(['end', 'destroy', 'resetAndDestroy'] as const) ?? 'end';
  setTimeout(() => socket.destroyed || socket[closeMethod](), pick([1, 100, 20_000])).unref();
}

/**
 * Connects as a client with a key of either kind. Sends complete or truncated messages of small integers, resembling
 * those of servers.
 */
async function sendForgedMessages(file: string): Promise<void> {
  const service = readServiceIdentity(file);
  const me = service.useSsl
    ? await createClientCredentials(new Date(), 'stranger', pick(KEY_KINDS))
    : await transientIdentity(service);
  const transport = Transport.connect({ service, me });
  for (let count = 0; count < 10; count++) {
    const bytes = Buffer.alloc(8 * (1 + randomBelow(6)));
    for (let offset = 7; offset < bytes.length; offset += 8)
      bytes[offset] = offset === 7 ? 1 + randomBelow(MESSAGE_TYPES) : randomBelow(4);
    transport.send(
      pick(service.servers)?.endPoint ?? '',
      bytes.subarray(0, bytes.length - randomBelow(2) * randomBelow(8)),
    );
  }
  transport.flush();
  setTimeout(() => transport.close(), 500);
}

/**
 * # A bare echo
 *
 * Answers requests of one length with replies of another, as each request says in its first bytes, and with
 * one write for all that came together: what a server in Node could do at most here if it had nothing to do.
 *
 * This module is the server's program, too. It prints its port.
 */
import { once } from 'node:events';
import { type AddressInfo, createServer, type Socket } from 'node:net';
import { createServer as createTlsServer } from 'node:tls';
import { fileURLToPath } from 'node:url';
import { createClientCredentials } from '../../../impl/identity/certificate.ts';
import { ServerProcess } from '../serverProcess.ts';
import type { Target } from './storeLoad.ts';

const PROGRAM = fileURLToPath(import.meta.url);

/**
 * Starts the server, for messages of this length or else as long as those of the hash table. `prefix` is a
 * command that runs it in its place.
 */
export async function startEcho(
  useTls: boolean,
  frameBytes?: number,
  prefix: readonly string[] = [],
): Promise<Target> {
  const server = new ServerProcess([PROGRAM, `${useTls}`], {}, prefix);
  await server.printed('\n');
  return { type: 'echo', port: Number(server.stdout), useTls, frameBytes, pids: [server.pid] };
}

function answer(socket: Socket): void {
  /** How long requests and replies are, and how much has come of a request that is not complete. */
  let [requestBytes, replyBytes, pending] = [0, 0, 0];
  let replies = Buffer.alloc(0);
  socket.setNoDelay(true);
  socket.on('error', () => {});
  socket.on('data', (chunk: Buffer) => {
    if (pending === 0) [requestBytes, replyBytes] = [chunk.readUInt32BE(0), chunk.readUInt32BE(4)];
    pending += chunk.length;
    const length = Math.floor(pending / requestBytes) * replyBytes;
    pending %= requestBytes;
    if (length > replies.length) replies = Buffer.alloc(length);
    if (length > 0) socket.write(replies.subarray(0, length));
  });
}

if (process.argv[1] === PROGRAM) {
  const useTls = process.argv[2] === 'true';
  const pfx = useTls && Buffer.from((await createClientCredentials(new Date())).pkcs12);
  const server = pfx ? createTlsServer({ pfx, passphrase: '' }, answer) : createServer(answer);
  server.listen(0, '127.0.0.1');
  await once(server, 'listening');
  process.stdout.write(`${(server.address() as AddressInfo).port}\n`);
}

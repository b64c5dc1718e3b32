/**
 * # A bare echo server
 *
 * An upper bound on the throughput of a Node server on this machine. The first bytes of a request specify the request
 * and reply lengths. Requests that arrive together are answered with one write.
 *
 * This module is also the server's entry point. The server prints its port.
 */
import { once } from 'node:events';
import { type AddressInfo, createServer, type Socket } from 'node:net';
import { createServer as createTlsServer } from 'node:tls';
import { fileURLToPath } from 'node:url';
import { createClientCredentials } from '../../../impl/identity/certificate.ts';
import { ServerProcess } from '../testing/serverProcess.ts';
import type { BenchTarget } from './storeLoad.ts';

const PROGRAM = fileURLToPath(import.meta.url);

export async function startEcho(useTls: boolean, frameBytes: number): Promise<BenchTarget> {
  const server = new ServerProcess([PROGRAM, `${useTls}`]);
  await server.printed('\n');
  return { type: 'echo', port: Number(server.stdout), useTls, frameBytes, pids: [server.pid] };
}

function serveConnection(socket: Socket): void {
  let requestBytes = 0;
  let replyBytes = 0;
  /** The number of bytes received of an incomplete request. */
  let pending = 0;
  let replies = Buffer.alloc(0);
  socket.setNoDelay(true);
  socket.on('error', () => {});
  socket.on('data', (chunk: Buffer) => {
    if (pending === 0) {
      requestBytes = chunk.readUInt32BE(0);
      replyBytes = chunk.readUInt32BE(4);
    }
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
  const server = pfx
    ? createTlsServer({ pfx, passphrase: '' }, serveConnection)
    : createServer(serveConnection);
  server.listen(0, '127.0.0.1');
  await once(server, 'listening');
  process.stdout.write(`${(server.address() as AddressInfo).port}\n`);
}

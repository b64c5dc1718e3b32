/**
 * # The process of the lean load generator
 *
 * Connects clients to the leader, then runs the workloads that its parent sends; see `storeLoad.ts`. A client copies a
 * template of the request, fills in the sequence number, and counts replies. A missing reply aborts the measurement.
 */
import { once } from 'node:events';
import type { Socket } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { u64 } from '../../../impl/framework/marshal.ts';
import { readServiceIdentity, type ServiceIdentity } from '../../../impl/identity/identity.ts';
import { createHandshake } from '../../../impl/network/connection/handshake.ts';
import type { IdentifiedSocket } from '../../../impl/network/connection/pendingConnection.ts';
import { DEFAULT_LIMITS } from '../../../impl/network/transportLimits.ts';
import { encodeFrame, FrameReader } from '../../../impl/network/wire/frame.ts';
import { isHello } from '../../../impl/network/wire/hello.ts';
import { setRequest } from '../../../impl/rsl/client/keyValueMessages.ts';
import { requestMessage } from '../../../impl/rsl/client/messages.ts';
import { IdentityGenerator } from '../../load/identityGenerator.ts';
import { watchProcessors } from './processors.ts';
import type { Throughput } from './stats.ts';
import type { BenchTarget, BenchWorkload, LoadProcessSettings } from './storeLoad.ts';

/** How long to wait for outstanding replies. */
const TIMEOUT_MS = 10_000;

/** The sequence number follows the message's type. Like a frame's length, both are big-endian 64-bit integers. */
const SEQNO_OFFSET = 8;
const LOW_HALF_IN_FRAME = 8 + SEQNO_OFFSET + 4;

class Client {
  /** The sequence numbers of the latest request and reply. */
  sent = 0;
  answered = 0;
  /** The frame to send for each reply, if any. */
  request: Uint8Array | undefined;
  readonly #socket: Socket;
  readonly #frames = new FrameReader();

  constructor(socket: Socket) {
    this.#socket = socket;
    socket.once('close', () => {
      throw new Error('a server has closed a connection');
    });
    socket.on('data', (chunk: Buffer) => this.send(this.#countReplies(chunk)));
    socket.resume();
  }

  send(count: number): void {
    const { request } = this;
    if (request === undefined || count === 0) return;
    const frames = Buffer.allocUnsafe(count * request.length);
    for (let offset = 0; offset < frames.length; offset += request.length) {
      frames.set(request, offset);
      frames.writeUInt32BE(++this.sent, offset + LOW_HALF_IN_FRAME);
    }
    this.#socket.write(frames);
  }

  #countReplies(chunk: Buffer): number {
    const before = this.answered;
    this.#frames.feed(chunk);
    for (let bytes = this.#frames.next(); bytes; bytes = this.#frames.next()) {
      if (isHello(bytes)) continue;
      const seqno = u64.read({ bytes, at: SEQNO_OFFSET }) ?? 0;
      // A reply may be resent if its acknowledgement was slow.
      if (seqno <= this.answered) continue;
      if (seqno !== this.answered + 1) throw new Error(`reply ${seqno} after ${this.answered}`);
      this.answered = seqno;
    }
    return this.answered - before;
  }
}

/** The first server of a fresh service is its leader. */
async function connect(service: ServiceIdentity, identities: IdentityGenerator): Promise<Client> {
  const [leader] = service.servers;
  if (leader === undefined) throw new Error('the service has no servers');
  const handshake = createHandshake(service, await identities.next(), DEFAULT_LIMITS);
  const { socket } = await new Promise<IdentifiedSocket>((opened, reject) => {
    handshake.dial(leader, { opened, failed: ({ detail }) => reject(new Error(detail)) });
  });
  return new Client(socket);
}

async function measure(
  clients: readonly Client[],
  { pids }: BenchTarget,
  { valueBytes, inFlight, warmUpMs, measuredMs }: BenchWorkload,
): Promise<Throughput> {
  const request = encodeFrame(requestMessage(setRequest('aaa', Buffer.alloc(valueBytes, 'A'))));
  for (const client of clients) {
    client.request = request;
    client.send(inFlight);
  }
  const count = () => clients.reduce((sum, { answered }) => sum + answered, 0);
  await sleep(warmUpMs);
  const stopWatching = watchProcessors([...pids, process.pid]);
  const before = count();
  await sleep(measuredMs);
  const replies = count() - before;
  const { seconds, shares } = stopWatching();
  await drain(clients);
  return { rate: replies / seconds, shares };
}

/** Stops the clients, and waits until all requests are answered. */
async function drain(clients: readonly Client[]): Promise<void> {
  for (const client of clients) client.request = undefined;
  const deadline = performance.now() + TIMEOUT_MS;
  while (clients.some(({ sent, answered }) => answered < sent)) {
    if (performance.now() > deadline) throw new Error('timed out waiting for replies');
    await sleep(5);
  }
}

process.once('disconnect', () => process.exit());
const settings = JSON.parse(process.argv[2] ?? '') as LoadProcessSettings;
const service = readServiceIdentity(settings.target.serviceFile);
const identities = new IdentityGenerator(service);
const clients: Client[] = [];
while (clients.length < settings.clients) clients.push(await connect(service, identities));
process.send?.('connected');
for (;;) {
  const [workload] = (await once(process, 'message')) as [BenchWorkload];
  process.send?.(await measure(clients, settings.target, workload));
}

/**
 * # The process of the lean load generator
 *
 * Connects clients to the servers of a store, then runs the workloads that its parent sends; see `storeLoad.ts`.
 */
import { once } from 'node:events';
import { connect as dial, type Socket } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { connect as dialTls } from 'node:tls';
import { readServiceIdentity, type ServiceIdentity } from '../../../impl/identity/identity.ts';
import { createHandshake } from '../../../impl/network/connection/handshake.ts';
import type { IdentifiedSocket } from '../../../impl/network/connection/pendingConnection.ts';
import { DEFAULT_LIMITS } from '../../../impl/network/transportLimits.ts';
import { ShtAdministrator } from '../../../impl/sht/client/administrator.ts';
import { KEY_INF } from '../../../impl/sht/messages.ts';
import { IdentityGenerator } from '../../load/identityGenerator.ts';
import {
  EchoCodec,
  KvCodec,
  keyWithNumber,
  type LoadCodec,
  RedisCodec,
  type RequestSpec,
  ShtCodec,
} from './loadCodecs.ts';
import { watchProcessors } from './processors.ts';
import type { Throughput } from './stats.ts';
import type { BenchWorkload, LoadProcessSettings } from './storeLoad.ts';

/** How many requests are in flight while keys are filled. */
const FILL_CONCURRENCY = 64;

/** How long to wait for outstanding replies. */
const TIMEOUT_MS = 10_000;

/** A client's connection to one server. */
interface Link {
  /** Sets the kind of the following requests. No request may be in flight. */
  prepare(spec: RequestSpec): void;
  /** Registers a callback that receives the number of newly answered requests. */
  onReplies(callback: (count: number) => void): void;
  /** Buffers a request for `key`. At most `capacity` requests may be buffered before a flush. */
  request(key: number, capacity: number): void;
  flush?(): void;
  acknowledge?(): void;
}

class SocketLink implements Link {
  readonly #codec: LoadCodec;
  readonly #socket: Socket;
  #pending: Buffer | undefined;
  #filled = 0;

  constructor(socket: Socket, codec: LoadCodec) {
    this.#socket = socket;
    this.#codec = codec;
    socket.once('close', () => {
      throw new Error('a server has closed a connection');
    });
  }

  prepare(spec: RequestSpec): void {
    this.#codec.prepare(spec);
  }

  onReplies(callback: (count: number) => void): void {
    this.#socket.on('data', (chunk: Buffer) => {
      const count = this.#codec.countReplies(chunk);
      if (count > 0) callback(count);
    });
    this.#socket.resume();
  }

  request(key: number, capacity: number): void {
    this.#pending ??= Buffer.allocUnsafe(capacity * this.#codec.maxRequestBytes);
    this.#filled = this.#codec.write(this.#pending, this.#filled, key);
  }

  flush(): void {
    if (this.#pending === undefined) return;
    this.#socket.write(this.#pending.subarray(0, this.#filled));
    this.#pending = undefined;
    this.#filled = 0;
  }

  acknowledge(): void {
    const ack = this.#codec.finalAck();
    if (ack !== undefined) this.#socket.write(ack);
  }
}

/** Returns the next key to request, or `undefined` when there are no more. */
type KeySource = () => number | undefined;

class Client {
  /** How many requests have been answered. */
  replies = 0;
  /** How many are in flight. */
  pending = 0;
  readonly #links: readonly Link[];
  readonly #keyCount: number;
  #nextKey: KeySource = () => undefined;
  #inFlight = 0;
  #flushing: NodeJS.Immediate | undefined;

  constructor(links: readonly Link[], keyCount: number) {
    this.#keyCount = keyCount;
    this.#links = links;
    for (const link of links) {
      link.onReplies((count) => {
        this.replies += count;
        this.pending -= count;
        this.#sendRequests(count);
      });
    }
  }

  start(spec: RequestSpec, nextKey: KeySource, inFlight: number): void {
    for (const link of this.#links) link.prepare(spec);
    this.#nextKey = nextKey;
    this.#inFlight = inFlight;
    this.#sendRequests(inFlight);
  }

  acknowledge(): void {
    for (const link of this.#links) link.acknowledge?.();
  }

  #sendRequests(count: number): void {
    const capacity = this.#links.length === 1 ? count : this.#inFlight;
    for (let left = count; left > 0; left--) {
      const key = this.#nextKey();
      if (key === undefined) break;
      // Servers own equal, consecutive key ranges.
      const server = Math.floor((key * this.#links.length) / this.#keyCount);
      this.#links[server]?.request(key, capacity);
      this.pending++;
    }
    // Defer the flush, so that replies from several servers at about the same time cause only one write to each.
    if (this.#links.length === 1) this.#flush();
    else this.#flushing ??= setImmediate(() => this.#flush());
  }

  #flush(): void {
    this.#flushing = undefined;
    for (const link of this.#links) link.flush?.();
  }
}

/** The links of a client, one to each server. */
type Connect = () => Promise<readonly Link[]>;

async function connectorFor({ target, keys }: LoadProcessSettings): Promise<Connect> {
  if (target.type === 'redis' || target.type === 'echo') {
    const address = { host: '127.0.0.1', port: target.port };
    return async () => {
      const isEcho = target.type === 'echo';
      const useTls = isEcho && target.useTls;
      const socket = useTls ? dialTls({ ...address, rejectUnauthorized: false }) : dial(address);
      await once(socket, useTls ? 'secureConnect' : 'connect');
      socket.setNoDelay(true);
      return [new SocketLink(socket, isEcho ? new EchoCodec(target.frameBytes) : new RedisCodec())];
    };
  }
  const service = readServiceIdentity(target.serviceFile);
  const identities = new IdentityGenerator(service);
  const isTable = target.type === 'sht';
  if (isTable) await spreadKeys(service, keys);
  const servers = isTable ? service.servers : service.servers.slice(0, 1);
  return async () => {
    const handshake = createHandshake(service, await identities.next(), DEFAULT_LIMITS);
    const links: Link[] = [];
    for (const server of servers) {
      const { socket } = await new Promise<IdentifiedSocket>((opened, reject) => {
        handshake.dial(server, { opened, failed: ({ detail }) => reject(new Error(detail)) });
      });
      links.push(new SocketLink(socket, isTable ? new ShtCodec(keys) : new KvCodec()));
    }
    return links;
  };
}

/** Distributes the keys evenly over the hosts. */
async function spreadKeys(service: ServiceIdentity, keys: number): Promise<void> {
  const hosts = service.servers.length;
  if (hosts === 1) return;
  const first = (host: number): bigint =>
    host === hosts ? KEY_INF : keyWithNumber(Math.ceil((host * keys) / hosts), keys);
  const administrator = await ShtAdministrator.connect(service);
  await administrator.arrange(
    Array.from({ length: hosts }, (_, host) => ({
      range: { low: first(host), high: first(host + 1) },
      recipient: host,
    })),
  );
  administrator.close();
}

/** Sets every key once. */
async function fill(client: Client, keys: number, valueBytes: number): Promise<void> {
  let next = 0;
  const nextKey = () => (next < keys ? next++ : undefined);
  client.start({ operation: 'set', valueBytes }, nextKey, FILL_CONCURRENCY);
  await drain([client], 6 * TIMEOUT_MS);
}

/** Measures the throughput of requests for random keys. */
async function measure(
  clients: readonly Client[],
  { keys, target }: LoadProcessSettings,
  { inFlight, warmUpMs, measuredMs, ...spec }: BenchWorkload,
): Promise<Throughput> {
  let state = 0x9e37_79b9;
  let isDone = false;
  const nextKey = (): number | undefined => {
    if (isDone) return undefined;
    // Marsaglia's xorshift, a few instructions for each key.
    state ^= state << 13;
    state ^= state >>> 17;
    state ^= state << 5;
    return Math.floor(((state >>> 0) / 2 ** 32) * keys);
  };
  const count = () => clients.reduce((sum, { replies }) => sum + replies, 0);
  for (const client of clients) client.start(spec, nextKey, inFlight);
  await sleep(warmUpMs);
  const stopWatching = watchProcessors([...target.pids, process.pid]);
  const before = count();
  await sleep(measuredMs);
  const replies = count() - before;
  const { seconds, shares } = stopWatching();
  isDone = true;
  await drain(clients, TIMEOUT_MS);
  return { rate: replies / seconds, shares };
}

/** Waits until all requests are answered. */
async function drain(clients: readonly Client[], timeoutMs: number): Promise<void> {
  const deadline = performance.now() + timeoutMs;
  while (clients.some(({ pending }) => pending > 0)) {
    if (performance.now() > deadline) throw new Error('timed out waiting for replies');
    await sleep(5);
  }
  for (const client of clients) client.acknowledge();
}

process.once('disconnect', () => process.exit());
const settings = JSON.parse(process.argv[2] ?? '') as LoadProcessSettings;
const connect = await connectorFor(settings);
const clients: Client[] = [];
while (clients.length < settings.clients) clients.push(new Client(await connect(), settings.keys));
process.send?.('connected');
/** The length of the values that all keys have, which gets rely on. */
let filledWith: number | undefined;
for (;;) {
  const [workload] = (await once(process, 'message')) as [BenchWorkload];
  if (workload.operation === 'get' && workload.valueBytes !== filledWith) {
    await fill(clients[0] as Client, settings.keys, workload.valueBytes);
    filledWith = workload.valueBytes;
  }
  process.send?.(await measure(clients.slice(0, workload.clients), settings, workload));
}

import { afterEach, beforeAll, beforeEach, describe, expect, test } from 'vitest';
import {
  Bench,
  gone,
  makeIdentities,
  nextPacket,
  sendText,
  textOf,
  until,
} from '../../harness/testing/transports.ts';
import type { ReceivedPacket } from '../framework/io.ts';
import { endPointOf, type PrivateIdentity } from '../identity/identity.ts';
import { encodeFrame, FrameReader } from './frame.ts';
import { encodeHello, isHello } from './hello.ts';
import { encodeRelayed } from './relay.ts';
import type { Transport } from './transport.ts';
import type { TransportLimits } from './transportLimits.ts';

const TERMS = { parameters: {}, warn: () => {} };
const KEY = Buffer.from('a key');
const CLIENT = endPointOf(KEY);

let identities: PrivateIdentity[];
let bench: Bench;
/** The first leads. */
let leader: Transport;
let follower: Transport;

beforeAll(async () => {
  identities = await makeIdentities(2);
});

beforeEach(() => {
  bench = new Bench(identities, false);
});

afterEach(async () => {
  await bench.close();
});

const endPoint = (index: number): string => identities[index]?.endPoint ?? '';

/** Starts both servers; of what clients send, only the leader is to receive what begins with "read". */
async function start(limits: Partial<TransportLimits> = {}): Promise<void> {
  await bench.vacate(0);
  await bench.vacate(1);
  [leader, follower] = (await bench.startAll({ terms: TERMS, limits })) as [Transport, Transport];
  for (const server of [leader, follower]) {
    server.receiver = {
      leader: endPoint(0),
      isForLeader: (bytes) => Buffer.from(bytes).toString().startsWith('read'),
    };
  }
  await until(() => leader.reached.size + follower.reached.size === 2);
}

/** Connects a client, which hears texts. */
async function connect(server: Transport, wantsRelay = true) {
  const socket = await bench.dialAs(KEY, server);
  const heard: string[] = [];
  const reader = new FrameReader();
  let isGreeted = false;
  socket.on('data', (chunk: Uint8Array) => {
    reader.feed(chunk);
    for (let frame = reader.next(); frame; frame = reader.next()) {
      if (isHello(frame)) isGreeted = true;
      else heard.push(Buffer.from(frame).toString());
    }
  });
  for (const frame of encodeHello({ wantsRelay })) socket.write(encodeFrame(frame));
  await until(() => isGreeted);
  const send = (...texts: readonly string[]): void => {
    socket.write(Buffer.concat(texts.map((text) => encodeFrame(Buffer.from(text)))));
  };
  return { heard, send, socket };
}

const shown = (packet: ReceivedPacket): readonly string[] => [packet.src, textOf(packet)];

describe('a client that is relayed', () => {
  test('is heard by the leader as by the server that it asks, and is answered', async () => {
    await start();
    const client = await connect(follower);
    client.send('one', 'read two');
    expect(shown(await nextPacket(follower))).toEqual([CLIENT, 'one']);
    follower.flush();
    expect(shown(await nextPacket(leader))).toEqual([CLIENT, 'one']);
    expect(shown(await nextPacket(leader))).toEqual([CLIENT, 'read two']);
    expect(follower.waiting).toBe(0);
    // Both requests took one frame.
    expect(follower.counters.framesOut).toBe(1);
    sendText(leader, CLIENT, 'done');
    await until(() => client.heard.length > 0);
    expect(client.heard).toEqual(['done']);
  });

  test('is answered on the way on which it was heard last', async () => {
    await start();
    const [direct, relayed] = [await connect(leader), await connect(follower)];
    for (const [way, other] of [
      [relayed, direct],
      [direct, relayed],
    ] as const) {
      way.send('question');
      if (way === relayed) await nextPacket(follower);
      follower.flush();
      await nextPacket(leader);
      sendText(leader, CLIENT, 'answer');
      await until(() => way.heard.length > 0);
      expect(way.heard).toEqual(['answer']);
      way.heard.length = 0;
      expect(other.heard).toEqual([]);
    }
  });

  test('is answered directly once the server is gone over which it was heard', async () => {
    await start();
    const [direct, relayed] = [await connect(leader), await connect(follower)];
    relayed.send('question');
    await nextPacket(follower);
    follower.flush();
    await nextPacket(leader);
    await follower.close();
    await until(() => leader.reached.size === 0);
    sendText(leader, CLIENT, 'answer');
    await until(() => direct.heard.length > 0);
  });

  test('is not read from while the way to the leader is full', async () => {
    await start({ clientOutboxBytes: 500 });
    const client = await connect(follower);
    client.send('x'.repeat(600));
    await nextPacket(follower);
    client.send('two');
    await new Promise((done) => setTimeout(done, 50));
    expect(follower.waiting).toBe(0);
    follower.flush();
    expect(textOf(await nextPacket(follower))).toBe('two');
    follower.flush();
    expect(textOf(await nextPacket(leader))).toHaveLength(600);
    expect(textOf(await nextPacket(leader))).toBe('two');
  });

  test('is disconnected if very much waits for the way to the leader', async () => {
    await start({ outboxBytes: 2000 });
    const client = await connect(follower);
    client.send('x'.repeat(8000));
    await nextPacket(follower);
    client.send('too much');
    await gone(client.socket);
    expect(follower.counters.droppedQueueFull).toBe(1);
    expect(follower.waiting).toBe(0);
  });

  test('is disconnected when another server leads, for the first may not have heard all', async () => {
    await start();
    const [client, idle] = [await connect(follower), await connect(follower)];
    client.send('one');
    await nextPacket(follower);
    follower.receiver = { leader: endPoint(1) };
    follower.flush();
    await gone(client.socket);
    expect(idle.socket.closed).toBe(true); // It is the same client.
  });

  test('loses what finds too much waiting at the leader, which is counted', async () => {
    await start({ heldBytes: 4000 });
    const client = await connect(follower);
    client.send('x'.repeat(1000), 'too much');
    for (let packet = 0; packet < 2; packet++) await nextPacket(follower);
    follower.flush();
    await until(() => leader.counters.droppedQueueFull === 1);
    expect(textOf(await nextPacket(leader))).toHaveLength(1000);
    expect(leader.waiting).toBe(0);
  });
});

describe('nothing is relayed', () => {
  test('of a client that does not want it', async () => {
    await start();
    const client = await connect(follower, false);
    client.send('one');
    expect(shown(await nextPacket(follower))).toEqual([CLIENT, 'one']);
    follower.flush();
    sendText(follower, endPoint(0), 'after it');
    expect(shown(await nextPacket(leader))).toEqual([endPoint(1), 'after it']);
  });

  test('by a client, nor in the name of a server', async () => {
    await start();
    const frame = (client: string) =>
      encodeRelayed([{ client, bytes: Buffer.from('forged'), isReply: false }]);
    const client = await connect(leader);
    client.socket.write(encodeFrame(frame('c2')));
    expect((await nextPacket(leader)).src).toBe(CLIENT);
    follower.send(endPoint(0), frame(endPoint(1)));
    sendText(follower, endPoint(0), 'after it');
    expect(shown(await nextPacket(leader))).toEqual([endPoint(1), 'after it']);
  });
});

test('of more relayed clients than may be connected, the one heard least recently is forgotten', async () => {
  await start({ clients: 2 });
  const relay = (...clients: readonly string[]): void => {
    const messages = clients.map((client) => ({ client, bytes: Buffer.from('x'), isReply: false }));
    follower.send(endPoint(0), encodeRelayed(messages));
    follower.flush();
  };
  relay('c1', 'c2', 'c1', 'c3');
  for (let packet = 0; packet < 4; packet++) await nextPacket(leader);
  for (const client of ['c1', 'c2', 'c3']) sendText(leader, client, 'answer');
  expect(leader.counters.droppedUnroutable).toBe(1);
  await until(() => follower.counters.droppedUnroutable === 2);
});

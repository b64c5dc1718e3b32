import { afterEach, beforeAll, beforeEach, describe, expect, test } from 'vitest';
import {
  makeIdentities,
  nextPacket,
  sendText,
  TransportFixture,
  textOf,
  until,
  untilClosed,
} from '../../../harness/dev/testing/servers/transports.ts';
import type { ReceivedPacket } from '../../framework/io.ts';
import { endPointOf, type PrivateIdentity } from '../../identity/identity.ts';
import type { Transport } from '../transport.ts';
import type { TransportLimits } from '../transportLimits.ts';
import { encodeFrame, FrameReader } from '../wire/frame.ts';
import { encodeHello, isHello } from '../wire/hello.ts';
import { encodeRelayed } from '../wire/relayFrames.ts';

const TERMS = { parameters: {}, warn: () => {} };
const KEY = Buffer.from('a key');
const CLIENT = endPointOf(KEY);

let identities: PrivateIdentity[];
let bench: TransportFixture;
/** Server 0. */
let leader: Transport;
let follower: Transport;

beforeAll(async () => {
  identities = await makeIdentities(2);
});

beforeEach(() => {
  bench = new TransportFixture(identities, false);
});

afterEach(async () => {
  await bench.close();
});

const endPoint = (index: number): string => identities[index]?.endPoint ?? '';

/** Starts both servers. Requests that start with "read" are for the leader only. */
async function start(limits: Partial<TransportLimits> = {}): Promise<void> {
  await bench.assignFreePort(0);
  await bench.assignFreePort(1);
  [leader, follower] = (await bench.startAll({ terms: TERMS, limits })) as [Transport, Transport];
  for (const server of [leader, follower]) {
    server.attach({
      traffic: {
        leader: endPoint(0),
        isForLeader: (bytes) => Buffer.from(bytes).toString().startsWith('read'),
      },
    });
  }
  await until(() => leader.servers.reached.size + follower.servers.reached.size === 2);
}

/** Connects a client that collects the messages it receives as text. */
async function connect(server: Transport, wantsRelay = true) {
  const socket = await bench.dialAs(KEY, server);
  const received: string[] = [];
  const reader = new FrameReader();
  let hasHello = false;
  socket.on('data', (chunk: Uint8Array) => {
    reader.feed(chunk);
    for (let frame = reader.next(); frame; frame = reader.next()) {
      if (isHello(frame)) hasHello = true;
      else received.push(Buffer.from(frame).toString());
    }
  });
  for (const frame of encodeHello({ wantsRelay })) socket.write(encodeFrame(frame));
  await until(() => hasHello);
  const send = (...texts: readonly string[]): void => {
    socket.write(Buffer.concat(texts.map((text) => encodeFrame(Buffer.from(text)))));
  };
  return { received, send, socket };
}

const sourceAndText = (packet: ReceivedPacket): readonly string[] => [packet.src, textOf(packet)];

describe('a client that is relayed', () => {
  test('reaches both its own server and the leader, and gets the reply', async () => {
    await start();
    const client = await connect(follower);
    client.send('one', 'read two');
    expect(sourceAndText(await nextPacket(follower))).toEqual([CLIENT, 'one']);
    follower.flush();
    expect(sourceAndText(await nextPacket(leader))).toEqual([CLIENT, 'one']);
    expect(sourceAndText(await nextPacket(leader))).toEqual([CLIENT, 'read two']);
    expect(follower.waiting).toBe(0);
    // Both requests took one frame.
    expect(follower.counters.framesOut).toBe(1);
    sendText(leader, CLIENT, 'done');
    await until(() => client.received.length > 0);
    expect(client.received).toEqual(['done']);
  });

  test('is answered along the route of its latest request', async () => {
    await start();
    const [direct, relayed] = [await connect(leader), await connect(follower)];
    for (const [route, other] of [
      [relayed, direct],
      [direct, relayed],
    ] as const) {
      route.send('request');
      if (route === relayed) await nextPacket(follower);
      follower.flush();
      await nextPacket(leader);
      sendText(leader, CLIENT, 'answer');
      await until(() => route.received.length > 0);
      expect(route.received).toEqual(['answer']);
      route.received.length = 0;
      expect(other.received).toEqual([]);
    }
  });

  test('is answered directly once the relaying server is gone', async () => {
    await start();
    const [direct, relayed] = [await connect(leader), await connect(follower)];
    relayed.send('request');
    await nextPacket(follower);
    follower.flush();
    await nextPacket(leader);
    await follower.close();
    await until(() => leader.servers.reached.size === 0);
    sendText(leader, CLIENT, 'answer');
    await until(() => direct.received.length > 0);
  });

  test('is paused while the connection to the leader is full', async () => {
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

  test('is disconnected if the queue to the leader overflows', async () => {
    await start({ outboxBytes: 2000 });
    const client = await connect(follower);
    client.send('x'.repeat(8000));
    await nextPacket(follower);
    client.send('too much');
    await untilClosed(client.socket);
    expect(follower.counters.droppedQueueFull).toBe(1);
    expect(follower.waiting).toBe(0);
  });

  test('is disconnected when the leader changes, since requests may have been lost', async () => {
    await start();
    const [client, idle] = [await connect(follower), await connect(follower)];
    client.send('one');
    await nextPacket(follower);
    follower.attach({ traffic: { leader: endPoint(1) } });
    follower.flush();
    await untilClosed(client.socket);
    expect(idle.socket.closed).toBe(true); // It is the same client.
  });

  test('has requests dropped and counted if its inbox at the leader overflows', async () => {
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
  test('for a client that has not opted in', async () => {
    await start();
    const client = await connect(follower, false);
    client.send('one');
    expect(sourceAndText(await nextPacket(follower))).toEqual([CLIENT, 'one']);
    follower.flush();
    sendText(follower, endPoint(0), 'after it');
    expect(sourceAndText(await nextPacket(leader))).toEqual([endPoint(1), 'after it']);
  });

  test('by a client, or on behalf of a server', async () => {
    await start();
    const frame = (client: string) =>
      encodeRelayed([{ client, bytes: Buffer.from('forged'), isReply: false }]);
    const client = await connect(leader);
    client.socket.write(encodeFrame(frame('c2')));
    expect((await nextPacket(leader)).src).toBe(CLIENT);
    follower.send(endPoint(0), frame(endPoint(1)));
    sendText(follower, endPoint(0), 'after it');
    expect(sourceAndText(await nextPacket(leader))).toEqual([endPoint(1), 'after it']);
  });
});

test('the oldest route is evicted when relayed clients exceed the client limit', async () => {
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

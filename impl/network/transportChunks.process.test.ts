import { afterEach, beforeAll, expect, test } from 'vitest';
import { FaultyProxy } from '../../harness/dev/testing/servers/faultyProxy.ts';
import { testCredentials } from '../../harness/dev/testing/servers/testKeys.ts';
import {
  makeIdentities,
  nextPacket,
  sendText,
  TransportFixture,
  textOf,
  until,
} from '../../harness/dev/testing/servers/transports.ts';
import { allocateAround, keepOnly } from '../framework/allocate.ts';
import { joinChunks } from '../framework/chunkedTransfer.ts';
import type { ChunkedMessage } from '../framework/io.ts';
import type { PrivateIdentity } from '../identity/identity.ts';
import type { Transport } from './transport.ts';

let identities: PrivateIdentity[];
let bench: TransportFixture;

beforeAll(async () => {
  identities = await makeIdentities(2);
});

afterEach(async () => {
  await bench.close();
});

const endPoint = (index: number): string => identities[index]?.endPoint ?? '';
const terms = { parameters: {}, warn: () => {} };

/** A message of `count` chunks of 50,000 bytes. */
const message = (count: number): ChunkedMessage => ({
  chunks: Array.from({ length: count }, (_, index) => new Uint8Array(50_000).fill(index)).values(),
  header: () => Uint8Array.of(0, count),
});

/** Starts two servers and waits for their hellos. The first connects through a proxy that can cut the link. */
async function connectPair(): Promise<[Transport, Transport, FaultyProxy]> {
  bench = new TransportFixture(identities, true);
  // The receiver cannot dial: its copy of the service does not have the sender's port.
  const copies = bench.service.servers.map((server) => ({ ...server }));
  const receiver = await bench.start(1, { terms, service: { ...bench.service, servers: copies } });
  const link = await FaultyProxy.open({ host: '127.0.0.1', port: receiver.port ?? 0 });
  const servers = bench.service.servers.map((server, index) =>
    index === 1 ? { ...server, port: link.port } : server,
  );
  const sender = await bench.start(0, { terms, service: { ...bench.service, servers } });
  await until(() => sender.servers.reached.size === 1 && receiver.servers.reached.size === 1);
  return [sender, receiver, link];
}

test('a chunked message does not block others, and resumes after a broken connection', async () => {
  const [sender, receiver, link] = await connectPair();
  link.limit(10_000_000);
  const before = link.bytesForwarded;
  sender.sendChunked(endPoint(1), () => message(200));
  const texts: string[] = [];
  let reassembled: Uint8Array | undefined;
  let cuts = 0;
  while (reassembled === undefined) {
    await new Promise((resolve) => setTimeout(resolve, 10));
    if (receiver.flow.isReceivingLong) sendText(sender, endPoint(1), 'I pass');
    if (link.bytesForwarded - before > 3_000_000 * (cuts + 1) && cuts < 2) {
      cuts++;
      link.reset();
    }
    for (let packet = receiver.receive(); packet !== undefined; packet = receiver.receive()) {
      if (packet.bytes.length < 100) texts.push(textOf(packet));
      else reassembled = packet.bytes;
    }
  }
  expect(cuts).toBe(2);
  expect(texts.length).toBeGreaterThan(10);
  expect(Buffer.compare(reassembled, joinChunks(message(200)) as Uint8Array)).toBe(0);
  expect(link.bytesForwarded - before).toBeLessThan(1.35 * reassembled.length);
  link.close();
});

test('only one chunked message is in flight, and peers without chunk support get a single packet', async () => {
  const [sender, receiver, link] = await connectPair();
  let begun = 0;
  const begin = () => {
    begun++;
    return message(100);
  };
  sender.sendChunked(endPoint(1), begin);
  sender.sendChunked(endPoint(1), begin);
  expect([begun, sender.counters.droppedQueueFull]).toEqual([1, 1]);
  await until(() => receiver.waiting === 1);
  sender.sendChunked(endPoint(0), begin);
  sender.flush();
  expect(sender.receive()?.bytes).toHaveLength(5_000_002);
  link.close();
  await bench.close();
  bench = new TransportFixture(identities, false);
  const [old, older] = (await bench.startAll()) as [Transport, Transport];
  old.sendChunked(endPoint(1), begin);
  old.flush();
  await until(() => older.waiting === 1);
  expect(older.receive()?.bytes).toHaveLength(5_000_002);
});

test('a message that the receiver discards frees the sender for another', async () => {
  const [sender, receiver, link] = await connectPair();
  link.limit(10_000_000);
  sender.sendChunked(endPoint(1), () => message(1000));
  await until(() => receiver.flow.isReceivingLong);
  receiver.flow.dropChunked();
  expect(receiver.flow.isReceivingLong).toBe(false);
  let begun = false;
  const begin = () => {
    begun = true;
    return message(1);
  };
  while (!begun) {
    await new Promise((resolve) => setTimeout(resolve, 5));
    sender.sendChunked(endPoint(1), begin);
  }
  await until(() => receiver.waiting === 1);
  expect(receiver.receive()?.bytes).toHaveLength(50_002);
  link.close();
});

test('a long message does not block short ones', async () => {
  const [sender, receiver, link] = await connectPair();
  link.limit(20_000_000);
  const long = Buffer.alloc(10_000_000, 'long');
  sender.send(endPoint(1), long);
  sender.flush();
  await until(() => receiver.flow.transferOf(endPoint(0)).isReceiving);
  sendText(sender, endPoint(1), 'I pass');
  expect(textOf(await nextPacket(receiver))).toBe('I pass');
  expect(Buffer.compare((await nextPacket(receiver)).bytes, long)).toBe(0);
  link.close();
});

test('a long client message reaches the other servers before the local host', async () => {
  const [server, other, link] = await connectPair();
  server.attach({ traffic: { destinations: () => [endPoint(1)] } });
  const client = bench.client({ me: await testCredentials() });
  const before = link.bytesForwarded;
  client.send(endPoint(0), Buffer.alloc(3_000_000, 'long'));
  client.flush();
  const { bytes } = await nextPacket(server);
  const carried = link.bytesForwarded;
  expect(carried - before).toBeGreaterThan(3_000_000);
  keepOnly(bytes);
  const message = allocateAround(bytes, 100, 0).fill('header', 0, 100);
  server.send(endPoint(1), message);
  server.flush();
  expect(Buffer.compare((await nextPacket(other)).bytes, message)).toBe(0);
  expect(link.bytesForwarded - carried).toBeLessThan(10_000);
  link.close();
});

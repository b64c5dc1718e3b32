import { afterEach, beforeAll, expect, test } from 'vitest';
import { CuttingProxy } from '../../harness/testing/cuttingProxy.ts';
import { testCredentials } from '../../harness/testing/testKeys.ts';
import {
  Bench,
  makeIdentities,
  nextPacket,
  sendText,
  textOf,
  until,
} from '../../harness/testing/transports.ts';
import { allocateAround, keepOnly } from '../framework/allocate.ts';
import { joinChunks } from '../framework/chunkedTransfer.ts';
import type { ChunkedMessage } from '../framework/io.ts';
import type { PrivateIdentity } from '../identity/identity.ts';
import type { Transport } from './transport.ts';

let identities: PrivateIdentity[];
let bench: Bench;

beforeAll(async () => {
  identities = await makeIdentities(2);
});

afterEach(async () => {
  await bench.close();
});

const endPoint = (index: number): string => identities[index]?.endPoint ?? '';
const terms = { parameters: {}, warn: () => {} };

/** So many pieces of 50,000 bytes. */
const message = (count: number): ChunkedMessage => ({
  pieces: Array.from({ length: count }, (_, index) => new Uint8Array(50_000).fill(index)).values(),
  header: () => Uint8Array.of(0, count),
});

/** Two servers that have greeted each other, the first behind a link that can be cut. */
async function connected(): Promise<[Transport, Transport, CuttingProxy]> {
  bench = new Bench(identities, true);
  // The receiver cannot dial: its copy of the service does not have the sender's port.
  const copies = bench.service.servers.map((server) => ({ ...server }));
  const receiver = await bench.start(1, { terms, service: { ...bench.service, servers: copies } });
  const link = await CuttingProxy.open({ host: '127.0.0.1', port: receiver.port ?? 0 });
  const servers = bench.service.servers.map((server, index) =>
    index === 1 ? { ...server, port: link.port } : server,
  );
  const sender = await bench.start(0, { terms, service: { ...bench.service, servers } });
  await until(() => sender.reached.size === 1 && receiver.reached.size === 1);
  return [sender, receiver, link];
}

test('a message in pieces lets others pass, and goes on where its connection broke', async () => {
  const [sender, receiver, link] = await connected();
  link.limit(10_000_000);
  const before = link.carried;
  sender.sendInPieces(endPoint(1), () => message(200));
  const texts: string[] = [];
  let whole: Uint8Array | undefined;
  let cuts = 0;
  while (whole === undefined) {
    await new Promise((resolve) => setTimeout(resolve, 10));
    if (receiver.isReceivingLong) sendText(sender, endPoint(1), 'I pass');
    if (link.carried - before > 3_000_000 * (cuts + 1) && cuts < 2) {
      cuts++;
      link.reset();
    }
    for (let packet = receiver.receive(); packet !== undefined; packet = receiver.receive()) {
      if (packet.bytes.length < 100) texts.push(textOf(packet));
      else whole = packet.bytes;
    }
  }
  expect(cuts).toBe(2);
  expect(texts.length).toBeGreaterThan(10);
  expect(Buffer.compare(whole, joinChunks(message(200)) as Uint8Array)).toBe(0);
  expect(link.carried - before).toBeLessThan(1.35 * whole.length);
  link.close();
});

test('while one is on its way there is no other, and to a peer that takes none it goes whole', async () => {
  const [sender, receiver, link] = await connected();
  let begun = 0;
  const begin = () => {
    begun++;
    return message(100);
  };
  sender.sendInPieces(endPoint(1), begin);
  sender.sendInPieces(endPoint(1), begin);
  expect([begun, sender.counters.droppedQueueFull]).toEqual([1, 1]);
  await until(() => receiver.waiting === 1);
  sender.sendInPieces(endPoint(0), begin);
  sender.flush();
  expect(sender.receive()?.bytes).toHaveLength(5_000_002);
  link.close();
  await bench.close();
  bench = new Bench(identities, false);
  const [old, older] = (await bench.startAll()) as [Transport, Transport];
  old.sendInPieces(endPoint(1), begin);
  old.flush();
  await until(() => older.waiting === 1);
  expect(older.receive()?.bytes).toHaveLength(5_000_002);
});

test('a message that the receiver needs no longer is lost, and its sender is free for another', async () => {
  const [sender, receiver, link] = await connected();
  link.limit(10_000_000);
  sender.sendInPieces(endPoint(1), () => message(1000));
  await until(() => receiver.isReceivingLong);
  receiver.losePieces();
  expect(receiver.isReceivingLong).toBe(false);
  let begun = false;
  const begin = () => {
    begun = true;
    return message(1);
  };
  while (!begun) {
    await new Promise((resolve) => setTimeout(resolve, 5));
    sender.sendInPieces(endPoint(1), begin);
  }
  await until(() => receiver.waiting === 1);
  expect(receiver.receive()?.bytes).toHaveLength(50_002);
  link.close();
});

test('every long message lets others pass', async () => {
  const [sender, receiver, link] = await connected();
  link.limit(20_000_000);
  const long = Buffer.alloc(10_000_000, 'long');
  sender.send(endPoint(1), long);
  sender.flush();
  await until(() => receiver.isReceivingLong);
  sendText(sender, endPoint(1), 'I pass');
  expect(textOf(await nextPacket(receiver))).toBe('I pass');
  expect(Buffer.compare((await nextPacket(receiver)).bytes, long)).toBe(0);
  link.close();
});

test('what a client has sent is with other servers before the host has it', async () => {
  const [server, other, link] = await connected();
  server.receiver = { destinations: () => [endPoint(1)] };
  const client = bench.client({ me: await testCredentials() });
  const before = link.carried;
  client.send(endPoint(0), Buffer.alloc(3_000_000, 'long'));
  client.flush();
  const { bytes } = await nextPacket(server);
  const carried = link.carried;
  expect(carried - before).toBeGreaterThan(3_000_000);
  keepOnly(bytes);
  const message = allocateAround(bytes, 100, 0).fill('header', 0, 100);
  server.send(endPoint(1), message);
  server.flush();
  expect(Buffer.compare((await nextPacket(other)).bytes, message)).toBe(0);
  expect(link.carried - carried).toBeLessThan(10_000);
  link.close();
});

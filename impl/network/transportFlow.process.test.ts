import { once } from 'node:events';
import { afterEach, beforeAll, describe, expect, test } from 'vitest';
import { FaultyProxy } from '../../harness/dev/testing/servers/faultyProxy.ts';
import { testCredentials } from '../../harness/dev/testing/servers/testKeys.ts';
import {
  makeIdentities,
  nextPacket,
  sendText,
  TransportFixture,
  textOf,
  until,
  untilClosed,
} from '../../harness/dev/testing/servers/transports.ts';
import type { Credentials } from '../identity/certificate.ts';
import { endPointOf, type PrivateIdentity } from '../identity/identity.ts';
import type { Transport } from './transport.ts';
import { DEFAULT_LIMITS, FRAME_OVERHEAD, limitsWith } from './transportLimits.ts';
import { encodeFrame } from './wire/frame.ts';

let identities: PrivateIdentity[];
let me: Credentials;
let bench: TransportFixture;

beforeAll(async () => {
  [identities, me] = await Promise.all([makeIdentities(2), testCredentials()]);
});

afterEach(async () => {
  await bench.close();
});

const endPoint = (index: number): string => identities[index]?.endPoint ?? '';

describe.each([
  ['over TLS', true],
  ['without TLS', false],
])('%s', (_, useSsl) => {
  test('servers may send longer messages than clients', async () => {
    bench = new TransportFixture(identities, useSsl);
    const limits = { clientPayloadBytes: 100_000, payloadBytes: 200_000 };
    const [server, other] = (await bench.startAll({ limits })) as [Transport, Transport];
    const client = bench.client({ me });
    const lengths: number[] = [];
    for (const [from, length] of [
      [client, 100_000],
      [other, 200_000],
    ] as const) {
      from.send(endPoint(0), new Uint8Array(length));
      from.flush();
      lengths.push((await nextPacket(server)).bytes.length);
    }
    expect(lengths).toEqual([100_000, 200_000]);
    client.send(endPoint(0), new Uint8Array(100_001));
    client.flush();
    await until(() => server.counters.droppedOversized === 1);
    expect(bench.log.join()).toMatch(/claims 100001 bytes, more than the limit of 100000/);
    other.send(endPoint(0), new Uint8Array(200_001));
    other.flush();
    await until(() => server.counters.droppedOversized === 2);
    expect(bench.log.join()).toMatch(/claims 200001 bytes, more than the limit of 200000/);
    expect(server.waiting).toBe(0);
  });

  test('a held client gets backpressure and loses no messages', async () => {
    bench = new TransportFixture(identities, useSsl);
    const server = await bench.start(0, { limits: { inboxBytes: 100_000 } });
    // A large outbox, so that the client itself drops nothing.
    const client = bench.client({ me, limits: { outboxBytes: 1e9 } });
    const other = await bench.start(1);
    sendText(client, endPoint(0), 'first');
    expect(textOf(await nextPacket(server))).toBe('first');
    server.flow.hold(me.endPoint);
    const count = 4000; // More than the kernel's buffers hold.
    for (let index = 0; index < count; index++) {
      const bytes = Buffer.alloc(5000);
      bytes.writeUInt32BE(index);
      client.send(endPoint(0), bytes);
    }
    client.flush();
    for (let index = 0; index < 50; index++) {
      sendText(other, endPoint(0), `${index}`);
      expect(textOf(await nextPacket(server))).toBe(`${index}`);
    }
    // A full inbox, and the chunk of 64 KiB that filled it.
    expect(server.counters.framesIn - 51).toBeLessThan((100_000 + 2 * 65_536) / 5000);
    server.flow.release(me.endPoint);
    for (let index = 0; index < count; index++) {
      const { src, bytes } = await nextPacket(server);
      if (src !== me.endPoint || Buffer.from(bytes).readUInt32BE() !== index) {
        expect([index, src]).toEqual([Buffer.from(bytes).readUInt32BE(), me.endPoint]);
      }
    }
    expect(server.counters.droppedQueueFull).toBe(0);
  });
});

describe('a client that is held', () => {
  test('and disconnects still has its messages delivered on release', async () => {
    bench = new TransportFixture(identities, false);
    const server = await bench.start(0);
    const key = Buffer.from('client');
    server.flow.hold(endPointOf(key));
    const socket = await bench.dialAs(key, server);
    socket.end(Buffer.concat(['one', 'two'].map((text) => encodeFrame(Buffer.from(text)))));
    await untilClosed(socket);
    await until(() => server.counters.connectionsClosed === 1);
    expect(server.waiting).toBe(0);
    let woken = 0;
    server.onWaiting = () => woken++;
    server.flow.release(endPointOf(key));
    expect([woken, server.waiting]).toEqual([1, 2]);
    expect([textOf(await nextPacket(server)), textOf(await nextPacket(server))]).toEqual([
      'one',
      'two',
    ]);
  });
});

describe('clients', () => {
  test('each have a send quota, and may exceed it while shared capacity remains', async () => {
    bench = new TransportFixture(identities, false);
    const limits = { clientOutboxBytes: 1000, clientsOutboxBytes: 10_000 };
    const server = await bench.start(0, { limits });
    const keys = ['one', 'two'].map((name) => Buffer.from(name));
    for (const key of keys) await bench.dialAs(key, server);
    await until(() => server.counters.connectionsOpened === 2);
    /** Sends 100-byte messages (with overhead) until one is dropped, and returns how many were accepted. */
    const countAccepted = (name: string): number => {
      for (let count = 0; ; count++) {
        const before = server.counters.droppedQueueFull;
        server.send(endPointOf(Buffer.from(name)), new Uint8Array(100 - FRAME_OVERHEAD));
        if (server.counters.droppedQueueFull > before) return count;
      }
    };
    expect([countAccepted('one'), countAccepted('two')]).toEqual([100, 10]);
    server.flush();
    await until(() => server.counters.framesOut === 110);
    // Bytes that the kernel has accepted no longer count.
    expect([countAccepted('two'), countAccepted('one')]).toEqual([100, 10]);
  });
});

describe('a long payload', () => {
  test('uses no memory before it arrives, whatever its declared length', async () => {
    bench = new TransportFixture(identities, false);
    const limits = { clientPayloadBytes: 2 ** 40 };
    const server = await bench.start(0, { limits });
    const before = process.memoryUsage().arrayBuffers;
    const sockets = await Promise.all(
      Array.from({ length: 20 }, (_, index) => bench.dialAs(Uint8Array.of(index), server)),
    );
    for (const socket of sockets) {
      const header = Buffer.alloc(8 + 1000);
      header.writeBigUInt64BE(2n ** 39n);
      socket.write(header);
      if (socket.writableLength > 0) await once(socket, 'drain');
    }
    await until(() => server.counters.connectionsOpened === 20);
    await new Promise((resolve) => setTimeout(resolve, 50));
    expect(process.memoryUsage().arrayBuffers - before).toBeLessThan(20_000_000);
  });

  test('keeps its connection while the transfer makes progress', async () => {
    bench = new TransportFixture(identities, false);
    const receiver = await bench.start(1);
    const link = await FaultyProxy.open({ host: '127.0.0.1', port: receiver.port ?? 0 });
    const servers = bench.service.servers.map((server) => ({ ...server, port: link.port }));
    const service = { ...bench.service, servers };
    const sender = await bench.start(0, { service, limits: { silenceMs: 3000 } });
    sendText(sender, endPoint(1), 'hello');
    await nextPacket(receiver);
    link.limit(3_000_000);
    sender.send(endPoint(1), new Uint8Array(14_000_000));
    while (receiver.waiting === 0) {
      sendText(sender, endPoint(1), 'I am here');
      await new Promise((resolve) => setTimeout(resolve, 50));
    }
    expect((await nextPacket(receiver)).bytes).toHaveLength(14_000_000);
    expect(sender.counters.connectionsOpened).toBe(1);
    link.close();
  });

  test('fits within the total memory limit for any payload limit', () => {
    for (const maxBytes of [1, 128 * 1024 * 1024, 2 ** 32]) {
      for (const limits of [{ payloadBytes: maxBytes }, { clientPayloadBytes: maxBytes }]) {
        const { heldBytes } = limitsWith(limits);
        expect(heldBytes).toBeGreaterThan(maxBytes + 300_000_000);
      }
    }
    expect(limitsWith()).toEqual(DEFAULT_LIMITS);
    expect(limitsWith({ payloadBytes: 2 ** 32, heldBytes: 7 }).heldBytes).toBe(7);
  });
});

test('a host with a backlog takes no bulk request while it cannot reach a majority', async () => {
  bench = new TransportFixture(identities, false);
  await bench.assignFreePort(1);
  const server = await bench.start(0);
  const host = { backlogBytes: 10_000_000 };
  server.attach({ traffic: host });
  sendText(bench.client({ me }), endPoint(0), 'x'.repeat(500_000));
  await until(() => server.waiting > 0);
  expect(server.receive()).toBeUndefined();
  host.backlogBytes = 0;
  server.flush();
  expect((await nextPacket(server)).bytes.length).toBe(500_000);
});

import type { Socket } from 'node:net';
import { afterEach, beforeAll, describe, expect, test } from 'vitest';
import { testCredentials } from '../../harness/dev/testing/servers/testKeys.ts';
import {
  makeIdentities,
  nextPacket,
  sendText,
  TransportFixture,
  textOf,
  until,
} from '../../harness/dev/testing/servers/transports.ts';
import { encodeChunk, isChunkFrame } from '../framework/chunkedTransfer.ts';
import { endPointOf, type PrivateIdentity } from '../identity/identity.ts';
import type { Transport } from './transport.ts';
import { encodeFrame, FrameReader } from './wire/frame.ts';
import { encodeHello } from './wire/hello.ts';

let identities: PrivateIdentity[];
let bench: TransportFixture;

beforeAll(async () => {
  identities = await makeIdentities(3);
});

afterEach(async () => {
  await bench.close();
});

const endPoint = (index: number): string => identities[index]?.endPoint ?? '';

/** Collects the frames that a raw connection receives, as text. */
function collect(socket: Socket): string[] {
  const reader = new FrameReader();
  const texts: string[] = [];
  socket.on('data', (chunk: Uint8Array) => {
    reader.feed(chunk);
    for (let frame = reader.next(); frame; frame = reader.next()) {
      texts.push(Buffer.from(frame).toString());
    }
  });
  return texts;
}

/** Starts the first server alone, without TLS. */
async function startOne(
  options: Parameters<TransportFixture['start']>[1] = {},
): Promise<Transport> {
  bench = new TransportFixture(identities, false);
  return bench.start(0, options);
}

describe.each([
  ['over TLS', true],
  ['without TLS', false],
])('a service %s', (_, useSsl) => {
  test('sends delayable messages after a short delay, or with the next urgent one', async () => {
    bench = new TransportFixture(identities, useSsl);
    const [from, to] = (await bench.startAll()) as [Transport, Transport];
    sendText(from, endPoint(1), 'first');
    await nextPacket(to);
    const sendDelayable = (text: string): void => {
      from.send(endPoint(1), Buffer.from(text));
      from.flow.letWait(endPoint(1));
      from.flush();
    };
    const { framesOut } = from.counters;
    const written = (): number => from.counters.framesOut - framesOut;
    sendDelayable('waits');
    sendDelayable('waits, too');
    expect(written()).toBe(0);
    sendText(from, endPoint(1), 'does not');
    expect(written()).toBe(3);
    sendDelayable('alone');
    expect(written()).toBe(3);
    const texts: string[] = [];
    while (texts.length < 4) texts.push(textOf(await nextPacket(to)));
    expect(texts).toEqual(['waits', 'waits, too', 'does not', 'alone']);
    sendDelayable('x'.repeat(100_000));
    expect(written()).toBe(5);
  });

  test('dials a server on demand, and reports when it is connected', async () => {
    bench = new TransportFixture(identities, useSsl);
    const server = await bench.start(0);
    expect(server.flow.connect(endPoint(1))).toBe(false);
    await bench.start(1);
    await until(() => server.flow.connect(endPoint(1)));
    expect([server.flow.connect(endPoint(2)), server.flow.connect('unknown')]).toEqual([
      false,
      false,
    ]);
  });

  test('answers a client on the connection that the client has opened', async () => {
    bench = new TransportFixture(identities, useSsl);
    const servers = await bench.startAll();
    const me = await testCredentials();
    const client = bench.client({ me });
    sendText(client, endPoint(1), 'request');
    const request = await nextPacket(servers[1] as Transport);
    expect([request.src, textOf(request)]).toEqual([me.endPoint, 'request']);
    // The client has connected to all servers, so those that it never wrote to can write to it.
    await until(() => servers.every(({ counters }) => counters.connectionsOpened === 1));
    for (const server of servers) sendText(server, me.endPoint, 'answer');
    const answers = [await nextPacket(client), await nextPacket(client), await nextPacket(client)];
    expect(answers.map(({ src }) => src).sort()).toEqual(identities.map((i) => i.endPoint).sort());
  });

  test('delivers payloads of any size intact and in order', async () => {
    bench = new TransportFixture(identities, useSsl);
    const [first, second] = (await bench.startAll()) as [Transport, Transport];
    const sizes = [0, 1, 3_000_000, 0, 70_000, 65_536, 65_537, 5];
    for (const [index, size] of sizes.entries()) {
      first.send(endPoint(1), new Uint8Array(size).fill(index));
    }
    first.flush();
    for (const [index, size] of sizes.entries()) {
      const { bytes } = await nextPacket(second);
      expect(Buffer.compare(bytes, Buffer.alloc(size, index))).toBe(0);
    }
  });
});

describe('sending', () => {
  test('waits for the flush, to oneself as to others', async () => {
    const server = await startOne();
    server.send(endPoint(0), Uint8Array.of(1));
    expect(server.waiting).toBe(0);
    server.flush();
    expect(server.waiting).toBe(1);
  });

  test('to a peer that starts a little later gets through', async () => {
    const server = await startOne({ limits: { tries: 1000 } });
    await bench.assignFreePort(1);
    sendText(server, endPoint(1), 'early');
    await until(() => server.counters.dialsFailed === 1);
    const late = await bench.start(1);
    expect(textOf(await nextPacket(late))).toBe('early');
    expect(server.counters.droppedAfterRetries).toBe(0);
    expect(bench.log).toHaveLength(1);
    expect(bench.log[0]).toMatch(/^Cannot reach Test\.Transport\.server2 .*ECONNREFUSED/);
  });

  test('drops a message after three failed dials, but keeps trying the peer', async () => {
    const server = await startOne({ limits: { redialMs: [1, 2] } });
    await bench.assignFreePort(1);
    sendText(server, endPoint(1), 'lost');
    await until(() => server.counters.droppedAfterRetries === 1);
    expect(server.counters.dialsFailed).toBe(3);
    const late = await bench.start(1);
    sendText(server, endPoint(1), 'found');
    expect(textOf(await nextPacket(late))).toBe('found');
  });

  test('does not dial a dead peer more often because more is sent', async () => {
    const server = await startOne({ limits: { redialMs: [3_600_000, 3_600_000] } });
    await bench.assignFreePort(1);
    for (let count = 0; count < 1000; count++) sendText(server, endPoint(1), 'hello?');
    await until(() => server.counters.dialsFailed === 1);
    for (let count = 0; count < 1000; count++) sendText(server, endPoint(1), 'hello?');
    await new Promise((resolve) => setTimeout(resolve, 20));
    expect(server.counters.dialsFailed).toBe(1);
  });

  test('redials a previously responsive peer without back-off', async () => {
    const server = await startOne({ limits: { redialMs: [3_600_000, 3_600_000] } });
    const peer = await bench.start(1);
    sendText(server, endPoint(1), 'request');
    await nextPacket(peer);
    sendText(peer, endPoint(0), 'answer');
    await nextPacket(server);
    await peer.close();
    await until(() => server.counters.connectionsClosed === 1);
    const restarted = await bench.start(1);
    sendText(server, endPoint(1), 'request again');
    expect(textOf(await nextPacket(restarted))).toBe('request again');
  });

  test('marks a server as gone and wakes the host when a reconnect is refused', async () => {
    const server = await startOne({ limits: { redialMs: [1, 2], tries: 1000 } });
    await bench.assignFreePort(1);
    sendText(server, endPoint(1), 'are you there?');
    await until(() => server.counters.dialsFailed > 1);
    expect(server.flow.isGone(endPoint(1))).toBe(false); // It has not started yet.
    const peer = await bench.start(1);
    await nextPacket(peer);
    await peer.close();
    await until(() => server.counters.connectionsClosed === 1);
    let woken = 0;
    server.onWaiting = () => woken++;
    sendText(server, endPoint(1), 'are you gone?');
    await until(() => server.flow.isGone(endPoint(1)));
    expect(woken).toBe(1);
    const restarted = await bench.start(1);
    await nextPacket(restarted);
    expect(server.flow.isGone(endPoint(1))).toBe(false);
  });

  test('tries another connection to an unresponsive server', async () => {
    const server = await startOne({ limits: { silenceMs: 20, redialMs: [1, 1] } });
    const accepted: Socket[] = [];
    await bench.listen(1, (socket) => accepted.push(socket));
    sendText(server, endPoint(1), 'hello?');
    await until(() => accepted.length === 1);
    accepted[0]?.write(encodeFrame(Uint8Array.of(1)));
    await nextPacket(server);
    await new Promise((resolve) => setTimeout(resolve, 40));
    sendText(server, endPoint(1), 'hello again');
    await new Promise((resolve) => setTimeout(resolve, 40));
    expect(accepted).toHaveLength(1);
    sendText(server, endPoint(1), 'are you still there?');
    await until(() => accepted.length === 2);
  });

  test('counts a server as reachable while it answers probes, even with a small payload limit', async () => {
    const parameters = { compatible: false };
    const server = await startOne({
      limits: { silenceMs: 40, payloadBytes: 16, clientPayloadBytes: 16 },
      terms: { parameters, warn: () => {} },
    });
    const accepted: Socket[] = [];
    let [probes, isAnswering] = [0, true];
    await bench.listen(1, (socket) => {
      accepted.push(socket);
      const reader = new FrameReader();
      socket.on('data', (chunk) => {
        reader.feed(chunk);
        for (let frame = reader.next(); frame; frame = reader.next()) {
          if (!isChunkFrame(frame)) continue;
          probes++;
          if (isAnswering) socket.write(encodeFrame(encodeChunk('cancel', 0n, 0)));
        }
      });
      if (accepted.length > 1) return;
      const hello = encodeHello({ parameters, takesQuestions: true }, 16);
      for (const frame of hello) socket.write(encodeFrame(frame));
    });
    await until(() => probes > 4 && server.servers.reached.size === 1);
    isAnswering = false;
    await until(() => server.servers.reached.size === 0 && accepted.length > 1);
    accepted.at(-1)?.write(encodeFrame(Uint8Array.of(1)));
    await until(() => server.servers.reached.size === 1);
  });

  test('uses an incoming connection for messages that wait for a dial', async () => {
    const server = await startOne({ limits: { redialMs: [3_600_000, 3_600_000] } });
    await bench.assignFreePort(1);
    sendText(server, endPoint(1), 'queued');
    await until(() => server.counters.dialsFailed === 1);
    const late = await bench.start(1);
    sendText(late, endPoint(0), 'here I am');
    expect(textOf(await nextPacket(late))).toBe('queued');
  });

  test('prefers the newest connection, and falls back when it closes', async () => {
    const server = await startOne();
    const key = Buffer.from('some client');
    const [older, newer] = [await bench.dialAs(key, server), await bench.dialAs(key, server)];
    const [olderTexts, newerTexts] = [collect(older), collect(newer)];
    await until(() => server.counters.connectionsOpened === 2);
    sendText(server, endPointOf(key), 'one');
    await until(() => newerTexts.length === 1);
    newer.destroy();
    await until(() => server.counters.connectionsClosed === 1);
    sendText(server, endPointOf(key), 'two');
    await until(() => olderTexts.length === 1);
    expect([olderTexts, newerTexts]).toEqual([['two'], ['one']]);
  });

  test('to an unknown or disconnected peer is dropped and counted', async () => {
    const server = await startOne();
    sendText(server, 'f'.repeat(64), 'unroutable');
    expect(server.counters.droppedUnroutable).toBe(1);
    const socket = await bench.dialAs(Uint8Array.of(1), server);
    await until(() => server.counters.connectionsOpened === 1);
    server.send(endPointOf(Uint8Array.of(1)), Uint8Array.of(1));
    socket.destroy();
    await until(() => server.counters.connectionsClosed === 1);
    server.flush();
    expect(server.counters.droppedUnroutable).toBe(2);
  });

  test('of a message longer than the limit succeeds behind a short one', async () => {
    const limits = { outboxBytes: 1000, clientOutboxBytes: 1000, clientsOutboxBytes: 0 };
    const server = await startOne({ limits });
    const peer = await bench.start(1, { limits });
    const me = await testCredentials();
    const client = bench.client({ me });
    await until(() => server.counters.connectionsOpened === 1);
    for (const [receiver, dst] of [
      [peer, endPoint(1)],
      [client, me.endPoint],
    ] as const) {
      server.send(dst, new Uint8Array(48));
      server.send(dst, new Uint8Array(5000));
      server.send(dst, new Uint8Array(1));
      server.flush();
      expect((await nextPacket(receiver)).bytes).toHaveLength(48);
      expect((await nextPacket(receiver)).bytes).toHaveLength(5000);
    }
    expect(server.counters.droppedQueueFull).toBe(2);
  });

  test('to a client that does not read is bounded, and the rest is dropped', async () => {
    const limits = { clientOutboxBytes: 100_000, clientsOutboxBytes: 100_000 };
    const server = await startOne({ limits });
    const socket = await bench.dialAs(Uint8Array.of(1), server);
    socket.pause();
    await until(() => server.counters.connectionsOpened === 1);
    const message = new Uint8Array(50_000);
    while (server.counters.droppedQueueFull === 0) {
      server.send(endPointOf(Uint8Array.of(1)), message);
      server.flush();
      await new Promise((resolve) => setImmediate(resolve));
    }
    expect(server.counters.framesOut).toBeLessThan(1000);
    const other = await bench.dialAs(Uint8Array.of(2), server);
    const texts = collect(other);
    await until(() => server.counters.connectionsOpened === 2);
    sendText(server, endPointOf(Uint8Array.of(2)), 'undisturbed');
    await until(() => texts.length === 1);
  });

  test('to oneself is bounded, too', async () => {
    const server = await startOne({ limits: { loopbackBytes: 1000 } });
    for (let count = 0; count < 100; count++) server.send(endPoint(0), new Uint8Array(36));
    server.flush();
    expect([server.waiting, server.counters.droppedQueueFull]).toEqual([10, 90]);
  });
});

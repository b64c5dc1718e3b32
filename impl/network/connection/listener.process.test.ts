import { once } from 'node:events';
import { type AddressInfo, connect, createServer, type Socket } from 'node:net';
import { afterEach, beforeAll, describe, expect, test, vi } from 'vitest';
import {
  makeIdentities,
  nextPacket,
  sendText,
  TransportFixture,
  textOf,
  until,
  untilClosed,
} from '../../../harness/dev/testing/servers/transports.ts';
import { endPointOf, type PrivateIdentity } from '../../identity/identity.ts';
import { UsageError } from '../../support/usageError.ts';
import type { Routes } from '../addresses/listenAddresses.ts';
import { ClientPeer } from '../peers/clientPeer.ts';
import { DEFAULT_LIMITS } from '../transportLimits.ts';
import { encodeFrame } from '../wire/frame.ts';
import { type ListenOptions, TcpListener } from './listener.ts';
import { type HandshakeListener, PendingConnection } from './pendingConnection.ts';

/** How many connections the fuzz test makes; each sends a few hundred bytes. */
const FUZZ_CONNECTIONS = Math.ceil(Number(process.env['FUZZ_RUNS'] ?? 50_000) / 500);

let identities: PrivateIdentity[];
let bench: TransportFixture;

beforeAll(async () => {
  identities = await makeIdentities(2);
});

afterEach(async () => {
  await bench.close();
});

const endPoint = (index: number): string => identities[index]?.endPoint ?? '';
const key = (name: string): Uint8Array => Buffer.from(name);

describe('an address', () => {
  test('that is in use is reported in one line', async () => {
    bench = new TransportFixture(identities, false);
    const other = createServer().listen(0, '127.0.0.1');
    await once(other, 'listening');
    const { port } = other.address() as AddressInfo;
    const attempt = bench.start(0, { port });
    await expect(attempt).rejects.toThrow(UsageError);
    await expect(attempt).rejects.toThrow(
      `Cannot listen on 127.0.0.1:${port}: the port is in use; `
        + 'end the program that uses it, or give another with port=',
    );
    other.close();
  });

  test('that is not local is reported in one line', async () => {
    bench = new TransportFixture(identities, false);
    const attempt = bench.start(0, { host: '192.0.2.1' }); // Reserved for documentation.
    await expect(attempt).rejects.toThrow(/^Cannot listen on 192\.0\.2\.1:0: .* with addr=$/);
  });
});

describe('a host name that resolves', () => {
  /** Simulates a machine whose outbound address is 127.0.0.2. */
  const optionsFor = (resolvesTo: string): ListenOptions => ({
    host: 'me',
    port: 0,
    others: [{ host: 'other', port: 1 }],
    routes: {
      resolve: async (host) => [host === 'me' ? resolvesTo : '192.0.2.2'],
      from: async () => '127.0.0.2',
    },
  });
  const accepted: (string | undefined)[] = [];
  const owner = {
    accept(socket: Socket, listener: HandshakeListener) {
      accepted.push(socket.localAddress);
      return new PendingConnection(socket, DEFAULT_LIMITS, listener, 'a peer');
    },
    opened() {},
    failed() {},
    exhausted() {},
  };

  test('to loopback also binds the outbound address, with a warning', async () => {
    const warnings: string[] = [];
    const warn = (line: string) => warnings.push(line);
    const listener = await TcpListener.open(optionsFor('127.0.0.1'), DEFAULT_LIMITS, owner, warn);
    const { port } = listener;
    for (const host of ['127.0.0.1', '127.0.0.2']) await once(connect({ host, port }), 'connect');
    await until(() => accepted.length === 2);
    expect(accepted.sort()).toEqual(['127.0.0.1', '127.0.0.2']);
    expect(warnings.join()).toContain('listens on 127.0.0.2, too');
    await listener.close();
    for (const host of ['127.0.0.1', '127.0.0.2']) {
      await expect(once(connect({ host, port }), 'connect')).rejects.toThrow('ECONNREFUSED');
    }
  });

  test('to loopback binds the outbound address once a route appears', async () => {
    vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] });
    let outbound: string | undefined;
    const routes = { ...optionsFor('127.0.0.1').routes, from: async () => outbound } as Routes;
    const warnings: string[] = [];
    const warn = (line: string) => warnings.push(line);
    const listener = await TcpListener.open(
      { ...optionsFor('127.0.0.1'), routes },
      DEFAULT_LIMITS,
      owner,
      warn,
    );
    outbound = '127.0.0.2';
    vi.advanceTimersByTime(5000);
    vi.useRealTimers();
    await until(() => warnings.length === 2);
    await once(connect({ host: outbound, port: listener.port }), 'connect');
    await listener.close();
  });

  test('needs no further look-up if only one of its addresses is unavailable', async () => {
    const options = optionsFor('127.0.0.1');
    const resolve = vi.fn((options.routes as Routes).resolve);
    const routes = { resolve, from: async () => '192.0.2.1' };
    const listener = await TcpListener.open({ ...options, routes }, DEFAULT_LIMITS, owner);
    await listener.close();
    expect(resolve.mock.calls).toEqual([['me'], ['other']]);
  });

  test('to a non-local address is an error that suggests a local one', async () => {
    await expect(TcpListener.open(optionsFor('192.0.2.1'), DEFAULT_LIMITS, owner)).rejects.toThrow(
      'Cannot listen on me:0: the name leads to 192.0.2.1, which is not an address of this machine; '
        + 'give one that is with addr=, such as addr=127.0.0.2',
    );
  });
});

describe('peers that do not complete the handshake', () => {
  test.each([true, false])('do not block others (TLS: %s)', async (useSsl) => {
    bench = new TransportFixture(identities, useSsl);
    const server = await bench.start(0);
    for (let count = 0; count < 20; count++) await bench.dial(server);
    const other = await bench.start(1);
    sendText(other, endPoint(0), 'not blocked');
    expect(textOf(await nextPacket(server))).toBe('not blocked');
    expect(server.counters.connectionsOpened).toBe(1);
  });

  test.each([true, false])('time out (TLS: %s)', async (useSsl) => {
    bench = new TransportFixture(identities, useSsl);
    const server = await bench.start(0, { limits: { openingMs: 20 } });
    const silent = await Promise.all(Array.from({ length: 20 }, () => bench.dial(server)));
    await Promise.all(silent.map(untilClosed));
    expect(server.counters.refused.tooSlow).toBe(20);
    expect(bench.log).toHaveLength(10); // The log is rate-limited.
  });

  test('are evicted before an older one whose TLS handshake has just begun', async () => {
    bench = new TransportFixture(identities, true);
    const server = await bench.start(0, { limits: { openings: 2 } });
    const [older, silent] = [await bench.dial(server), await bench.dial(server)];
    const upgrade = vi.spyOn(PendingConnection.prototype, 'upgrade');
    older.write(Buffer.of(0x16));
    await until(() => upgrade.mock.calls.length > 0);
    upgrade.mockRestore();
    await bench.dial(server);
    await until(() => older.closed || silent.closed);
    expect([older.closed, silent.closed]).toEqual([false, true]);
  });

  test('evict only each other, oldest first', async () => {
    bench = new TransportFixture(identities, false);
    const server = await bench.start(0, { limits: { openings: 2 } });
    for (let count = 0; count < 3; count++) {
      await bench.dialAs(key(`in good faith ${count}`), server);
      await until(() => server.counters.connectionsOpened === count + 1);
    }
    const silent = [];
    for (let count = 0; count < 5; count++) silent.push(await bench.dial(server));
    await Promise.all(silent.slice(0, 3).map(untilClosed));
    expect(server.counters.refused.crowdedOut).toBe(3);
    const other = await bench.start(1);
    sendText(other, endPoint(0), 'not crowded out');
    expect(textOf(await nextPacket(server))).toBe('not crowded out');
  });

  test('open no connection, wherever they break off', async () => {
    bench = new TransportFixture(identities, false);
    const server = await bench.start(0);
    const keyFrame = encodeFrame(key('someone'));
    for (let length = 0; length < keyFrame.length; length++) {
      const socket = await bench.dial(server);
      socket.end(keyFrame.subarray(0, length));
    }
    await until(() => server.counters.refused.brokenHandshake === keyFrame.length);
    expect(server.counters.connectionsOpened).toBe(0);
  });
});

describe('clients', () => {
  test('are limited in number; servers are exempt, and a disconnect frees a slot', async () => {
    bench = new TransportFixture(identities, false);
    const server = await bench.start(0, { limits: { clients: 2 } });
    const sockets = [
      await bench.dialAs(key('one'), server),
      await bench.dialAs(key('two'), server),
    ];
    await until(() => server.counters.connectionsOpened === 2);
    await untilClosed(await bench.dialAs(key('three'), server));
    expect(server.counters.refused.tooManyClients).toBe(1);
    const other = await bench.start(1);
    sendText(other, endPoint(0), 'a server');
    expect(textOf(await nextPacket(server))).toBe('a server');
    sockets[0]?.destroy();
    await until(() => server.counters.connectionsClosed === 1);
    await bench.dialAs(key('three'), server);
    await until(() => server.counters.connectionsOpened === 4);
  });

  test('that connect repeatedly lose their oldest connections', async () => {
    bench = new TransportFixture(identities, false);
    const server = await bench.start(0, { limits: { connectionsPerPeer: 2 } });
    const sockets = [];
    for (let count = 0; count < 5; count++) {
      sockets.push(await bench.dialAs(key('one'), server));
      await until(() => server.counters.connectionsOpened === count + 1);
    }
    await until(() => server.counters.connectionsClosed === 3);
    sockets[4]?.write(encodeFrame(key('still here')));
    expect(textOf(await nextPacket(server))).toBe('still here');
  });

  test('that send an oversized frame are disconnected, but earlier frames are delivered', async () => {
    bench = new TransportFixture(identities, false);
    const server = await bench.start(0, { limits: { clientPayloadBytes: 1000 } });
    const [bad, good] = [
      await bench.dialAs(key('bad'), server),
      await bench.dialAs(key('good'), server),
    ];
    bad.write(Buffer.concat([encodeFrame(key('before')), encodeFrame(new Uint8Array(1001))]));
    await untilClosed(bad);
    good.write(encodeFrame(new Uint8Array(1000)));
    const packets = [await nextPacket(server), await nextPacket(server)];
    expect(packets.map(({ src }) => src)).toEqual([
      endPointOf(key('bad')),
      endPointOf(key('good')),
    ]);
    expect(server.counters.droppedOversized).toBe(1);
    expect(bench.log.join()).toMatch(/a frame claims 1001 bytes, more than the limit of 1000/);
  });

  test('that never finish a long frame are disconnected at the total memory limit', async () => {
    bench = new TransportFixture(identities, false);
    const server = await bench.start(0, { limits: { heldBytes: 1_000_000 } });
    const [small, large] = [
      await bench.dialAs(key('a'), server),
      await bench.dialAs(key('b'), server),
    ];
    small.write(encodeFrame(new Uint8Array(1000)).subarray(0, 900));
    large.write(encodeFrame(new Uint8Array(2_000_000)).subarray(0, 1_900_000));
    await untilClosed(large);
    small.write(new Uint8Array(108));
    expect((await nextPacket(server)).bytes).toHaveLength(1000);
    expect(bench.log.join()).toMatch(
      /all connections together hold too much \(the limit is 1000000 bytes/,
    );
  });

  test('that are evicted are reported to the operator', async () => {
    const limits = { heldBytes: 1000 };
    bench = new TransportFixture(identities, false);
    const onLimit = vi.fn();
    const socket = await bench.dialAs(key('a'), await bench.start(0, { limits, onLimit }));
    socket.write(encodeFrame(new Uint8Array(2000)));
    await untilClosed(socket);
    expect(onLimit).toHaveBeenCalledWith(expect.stringContaining('limit of 1000 bytes'));
  });

  test('are admitted and removed without a scan of the other clients', async () => {
    bench = new TransportFixture(identities, false);
    const server = await bench.start(0);
    const attach = vi.spyOn(ClientPeer.prototype, 'attach');
    await bench.dialAs(key('a'), server);
    await until(() => attach.mock.contexts.length === 1);
    const first = attach.mock.contexts[0] as ClientPeer;
    attach.mockRestore();
    const reads = [vi.spyOn(first, 'server', 'get'), vi.spyOn(first, 'isMember', 'get')];
    (await bench.dialAs(key('b'), server)).end();
    await until(() => server.counters.connectionsClosed === 1);
    expect(server.servers.reached.size).toBe(0);
    expect(reads.map(({ mock }) => mock.calls.length)).toEqual([0, 0]);
  });

  test('that disconnect in mid-frame are counted', async () => {
    bench = new TransportFixture(identities, false);
    const server = await bench.start(0);
    const frame = encodeFrame(new Uint8Array(1000));
    for (const cut of [frame.length, 3, 900]) {
      const socket = await bench.dialAs(key('a'), server);
      socket.end(frame.subarray(0, cut));
      await untilClosed(socket);
    }
    await until(() => server.counters.connectionsClosed === 3);
    expect([server.counters.framesIn, server.counters.droppedTruncated]).toEqual([1, 2]);
  });

  test('that flood delay only themselves', async () => {
    bench = new TransportFixture(identities, false);
    const server = await bench.start(0, { limits: { inboxBytes: 10_000 } });
    const flooder = await bench.dialAs(key('flooder'), server);
    const flood = Buffer.concat(
      Array.from({ length: 100_000 }, () => encodeFrame(Uint8Array.of(1))),
    );
    flooder.write(flood);
    await until(() => server.waiting > 0);
    const other = await bench.dialAs(key('other'), server);
    other.write(encodeFrame(key('delivered')));
    await until(() => server.counters.connectionsOpened === 2);
    let [received, otherPosition, maxWaiting] = [0, Number.POSITIVE_INFINITY, 0];
    while (received < 100_001) {
      await until(() => server.waiting > 0);
      maxWaiting = Math.max(maxWaiting, server.waiting);
      for (let packet = server.receive(); packet; packet = server.receive()) {
        if (packet.src === endPointOf(key('other'))) otherPosition = received;
        received++;
      }
    }
    // One full inbox, and the chunk of 64 KiB that filled it.
    expect(maxWaiting).toBeLessThan((10_000 + 65_536) / 9);
    expect(otherPosition).toBeLessThan(50_000);
    expect(server.counters.droppedQueueFull).toBe(0);
  });

  test('that send arbitrary bytes do not harm the server', async () => {
    bench = new TransportFixture(identities, false);
    const server = await bench.start(0, { limits: { clientPayloadBytes: 300 } });
    server.onWaiting = () => {
      while (server.receive());
    };
    let state = 1;
    const randomBelow = (bound: number): number => {
      state = (Math.imul(state, 1_664_525) + 1_013_904_223) >>> 0;
      return Math.floor((state / 2 ** 32) * bound);
    };
    for (let count = 0; count < FUZZ_CONNECTIONS; count++) {
      const frames = Array.from({ length: 10 }, () => encodeFrame(new Uint8Array(randomBelow(60))));
      const stream = Buffer.concat(frames);
      for (let mutations = randomBelow(3); mutations > 0; mutations--) {
        stream[randomBelow(stream.length)] = randomBelow(256);
      }
      const socket = await bench.dial(server);
      socket.end(stream.subarray(0, randomBelow(stream.length + 1)));
    }
    const { refused } = server.counters;
    await until(() => {
      const { connectionsOpened, connectionsClosed } = server.counters;
      const ended = connectionsClosed + refused.brokenHandshake;
      return ended === FUZZ_CONNECTIONS && connectionsOpened === connectionsClosed;
    });
    const { framesIn, droppedOversized } = server.counters;
    expect(Math.min(framesIn, droppedOversized, refused.brokenHandshake)).toBeGreaterThan(0);
  }, 3_600_000);
});

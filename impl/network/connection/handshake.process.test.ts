import { execFileSync } from 'node:child_process';
import { connect as connectTls } from 'node:tls';
import { afterEach, beforeAll, describe, expect, onTestFinished, test, vi } from 'vitest';
import { KIND_PAIRS } from '../../../harness/dev/testing/servers/testKeys.ts';
import {
  makeIdentities,
  nextPacket,
  sendText,
  TransportFixture,
  textOf,
  until,
  untilClosed,
} from '../../../harness/dev/testing/servers/transports.ts';
import type { PrivateIdentity } from '../../identity/identity.ts';
import { UsageError } from '../../support/usageError.ts';
import type { Transport } from '../transport.ts';
import { DEFAULT_LIMITS } from '../transportLimits.ts';
import { encodeFrame } from '../wire/frame.ts';
import { createHandshake } from './handshake.ts';
import { HandshakeQueue } from './handshakeQueue.ts';
import { PendingConnection } from './pendingConnection.ts';

let identities: PrivateIdentity[];
let impostor: PrivateIdentity;
let bench: TransportFixture;

afterEach(async () => {
  await bench.close();
});

const endPoint = (index: number): string => identities[index]?.endPoint ?? '';

/** Checks that two servers can still exchange messages in both directions. */
async function expectUndisturbed(first: Transport, second: Transport): Promise<void> {
  sendText(first, endPoint(1), 'ping');
  expect(textOf(await nextPacket(second))).toBe('ping');
  sendText(second, endPoint(0), 'pong');
  expect(textOf(await nextPacket(first))).toBe('pong');
}

describe.each(KIND_PAIRS)('over TLS with %s keys, and a stranger with %s', (kind, otherKind) => {
  beforeAll(async () => {
    identities = await makeIdentities(2, kind);
    const [stranger] = await makeIdentities(1, otherKind);
    impostor = { ...stranger, friendlyName: identities[1].friendlyName };
  });

  test('a server with the wrong key is rejected, and nothing is sent to it', async () => {
    bench = new TransportFixture(identities, true);
    const server = await bench.start(0, { limits: { redialMs: [1, 2] } });
    const other = await bench.start(1, { me: impostor });
    sendText(server, endPoint(1), 'secret');
    await until(() => server.counters.droppedAfterRetries === 1);
    expect(server.counters.refused.wrongKey).toBe(3);
    expect(server.counters.connectionsOpened).toBe(0);
    expect(other.waiting).toBe(0);
    expect(bench.log.join()).toMatch(/Refused Test\.Transport\.server2 .*: its key is not the one/);
  });

  test('a server with the wrong name is rejected, whichever side dials', async () => {
    bench = new TransportFixture(identities, true);
    const [first, second] = (await bench.startAll()) as [Transport, Transport];
    bench.rename(1, 'Wrong.Name');
    sendText(first, endPoint(1), 'to a wrong name');
    await until(() => first.counters.refused.wrongSubject === 1);
    sendText(second, endPoint(0), 'from a wrong name');
    await until(() => first.counters.refused.wrongSubject >= 2);
    expect(first.waiting).toBe(0);
    expect(first.counters.connectionsOpened).toBe(0);
  });

  test('a client without a certificate is rejected without affecting other peers', async () => {
    bench = new TransportFixture(identities, true);
    const [first, second] = (await bench.startAll()) as [Transport, Transport];
    await expectUndisturbed(first, second);
    const port = first.port ?? 0;
    const socket = connectTls({ host: '127.0.0.1', port, rejectUnauthorized: false });
    socket.on('error', () => {});
    socket.write(encodeFrame(Uint8Array.of(1)));
    await untilClosed(socket);
    expect(first.counters.refused.noCertificate).toBe(1);
    expect(first.waiting).toBe(0);
    await expectUndisturbed(first, second);
  });

  test('an unknown peer is a client, or is rejected if only servers are accepted', async () => {
    bench = new TransportFixture(identities, true);
    const [open, closed] = [await bench.start(0), await bench.start(1, { acceptClients: false })];
    const client = bench.client({ me: impostor });
    sendText(client, endPoint(0), 'hello');
    expect((await nextPacket(open)).src).toBe(impostor.endPoint);
    sendText(client, endPoint(1), 'hello');
    await until(() => closed.counters.refused.unknownKey > 0);
    expect(closed.waiting).toBe(0);
    await expectUndisturbed(open, closed);
  });

  test('a peer without TLS is rejected without affecting other peers', async () => {
    bench = new TransportFixture(identities, true);
    const [first, second] = (await bench.startAll()) as [Transport, Transport];
    const socket = await bench.dialAs(identities[1]?.publicKey ?? Uint8Array.of(), first);
    await untilClosed(socket);
    expect(first.counters.refused.brokenHandshake).toBe(1);
    await expectUndisturbed(first, second);
  });

  test('an unreadable private key is a usage error', async () => {
    bench = new TransportFixture(identities, true);
    const me = { ...impostor, pkcs12: Uint8Array.of(1, 2, 3) };
    await expect(bench.start(0, { me })).rejects.toThrow(UsageError);
  });
});

test('a crowd takes turns, agrees on a fast key exchange, and is served in full', async () => {
  identities = await makeIdentities(1, 'ed25519');
  bench = new TransportFixture(identities, true);
  const server = await bench.start(0);
  const queued = vi.spyOn(HandshakeQueue.prototype, 'add');
  const keyExchanges = await Promise.all(
    (await makeIdentities(30, 'ed25519')).map(async (me) => {
      const { socket } = await new Promise((opened, failed) => {
        createHandshake(bench.service, me, DEFAULT_LIMITS).dial(bench.service.servers[0], {
          opened,
          failed,
        });
      });
      onTestFinished(() => void socket.destroy());
      socket.on('error', () => {}).write(encodeFrame(Buffer.from('hello')));
      return socket.getEphemeralKeyInfo().name ?? 'X25519MLKEM768';
    }),
  );
  await until(() => server.waiting === 30);
  expect(queued).toHaveBeenCalledTimes(30);
  for (const name of keyExchanges) expect(name).toMatch(/^X25519/);
  queued.mockRestore();
});

test('clients that left before they were accepted cost no handshake', async () => {
  identities = await makeIdentities(1, 'ed25519');
  bench = new TransportFixture(identities, true);
  const server = await bench.start(0);
  const started = vi.spyOn(PendingConnection.prototype, 'upgrade');
  onTestFinished(() => started.mockRestore());
  const leave = `for (let count = 0; count < 5; count++) {
    const socket = net.connect(${server.port}, '127.0.0.1', () => socket.end('hello', () => socket.destroy()));
  }`;
  // The server's loop is blocked meanwhile.
  execFileSync(process.execPath, ['--eval', leave]);
  await until(() => server.counters.refused.brokenHandshake === 5);
  expect(started).not.toHaveBeenCalled();
});

describe('without TLS', () => {
  beforeAll(async () => {
    identities = await makeIdentities(2);
  });

  test('a peer that uses TLS is rejected, because its first bytes read as an oversized key', async () => {
    bench = new TransportFixture(identities, false);
    const server = await bench.start(0);
    const port = server.port ?? 0;
    const socket = connectTls({ host: '127.0.0.1', port, rejectUnauthorized: false });
    socket.on('error', () => {});
    await untilClosed(socket);
    expect(server.counters.refused.brokenHandshake).toBe(1);
    expect(bench.log.join()).toMatch(/instead of its key, a frame claims/);
  });

  test('a key has at most 0xFFFFF bytes', async () => {
    bench = new TransportFixture(identities, false);
    const server = await bench.start(0);
    await bench.dialAs(new Uint8Array(0xfffff), server);
    await until(() => server.counters.connectionsOpened === 1);
    const socket = await bench.dialAs(new Uint8Array(0x100000), server);
    await untilClosed(socket);
    expect(server.counters.refused.brokenHandshake).toBe(1);
    expect(server.counters.connectionsOpened).toBe(1);
  });

  test('frames that arrive together with the key are received', async () => {
    bench = new TransportFixture(identities, false);
    const server = await bench.start(0);
    const socket = await bench.dial(server);
    const key = identities[1]?.publicKey ?? Uint8Array.of();
    socket.write(Buffer.concat([key, Buffer.from('one'), Buffer.from('two')].map(encodeFrame)));
    const packets = [await nextPacket(server), await nextPacket(server)];
    expect(packets.map(({ src }) => src)).toEqual([endPoint(1), endPoint(1)]);
    expect(packets.map(textOf)).toEqual(['one', 'two']);
  });
});

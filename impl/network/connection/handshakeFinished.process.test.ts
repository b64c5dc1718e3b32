import { once } from 'node:events';
import { createServer, type Server, type Socket } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { createSecureContext, TLSSocket } from 'node:tls';
import { afterEach, beforeAll, describe, expect, test, vi } from 'vitest';
import { makeIdentities, until } from '../../../harness/dev/testing/servers/transports.ts';
import { ServerLinks } from '../../client/serverLinks.ts';
import { systemTimers } from '../../framework/timers.ts';
import type { PrivateIdentity } from '../../identity/identity.ts';
import { Transport } from '../transport.ts';

/** Imitates the original's server, which performs handshakes sequentially and stops listening after one fails. */
class OriginalListener {
  accepted = 0;
  finished = 0;
  readonly failures: string[] = [];
  readonly #server: Server;
  readonly #me: PrivateIdentity;
  /** How long it waits before each handshake. */
  readonly #delayMs: number;
  #queue: Promise<void> = Promise.resolve();

  constructor(me: PrivateIdentity, useSsl: boolean, delayMs: number) {
    this.#me = me;
    this.#delayMs = delayMs;
    const handshake = useSsl ? (socket: Socket) => this.#authenticate(socket) : readKey;
    this.#server = createServer({ pauseOnConnect: true }, (socket) => {
      this.accepted++;
      this.#queue = this.#queue.then(() => this.#accept(socket, handshake));
    });
  }

  async listen(): Promise<number> {
    this.#server.listen(0, '127.0.0.1');
    await once(this.#server, 'listening');
    const address = this.#server.address();
    return typeof address === 'object' && address ? address.port : 0;
  }

  close(): void {
    this.#server.close();
  }

  async #accept(socket: Socket, handshake: (socket: Socket) => Promise<void>): Promise<void> {
    await sleep(this.#delayMs);
    try {
      await handshake(socket);
      this.finished++;
    } catch (error) {
      this.failures.push(String(error));
    }
  }

  /** As in .NET, the tickets that a server sends at the end are a part of the handshake. */
  async #authenticate(raw: Socket): Promise<void> {
    const secureContext = createSecureContext({
      pfx: Buffer.from(this.#me.pkcs12),
      passphrase: '',
    });
    const options = { isServer: true, requestCert: true, rejectUnauthorized: false };
    const socket = new TLSSocket(raw, { ...options, secureContext });
    await new Promise<void>((secure, reject) => {
      socket.once('secure', secure);
      for (const event of ['error', '_tlsError']) socket.once(event, reject);
      socket.once('close', () => reject(new Error('closed during the handshake')));
    });
    await new Promise<void>((ended, reject) => {
      socket.once('error', reject);
      socket.once('end', ended);
      socket.resume();
    });
  }
}

async function readKey(socket: Socket): Promise<void> {
  let bytes = Buffer.alloc(0);
  for await (const chunk of socket) bytes = Buffer.concat([bytes, chunk]);
  if (bytes.length < 8 || bytes.length < 8 + Number(bytes.readBigUInt64BE())) {
    throw new Error(`only ${bytes.length} bytes came`);
  }
}

let server: PrivateIdentity;
let client: PrivateIdentity;
let listener: OriginalListener;

beforeAll(async () => {
  [server, client] = (await makeIdentities(2)) as [PrivateIdentity, PrivateIdentity];
});
afterEach(() => listener.close());

const serviceAt = (port: number, useSsl: boolean) => ({
  friendlyName: 'Test',
  serviceType: 'Transport',
  servers: [{ ...server, port }],
  useSsl,
});

describe.each([true, false])('a server of the original, with TLS: %s', (useSsl) => {
  test('never sees an aborted handshake, whenever a client transport is closed', async () => {
    listener = new OriginalListener(server, useSsl, 1);
    const service = serviceAt(await listener.listen(), useSsl);
    for (let round = 0; round < 40; round++) {
      const transport = Transport.connect({ service, me: client });
      if (round > 0) await sleep(round / 4);
      await transport.close();
    }
    await until(() => listener.finished + listener.failures.length >= 30);
    expect(listener.failures).toEqual([]);
  });

  test('never sees an aborted handshake from the client library', async () => {
    listener = new OriginalListener(server, useSsl, 1);
    const service = serviceAt(await listener.listen(), useSsl);
    const ignore = (): void => {};
    const owner = { connected: ignore, disconnected: ignore, drained: ignore, received: ignore };
    for (let round = 0; round < 40; round++) {
      const links = new ServerLinks(service, client, systemTimers, owner);
      if (round > 0) await sleep(round / 2);
      links.close();
    }
    await until(() => listener.finished + listener.failures.length >= 30);
    expect(listener.failures).toEqual([]);
  });
});

test('a handshake that times out is still completed', async () => {
  listener = new OriginalListener(server, true, 300);
  const service = serviceAt(await listener.listen(), true);
  const limits = { openingMs: 100, redialMs: [60_000, 60_000] as const };
  const transport = Transport.connect({ service, me: client, limits });
  await until(() => transport.counters.refused.tooSlow === 1);
  await until(() => listener.finished + listener.failures.length > 0);
  expect(listener.failures).toEqual([]);
  await transport.close();
});

test('a closing client completes its handshake with a busy server', async () => {
  listener = new OriginalListener(server, true, 100);
  const service = serviceAt(await listener.listen(), true);
  const transport = Transport.connect({ service, me: client });
  await until(() => listener.accepted === 1);
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] });
  const closed = transport.close();
  vi.advanceTimersByTime(60_000);
  vi.useRealTimers();
  await closed;
  await until(() => listener.finished + listener.failures.length > 0);
  expect(listener.failures).toEqual([]);
});

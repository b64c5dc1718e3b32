// @module-tag deep
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { createServer, connect as dial, type Server } from 'node:net';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import type { ServiceIdentity } from '../../../impl/identity/identity.ts';
import { RslClient } from '../../../impl/rsl/client/client.ts';
import { Flooder } from '../../dev/testing/flooder.ts';
import { OriginalClient } from '../../dev/testing/original/originalClient.ts';
import type { ServerProcess } from '../../dev/testing/serverProcess.ts';
import { TestService } from '../../dev/testing/servers/testService.ts';
import { perTestFolder } from '../../dev/testing/testFolder.ts';

const directory = perTestFolder();
let replicas: readonly ServerProcess[];
/** Closed after each test. */
let closeables: { close(): unknown }[];

beforeEach(() => {
  closeables = [];
});

afterEach(() => {
  for (const each of closeables) each.close();
});

async function start(
  type: 'IronRSLKV' | 'IronRSLCounter',
  useSsl: boolean,
  options: readonly string[],
): Promise<TestService> {
  const service = await TestService.create(type, directory, { useSsl });
  replicas = await service.startAll(options);
  return service;
}

async function connect(service: ServiceIdentity): Promise<RslClient> {
  const client = await RslClient.connect(service);
  closeables.push(client);
  return client;
}

async function _original(service: ServiceIdentity): Promise<OriginalClient> {
  const client = await OriginalClient.connect(service);
  closeables.push(client);
  return client;
}

const bytes = (hex: string): Buffer => Buffer.from(hex.replaceAll(' ', ''), 'hex');
/** Sets the key `h` to `i`. */
const SET = bytes('00000002 00000001 68 00000001 69');
const INCREMENT = bytes('0000000000000000');

/** The total resident memory of the replicas, in MiB. */
const residentMiB = (): number =>
  replicas.reduce((sum, { pid }) => {
    const kilobytes = /^VmRSS:\s+(\d+)/m.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))?.[1];
    return sum + Number(kilobytes) / 1024;
  }, 0);

const summaryCount = (name: string, stdout: string): number =>
  Number(new RegExp(`^Summary: .*\\b${name} (\\d+)`, 'm').exec(stdout)?.[1] ?? 0);

async function increment(client: RslClient): Promise<number> {
  return Number(Buffer.from(await client.submit(INCREMENT)).readBigUInt64BE());
}

const MODES = [
  ['in default mode', []],
  ['in compatible mode', ['compatible=true']],
] as const;

describe.each(MODES)('replicas over TLS, %s', (_, options) => {
  test('serve clients fairly and apply back-pressure to one that floods', async () => {
    const service = await start('IronRSLKV', true, options);
    const honest = await connect(service.identity);
    await honest.submit(SET);
    const flooder = new Flooder(service.serviceFile, { value: 1000 });
    // Warm up the flooder and the replicas.
    const { calls: answeredBefore } = await flooder.until(({ calls }) => calls >= 5_000);
    const before = residentMiB();
    let peak = before;
    const CALLS = 100;
    for (let call = 0; call < CALLS; call++) {
      await honest.submit(SET);
      peak = Math.max(peak, residentMiB());
    }
    const { sent = 0, calls: answeredAfter = 0 } = flooder.progress ?? {};
    // The honest client waits only behind the flooder's queued requests, not behind all that it has sent.
    expect((answeredAfter - answeredBefore) / CALLS).toBeLessThan(1_500);
    // The flooder's unserved requests wait in the operating system's buffers, which are bounded.
    expect(sent - answeredAfter).toBeLessThan(20_000);
    expect(peak - before).toBeLessThan(250);
    await flooder.stop();
    const exits = await Promise.all(replicas.map((replica) => replica.stop()));
    expect(exits.map(({ code, stderr }) => [code, stderr])).toEqual(replicas.map(() => [0, '']));
    expect(exits.some(({ stdout }) => summaryCount('clientsHeld', stdout) > 0)).toBe(true);
  });
});

/** A TCP proxy that captures the bytes sent to a server. */
class Tap {
  readonly captured: Buffer[] = [];
  readonly #server: Server;

  private constructor(port: number) {
    this.#server = createServer((socket) => {
      const upstream = dial({ host: '127.0.0.1', port });
      socket.on('data', (chunk) => this.captured.push(chunk));
      socket.pipe(upstream).pipe(socket);
      for (const end of [socket, upstream]) end.on('error', () => {});
    });
  }

  static async inFrontOf(port: number): Promise<Tap> {
    const tap = new Tap(port);
    tap.#server.listen(0, '127.0.0.1');
    await once(tap.#server, 'listening');
    closeables.push(tap);
    return tap;
  }

  get port(): number {
    const address = this.#server.address();
    return typeof address === 'object' && address !== null ? address.port : 0;
  }

  close(): void {
    this.#server.close();
  }
}

describe.each([
  ['over TLS', true],
  ['without TLS', false],
])('replicas of a counter %s', (_, useSsl) => {
  test('do not execute requests again when a stranger replays them', async () => {
    const { identity } = await start('IronRSLCounter', useSsl, []);
    const [server] = identity.servers;
    const tap = await Tap.inFrontOf(server?.port ?? 0);
    const tapped = identity.servers.map((each, index) =>
      index === 0 ? { ...each, port: tap.port } : each,
    );
    const client = await connect({ ...identity, servers: tapped });
    for (let call = 1; call <= 20; call++) expect(await increment(client)).toBe(call);
    const copy = Buffer.concat(tap.captured);
    expect(copy.length).toBeGreaterThan(20 * 40);
    for (let attempt = 0; attempt < 3; attempt++) {
      const socket = dial({ host: '127.0.0.1', port: server?.port ?? 0 });
      socket.on('error', () => {});
      socket.resume().write(copy);
      // Without TLS the stranger is indistinguishable from the client, and receives a reply again.
      await Promise.race([once(socket, 'close'), once(socket, 'data')]);
      socket.destroy();
    }
    expect(await increment(client)).toBe(21);
    expect(await increment(await connect(identity))).toBe(22);
  });
});

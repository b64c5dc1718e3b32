import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { createServer, connect as dial, type Server } from 'node:net';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import type { ServiceIdentity } from '../../../impl/identity/identity.ts';
import { RslClient } from '../../../impl/rsl/client/client.ts';
import { Flooder } from '../../testing/flooder.ts';
import { OriginalClient } from '../../testing/originalClient.ts';
import type { ServerProcess } from '../../testing/serverProcess.ts';
import { folderOfEachTest } from '../../testing/testFolder.ts';
import { TestService } from '../../testing/testService.ts';

const directory = folderOfEachTest();
let replicas: readonly ServerProcess[];
/** What is to be closed in the end. */
let opened: { close(): unknown }[];

beforeEach(() => {
  opened = [];
});

afterEach(() => {
  for (const each of opened) each.close();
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
  opened.push(client);
  return client;
}

async function _original(service: ServiceIdentity): Promise<OriginalClient> {
  const client = await OriginalClient.connect(service);
  opened.push(client);
  return client;
}

const bytes = (hex: string): Buffer => Buffer.from(hex.replaceAll(' ', ''), 'hex');
/** Sets the key `h` to `i`. */
const SET = bytes('00000002 00000001 68 00000001 69');
const INCREMENT = bytes('0000000000000000');

/** The memory that replicas have, all together, in MiB. */
const residentMiB = (): number =>
  replicas.reduce((sum, { pid }) => {
    const kilobytes = /^VmRSS:\s+(\d+)/m.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))?.[1];
    return sum + Number(kilobytes) / 1024;
  }, 0);

const summed = (name: string, stdout: string): number =>
  Number(new RegExp(`^Summary: .*\\b${name} (\\d+)`, 'm').exec(stdout)?.[1] ?? 0);

async function count(client: RslClient): Promise<number> {
  return Number(Buffer.from(await client.submit(INCREMENT)).readBigUInt64BE());
}

const MODES = [
  ['as they are', []],
  ['doing only what the original does', ['compatible=true']],
] as const;

describe.each(MODES)('replicas over TLS, %s', (_, options) => {
  test('serve everyone in turn while one floods, who waits for himself', async () => {
    const service = await start('IronRSLKV', true, options);
    const honest = await connect(service.identity);
    await honest.submit(SET);
    const flooder = new Flooder(service.serviceFile, { value: 1000 });
    // It is warm, and so are the replicas.
    const { calls: answered } = await flooder.until(({ calls }) => calls >= 5_000);
    const before = residentMiB();
    let most = before;
    const CALLS = 100;
    for (let call = 0; call < CALLS; call++) {
      await honest.submit(SET);
      most = Math.max(most, residentMiB());
    }
    const { taken = 0, calls: atLast = 0 } = flooder.progress ?? {};
    // Whoever asks waits for what the flooder may have waiting, and not for all that it has sent.
    expect((atLast - answered) / CALLS).toBeLessThan(1_500);
    // What it has sent and nobody has served waits in buffers of the system, which are bounded.
    expect(taken - atLast).toBeLessThan(20_000);
    expect(most - before).toBeLessThan(250);
    await flooder.stop();
    const ended = await Promise.all(replicas.map((replica) => replica.stop()));
    expect(ended.map(({ code, stderr }) => [code, stderr])).toEqual(replicas.map(() => [0, '']));
    expect(ended.some(({ stdout }) => summed('clientsHeld', stdout) > 0)).toBe(true);
  });
});

/** Listens in front of a server, and keeps a copy of what goes to it. */
class Tap {
  readonly copied: Buffer[] = [];
  readonly #server: Server;

  private constructor(port: number) {
    this.#server = createServer((socket) => {
      const onward = dial({ host: '127.0.0.1', port });
      socket.on('data', (chunk) => this.copied.push(chunk));
      socket.pipe(onward).pipe(socket);
      for (const end of [socket, onward]) end.on('error', () => {});
    });
  }

  static async before(port: number): Promise<Tap> {
    const tap = new Tap(port);
    tap.#server.listen(0, '127.0.0.1');
    await once(tap.#server, 'listening');
    opened.push(tap);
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
  test('count nothing again because a stranger repeats what a client sent', async () => {
    const { identity } = await start('IronRSLCounter', useSsl, []);
    const [server] = identity.servers;
    const tap = await Tap.before(server?.port ?? 0);
    const tapped = identity.servers.map((each, index) =>
      index === 0 ? { ...each, port: tap.port } : each,
    );
    const client = await connect({ ...identity, servers: tapped });
    for (let call = 1; call <= 20; call++) expect(await count(client)).toBe(call);
    const copy = Buffer.concat(tap.copied);
    expect(copy.length).toBeGreaterThan(20 * 40);
    for (let time = 0; time < 3; time++) {
      const socket = dial({ host: '127.0.0.1', port: server?.port ?? 0 });
      socket.on('error', () => {});
      socket.resume().write(copy);
      // Without TLS it is the client, as far as anybody can tell, and is answered once more.
      await Promise.race([once(socket, 'close'), once(socket, 'data')]);
      socket.destroy();
    }
    expect(await count(client)).toBe(21);
    expect(await count(await connect(identity))).toBe(22);
  });
});

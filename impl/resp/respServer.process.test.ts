import { X509Certificate } from 'node:crypto';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, readFileSync, renameSync, rmSync, symlinkSync } from 'node:fs';
import { connect, Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { connect as connectTls } from 'node:tls';
import { afterEach, describe, expect, test, vi } from 'vitest';
import { freePorts } from '../../harness/dev/testing/serverProcess.ts';
import { selfSignedFile } from '../../harness/dev/testing/servers/selfSigned.ts';
import { until } from '../../harness/dev/testing/servers/transports.ts';
import { HandshakeQueue } from '../network/connection/handshakeQueue.ts';
import type { StoreReply, StoreRequest } from '../store/machine/storeMessages.ts';
import type { KeyspaceOwner } from './keyspace.ts';
import type { RespSettings } from './options.ts';
import { RespServer } from './respServer.ts';

/** Keeps requests until the test answers them. */
class ManualKeyspace implements KeyspaceOwner {
  readonly held: { readonly request: StoreRequest; readonly done: (reply: StoreReply) => void }[] =
    [];

  connect() {
    return {
      execute: (request: StoreRequest, done: (reply: StoreReply) => void) =>
        void this.held.push({ request, done }),
    };
  }

  /** Answers all with the same value. */
  answer(value: Buffer): void {
    for (const { done } of this.held.splice(0)) done({ type: 'found', value });
  }

  close(): void {}
}

let keys: ManualKeyspace;
const resources: { close(): unknown }[] = [];
const warnings: string[] = [];

afterEach(() => {
  for (const each of resources.splice(0)) each.close();
  warnings.length = 0;
  vi.restoreAllMocks();
});

async function serve(settings: Partial<RespSettings> = {}, lookMs?: number) {
  keys = new ManualKeyspace();
  const [port = 0] = await freePorts(1);
  const defaults = { address: { host: '127.0.0.1', port }, password: undefined, tls: undefined };
  const warn = (line: string): void => void warnings.push(line);
  const server = await RespServer.open({ ...defaults, ...settings }, keys, warn, lookMs);
  server.startServing();
  resources.push(server);
  return { server, port };
}

/** Connects a client that records everything it receives. */
async function dial(port: number, isTls = false): Promise<{ socket: Socket; received(): string }> {
  const options = { port, host: '127.0.0.1', allowHalfOpen: true };
  const socket = isTls ? connectTls({ ...options, rejectUnauthorized: false }) : connect(options);
  socket.on('error', () => {});
  resources.push({ close: () => socket.destroy() });
  let text = '';
  socket.on('data', (chunk: Buffer) => {
    text += chunk.toString('latin1');
  });
  await new Promise((resolve) => socket.once('connect', resolve));
  return { socket, received: () => text };
}

/** Connects a client, and waits for the reply to its PING. */
async function ping(port: number, isTls = false) {
  const client = await dial(port, isTls);
  client.socket.write('PING\r\n');
  await until(() => client.received() !== '');
  return client;
}

async function certificateFiles() {
  const folder = mkdtempSync(join(tmpdir(), 'ironfleet-'));
  resources.push({ close: () => rmSync(folder, { recursive: true }) });
  const file = await selfSignedFile(folder);
  return { cert: file, key: file };
}

/** Replaces the duration of every socket timeout, such as that of a TLS handshake. Zero disables them. */
function replaceSocketTimeouts(ms: number): void {
  const { setTimeout } = Socket.prototype;
  vi.spyOn(Socket.prototype, 'setTimeout').mockImplementation(function (this: Socket, _, callback) {
    return setTimeout.call(this, ms, callback);
  });
}

const PONG = '+PONG\r\n';
const FULL = '-ERR max number of clients reached (maxclients=2)\r\n';

describe('a client', () => {
  test('gets its replies in request order, even after half-closing', async () => {
    const { port } = await serve();
    const { socket, received } = await dial(port);
    socket.end('GET a\r\nPING\r\nGET b\r\n');
    await until(() => keys.held.length === 2);
    const [first, second] = keys.held;
    second?.done({ type: 'notFound' });
    await sleep(50);
    expect(received()).toBe('');
    first?.done({ type: 'found', value: Buffer.from('1') });
    await until(() => socket.readableEnded);
    expect(received()).toBe('$1\r\n1\r\n+PONG\r\n$-1\r\n');
  });

  test('may change its protocol between two requests', async () => {
    const { port } = await serve();
    const { socket, received } = await dial(port);
    socket.write('GET a\r\nHELLO 3\r\nGET a\r\nQUIT\r\nGET a\r\n');
    await until(() => keys.held.length === 2);
    for (const { done } of keys.held) done({ type: 'notFound' });
    await until(() => socket.readableEnded);
    expect(received()).toMatch(/^\$-1\r\n%7\r\n.*_\r\n\+OK\r\n$/s);
  });

  test('causes no unintended writes after a failed transaction or SELECT', async () => {
    const { port } = await serve();
    const { socket, received } = await dial(port);
    const transaction = 'MULTI\r\nSET a b\r\nNONE\r\nSELECT 0\r\nEXEC\r\n';
    socket.write(`${transaction}MULTI\r\nEXEC\r\nMULTI\r\nGET a\r\nDISCARD\r\nEXEC\r\n`);
    socket.write('SELECT 1\r\nSET a b\r\nPING\r\nSELECT 0\r\nGET a\r\n');
    await until(() => keys.held.length > 0);
    expect(keys.held.map(({ request }) => request.type)).toEqual(['get']);
    keys.answer(Buffer.from('1'));
    await until(() => received().endsWith('\r\n1\r\n'));
    expect(
      received()
        .replaceAll(/^(-\w+) .*$/gm, '$1')
        .split('\r\n'),
    ).toEqual([
      ...[
        '+OK',
        '+QUEUED',
        '-ERR',
        '-ERR',
        '-EXECABORT',
        '+OK',
        '*0',
        '+OK',
        '+QUEUED',
        '+OK',
        '-ERR',
      ],
      ...['-ERR', '-ERR', '+PONG', '+OK', '$1', '1', ''],
    ]);
  });

  test('can suppress replies and reset its connection', async () => {
    const { port } = await serve({ password: 'secret' });
    const { socket, received } = await dial(port);
    socket.write('HELLO 3 AUTH default secret OTHER\r\nPING\r\nAUTH secret\r\nAUTH wrong\r\n');
    socket.write('CLIENT REPLY SKIP\r\nNONE\r\nPING 1\r\nCLIENT REPLY OFF\r\nPING\r\nNONE\r\n');
    socket.write('CLIENT REPLY ON\r\nMULTI\r\nCLIENT REPLY OFF\r\nRESET\r\nPING\r\nQUIT\r\n');
    await until(() => socket.readableEnded);
    expect(
      received()
        .replaceAll(/^(-\w+) .*$/gm, '$1')
        .split('\r\n'),
    ).toEqual([
      ...['-ERR', '-NOAUTH', '+OK', '-WRONGPASS', '$1', '1', '+OK', '+OK', '-ERR', '+RESET'],
      ...['-NOAUTH', '+OK', ''],
    ]);
  });

  test('that does not read is throttled without affecting others', async () => {
    const { server, port } = await serve();
    const { socket } = await dial(port);
    socket.pause();
    const requestCount = 100_000;
    socket.write('GET a\r\n'.repeat(requestCount));
    const value = Buffer.alloc(100_000);
    let answered = 0;
    for (let quiet = 0; quiet < 20; quiet++) {
      await sleep(10);
      if (keys.held.length > 0) quiet = 0;
      answered += keys.held.length;
      keys.answer(value);
    }
    expect(answered).toBeLessThan(1000);
    expect(server.bufferedBytes).toBeLessThan(20_000_000);
    const other = await dial(port);
    other.socket.write('PING\r\n');
    await until(() => other.received() === '+PONG\r\n');
    socket.destroy();
    await until(() => server.bufferedBytes === 0 && server.connected === 1);
  });

  test('that sends a malformed request gets an error after its earlier replies', async () => {
    const { port } = await serve();
    const { socket, received } = await dial(port);
    socket.write('PING\r\n*1\r\nPING\r\nPING\r\n');
    await until(() => socket.readableEnded);
    expect(received()).toBe("+PONG\r\n-ERR Protocol error: expected '$', got 'P'\r\n");
  });

  test.runIf(process.platform === 'linux')('that is idle gets TCP keep-alive probes', async () => {
    const { port } = await serve();
    const { socket, received } = await dial(port);
    socket.write('PING\r\n');
    await until(() => received() === '+PONG\r\n');
    const ends = [port, socket.localPort ?? 0].map((end) =>
      `0100007F:${end.toString(16).padStart(4, '0')}`.toUpperCase(),
    );
    // The timer type that /proc/net/tcp shows for keep-alive.
    const KEEP_ALIVE = ' 02:';
    await until(() =>
      readFileSync('/proc/net/tcp', 'utf8')
        .split('\n')
        .some((line) => line.includes(ends.join(' ')) && line.includes(KEEP_ALIVE)),
    );
  });

  test('that sends HTTP cannot execute commands', async () => {
    const { port } = await serve();
    const { socket, received } = await dial(port);
    socket.write('PUT / HTTP/1.1\r\nHost: localhost\r\n\r\nSET a b\r\n');
    await until(() => socket.readableEnded);
    expect(received()).toMatch(/^-ERR unknown command 'PUT'.*\r\n-ERR unknown command 'Host:'/);
    expect(keys.held).toEqual([]);
  });
});

describe('a server at its limits', () => {
  test.each([false, true])('admits clients among silent connections (TLS: %s)', async (isTls) => {
    replaceSocketTimeouts(0);
    const { port } = await serve({
      maxClients: 2,
      tls: isTls ? await certificateFiles() : undefined,
    });
    const first = await ping(port, isTls);
    const silent: Socket[] = [];
    // Batches stay below the accept backlog.
    while (silent.length < 1050) {
      const batch = await Promise.all(Array.from({ length: 50 }, () => dial(port)));
      silent.push(...batch.map(({ socket }) => socket));
    }
    const second = await ping(port, isTls);
    expect(second.received()).toBe(PONG);
    await until(() => silent.filter(({ readableEnded }) => !readableEnded).length === 1000);
    expect((await ping(port, isTls)).received()).toBe(FULL);
    first.socket.write('PING\r\n');
    await until(() => first.received() === PONG + PONG);
    expect(warnings).toEqual([
      expect.stringContaining('1000 more than maxclients=2'),
      expect.stringContaining('has reached maxclients=2'),
    ]);
  });

  test('executes nothing for a client that speaks too late, and reuses a free slot', async () => {
    const { server, port } = await serve({ maxClients: 2 });
    const [late, first] = [await dial(port), await ping(port), await ping(port)];
    const extra = await dial(port);
    late.socket.write('SET a b\r\n');
    await until(() => late.socket.readableEnded && extra.socket.readableEnded);
    expect([late.received(), extra.received(), keys.held]).toEqual([FULL, FULL, []]);
    for (const { socket } of [late, extra, first]) socket.destroy();
    await until(() => server.connected === 1);
    expect((await ping(port)).received()).toBe(PONG);
  });

  test('evicts a client whose first command is overdue', async () => {
    const clock = vi.spyOn(performance, 'now').mockReturnValue(0);
    const { server, port } = await serve({ maxClients: 2 });
    await ping(port);
    const slow = await dial(port);
    slow.socket.write('PI');
    await until(() => server.bufferedBytes > 0);
    expect((await ping(port)).received()).toBe(FULL);
    clock.mockReturnValue(10_000);
    expect((await ping(port)).received()).toBe(PONG);
    await until(() => slow.received() === FULL);
  });

  test('does not scan its clients for each rejection', async () => {
    const { server, port } = await serve({ maxClients: 2 });
    for (const reply of [PONG, PONG, FULL]) expect((await ping(port)).received()).toBe(reply);
    const reads = server.clients.slice(0, 2).map((client) => vi.spyOn(client, 'session', 'get'));
    expect((await ping(port)).received()).toBe(FULL);
    expect(reads.map(({ mock }) => mock.calls.length)).toEqual([0, 0]);
  });

  test('applies the total budget to small buffers, and evicts the largest even if it is idle', async () => {
    const { server, port } = await serve({ maxClients: 10 });
    Object.assign(server, { maxBufferedBytes: 1000 });
    const [first, modest, last] = [await dial(port), await dial(port), await dial(port)];
    first.socket.write('x'.repeat(1000));
    await until(() => server.bufferedBytes === 1000);
    modest.socket.write('x'.repeat(100));
    last.socket.write('x'.repeat(101));
    await until(() => first.socket.readableEnded && server.bufferedBytes === 201);
    expect(first.received()).toContain('memory limit of the server (1000 bytes)');
    expect([last.received(), modest.received()]).toEqual(['', '']);
  });

  test.each([
    ['256 bytes', `KEYS ${'x'.repeat(257)}`],
    ['256 bytes', `PSUBSCRIBE ${'x'.repeat(257)}`],
    ['4194304 bytes', `PSUBSCRIBE${` ${'x'.repeat(256)}`.repeat(64)}`],
    ['1024 bytes', `CLIENT SETNAME ${'x'.repeat(1025)}`],
  ])('names the limit of %s', async (limit, command) => {
    const { socket, received } = await dial((await serve()).port);
    socket.end(`${command}\r\n`);
    await until(() => socket.readableEnded);
    expect(received()).toContain(limit);
  });

  test.each(['', '\x16'])(
    'closes a connection whose TLS handshake times out after %j',
    async (start) => {
      replaceSocketTimeouts(200);
      const { port } = await serve({ tls: await certificateFiles() });
      const { socket } = await dial(port);
      socket.write(start);
      await until(() => socket.readableEnded);
    },
  );

  test('lets TLS handshakes take turns, and keeps no timeout afterwards', async () => {
    const queued = vi.spyOn(HandshakeQueue.prototype, 'add');
    const setTimeout = vi.spyOn(Socket.prototype, 'setTimeout');
    const { port } = await serve({ tls: await certificateFiles() });
    const clients = await Promise.all(Array.from({ length: 10 }, () => ping(port, true)));
    expect(clients.map(({ received }) => received())).toEqual(Array(10).fill(PONG));
    expect(queued).toHaveBeenCalledTimes(10);
    expect(setTimeout.mock.contexts.filter(({ timeout }) => timeout > 0)).toEqual([]);
  });
});

describe('a server that stops', () => {
  test('answers requests in flight, but no new ones', async () => {
    const { server, port } = await serve();
    const { socket, received } = await dial(port);
    socket.write('GET a\r\n');
    await until(() => keys.held.length === 1);
    const closed = server.close();
    socket.write('GET b\r\n');
    await sleep(50);
    keys.answer(Buffer.from('1'));
    await until(() => socket.readableEnded);
    expect(received()).toBe('$1\r\n1\r\n');
    socket.end();
    await closed;
  });

  test('does not hang on an unanswered request', async () => {
    const { server, port } = await serve();
    const { socket } = await dial(port);
    socket.write('GET a\r\n');
    await until(() => keys.held.length === 1);
    await server.close();
    await until(() => server.connected === 0);
  });
});

describe('a server with a password', () => {
  test('rejects commands from unauthenticated clients', async () => {
    const { port } = await serve({ password: 'secret' });
    const { socket, received } = await dial(port);
    socket.write(
      'PING\r\nGET a\r\nHELLO 3\r\nAUTH wrong\r\nAUTH other secret\r\nAUTH secret\r\nPING\r\n',
    );
    await until(() => received().endsWith('+PONG\r\n'));
    const kinds = received()
      .split('\r\n')
      .map((line) => line.split(' ')[0]);
    expect(kinds).toEqual([
      ...['-NOAUTH', '-NOAUTH', '-NOAUTH', '-WRONGPASS', '-WRONGPASS', '+OK', '+PONG', ''],
    ]);
    const stranger = await dial(port);
    stranger.socket.write('*2\r\n$4\r\nAUTH\r\n$100000\r\n');
    await until(() => stranger.received().includes('invalid bulk length'));
  });

  test('evicts unauthenticated clients when it is full', async () => {
    const { port } = await serve({ password: 'secret', maxClients: 2 });
    const [oldest] = [await ping(port), await ping(port)];
    const { socket, received } = await dial(port);
    socket.write('AUTH secret\r\n');
    await until(() => received() === '+OK\r\n');
    await until(() => oldest.socket.readableEnded && oldest.received().endsWith(FULL));
  });
});

describe('a certificate that is renewed', () => {
  test('is used as soon as it has its private key', async () => {
    const folder = mkdtempSync(join(tmpdir(), 'ironfleet-'));
    resources.push({ close: () => rmSync(folder, { recursive: true }) });
    const files = [];
    for (const name of ['old', 'new']) {
      mkdirSync(join(folder, name));
      files.push(await selfSignedFile(join(folder, name)));
    }
    /** Atomically points a symbolic link at another file. */
    const relink = (name: string, file = ''): void => {
      symlinkSync(file, join(folder, 'link'));
      renameSync(join(folder, 'link'), join(folder, name));
    };
    const [cert, key] = ['cert', 'key'].map((name) => join(folder, name)) as [string, string];
    relink('cert', files[0]);
    relink('key', files[0]);
    const { port } = await serve({ tls: { cert, key } }, 20);
    const servedCertificate = async (): Promise<string> => {
      const socket = connectTls({ port, host: '127.0.0.1', rejectUnauthorized: false });
      await once(socket, 'secureConnect');
      const { raw } = socket.getPeerCertificate();
      socket.destroy();
      return new X509Certificate(raw).toString();
    };
    const [old, renewed] = files.map((file) => new X509Certificate(readFileSync(file)).toString());
    relink('cert', files[1]);
    await until(() => warnings.length > 0);
    expect(warnings).toEqual([
      expect.stringMatching(/^WARNING - .* old certificate.* does not match/),
    ]);
    expect(await servedCertificate()).toBe(old);
    relink('key', files[1]);
    await until(() => warnings.length > 1);
    expect(await servedCertificate()).toBe(renewed);
  });
});

describe('a misconfigured server', () => {
  test('reports a busy port, a bad certificate or a missing password', async () => {
    const { port } = await serve();
    await expect(serve({ address: { host: '127.0.0.1', port } })).rejects.toThrow(
      `Cannot answer Redis clients at 127.0.0.1:${port}: another program uses this port`,
    );
    const tls = { cert: '/dev/null', key: '/nowhere' };
    await expect(serve({ tls })).rejects.toThrow('respcert= and respkey= cannot be used');
    const [free = 0] = await freePorts(1);
    await expect(serve({ address: { host: '0.0.0.0', port: free } })).rejects.toThrow(
      'Set resppassword=',
    );
    await serve({ address: { host: 'localhost', port: free } });
  });
});

import { Server } from 'node:net';
import { afterEach, beforeEach, expect, onTestFinished, test, vi } from 'vitest';
import { memoryRedisPort } from '../../harness/dev/testing/servers/memoryRedisPort.ts';
import { ClientClosedError, RequestAbortedError } from '../client/errors.ts';
import { UnreadReplies } from '../network/flow/unreadReplies.ts';
import { FAILURES } from '../store/machine/storeMessages.ts';
import { errorFromException } from './keyspace.ts';
import { respSettings } from './options.ts';
import { WORD_COST } from './requestReader.ts';
import { RespServer } from './respServer.ts';

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

const MIB = 2 ** 20;
const FULL = /^-ERR max number of clients/;
const repeat = (count, command) => Array(count).fill(command).join('; ');
const found = (bytes) => ({ type: 'found', value: Buffer.alloc(bytes, 'x') });

/** The service holds each request until `answer` is called. */
async function serve(settings) {
  const held = [];
  const answer = (reply = { type: 'notFound' }) => {
    for (const done of held.splice(0)) done(reply);
    return vi.advanceTimersByTimeAsync(0);
  };
  const close = vi.fn(() => {
    for (const done of held.splice(0)) done(errorFromException(new ClientClosedError(true)));
  });
  const connect = (signal) => {
    signal.addEventListener('abort', () =>
      answer(errorFromException(new RequestAbortedError(true))),
    );
    return { execute: (_, done) => held.push(done) };
  };
  const port = await memoryRedisPort({ connect, close }, settings);
  const answerWatch = () => {
    held.shift()({ type: 'status', revision: 1 });
    return answer({ type: 'committed', holds: true, replies: [{ type: 'notFound' }] });
  };
  return { ...port, held, answer, answerWatch, close, client: port.dial() };
}

test('replies keep their order and share a write, also after the client has half-closed', async () => {
  const { client, held, answer } = await serve();
  const write = vi.spyOn(client, 'write');
  await client.send('GET a; PING; GET b');
  client.push(null);
  held.pop()(found(1));
  expect(await client.send()).toBe('');
  await answer();
  expect([await client.send(), write.mock.calls.length]).toEqual(['$-1 +PONG $1 x', 1]);
  expect(client).toMatchObject({ destroyed: true, hasDelay: false });
});

test.each([
  ['half-closed', (client) => client.push(null)],
  ['reset', (client) => client.destroy()],
])('the commands of a %s connection are withdrawn after 3 s without a reply', async (_, leave) => {
  const { client, held } = await serve();
  await client.send(repeat(20, 'SET a b'));
  await client.send('SET a c');
  await vi.advanceTimersByTimeAsync(10_000);
  leave(client);
  await vi.advanceTimersByTimeAsync(2_900);
  expect(held).toHaveLength(16);
  await vi.advanceTimersByTimeAsync(200);
  expect([held.length, client.destroyed]).toEqual([0, true]);
});

test('the window of a pipeline starts small, and follows the size of the replies', async () => {
  const { client, held, answer } = await serve();
  await client.send(repeat(1_100, 'GET a'));
  await client.send('PING');
  expect(held).toHaveLength(16);
  await answer(found(100_000));
  expect(held).toHaveLength(Math.ceil((16 * MIB) / 100_000));
  await answer();
  await client.send(repeat(200, 'GET a'));
  // The PING is in the window too.
  expect(held).toHaveLength(1_024 - 1);
  await answer();
  expect(await client.send()).toContain('+PONG');
});

test('a mebibyte of requests in flight, or of unread replies, pauses a client', async () => {
  const { client, held, answer, server } = await serve();
  const length = MIB / 2 - 'GET'.length - 2 * WORD_COST;
  await client.send(repeat(3, `*2; $3; GET; $${length}; ${'k'.repeat(length)}`));
  expect([held.length, server.bufferedBytes]).toEqual([2, MIB]);
  client.cork();
  await answer(found(MIB / 2));
  expect([held.length, server.bufferedBytes]).toEqual([0, server.clients[0].backlog]);
  client.uncork();
  await client.send();
  expect(held).toHaveLength(1);
  client.destroy(new Error('reset'));
  await answer();
  expect([server.connected, server.bufferedBytes]).toEqual([0, 0]);
});

test.each([
  [1, MIB],
  [16, MIB / 16],
])('a slow client is seen to read %i replies of %i bytes', async (count, bytes) => {
  const { client, answer, server } = await serve();
  // Like a socket, it takes all waiting chunks in one write.
  client._write = client._writev = (...args) => void setTimeout(args.at(-1), 1_000);
  await client.send(repeat(count, 'GET a'));
  await answer(found(bytes));
  const backlogs = [server.clients[0].backlog];
  while (backlogs.at(-1) > 0) {
    await vi.advanceTimersByTimeAsync(1_000);
    backlogs.push(server.clients[0].backlog);
  }
  const steps = backlogs.slice(1).map((backlog, index) => backlogs[index] - backlog);
  expect(backlogs[0]).toBeGreaterThan(MIB);
  expect(Math.max(...steps)).toBeLessThan(MIB / 2);
});

test('a transaction counts against the memory budget until it is answered', async () => {
  const { client, answer, answerWatch, server } = await serve();
  await client.send('WATCH abc; MULTI; GET a');
  await answerWatch();
  const bytes = WORD_COST + 'abc'.length + 'GET a'.length;
  expect(server.bufferedBytes).toBe(bytes);
  await client.send('EXEC');
  expect(server.bufferedBytes).toBeGreaterThanOrEqual(bytes);
  await answer({ type: 'batched', holds: false });
  expect(server.bufferedBytes).toBe(0);
});

test.for(['GET a', 'STRLEN a', 'DBSIZE', 'MGET a b', 'SCAN 0', 'KEYS *', 'MULTI; GET a; EXEC'])(
  '%s reports a reply of the wrong type, and a full store',
  async (commands) => {
    const { client, answer, server } = await serve();
    server.storeBytes = 4096;
    await client.send(repeat(2, commands));
    await answer({ type: 'stored' });
    await answer({ type: 'stored' });
    expect(await client.send(commands)).toContain('-ERR The service answered with stored');
    await answer({ type: 'aborted', reply: { type: 'full' } });
    expect(await client.send()).toMatch(/^-OOM .*storebytes=4096/);
  },
);

test('a command inside EXEC names the limit of a full store', async () => {
  const { client, answer, server } = await serve();
  server.storeBytes = 4096;
  await client.send('MULTI; SET a 1; EXEC');
  await answer({ type: 'batched', holds: true, replies: [{ type: 'full' }] });
  expect(await client.send()).toMatch(/-OOM .*storebytes=4096/);
});

test('the largest buffers are evicted until a tenth of the budget is free', async () => {
  const { dial, server, warnings, client } = await serve();
  server.maxBufferedBytes = 100;
  const clients = [];
  for (const bytes of [20, 40, 31, 9, 35]) {
    expect(warnings).toEqual([]);
    clients.push(dial());
    clients.at(-1).push('x'.repeat(bytes));
    await client.send();
  }
  expect(clients.map(({ destroyed }) => destroyed)).toEqual([false, true, false, false, true]);
  expect([server.bufferedBytes, warnings.length]).toEqual([60, 1]);
  expect(await clients[1].send()).toContain('memory limit');
});

test('replies that have been sent do not count against the budget', async () => {
  const { dial, server, warnings } = await serve();
  server.maxBufferedBytes = 100;
  const clients = [dial(), dial(), dial()];
  for (const client of clients) {
    // Over TLS, a write completes later.
    const unsent = vi.spyOn(client, 'writableLength', 'get').mockReturnValue(40);
    await client.send('PING');
    unsent.mockReturnValue(0);
  }
  expect([clients.filter(({ destroyed }) => destroyed), warnings]).toEqual([[], []]);
  expect(server.bufferedBytes).toBe(40);
});

test('a subscriber is disconnected above 32 MiB of unread messages', async () => {
  const { client, server, warnings } = await serve();
  const states = [32 * MIB, 1, 1].map((cost) => {
    server.clients[0].notify(Buffer.of(), [], cost);
    return client.destroyed;
  });
  expect([states, warnings.length]).toEqual([[false, false, true], 1]);
});

test('a full server rejects new and late clients, until one leaves', async () => {
  const { client, dial, warnings, held } = await serve({ maxClients: 1 });
  const late = dial();
  await client.send('PING');
  await vi.advanceTimersByTimeAsync(10_000);
  expect(await dial().send()).toMatch(FULL);
  expect(await late.send('GET a')).toMatch(FULL);
  expect([held.length, warnings.length, late.writableEnded]).toEqual([0, 1, true]);
  await client.destroy().send();
  expect(await dial().send('PING')).toBe('+PONG');
});

test.for([
  ['a login', 'secret', 0],
  ['a first command', undefined, 10_000],
])('a client without %s gives way to a new one', async ([, password, ms]) => {
  const { client, dial, warnings } = await serve({ maxClients: 1, password });
  await client.send('*1');
  if (ms > 0) expect(await dial().send('PING')).toMatch(FULL);
  await vi.advanceTimersByTimeAsync(ms);
  expect(await dial().send('AUTH default secret')).toBe('+OK');
  expect([await client.send(), warnings.length]).toEqual([expect.stringMatching(FULL), 1]);
  expect(await dial().send('PING')).toMatch(FULL);
});

test('beyond 1,000 spare connections, the oldest silent ones are closed', async () => {
  const { client, dial, warnings } = await serve({ maxClients: 2 });
  await client.send('PING');
  const oldest = dial();
  await dial().destroy().send();
  const others = Array.from({ length: 1_000 }, dial);
  expect(warnings).toEqual([]);
  dial();
  expect([client, oldest, others[0]].map(({ destroyed }) => destroyed)).toEqual([
    false,
    true,
    false,
  ]);
  expect(warnings).toHaveLength(1);
});

test('a stopping server fails requests after a second, and drops connections after two', async () => {
  const { client, server, held, close } = await serve();
  await client.send('GET a');
  client.setTimeout = () => {};
  const closed = server.close();
  await client.send('GET b');
  expect(held).toHaveLength(1);
  await vi.advanceTimersByTimeAsync(1_000);
  expect(await client.send()).toMatch(/stopping: the request may have been executed$/);
  await vi.advanceTimersByTimeAsync(1_000);
  await closed;
  expect([client.destroyed, close.mock.calls.length]).toEqual([true, 2]);
});

test('an idle server stops at once', async () => {
  const { client, server } = await serve();
  await client.send('PING');
  client.push(null);
  await client.send();
  await server.close();
  expect(vi.getTimerCount()).toBe(0);
});

test('a port that cannot open closes the clients of the service', async () => {
  const keys = { store: { login() {} }, close: vi.fn() };
  const tls = { cert: 'missing.pem', key: 'missing.pem' };
  await expect(memoryRedisPort(keys, { tls })).rejects.toThrow('missing.pem');
  expect(keys.close).toHaveBeenCalled();
});

test('TLS needs both a certificate and a key', () => {
  const resp = { port: 1 };
  expect([respSettings({}), respSettings({ resp })]).toEqual([undefined, { address: resp }]);
  expect(respSettings({ resp, respcert: 'a', respkey: 'b' }).tls).toEqual({ cert: 'a', key: 'b' });
  for (const option of ['respcert', 'respkey'])
    expect(() => respSettings({ resp, [option]: 'a' })).toThrow('together');
});

test('denied notifications share one check of the user, and a closing connection gets no more', async () => {
  const { server, held, answer, client } = await serve();
  const [connection] = server.clients;
  connection.session.user = { key: 'ann' };
  for (const _ of [1, 2]) connection.notify(Buffer.of(), [['hidden']], 1);
  await answer({ type: 'denied' });
  expect(held).toHaveLength(1);
  connection.close();
  connection.notify(Buffer.of(), [['late']], 1);
  expect([held.length, await client.send()]).toEqual([1, '']);
});

test('requests that were waiting are not executed after the connection breaks', async () => {
  const { client, held, answerWatch } = await serve();
  await client.send('WATCH a; SET a 1');
  client.destroy();
  await answerWatch();
  expect(held).toEqual([]);
});

test('a paused connection that closes reads on, so that the client gets its last replies', async () => {
  const { client, answerWatch } = await serve();
  await client.send(`WATCH a; QUIT; ECHO ${'x'.repeat(40_000)}`);
  expect(client.isPaused()).toBe(true);
  await answerWatch();
  expect([await client.send(), client.isPaused()]).toEqual(['+OK +OK', false]);
});

test('an idle client that half-closes is disconnected', async () => {
  const { client } = await serve();
  client.push(null);
  await client.send();
  expect(client.destroyed).toBe(true);
});

test.for(Object.keys(FAILURES))('the failure %s of the store has a Redis error', async (type) => {
  const { client, answer } = await serve();
  await client.send('GET a');
  await answer({ type });
  expect(await client.send()).toMatch(/^-(ERR|OOM|NOPERM) \w/);
});

test('a client with unread replies is disconnected when they exceed the limit of the server', async () => {
  const unreadReplies = new UnreadReplies(MIB, () => {});
  const { client, dial, answer } = await serve({ unreadReplies });
  const other = dial();
  for (const [socket, bytes] of [
    [client, 2 * MIB],
    [other, 3 * MIB],
  ]) {
    await socket.send('GET a');
    socket.cork();
    await answer(found(bytes));
  }
  expect([client.destroyed, other.destroyed]).toEqual([true, false]);
});

test('a server that must not listen at its address stops listening', async () => {
  const close = vi.fn();
  const listen = vi.spyOn(Server.prototype, 'listen').mockImplementation(function (_, onListening) {
    Object.assign(this, { close, address: () => ({ address: '0.0.0.0' }) });
    onListening();
  });
  onTestFinished(() => listen.mockRestore());
  const settings = { address: { host: 'localhost', port: 1 } };
  await expect(RespServer.open(settings, { close() {} }, () => {})).rejects.toThrow('resp');
  expect(close).toHaveBeenCalledOnce();
});

test('unread replies are measured before and after a write, so that reading counts as progress', async () => {
  const backlogs = [];
  const unreadReplies = { update: ({ backlog }) => backlogs.push(backlog), delete() {} };
  const { client, answer } = await serve({ unreadReplies });
  await client.send('GET a');
  client.cork();
  backlogs.length = 0;
  await answer(found(MIB));
  expect([backlogs[0], backlogs.at(-1) > MIB]).toEqual([0, true]);
});

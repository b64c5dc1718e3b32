import { join } from 'node:path';
import { PassThrough } from 'node:stream';
import { beforeEach, expect, onTestFinished, test } from 'vitest';
import { decode, encode } from '../../../impl/framework/messageBytes.ts';
import { freePorts } from '../../dev/testing/serverProcess.ts';
import { TestService } from '../../dev/testing/servers/testService.ts';
import { until } from '../../dev/testing/servers/transports.ts';
import { testFolder } from '../../dev/testing/testFolder.ts';
import { defineSystem } from '../defineSystem.ts';
import { runServer } from './server.ts';
import { SystemClient } from './systemClient.ts';

const text = { text: 'string' };
const MESSAGES = { ping: text, pong: text };
const SWAPPED = { pong: text, ping: text };
const EXTENDED = { ...MESSAGES, other: {} };
const POLLING = { timeout: 30_000 };

const ping = (text: string) => ({ type: 'ping', text });
const pong = (text: string) => ({ type: 'pong', text });

/** Hosts that echo every text but `ignored`. At the start they send that one to each other. */
const echo = (messages, received = []) =>
  defineSystem({
    name: 'echo',
    messages,
    initial: () => ({}),
    on: { ping() {}, pong() {} },
    clients: {
      sends: ['ping'],
      request: ({ id }) => ping(`${id}`),
      answers: (message, request) => message.text === request.text,
      machine: { initial: 0, handle: (state, { text }) => ({ state, reply: pong(text) }) },
    },
    implementation: {
      create: ({ next }) => ({
        start: (world) => world.send(next, encode(messages, ping('ignored'))),
        receive(from, bytes, world) {
          const message = decode(messages, bytes);
          received.push(message);
          if (message.text !== 'ignored') world.send(from, encode(messages, pong(message.text)));
        },
      }),
      state: () => ({}),
    },
  });

const folder = testFolder();
let service: TestService;

beforeEach(async ({ task }) => {
  service = await TestService.create('Echo', join(folder, task.id), { count: 2, useSsl: false });
});

async function start(number: number, messages) {
  const [port] = await freePorts(1);
  const stopping = new AbortController();
  const server = {
    log: '',
    received: [],
    readiness: async () => (await fetch(`http://127.0.0.1:${port}/readyz`)).text(),
    async stop() {
      stopping.abort();
      await exit;
    },
  };
  const output = () =>
    new PassThrough().on('data', (chunk) => {
      server.log += chunk;
    });
  const exit = runServer(
    echo(messages, server.received).serving,
    [service.serviceFile, service.privateKeyFile(number), `http=127.0.0.1:${port}`],
    { stdout: output(), stderr: output(), signal: stopping.signal },
  );
  onTestFinished(server.stop);
  await Promise.race([exit, until(() => server.log.includes('[[READY]]'))]);
  return server;
}

async function connect(messages) {
  const client = await SystemClient.connect(echo(messages), service.serviceFile);
  onTestFinished(() => client.close());
  return client;
}

test('servers with conflicting tables exchange nothing, and are not ready until one stops', async () => {
  const servers = [await start(1, MESSAGES), await start(2, SWAPPED)];
  for (const server of servers) {
    await expect.poll(server.readiness, POLLING).toContain('another message table');
    expect(server.log).toMatch(/Refused .* its message 1 is `p.ng {text: string}`/);
  }
  await servers[1].stop();
  await expect.poll(servers[0].readiness, POLLING).toBe('ok\n');
  expect(servers.flatMap(({ received }) => received)).toEqual([]);
});

test('a server with an appended message warns, and takes over a client', async () => {
  const first = await start(1, MESSAGES);
  const second = await start(2, EXTENDED);
  await until(() => first.received.length > 0 && second.log.includes('at `other {}`'));
  expect(await second.readiness()).toBe('ok\n');
  const client = await connect(MESSAGES);
  const texts = ['a', 'b', 'c'];
  expect(await Promise.all(texts.map((each) => client.submit(ping(each))))).toEqual(
    texts.map(pong),
  );
  await first.stop();
  expect(await client.submit(ping('d'))).toEqual(pong('d'));
});

test('a client with a conflicting table is rejected, and the server stays ready', async () => {
  const server = await start(1, MESSAGES);
  await expect(connect(SWAPPED)).rejects.toThrow('the client has another message table');
  expect(await server.readiness()).toBe('ok\n');
});

test('a failed request reports its fate, and does not block later ones', async () => {
  const server = await start(2, MESSAGES);
  const client = await connect(MESSAGES);
  const failure = (request, options) =>
    client.submit(request, options).catch(({ name, fate }) => `${name}, ${fate}`);
  await client.submit(ping('first'));
  const aborting = new AbortController();
  const aborted = ['ignored', 'unsent'].map((each) =>
    failure(ping(each), { signal: aborting.signal }),
  );
  expect(await failure(ping('unsent'), { timeout: 1 })).toBe('RequestTimeoutError, never sent');
  aborting.abort();
  expect(await Promise.all(aborted)).toEqual(['AbortError, unknown', 'AbortError, never sent']);
  expect(await failure(ping('ignored'), { timeout: 1 })).toBe('RequestTimeoutError, unknown');
  expect(await failure(ping('x'.repeat(2 ** 20)))).toBe('RequestTooLongError, never sent');
  await expect(client.submit(pong('a'))).rejects.toThrow('`clients.sends` has only ping');
  expect(await client.submit(ping('last'))).toEqual(pong('last'));
  expect(server.received).not.toContainEqual(ping('unsent'));
  const pending = failure(ping('ignored'));
  client.close();
  expect(await pending).toBe('ClientClosedError, unknown');
  expect(await failure(ping('late'))).toBe('ClientClosedError, never sent');
});

import { describe, expect, test } from 'vitest';
import { VirtualTimers } from '../../../harness/simulation/virtualTimers.ts';
import {
  HOST_NAMES,
  type RunningOptions,
  RunningShtHosts,
} from '../../../harness/testing/runningShtHosts.ts';
import { ME, shtClientScene } from '../../../harness/testing/shtClientScene.ts';
import type { RequestError } from '../../client/errors.ts';
import { MAX_STATUS_RANGES } from '../messages.ts';
import { COMPATIBLE } from '../parameters.ts';
import { ShtClient, type ShtClientOptions } from './client.ts';
import { askOne, ShtHosts } from './hosts.ts';
import { KEY_INF, KEY_ZERO, shardOrder } from './messages.ts';

describe.each([
  ['take several requests in one message', true],
  ['are of an earlier release', false],
])('a client of a hash table whose hosts %s', (_, takesAsks) => {
  const scene = (options: ShtClientOptions = {}, running: RunningOptions = {}) =>
    shtClientScene(options, { takesAsks, ...running });

  test('sets, gets and deletes', async () => {
    const { get, set } = scene();
    expect(await get(5)).toBeUndefined();
    expect(await set(5, 'five')).toBeUndefined();
    expect(await get(5n)).toBe('five');
    await set(5, '');
    expect(await get(5)).toBe('');
    await set(5, undefined);
    expect(await get(5)).toBeUndefined();
    const last = (1n << 64n) - 1n;
    await set(last, 'last');
    expect(await get(last)).toBe('last');
  });

  test('follows keys that have moved, and remembers ranges where hosts tell of them', async () => {
    const { client, get, set, move } = scene();
    for (const key of [1, 2, 3, 1000]) await set(key, `${key}`);
    move(KEY_ZERO, 100n, 0, 1);
    expect(await get(1)).toBe('1');
    // The status of the first host may be on its way, and the next requests go by it.
    expect(await get(2)).toBe('2');
    const { redirects } = client.counters;
    expect(redirects).toBeLessThanOrEqual(2);
    expect(await get(3)).toBe('3');
    expect(await get(99)).toBeUndefined();
    expect(await get(1000)).toBe('1000');
    expect(client.counters).toMatchObject({ redirects, statuses: 1, strays: 0 });
    expect(client.known).toEqual({ ranges: 2, keys: 0 });
  });

  test('learns ranges also where there are more than a status tells', async () => {
    const { client, get, move } = scene({}, { parameters: { maxOrders: 1000 } });
    for (let low = 0n; low < 140n; low++) move(10n * low, 10n * low + 5n, 0, 1);
    for (let round = 0; round < 4; round++) {
      for (const key of [2, 1002, 1392]) await get(key + round);
    }
    const { redirects } = client.counters;
    for (const key of [12, 512, 1012, 1390, 1398]) await get(key);
    expect(client.counters.redirects).toBe(redirects);
    expect(client.known.ranges).toBeGreaterThan(MAX_STATUS_RANGES);
  });

  test('believes a host in what is its own, and nobody else in what that host gave away', async () => {
    const { client, get, move } = scene();
    move(KEY_ZERO, 100n, 0, 1);
    move(50n, 100n, 1, 2);
    for (const key of [60, 61, 62, 63]) expect(await get(key)).toBeUndefined();
    const { redirects } = client.counters;
    for (const key of [70, 71, 10, 11, 99, 100]) expect(await get(key)).toBeUndefined();
    expect(client.counters.redirects).toBeLessThanOrEqual(redirects + 2);
    expect(client.known.ranges).toBe(3);
  });

  test('waits while a key is on its way', async () => {
    const { timers, hosts, settled, client, set, move } = scene();
    await set(7, 'seven');
    hosts.pause(1, true);
    move(KEY_ZERO, KEY_INF, 0, 1);
    const value = client.get(7);
    timers.pass(3000);
    hosts.pause(1, false);
    expect(Buffer.from((await settled(value)) as Uint8Array).toString()).toBe('seven');
    expect(client.counters.timeouts).toBe(0);
  });

  test('does not ask around all the time while a key is on its way', async () => {
    const { timers, client, settled, set, move } = scene({}, { hostDelay: 4000 });
    await set(7, 'seven');
    move(KEY_ZERO, KEY_INF, 0, 1);
    const value = client.get(7);
    timers.pass(2500);
    const { redirects } = client.counters;
    expect(redirects).toBeGreaterThan(10);
    expect(redirects).toBeLessThan(60);
    expect(Buffer.from((await settled(value)) as Uint8Array).toString()).toBe('seven');
  });

  test('cannot follow a key to a host that it was not told of', async () => {
    const timers = new VirtualTimers();
    const hosts = new RunningShtHosts(timers);
    const two = HOST_NAMES.slice(0, 2);
    const client = ShtClient.over(two, hosts.network(ME), timers);
    const settings = { inFlight: 9, inFlightBytes: 1000, retry: 100 };
    const administrator = new ShtHosts(two, hosts.network('ad'), timers, settings);
    timers.pass(1);
    const order = shardOrder({ low: 5n, high: 9n }, HOST_NAMES[2] ?? '');
    void askOne(administrator, 0, order, 1000);
    timers.pass(1000);
    for (let round = 0; round < 3; round++) {
      const failed = client.get(7).catch((error: RequestError) => error);
      timers.pass(100);
      expect(await failed).toMatchObject({ name: 'UnknownOwnerError', fate: 'not executed' });
      const found = client.get(9);
      timers.pass(100);
      expect(await found).toBeUndefined();
    }
    expect(client.known).toEqual({ ranges: 1, keys: 0 });
  });

  test('says of a value that is too long what the host says', async () => {
    const { client, set, get } = scene({}, { parameters: { maxValueBytes: 3 } });
    const error = await set(1, 'four');
    expect(error).toMatchObject({ name: 'RefusedError', fate: 'not executed' });
    expect(String(error)).toMatch(/host a0 refused .*: the value is too long/);
    expect(await get(1)).toBeUndefined();
    expect(client.unsettled).toBe(0);
  });
});

describe('a client of a hash table whose hosts run in the way of the original', () => {
  const scene = (options: ShtClientOptions = {}, running: RunningOptions = {}) =>
    shtClientScene(options, { parameters: COMPATIBLE, ...running });

  test('asks an original host one request at a time', async () => {
    const { timers, hosts, client, settled } = scene();
    const gets = Array.from({ length: 9 }, (_, key) => settled(client.get(key)));
    while (client.unsettled > 0) {
      expect(hosts.numbersSent.length).toBeLessThanOrEqual(hosts.effects.length + 1);
      timers.pass(1);
      await Promise.resolve();
    }
    await Promise.all(gets);
    expect(hosts.numbersSent).toHaveLength(9);
  });

  test('remembers single keys', async () => {
    const { client, get, set, move } = scene();
    for (const key of [1, 2, 3]) await set(key, `${key}`);
    move(KEY_ZERO, 100n, 0, 1);
    for (const key of [1, 2, 3, 1, 2, 3]) expect(await get(key)).toBe(`${key}`);
    expect(client.counters).toMatchObject({ redirects: 3, statuses: 0, strays: 0 });
    expect(client.known).toEqual({ ranges: 1, keys: 3 });
  });

  test('finds out that the original says nothing to a value that is too long', async () => {
    const { client, settled } = scene();
    const long = client.set(1, Buffer.alloc(1024));
    const other = client.set(1, Buffer.from('short'));
    expect(await settled(long)).toMatchObject({ name: 'UnansweredError', fate: 'not executed' });
    expect(await settled(other)).toBeUndefined();
    // Also where nothing comes after it.
    const alone = await settled(client.set(1, Buffer.alloc(1024)));
    expect(alone).toMatchObject({ name: 'UnansweredError' });
  });

  test('takes no redirect of a later request for an answer to it', async () => {
    const { client, settled, move } = scene();
    move(0n, 9n, 0, 1);
    const long = client.set(1, Buffer.alloc(1024));
    const short = client.set(1, Buffer.from('short'));
    const read = client.get(1);
    expect(await settled(long)).toMatchObject({ name: 'UnansweredError', fate: 'not executed' });
    expect(await settled(short)).toBeUndefined();
    expect(Buffer.from(await settled(read)).toString()).toBe('short');
    expect(client.counters.redirects).toBe(2);
  });

  test('finds it out of the first key as well, where another host has it', async () => {
    const { client, settled, get, move } = scene({ inFlight: 1 });
    move(0n, 9n, 0, 1);
    const long = await settled(client.set(0, Buffer.alloc(1024)));
    expect(long).toMatchObject({ name: 'UnansweredError', fate: 'not executed' });
    expect(await get(9)).toBeUndefined();
  });

  test('goes on where the original does not send an answer again that was lost', async () => {
    const { timers, hosts, client, settled, get } = scene({}, { neverAgain: true });
    const lost = settled(client.set(4, Buffer.from('x')));
    const next = settled(client.set(6, Buffer.from('y')));
    while (hosts.effects.length === 0) timers.pass(1);
    hosts.connectionsOf(ME).disconnect(0);
    hosts.connectionsOf(ME).connect(0);
    expect(await lost).toMatchObject({ name: 'AnswerLostError', fate: 'unknown' });
    expect(await next).toBeUndefined();
    expect(await get(4)).toBe('x');
    expect(await get(5)).toBeUndefined();
    expect([...hosts.effects].map(({ request }) => request.key)).toEqual([4n, 6n, 4n, 5n]);
  });
});

test('a client refuses what a JavaScript program may take for a key or a value', async () => {
  const { client, get } = shtClientScene();
  for (const value of ['five', [5], null, new Uint16Array(5), new ArrayBuffer(5)]) {
    await expect(client.set(5, value as never)).rejects.toThrow(/^A value must be bytes/);
    await expect(client.submit(value as never)).rejects.toThrow(TypeError);
  }
  for (const key of ['5', null, 0.5, -1, 2 ** 53, 2 ** 64, -1n, 1n << 64n]) {
    await expect(client.set(key as never, new Uint8Array(5))).rejects.toThrow('is not a key');
    await expect(client.get(key as never)).rejects.toThrow('is not a key');
  }
  await expect(client.submit(Buffer.alloc(17))).rejects.toThrow('no get and no set');
  expect(await get(5)).toBeUndefined();
});

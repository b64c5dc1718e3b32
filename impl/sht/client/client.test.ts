import { describe, expect, onTestFinished, test, vi } from 'vitest';
import {
  HOST_NAMES,
  RunningShtHosts,
  type RunningShtOptions,
} from '../../../harness/dev/testing/sht/runningShtHosts.ts';
import { CLIENT_ID, shtClientFixture } from '../../../harness/dev/testing/sht/shtClientFixture.ts';
import { VirtualTimers } from '../../../harness/simulator/clients/virtualTimers.ts';
import type { RequestError } from '../../client/errors.ts';
import { KEY_INF, KEY_ZERO, MAX_STATUS_RANGES } from '../messages.ts';
import { COMPATIBLE } from '../parameters.ts';
import { ShtClient, type ShtClientOptions } from './client.ts';
import { requestFromHost, ShtHosts } from './hosts.ts';
import { shardCommand } from './messages.ts';
import { OwnerCache } from './owners.ts';

describe('a client of a hash table', () => {
  test('reports a call whose signal is already aborted as never sent', async () => {
    const set = shtClientFixture().client.set(5, Uint8Array.of(1), { signal: AbortSignal.abort() });
    await expect(set).rejects.toMatchObject({ fate: 'never sent' });
  });

  test('sets, gets and deletes', async () => {
    const { get, set } = shtClientFixture();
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

  test('gets successes when it is overloaded, and sends few calls that time out', async () => {
    const { client, timers } = shtClientFixture({ inFlight: 1, timeout: 200 });
    const calls = Array.from({ length: 2000 }, () => {
      timers.pass(1);
      return client.set(5, Uint8Array.of(1)).then(
        () => 'executed',
        ({ fate }) => fate,
      );
    });
    timers.pass(200);
    const fates = (await Promise.all(calls)).slice(1000);
    const count = (fate) => fates.filter((each) => each === fate).length;
    expect(count('never sent')).toBeGreaterThan(100);
    expect(count('executed')).toBeGreaterThan(0.9 * (fates.length - count('never sent')));
  });

  test('follows redirects and caches the ranges that hosts report', async () => {
    const { client, get, set, move } = shtClientFixture();
    for (const key of [1, 2, 3, 1000]) await set(key, `${key}`);
    move(KEY_ZERO, 100n, 0, 1);
    expect(await get(1)).toBe('1');
    // The first host's status may still be in flight. Later requests are routed by it.
    expect(await get(2)).toBe('2');
    const { redirects } = client.counters;
    expect(redirects).toBeLessThanOrEqual(2);
    expect(await get(3)).toBe('3');
    expect(await get(99)).toBeUndefined();
    expect(await get(1000)).toBe('1000');
    expect(client.counters).toMatchObject({ redirects, statuses: 1, strays: 0 });
    expect(client.known).toEqual({ ranges: 2, keys: 0 });
  });

  test('learns more ranges than fit into one status', async () => {
    const { client, get, move } = shtClientFixture({}, { parameters: { maxOrders: 1000 } });
    for (let low = 0n; low < 140n; low++) move(10n * low, 10n * low + 5n, 0, 1);
    for (let round = 0; round < 4; round++) {
      for (const key of [2, 1002, 1392]) await get(key + round);
    }
    const { redirects } = client.counters;
    for (const key of [12, 512, 1012, 1390, 1398]) await get(key);
    expect(client.counters.redirects).toBe(redirects);
    expect(client.known.ranges).toBeGreaterThan(MAX_STATUS_RANGES);
  });

  test('trusts a host only about keys that it owns or has delegated', async () => {
    const { client, get, move } = shtClientFixture();
    move(KEY_ZERO, 100n, 0, 1);
    move(50n, 100n, 1, 2);
    for (const key of [60, 61, 62, 63]) expect(await get(key)).toBeUndefined();
    const { redirects } = client.counters;
    for (const key of [70, 71, 10, 11, 99, 100]) expect(await get(key)).toBeUndefined();
    expect(client.counters.redirects).toBeLessThanOrEqual(redirects + 2);
    expect(client.known.ranges).toBe(3);
  });

  test('waits while a key is in transit', async () => {
    const { timers, hosts, settled, client, set, move } = shtClientFixture();
    await set(7, 'seven');
    hosts.pause(1, true);
    move(KEY_ZERO, KEY_INF, 0, 1);
    const value = client.get(7);
    timers.pass(3000);
    hosts.pause(1, false);
    expect(Buffer.from((await settled(value)) as Uint8Array).toString()).toBe('seven');
    expect(client.counters.timeouts).toBe(0);
  });

  test('backs off while a key is in transit', async () => {
    const { timers, client, settled, set, move } = shtClientFixture({}, { hostDelay: 4000 });
    await set(7, 'seven');
    move(KEY_ZERO, KEY_INF, 0, 1);
    const value = client.get(7);
    timers.pass(2500);
    const { redirects } = client.counters;
    expect(redirects).toBeGreaterThan(10);
    expect(redirects).toBeLessThan(60);
    expect(Buffer.from((await settled(value)) as Uint8Array).toString()).toBe('seven');
  });

  test('follows a redirect after backing off, even if its cache has evicted the key', async () => {
    const { timers, client, settled, move } = shtClientFixture({}, { hostDelay: 4000 });
    const ownerOf = vi.spyOn(OwnerCache.prototype, 'ownerOf').mockReturnValue(0);
    onTestFinished(() => ownerOf.mockRestore());
    move(KEY_ZERO, KEY_INF, 0, 1);
    const value = client.get(7);
    timers.pass(60_000);
    expect(await settled(value)).toBeUndefined();
  });

  test('fails when redirected to an unknown host', async () => {
    const timers = new VirtualTimers();
    const hosts = new RunningShtHosts(timers);
    const knownHosts = HOST_NAMES.slice(0, 2);
    const client = ShtClient.over(knownHosts, hosts.network(CLIENT_ID), timers);
    const settings = { inFlight: 9, inFlightBytes: 1000, retry: 100 };
    const administrator = new ShtHosts(knownHosts, hosts.network('ad'), timers, settings);
    timers.pass(1);
    const command = shardCommand({ low: 5n, high: 9n }, HOST_NAMES[2] ?? '');
    void requestFromHost(administrator, 0, command, 1000);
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

  test('reports the host’s reason for rejecting an oversized value', async () => {
    const { client, set, get } = shtClientFixture({}, { parameters: { maxValueBytes: 3 } });
    const error = await set(1, 'four');
    expect(error).toMatchObject({ name: 'RefusedError', fate: 'not executed' });
    expect(String(error)).toMatch(/host a0 rejected .*: the value is too long/);
    expect(await get(1)).toBeUndefined();
    expect(client.unsettled).toBe(0);
  });
});

describe('a client of a hash table whose hosts are in compatible mode', () => {
  const setUp = (options: ShtClientOptions = {}, running: RunningShtOptions = {}) =>
    shtClientFixture(options, { parameters: COMPATIBLE, ...running });

  test('sends one request at a time', async () => {
    const { timers, hosts, client, settled } = setUp();
    const gets = Array.from({ length: 9 }, (_, key) => settled(client.get(key)));
    while (client.unsettled > 0) {
      expect(hosts.seqnosSent.length).toBeLessThanOrEqual(hosts.effects.length + 1);
      timers.pass(1);
      await Promise.resolve();
    }
    await Promise.all(gets);
    expect(hosts.seqnosSent).toHaveLength(9);
  });

  test('caches the owners of individual keys', async () => {
    const { client, get, set, move } = setUp();
    for (const key of [1, 2, 3]) await set(key, `${key}`);
    move(KEY_ZERO, 100n, 0, 1);
    for (const key of [1, 2, 3, 1, 2, 3]) expect(await get(key)).toBe(`${key}`);
    expect(client.counters).toMatchObject({ redirects: 3, statuses: 0, strays: 0 });
    expect(client.known).toEqual({ ranges: 1, keys: 3 });
  });

  test('detects that an oversized value was silently discarded', async () => {
    const { client, settled } = setUp();
    const long = client.set(1, Buffer.alloc(1024));
    const other = client.set(1, Buffer.from('short'));
    expect(await settled(long)).toMatchObject({ name: 'UnansweredError', fate: 'not executed' });
    expect(await settled(other)).toBeUndefined();
    // Even if no other request follows it.
    const alone = await settled(client.set(1, Buffer.alloc(1024)));
    expect(alone).toMatchObject({ name: 'UnansweredError' });
  });

  test('does not mistake a later request’s redirect for the answer to a discarded set', async () => {
    const { client, settled, get, move } = setUp();
    move(0n, 9n, 0, 1);
    await get(9); // After an answer, writes need no probe.
    const long = client.set(1, Buffer.alloc(1024));
    const short = client.set(1, Buffer.from('short'));
    const read = client.get(1);
    expect(await settled(long)).toMatchObject({ name: 'UnansweredError', fate: 'not executed' });
    expect(await settled(short)).toBeUndefined();
    expect(Buffer.from(await settled(read)).toString()).toBe('short');
    expect(client.counters.redirects).toBe(2);
  });

  test('detects a discarded set of key 0 when another host owns that key', async () => {
    const { client, settled, get, move } = setUp({ inFlight: 1 });
    move(0n, 9n, 0, 1);
    const long = await settled(client.set(0, Buffer.alloc(1024)));
    expect(long).toMatchObject({ name: 'UnansweredError', fate: 'not executed' });
    expect(await get(9)).toBeUndefined();
  });

  test('continues if a lost answer is never resent', async () => {
    const { timers, hosts, client, settled, get } = setUp({}, { neverAgain: true });
    await get(3); // After an answer, writes need no probe.
    const lost = client.set(4, Buffer.from('x'));
    const next = client.set(6, Buffer.from('y'));
    while (hosts.effects.length === 1) timers.pass(1);
    hosts.connectionsOf(CLIENT_ID).disconnect(0);
    hosts.connectionsOf(CLIENT_ID).connect(0);
    expect(await settled(lost)).toMatchObject({ name: 'AnswerLostError', fate: 'unknown' });
    expect(await settled(next)).toBeUndefined();
    expect(await get(4)).toBe('x');
    expect(await get(5)).toBeUndefined();
    expect([...hosts.effects].map(({ request }) => request.key)).toEqual([3n, 4n, 6n, 4n, 5n]);
  });
});

describe('a deletion', () => {
  const wasMissing = ({ client, settled }, key, signal) =>
    settled(new Promise((resolve, reject) => client.requestDeletion(key, resolve, reject, signal)));

  test.for([
    ['reports whether its key was missing', {}, [false, true]],
    ['never reports a missing key in compatible mode', COMPATIBLE, [false, false]],
  ])('%s', async ([, parameters, reports]) => {
    const fixture = shtClientFixture({}, { parameters });
    await fixture.set(5, 'five');
    expect([await wasMissing(fixture, 5n), await wasMissing(fixture, 5n)]).toEqual(reports);
    expect(await fixture.get(5)).toBeUndefined();
  });

  test('reports a missing key from the middle of a batch', async () => {
    const fixture = shtClientFixture();
    await fixture.get(1);
    const earlier = fixture.client.get(1);
    const report = new Promise((resolve) => fixture.client.requestDeletion(5n, resolve, resolve));
    const later = fixture.client.get(1);
    expect(await fixture.settled(Promise.all([earlier, report, later]))).toEqual([
      undefined,
      true,
      undefined,
    ]);
  });

  test('is not sent if its signal is aborted', async () => {
    const error = await wasMissing(shtClientFixture(), 5n, AbortSignal.abort());
    expect(error).toMatchObject({ fate: 'never sent' });
  });
});

test('a client rejects keys and values of the wrong type or range', async () => {
  const { client, get } = shtClientFixture();
  for (const value of ['five', [5], null, new Uint16Array(5), new ArrayBuffer(5)]) {
    await expect(client.set(5, value as never)).rejects.toThrow(/^A value must be bytes/);
    await expect(client.submit(value as never)).rejects.toThrow(TypeError);
  }
  for (const key of ['5', null, 0.5, -1, 2 ** 53, 2 ** 64, -1n, 1n << 64n]) {
    await expect(client.set(key as never, new Uint8Array(5))).rejects.toThrow('is not a key');
    await expect(client.get(key as never)).rejects.toThrow('is not a key');
  }
  await expect(client.submit(Buffer.alloc(17))).rejects.toThrow('neither a get nor a set');
  expect(await get(5)).toBeUndefined();
});

import { afterEach, beforeEach, expect, onTestFinished, test, vi } from 'vitest';
import {
  ADMINISTRATOR,
  memoryServers,
  SERVICE,
} from '../../../harness/dev/testing/servers/memoryServers.ts';
import { scriptedStore } from '../../../harness/dev/testing/servers/scriptedStore.ts';
import { MAX_TTL } from '../../../spec/apps/storeMessages.ts';
import { RslClient } from '../../rsl/client/client.ts';
import { prefixEnd, StoreClient } from './storeClient.ts';
import { OperationFailedError, StoreRequests, UNTIL_ANSWERED } from './storeRequests.ts';

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

const STORED = { type: 'stored' };

test('an invalid request to a current store is not blamed on its servers', async () => {
  const { client } = scriptedStore([{ type: 'invalid' }]);
  const store = new StoreClient({ ...client, storeVersion: 5 });
  await expect(store.ttl('k')).rejects.toEqual(new OperationFailedError('invalid'));
});

test.for([undefined, 1_000])(
  'a full store names its limit, for a set with the ttl %s',
  async (ttl) => {
    const { client } = scriptedStore([{ type: 'full' }]);
    const store = new StoreClient({ ...client, storeBytes: 4096 });
    await expect(store.set('k', 'v', { ttl })).rejects.toThrow('(storebytes=4096)');
  },
);

test('a closed client does not sleep', () => {
  const { client } = scriptedStore([]);
  client.close();
  void new StoreRequests(client).sleep(1);
  expect(vi.getTimerCount()).toBe(0);
});

test('a time to live is checked before it is sent', async () => {
  const store = new StoreClient(scriptedStore([STORED]).client);
  for (const ttl of [0.9, MAX_TTL + 1, '5'])
    await expect(store.expire('k', ttl)).rejects.toThrow(RangeError);
  expect(await store.expire('k', 1)).toBe(true);
});

test('the end of a prefix carries over bytes of 255', () => {
  expect([[1, 254], [1, 255], [255]].map((bytes) => [...prefixEnd(Buffer.from(bytes))])).toEqual([
    [1, 255],
    [2],
    [],
  ]);
});

test('connecting needs a store, and one with users must answer', async () => {
  const [server] = memoryServers();
  await expect(StoreClient.connect('no such file')).rejects.toThrow('no such file');
  await expect(StoreClient.connect({ ...SERVICE, serviceType: 'IronRSLKV' })).rejects.toThrow(
    'IronRSLStore',
  );
  const outcome = StoreClient.connect(
    { ...SERVICE, clients: [] },
    { identity: ADMINISTRATOR, timeout: 9 },
  ).catch(String);
  await vi.advanceTimersByTimeAsync(9);
  expect([await outcome, server.socket.destroyed]).toEqual([
    expect.stringContaining('No reply'),
    true,
  ]);
});

test('a brief client sends no request before its own', async () => {
  const { client, sent } = scriptedStore([STORED]);
  const connect = vi.spyOn(RslClient, 'connect').mockResolvedValue(client);
  onTestFinished(() => connect.mockRestore());
  const store = await StoreClient.connect({ ...SERVICE, clients: [] }, { isBrief: true });
  await store.set('k', '');
  expect(sent).toEqual(['set']);
});

test('the requests of a client for a user have the rights of that user', async () => {
  const { client, sent } = scriptedStore([STORED]);
  await new StoreClient(client, 'ann').set('k', '');
  expect(sent).toEqual(['as']);
});

test('a store with users that stays at version 1 can be connected to', async () => {
  const { client } = scriptedStore([{ type: 'invalid' }]);
  const outdated = { ...client, storeVersion: 1, lacking: () => [], awaitsUpgradeTo: () => false };
  const connect = vi.spyOn(RslClient, 'connect').mockResolvedValue(outdated);
  onTestFinished(() => connect.mockRestore());
  const store = await StoreClient.connect({ ...SERVICE, clients: [] });
  expect(store.client.closed.aborted).toBe(false);
});

test.for([
  [undefined, false],
  [UNTIL_ANSWERED, true],
])('a write with the options %o may be repeated: %s', async ([options, expected]) => {
  const { client } = scriptedStore([STORED]);
  const submit = vi.fn(client.submit);
  await new StoreRequests({ ...client, submit }).ask({ type: 'set', key: 'k', value: '' }, options);
  expect(submit.mock.calls[0][1].merging.isIdempotent === true).toBe(expected);
});

import { expect, test } from 'vitest';
import { RunningReplicas } from '../../harness/dev/testing/rsl/runningReplicas.ts';
import { encodeManagement, encodeRequest } from '../../spec/apps/storeMessages.ts';
import { FIRST_TRACKED_SEQNO } from '../../spec/replication/seqnos.ts';
import { CounterService } from '../apps/counter.ts';
import { StoreService } from '../store/machine/store.ts';
import { DEFAULT } from './parameters.ts';
import { cacheReply, EncodedReply, ReplyCache } from './replyCache.ts';

test.each([
  [3, 'abca'],
  [4, 'abc'],
])(
  'a store of version %i with cachedreplies=2 executes %s if a resends its write',
  (version, value) => {
    const cluster = new RunningReplicas(3, { ...DEFAULT, maxCachedReplies: 2 }, StoreService);
    const submit = (client: string, request: string): void => {
      cluster.send(client, 'a0', {
        type: 'request',
        seqno: 1,
        request: Buffer.from(request, 'latin1'),
      });
      cluster.advance(200);
    };
    submit('01', encodeManagement({ type: 'upgrade', version }));
    for (const client of 'abca')
      submit(`0${client}`, encodeRequest({ type: 'append', key: 'k', value: client }));
    for (const { executor } of cluster.hosts) {
      const reply = executor.app.handleRequest(
        Buffer.from(encodeRequest({ type: 'get', key: 'k' }), 'latin1'),
      );
      expect(Buffer.from(reply).toString()).toMatch(new RegExp(`${value}$`));
    }
  },
);

test('an enlarged cache is bounded, and does not keep a slab alive for each client', () => {
  const cache = new ReplyCache();
  for (let client = 0; client < 3000; client++)
    cacheReply(cache, `${client}`, new EncodedReply(1, Uint8Array.of(7)), DEFAULT, 1500);
  expect(cache.size).toBe(1500);
  expect([...cache.values()].filter(({ message }) => message.buffer.byteLength > 100)).toEqual([]);
  expect(cache.get('2999')?.reply).toEqual(Uint8Array.of(7));
});

/** Three counters that cache two clients. Client 01 was evicted with tracked number 5. */
function afterEviction() {
  const cluster = new RunningReplicas(3, { ...DEFAULT, maxCachedReplies: 2 }, CounterService);
  const request = new Uint8Array(8);
  const submit = (client: string, seqno: number): void => {
    cluster.send(client, 'a0', { type: 'request', seqno, request });
    cluster.advance(200);
  };
  const forward = (client: string, seqno: number): void => {
    cluster.send('b0', 'a0', { type: 'passedRequest', request: { client, seqno, request } });
    cluster.advance(200);
  };
  submit('01', FIRST_TRACKED_SEQNO + 5);
  submit('02', FIRST_TRACKED_SEQNO + 1);
  submit('03', 0);
  const counts = () => cluster.hosts.map(({ executor }) => executor.app.serialize().at(-1));
  return { cluster, submit, forward, counts };
}

test('the retry of an evicted client is refused', () => {
  const { cluster, submit, counts } = afterEviction();
  submit('01', FIRST_TRACKED_SEQNO + 5);
  expect(counts()).toEqual([3, 3, 3]);
  expect(cluster.replies().at(-1)).toMatchObject({
    client: '01',
    msg: { type: 'forgotten', seqno: FIRST_TRACKED_SEQNO + 5 },
  });
});

test('a late forwarded copy is skipped, also after an untracked request of its client', () => {
  const { submit, forward, counts } = afterEviction();
  forward('01', FIRST_TRACKED_SEQNO + 5);
  expect(counts()).toEqual([3, 3, 3]);
  submit('01', 7);
  forward('01', FIRST_TRACKED_SEQNO + 5);
  expect(counts()).toEqual([4, 4, 4]);
});

test.each([
  ['the next request of the evicted client', '01', FIRST_TRACKED_SEQNO + 6],
  ['a lower number of a cached client', '02', FIRST_TRACKED_SEQNO + 2],
  ['a new client that counts from 0', '04', 0],
])('an eviction does not affect %s', (_, client, seqno) => {
  const { submit, counts } = afterEviction();
  submit(client, seqno);
  expect(counts()).toEqual([4, 4, 4]);
});

test('a copy of the cache keeps what was evicted, and the count of admissions', () => {
  const cache = new ReplyCache();
  const parameters = { ...DEFAULT, maxCachedReplies: 1 };
  for (const client of ['01', '02'])
    cacheReply(cache, client, new EncodedReply(FIRST_TRACKED_SEQNO, 0), parameters);
  const copy = cache.youngCopy();
  expect([copy.mayHaveForgotten('01', FIRST_TRACKED_SEQNO), copy.admissions]).toEqual([true, 2]);
});

test('the eviction of an untracked request is not recorded', () => {
  const cache = new ReplyCache();
  cache.forget(FIRST_TRACKED_SEQNO - 1);
  expect(cache.forgotten).toBe(0);
});

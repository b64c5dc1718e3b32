import { expect, test } from 'vitest';
import { RunningReplicas } from '../../harness/testing/rsl/runningReplicas.ts';
import { encodeManagement, encodeRequest } from '../../spec/apps/storeMessages.ts';
import { StoreService } from '../apps/store.ts';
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

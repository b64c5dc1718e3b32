import { crc32 } from 'node:zlib';
import { fc, test } from '@fast-check/vitest';
import { expect } from 'vitest';
import { encodeManagement } from '../../spec/apps/storeMessages.ts';
import { StoreService } from '../store/machine/store.ts';
import { encodeRequest } from '../store/machine/storeMessages.ts';
import { chunksChecksum, extendChecksum, replyChecksum, stateChecksum } from './checksum.ts';
import { runToCompletion } from './snapshots.ts';

const checksumOf = (app) => runToCompletion(stateChecksum(app));

function storeAfter(requests) {
  const store = StoreService.initialize();
  for (const request of [{ type: 'upgrade', version: 4 }, ...requests]) apply(store, request);
  return store;
}

function apply(store, request) {
  const { now, timersSet: seen } = store.time;
  const management = { from: now, to: now + 1, seen, ...request };
  store.handleRequest(
    'key' in request ? encodeRequest(request) : Buffer.from(encodeManagement(management), 'latin1'),
  );
}

test('checksums keep their values, because logs and other releases have them', () => {
  const replies = [Buffer.from('123456789'), new Uint8Array(0), 2 ** 28];
  const store = storeAfter([
    { type: 'set', key: 'a', value: 'b' },
    { type: 'expire', key: 'a', ttl: 5 },
  ]);
  expect([replies.map(replyChecksum).reduce(extendChecksum, 0), checksumOf(store)]).toEqual([
    2_261_375_559, 3_068_618_060,
  ]);
});

test.prop([fc.array(fc.constantFrom(0, 1, 65_535, 65_536, 150_000), { maxLength: 5 })])(
  'the checksum of chunks is that of their concatenation',
  (lengths) => {
    const chunks = lengths.map((length, index) => Buffer.alloc(length, index));
    expect(runToCompletion(chunksChecksum(chunks.values()))).toBe(crc32(Buffer.concat(chunks)));
  },
);

const key = fc.constantFrom('a', 'b', 'c');
const ttl = fc.constantFrom(1, 50);
const request = fc.oneof(
  // The long value takes more than one step.
  fc.record({ type: fc.constant('replace'), key, value: fc.constantFrom('x', 'y'.repeat(70_000)) }),
  fc.record({ type: fc.constant('expire'), key, ttl }),
  fc.record({ type: fc.constant('enqueue'), key, value: key, ttl }),
  fc.record({ type: fc.constantFrom('delete', 'persist'), key }),
  fc.constant({ type: 'tick' }),
);

test.prop([fc.array(request, { minLength: 20 }), request])(
  "a store's checksum depends on all of its state at the first step, and on nothing else",
  (requests, next) => {
    const store = storeAfter(requests);
    const state = store.serialize();
    const expected = checksumOf(StoreService.deserialize(state));
    const steps = stateChecksum(store);
    const first = steps.next();
    apply(store, next);
    expect(first.done ? first.value : runToCompletion(steps)).toBe(expected);
    expect(checksumOf(store) === expected).toBe(Buffer.compare(store.serialize(), state) === 0);
  },
);

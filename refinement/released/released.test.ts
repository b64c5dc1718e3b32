import { expect, test } from 'vitest';
import { Log } from '../../spec/framework/log.ts';
import { OrderedMap } from '../../spec/framework/orderedMap.ts';
import * as table from './hashTableService.ts';
import * as replicated from './replicatedService.ts';

const SERVERS = new Set(['a']);
const VIOLATION = { failed: 'what a server replies was executed' };
const POSITIONS = [undefined, 0, 1, 2, -1];

test('a reply of the replicated service is looked up at the given position', () => {
  const rows = ['x', 'y'].map((client) => ({ client, seqno: 1, request: '', reply: client }));
  const s = { servers: SERVERS, app: 0, executed: Log.of(...rows) };
  const packet = { src: 'a', dst: 'y', msg: { type: 'reply', seqno: 1, reply: 'y' } } as const;
  expect(POSITIONS.map((position) => replicated.replyWasExecuted(packet, s, position))).toEqual([
    undefined,
    VIOLATION,
    undefined,
    VIOLATION,
    VIOLATION,
  ]);
});

test('a reply of the hash table is looked up at the given position', () => {
  const rows = [1, 2].map((seqno) => {
    const request = { type: 'get', key: 7n } as const;
    return { client: 'x', server: 'a', seqno, request, reply: undefined, replySeqno: seqno };
  });
  const s = { servers: SERVERS, map: OrderedMap.empty<string>(), executed: Log.of(...rows) };
  const msg = { type: 'reply', seqno: 2, key: 7n, value: undefined } as const;
  const packet = { src: 'a', dst: 'x', msg };
  expect(POSITIONS.map((position) => table.replyWasExecuted(packet, s, position))).toEqual([
    undefined,
    VIOLATION,
    undefined,
    VIOLATION,
    VIOLATION,
  ]);
});

import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { StoreService } from '../apps/store.ts';
import { decodeRequest, encodeReply } from '../apps/storeMessages.ts';
import { FateUnknownError, ReplyUnavailableError } from '../client/errors.ts';
import { KeyValueKeyspace } from './keyValueKeyspace.ts';
import { StoreKeyspace } from './storeKeyspace.ts';

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

const GET = { type: 'get', key: 'k' };
const ADD = { type: 'add', key: 'k', amount: 1n };
const set = (bytes) => ({ type: 'set', key: 'k', value: 'x'.repeat(bytes) });
const [SET, LONG] = [set(4_096), set(4_097)];
const times = (count, item) => Array(count).fill(item);
const transaction = (operations) => ({
  type: 'transaction',
  conditions: [],
  operations,
  otherwise: [],
});

/**
 * Runs one pipeline for each connection. `rounds` lists the requests that were in flight together: `r2` has two
 * operations and uses the reader, `s` is a single and `w` the writer.
 */
async function run(pipelines, { failure, Keyspace = StoreKeyspace } = {}) {
  const [machine, inFlight, rounds, replies] = [StoreService.initialize(), [], [], []];
  const [reader, single, writer] = [...'rsw'].map((name) => ({
    request: (bytes, settlement, { reads }) => inFlight.push({ name, bytes, reads, ...settlement }),
    close: vi.fn(),
  }));
  const keys = new Keyspace({ reader, singles: [single], writer });
  for (const requests of pipelines) {
    const connection = keys.connect();
    for (const request of requests) connection.execute(request, (reply) => replies.push(reply));
  }
  while ((await vi.advanceTimersByTimeAsync(1)) && inFlight.length > 0) {
    const round = inFlight.splice(0).map(({ name, bytes, reads, resolve, reject }) => {
      expect(reads).toBe(name === 'r');
      if (failure instanceof Error) reject(failure);
      else resolve(failure ?? machine.handleRequest(bytes));
      return name + (decodeRequest(bytes).operations?.length ?? '');
    });
    rounds.push(round.join(''));
  }
  keys.close();
  expect([replies.length, single.close.mock.calls.length]).toEqual([pipelines.flat().length, 1]);
  return { rounds: rounds.join(' '), replies };
}

test.for([
  ['reads apart from writes', [[GET], [SET, GET], [GET], [SET]], 'r2s3'],
  ['up to 500 operations of a connection', [times(501, GET)], 'r500 r'],
  ['up to 500 operations of all connections', times(3, times(250, ADD)), 's500 s250'],
  ['short transactions', [times(6, transaction(times(100, GET)))], 'r500 r100'],
  ['no long transactions', times(2, [transaction(times(101, GET))]), 'r101r101'],
  ['no long values', [[LONG], [transaction([LONG])]], 'sw1'],
  ['nothing across a long value', [[SET, LONG, LONG, GET]], 's ww r'],
  ['no requests other than operations', [times(500, { type: 'status' })], 'r'.repeat(500)],
  ['nothing that would keep a write waiting', [[{ type: 'status' }], [LONG]], 'rs'],
  [
    'writes only for a single',
    [
      [GET, LONG, SET],
      [GET, LONG, SET],
    ],
    'r2 sw s2',
  ],
  ['nothing for a while after an abort', [[SET, ADD, LONG, GET, GET]], 's2 wwwww'],
])('the server merges %s', async ([, pipelines, expected]) => {
  expect((await run(pipelines)).rounds).toBe(expected);
});

test.for([
  ['a lost read', [GET], new FateUnknownError(), 'r r r r r'],
  ['lost reads', [GET, GET], new ReplyUnavailableError(1, 2), 'r2 r r r r r r r r'],
  ['a lost write', [GET, SET, LONG], new FateUnknownError(), 's2 s'],
  ['another error', [GET], new Error('timeout'), 'r'],
  ['a malformed reply', [SET, SET, LONG], Buffer.of(9), 's2 s'],
  ['a rejected transaction', [SET, SET], encodeReply({ type: 'invalid' }), 's2 ww'],
])('retries after %s are safe and bounded', async ([, requests, failure, expected]) => {
  const { rounds, replies } = await run([requests], { failure });
  expect(rounds).toBe(expected);
  for (const { text, type } of replies) expect(text ?? type).toMatch(/^ERR|invalid/);
});

test('the key-value service gets only single operations on text', async () => {
  const [length, binary] = [{ type: 'length', key: Buffer.from('k') }, Buffer.of(0xff)];
  const rejected = [ADD, { ...GET, key: binary }, { ...SET, value: binary }];
  const { rounds, replies } = await run([[...rejected, length, SET, length]], {
    Keyspace: KeyValueKeyspace,
  });
  expect(rounds).toBe('www');
  expect(replies.flatMap(Object.values).join(' ')).toMatch(
    /can only get.*UTF-8.*UTF-8.* notFound stored number 4096$/,
  );
});

test('only the connection that aborted a transaction stays unmerged, for 100 requests', async () => {
  const [machine, sent] = [StoreService.initialize(), []];
  const client = {
    request(bytes, { resolve }) {
      sent.push(bytes);
      setTimeout(() => resolve(machine.handleRequest(bytes)), 1);
    },
  };
  const keys = new StoreKeyspace({ reader: client, singles: [{ ...client }], writer: client });
  const connections = [SET, ADD, SET].map((request) => {
    const connection = keys.connect();
    connection.execute(request, () => {});
    return connection;
  });
  const counts = [];
  for (const connection of [...connections, connections[1]]) {
    await vi.advanceTimersByTimeAsync(10);
    sent.length = 0;
    for (const request of times(99, GET)) connection.execute(request, () => {});
    await vi.advanceTimersByTimeAsync(10);
    counts.push(sent.length);
  }
  expect(counts).toEqual([1, 99, 1, 1]);
});

test('requests are merged again after a lost read has been retried', async () => {
  const { rounds } = await run([[{ type: 'status' }, SET, SET]], {
    failure: new FateUnknownError(),
  });
  expect(rounds).toBe('r r r r r s2');
});

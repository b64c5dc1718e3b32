import { describe, expect, test } from 'vitest';
import { clausesOf, untestedClauses } from '../../harness/dev/testing/checkers/clauses.ts';
import { execute } from '../../refinement/replication/execute.ts';
import { MAX_REQUEST_BYTES } from '../apps/application.ts';
import { counter, INCREMENT } from '../apps/counter.ts';
import { u64 } from '../framework/bytes.ts';
import type { EndPoint, Packet } from '../framework/environment.ts';
import { Log } from '../framework/log.ts';
import { FIRST_TRACKED_SEQNO } from './seqnos.ts';
import {
  correspondence,
  type ExecutedRequest,
  init,
  next,
  nextAtMostOnce,
  type Read,
  type ReplyMessage,
  type Request,
  type RequestMessage,
  readIsCurrent,
  readsAreCurrent,
  replyWasExecuted,
  requestWasSent,
  type State,
} from './service.ts';

const SERVERS = new Set(['a', 'b', 'c']);

const increment = (client: EndPoint, seqno: number): Request => ({
  client,
  seqno,
  request: INCREMENT,
});

/** A log entry for an increment whose reply is `count`. */
const row = (client: EndPoint, seqno: number, count: number): ExecutedRequest => ({
  ...increment(client, seqno),
  reply: u64(count),
});

/** The state of a counter that has executed these requests. */
const stateWith = (...executed: readonly ExecutedRequest[]): State => ({
  servers: SERVERS,
  app: BigInt(executed.length),
  executed: Log.of(...executed),
});

const X1 = row('x', 1, 1);
const Y1 = row('y', 1, 2);
const X2 = row('x', 2, 3);

const withServers = (servers: readonly EndPoint[], s: State): State => ({
  ...s,
  servers: new Set(servers),
});

const INIT_VIOLATIONS: readonly [because: string, s: State][] = [
  ['the servers are the configured ones', withServers(['a', 'b'], stateWith())],
  ['the servers are the configured ones', withServers(['a', 'b', 'd'], stateWith())],
  ['the application is in its initial state', { ...stateWith(), app: 1n }],
  ['nothing has been executed', { ...stateWith(X1), app: 0n }],
];

describe('replication: init', () => {
  test('allows a fresh application with an empty log', () => {
    expect(init(stateWith(), counter, SERVERS)).toBeUndefined();
    expect(init(withServers(['c', 'b', 'a'], stateWith()), counter, SERVERS)).toBeUndefined();
  });

  test.each(INIT_VIOLATIONS)('reports the violation: %s', (because, s) => {
    expect(init(s, counter, SERVERS)).toEqual({ failed: because });
  });
});

/** A request of this length, which the counter ignores. */
const longRequest = (bytes: number): ExecutedRequest => ({
  ...row('x', 1, 0),
  request: '\0'.repeat(bytes),
});

const NEXT_VIOLATIONS: readonly [because: string, s: State, t: State][] = [
  ['the servers never change', stateWith(), withServers(['a', 'b'], stateWith(X1))],
  ['the servers never change', stateWith(), withServers(['a', 'b', 'c', 'd'], stateWith(X1))],
  ['the servers never change', stateWith(X1), withServers(['a', 'b', 'd'], stateWith(X1))],
  ['what was executed is never rewritten', stateWith(X1, Y1), stateWith(X1)],
  ['what was executed is never rewritten', stateWith(X1), stateWith(row('y', 1, 1))],
  ['what was executed is never rewritten', stateWith(X1), stateWith(row('x', 2, 1))],
  ['what was executed is never rewritten', stateWith(X1), stateWith({ ...X1, reply: u64(2) })],
  ['what was executed is never rewritten', stateWith(X1), stateWith({ ...X1, request: '' }, Y1)],
  ['what was executed is never rewritten', stateWith(X1, Y1), stateWith(Y1, X1)],
  [
    'no request exceeds 128 MiB',
    stateWith(),
    { ...stateWith(longRequest(MAX_REQUEST_BYTES + 1)), app: 0n },
  ],
  ['the application gives this reply', stateWith(), stateWith(row('x', 1, 2))],
  ['the application gives this reply', stateWith(X1), stateWith(X1, { ...Y1, reply: '' })],
  ['the application gives this reply', stateWith(), stateWith(Y1, X1)],
  ['the batch leads to the new application state', stateWith(), { ...stateWith(X1), app: 2n }],
  [
    'the batch leads to the new application state',
    stateWith(X1),
    { ...stateWith(X1, Y1), app: 1n },
  ],
  ['the batch leads to the new application state', stateWith(X1), { ...stateWith(X1), app: 2n }],
];

describe('replication: next', () => {
  test.each<[string, State, State]>([
    ['one request to take effect', stateWith(), stateWith(X1)],
    ['a batch to take effect', stateWith(X1), stateWith(X1, Y1, X2)],
    ['an empty batch', stateWith(X1), stateWith(X1)],
    ['a log with the same contents', stateWith(X1), stateWith({ ...X1 }, Y1)],
    ['one request to take effect twice', stateWith(X1), stateWith(X1, row('x', 1, 2))],
    ['sequence numbers to decrease', stateWith(row('x', 9, 1)), stateWith(row('x', 9, 1), Y1)],
    ['equal sets of servers', stateWith(), withServers(['c', 'b', 'a'], stateWith(X1))],
    ['the longest request', stateWith(), { ...stateWith(longRequest(MAX_REQUEST_BYTES)), app: 0n }],
  ])('allows %s', (_, s, t) => {
    expect(next(s, t, counter)).toBeUndefined();
  });

  test.each(NEXT_VIOLATIONS)('reports the violation: %s', (because, s, t) => {
    expect(next(s, t, counter)).toEqual({ failed: because });
    expect(nextAtMostOnce(s, t, counter, 9)).toEqual({ failed: because });
  });

  test('replays only the new log entries', () => {
    const s = stateWith(...Array.from({ length: 1000 }, (_, index) => row('x', index, index + 1)));
    let handled = 0;
    const observed: typeof counter = {
      ...counter,
      handle: (state, request) => {
        handled++;
        return counter.handle(state, request);
      },
    };
    const t = execute(s, [increment('y', 1), increment('z', 1)], counter);
    expect(next(s, t, observed)).toBeUndefined();
    expect(handled).toBe(2);
  });
});

const RISING = 'sequence numbers of a remembered client rise';

const TRACKED_RISING = 'tracked sequence numbers of a client rise';

/** Client x has lost its session twice, and has used an untracked number in between. */
const EVICTED = [
  row('x', FIRST_TRACKED_SEQNO + 5, 1),
  row('y', FIRST_TRACKED_SEQNO, 2),
  row('x', 1, 3),
  row('z', 1, 4),
];
const afterEviction = (seqno: number): State =>
  stateWith(...EVICTED, row('x', FIRST_TRACKED_SEQNO + seqno, 5));

const AT_MOST_ONCE_VIOLATIONS: readonly [because: string, sessions: number, s: State, t: State][] =
  [
    [TRACKED_RISING, 1, stateWith(...EVICTED), afterEviction(4)],
    [TRACKED_RISING, 1, stateWith(...EVICTED), afterEviction(5)],
    [RISING, 1, stateWith(X1), stateWith(X1, row('x', 1, 2))],
    [RISING, 1, stateWith(row('x', 5, 1)), stateWith(row('x', 5, 1), row('x', 4, 2))],
    [RISING, 1, stateWith(), stateWith(X1, row('x', 1, 2))],
    [RISING, 2, stateWith(X1, Y1), stateWith(X1, Y1, row('x', 1, 3))],
    [
      RISING,
      2,
      stateWith(X1, Y1, row('y', 2, 3)),
      stateWith(X1, Y1, row('y', 2, 3), row('x', 1, 4)),
    ],
    [RISING, 3, stateWith(X1), stateWith(X1, Y1, row('z', 1, 3), row('x', 0, 4))],
  ];

describe('replication: next, at most once', () => {
  test.each<[string, number, State, State]>([
    ['an empty batch', 2, stateWith(X1), stateWith(X1)],
    ['higher numbers', 2, stateWith(X1, Y1), stateWith(X1, Y1, X2)],
    ['sequence numbers to be skipped', 2, stateWith(X1, Y1), stateWith(X1, Y1, row('x', 7, 3))],
    ['the same number of another client', 2, stateWith(X1), stateWith(X1, Y1)],
    [
      'a forgotten client to reuse a sequence number',
      1,
      stateWith(X1, Y1),
      stateWith(X1, Y1, row('x', 1, 3)),
    ],
    ['a higher tracked number', 1, stateWith(...EVICTED), afterEviction(6)],
    ['anything, without sessions', 0, stateWith(X1), stateWith(X1, row('x', 1, 2))],
  ])('allows %s', (_, sessions, s, t) => {
    expect(nextAtMostOnce(s, t, counter, sessions)).toBeUndefined();
  });

  test.each(AT_MOST_ONCE_VIOLATIONS)(
    'reports the violation: %s, with %i sessions',
    (because, sessions, s, t) => {
      expect(next(s, t, counter)).toBeUndefined();
      expect(nextAtMostOnce(s, t, counter, sessions)).toEqual({ failed: because });
    },
  );
});

const request = (src: EndPoint, seqno: number, dst = 'a'): Packet<RequestMessage> => ({
  src,
  dst,
  msg: { type: 'request', seqno, request: INCREMENT },
});

const reply = (src: EndPoint, dst: EndPoint, seqno: number, count: number) => ({
  src,
  dst,
  msg: { type: 'reply', seqno, reply: u64(count) } satisfies ReplyMessage,
});

const REPLY_EXECUTED = 'what a server replies was executed';
const REQUEST_SENT = 'what was executed was sent by its client to a server';
const OTHER_REQUEST = { ...request('x', 1), msg: { ...request('x', 1).msg, request: u64(1) } };

const REPLY_VIOLATIONS: readonly [because: string, packet: Packet<ReplyMessage>, s: State][] = [
  [REPLY_EXECUTED, reply('a', 'x', 1, 1), stateWith()],
  [REPLY_EXECUTED, reply('a', 'y', 1, 1), stateWith(X1, Y1)],
  [REPLY_EXECUTED, reply('a', 'x', 2, 1), stateWith(X1, Y1)],
  [REPLY_EXECUTED, reply('a', 'x', 1, 2), stateWith(X1, Y1)],
];

const REQUEST_VIOLATIONS: readonly [because: string, sent: Packet<RequestMessage>[]][] = [
  [REQUEST_SENT, []],
  [REQUEST_SENT, [request('y', 1)]],
  [REQUEST_SENT, [request('x', 2)]],
  [REQUEST_SENT, [request('x', 1, 'mallory')]],
  [REQUEST_SENT, [OTHER_REQUEST]],
];

describe('replication: correspondence', () => {
  test.each<[string, Packet<RequestMessage | ReplyMessage>[], State]>([
    ['an empty network', [], stateWith()],
    ['requests that have not taken effect', [request('x', 1), request('y', 1)], stateWith()],
    ['requests without a reply', [request('x', 1, 'c')], stateWith(X1)],
    ['replies', [request('x', 1), reply('a', 'x', 1, 1)], stateWith(X1)],
    [
      'every server to reply',
      [request('x', 1), reply('b', 'x', 1, 1), reply('c', 'x', 1, 1)],
      stateWith(X1),
    ],
    [
      'each reply to a request that took effect twice',
      [request('x', 1), reply('a', 'x', 1, 1), reply('b', 'x', 1, 2)],
      stateWith(X1, row('x', 1, 2)),
    ],
    ['any message from a stranger', [reply('mallory', 'x', 9, 9)], stateWith()],
  ])('allows %s', (_, sent, s) => {
    expect(correspondence(sent, s)).toBeUndefined();
  });

  test.each(REPLY_VIOLATIONS)('reports a reply that violates: %s', (because, packet, s) => {
    expect(replyWasExecuted(packet, s)).toEqual({ failed: because });
    const sent = [request('x', 1), request('y', 1), packet];
    expect(correspondence(sent, s)).toEqual({ failed: because });
  });

  test.each(REQUEST_VIOLATIONS)('reports an execution that violates: %s', (because, sent) => {
    expect(requestWasSent(X1, sent, stateWith(X1))).toEqual({ failed: because });
    expect(correspondence(sent, stateWith(X1))).toEqual({ failed: because });
  });

  test('allows the reply to a command that took effect, and no other', () => {
    expect(correspondence([reply('a', 'x', 1, 1)], stateWith(), [X1])).toBeUndefined();
    expect(correspondence([reply('a', 'x', 1, 2)], stateWith(), [X1])).toEqual({
      failed: REPLY_EXECUTED,
    });
  });

  test('checks every packet and every log entry', () => {
    const s = stateWith(X1, Y1);
    const requests = [request('x', 1), request('y', 1)];
    expect(
      correspondence([...requests, reply('a', 'x', 1, 1), reply('a', 'y', 1, 2)], s),
    ).toBeUndefined();
    expect(
      correspondence([...requests, reply('a', 'x', 1, 1), reply('a', 'y', 1, 1)], s),
    ).toBeDefined();
    expect(correspondence([request('x', 1)], s)).toEqual({ failed: REQUEST_SENT });
  });
});

/** Any request other than an increment reads the counter without changing it. */
const read = (
  states: readonly bigint[],
  { payload = '?', client = 'x', seqno = 3 } = {},
): Read => ({
  client,
  seqno,
  request: payload,
  states,
});

const OUT_OF_DATE = 'a reply to a read is right in a state since the read was sent';

const READ_VIOLATIONS: readonly [because: string, reads: readonly Read[]][] = [
  [OUT_OF_DATE, []],
  [OUT_OF_DATE, [read([])]],
  [OUT_OF_DATE, [read([3n, 4n])]],
  [OUT_OF_DATE, [read([2n], { client: 'y' })]],
  [OUT_OF_DATE, [read([2n], { seqno: 4 })]],
  // An increment changes the state, so it is not a read.
  [OUT_OF_DATE, [read([1n], { payload: INCREMENT })]],
];

describe('replication: reads', () => {
  const packet = reply('a', 'x', 3, 2);

  test('are answered from any state since they were sent', () => {
    for (const states of [[2n], [1n, 2n, 3n]]) {
      expect(readIsCurrent(packet, stateWith(), [read(states)], counter)).toBeUndefined();
    }
    expect(readIsCurrent({ ...packet, src: 'mallory' }, stateWith(), [], counter)).toBeUndefined();
  });

  const readRequest = (src = 'x', seqno = 3, dst = 'a') => ({
    src,
    dst,
    msg: { type: 'request', seqno, request: '?', isRead: true },
  });

  test('need no log entry, but must be current', () => {
    const sent = [readRequest(), packet];
    expect(correspondence(sent, stateWith())).toBeUndefined();
    expect(readsAreCurrent(sent, stateWith(), [], [read([2n])], counter)).toBeUndefined();
    expect(readsAreCurrent(sent, stateWith(), [], [read([3n])], counter)).toEqual({
      failed: OUT_OF_DATE,
    });
  });

  test('may go through the log', () => {
    const s = stateWith(X1, row('x', 3, 2));
    expect(readsAreCurrent([readRequest(), packet], s, [], [read([])], counter)).toBeUndefined();
  });

  test.each([
    ['of another client', readRequest('y')],
    ['with another number', readRequest('x', 4)],
    ['that was sent to a stranger', readRequest('x', 3, 'mallory')],
  ])('a read %s justifies no reply', (_, other) => {
    expect(correspondence([other, packet], stateWith())).toEqual({ failed: REPLY_EXECUTED });
  });

  test.each(READ_VIOLATIONS)('reports a reply that violates: %s', (because, reads) => {
    expect(readIsCurrent(packet, stateWith(), reads, counter)).toEqual({ failed: because });
  });
});

test('every clause of the replicated service has a row in which it fails', () => {
  const rows = [
    INIT_VIOLATIONS,
    NEXT_VIOLATIONS,
    AT_MOST_ONCE_VIOLATIONS,
    REPLY_VIOLATIONS,
    REQUEST_VIOLATIONS,
    READ_VIOLATIONS,
  ].flatMap((table) => table.map(([name]) => name));
  expect(untestedClauses(clausesOf(new URL('./service.ts', import.meta.url)), rows)).toEqual([]);
});

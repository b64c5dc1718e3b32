import { expect, test } from 'vitest';
import { RunningReplicas } from '../../harness/dev/testing/rsl/runningReplicas.ts';
import { MAX_REPLY_BYTES } from '../../spec/apps/application.ts';
import type { Service } from '../apps/service.ts';
import type { Message, ReplyOrLength } from './messages.ts';
import { COMPATIBLE, DEFAULT, type Parameters } from './parameters.ts';

/** Echoes the request's first byte in a reused array. Byte 98 causes an oversized reply, and 99 throws. */
class Echo implements Service {
  static readonly serviceName = 'Echo';
  readonly handled: number[] = [];
  readonly #scratch = new Uint8Array(1);

  static initialize(): Echo {
    return new Echo();
  }

  static deserialize(state: Uint8Array): Echo {
    const echo = new Echo();
    echo.handled.push(...state);
    return echo;
  }

  serialize(): Uint8Array {
    return Uint8Array.from(this.handled);
  }

  handleRequest(request: Uint8Array): Uint8Array {
    const byte = request[0] ?? 0;
    if (byte === 99) throw new Error('no 99 here');
    this.handled.push(byte);
    this.#scratch[0] = byte;
    return byte === 98 ? new Uint8Array(MAX_REPLY_BYTES + 1) : this.#scratch;
  }
}

/** By then, the followers have learnt that an operation is chosen. */
const ANNOUNCED_MS = 2 * DEFAULT.heartbeatPeriod;

function clusterWithLeader(parameters: Parameters) {
  const cluster = new RunningReplicas(3, parameters, Echo);
  cluster.settle();
  const submit = (client: string, seqno: number, byte: number): void =>
    cluster.send(client, 'a0', { type: 'request', seqno, request: Uint8Array.of(byte) });
  const handled = () => cluster.hosts.map(({ executor }) => (executor.app as Echo).handled);
  return { cluster, submit, handled };
}

const answers = (cluster: RunningReplicas): readonly string[] =>
  cluster.replies().map(({ client, src, msg }) => `${src} to ${client}: ${show(msg)}`);

const show = (msg: Message): string =>
  msg.type === 'reply' ? `#${msg.seqno} ${showReply(msg.reply)}` : msg.type;

const showReply = (reply: ReplyOrLength): string =>
  typeof reply === 'number' ? `${reply} bytes` : `${[...reply]}`;

test('in compatible mode, all replicas reply', () => {
  const { cluster, submit } = clusterWithLeader(COMPATIBLE);
  submit('01', 1, 7);
  cluster.advance(20);
  expect(new Set(answers(cluster))).toEqual(
    new Set(['a0 to 01: #1 7', 'b0 to 01: #1 7', 'c0 to 01: #1 7']),
  );
});

test('a settled request is not executed again', () => {
  const submitTwice = (parameters: Parameters) => {
    const { cluster, submit, handled } = clusterWithLeader(parameters);
    // Two replicas receive the same request concurrently.
    for (const id of ['b0', 'a0']) {
      cluster.send('01', id, { type: 'request', seqno: 30, request: Uint8Array.of(1) });
    }
    cluster.advance(20);
    submit('01', 5, 2);
    cluster.advance(20);
    return { handled: handled()[0], answers: answers(cluster).filter((each) => each < 'b') };
  };
  expect(submitTwice(DEFAULT)).toEqual({
    handled: [1],
    answers: ['a0 to 01: #30 1', 'a0 to 01: #30 1'],
  });
  // The old request misses the original's cache, but is dropped: a later one was queued in this view.
  expect(submitTwice(COMPATIBLE)).toEqual({ handled: [1], answers: ['a0 to 01: #30 1'] });
});

test('all replicas evict clients in the same LRU order', () => {
  const { cluster, submit } = clusterWithLeader({ ...DEFAULT, maxCachedReplies: 3 });
  for (const [seqno, client] of ['01', '02', '03', '01', '04', '05'].entries()) {
    submit(client, seqno, 1);
    cluster.advance(ANNOUNCED_MS);
  }
  for (const { executor } of cluster.hosts) {
    expect([...executor.replyCache.keys()]).toEqual(['01', '04', '05']);
  }
});

test('all replicas keep only the lengths of replies that exceed the cache budget', () => {
  const { cluster, submit, handled } = clusterWithLeader({ ...DEFAULT, maxCachedBytes: 2 });
  for (const client of ['01', '02', '03']) {
    submit(client, 1, 7);
    cluster.advance(ANNOUNCED_MS);
  }
  expect(answers(cluster)).toEqual(['a0 to 01: #1 7', 'a0 to 02: #1 7', 'a0 to 03: #1 7']);
  for (const { executor } of cluster.hosts) {
    expect([...executor.replyCache.values()].map(({ reply }) => showReply(reply))).toEqual([
      '1 bytes',
      '7',
      '7',
    ]);
  }
  // A retry gets the cached length or reply, and is not executed again.
  for (const client of ['01', '02']) submit(client, 1, 7);
  cluster.settle();
  expect(answers(cluster)).toEqual(['a0 to 01: #1 1 bytes', 'a0 to 02: #1 7']);
  expect(handled()[0]).toEqual([7, 7, 7]);
});

test.each([
  ['its length', DEFAULT, `${MAX_REPLY_BYTES + 1} bytes`],
  ['an empty reply in compatible mode', COMPATIBLE, ''],
])('an oversized reply is replaced by %s', (_, parameters, expected) => {
  const { cluster, submit } = clusterWithLeader(parameters);
  submit('01', 1, 98);
  cluster.advance(ANNOUNCED_MS);
  expect(answers(cluster)[0]).toBe(`a0 to 01: #1 ${expected}`);
  expect(cluster.hosts.map(({ counters }) => counters.repliesTooLong)).toEqual([1, 1, 1]);
  submit('01', 2, 7);
  cluster.advance(20);
  expect(answers(cluster)[0]).toBe('a0 to 01: #2 7');
});

test('an exception in the service stops the server', () => {
  const { cluster, submit } = clusterWithLeader(DEFAULT);
  submit('01', 1, 99);
  expect(() => cluster.settle()).toThrow(
    'the service Echo failed on a request of 1 bytes of client 01: no 99 here',
  );
});

test.each([
  ['a string', 'hello', 'returned "hello", but must return a Uint8Array'],
  ['undefined', undefined, 'returned undefined, but'],
  ['an array', [1, 2], 'returned an object of Array, but'],
  ['a promise', Promise.resolve(new Uint8Array(1)), 'returned a promise: it must not be async'],
])('%s is rejected as a reply', (_, result, message) => {
  const { cluster, submit } = clusterWithLeader(DEFAULT);
  for (const { executor } of cluster.hosts) {
    executor.app.handleRequest = () => result as unknown as Uint8Array;
  }
  submit('01', 1, 1);
  expect(() => cluster.settle()).toThrow(TypeError);
  submit('01', 2, 1);
  expect(() => cluster.settle()).toThrow(`handleRequest of the service Echo ${message}`);
});

test('maxBallotReflected is the highest executed ballot, not the latest', () => {
  const { cluster, submit } = clusterWithLeader(DEFAULT);
  const highest = { seqno: 7, proposer: 0 };
  for (const { executor } of cluster.hosts) executor.maxBallotReflected = highest;
  // Such a leader announces nothing as chosen, so the followers need the votes.
  cluster.hosts[0].policy.isSlow = () => true;
  submit('01', 1, 7);
  cluster.settle();
  expect(cluster.hosts.map(({ executor }) => executor.operationsComplete)).toEqual([1, 1, 1]);
  for (const { executor } of cluster.hosts) expect(executor.maxBallotReflected).toEqual(highest);
});

test('the policy is notified of each request, also of one that throws', () => {
  const { cluster, submit } = clusterWithLeader(DEFAULT);
  const clients: string[] = [];
  cluster.hosts[0].policy.afterRequest = (client) => clients.push(client);
  submit('01', 1, 7);
  cluster.settle();
  submit('02', 1, 99);
  expect(() => cluster.settle()).toThrow('no 99 here');
  expect(clients).toEqual(['01', '02']);
});

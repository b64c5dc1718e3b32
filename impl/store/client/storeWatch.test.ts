import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { scriptedStore } from '../../../harness/dev/testing/servers/scriptedStore.ts';
import { ReplyUnavailableError } from '../../client/errors.ts';
import { encodeReply } from '../machine/storeMessages.ts';
import { StoreClient } from './storeClient.ts';
import { StoreRequests } from './storeRequests.ts';
import { Watches } from './storeWatch.ts';

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

const status = (revision) => ({ type: 'status', revision, keys: 0, expiring: 0 });
const changed = (revision, ...revisions) => ({
  type: 'changed',
  revision,
  changes: revisions.map((revision) => ({ type: 'setLong', key: 'k', revision })),
});
const [REJECTED, DENIED, SILENT] = [{ type: 'full' }, { type: 'denied' }, undefined];
const [FORGOTTEN, LOST] = [{ type: 'forgotten', revision: 8 }, new ReplyUnavailableError(1, 2)];

/** Returns the requests, the changes and the error of a watch, in order. */
async function trace(script, options) {
  const { client, sent } = scriptedStore(script);
  const consume = async () => {
    for await (const { type, revision } of new StoreClient(client).watch(options))
      sent.push(`${type}=${revision}`);
  };
  consume().catch(({ failure, name }) => sent.push(failure ?? name));
  await vi.advanceTimersByTimeAsync(10_000);
  return sent.join(' ');
}

test.for([
  ['streams after its first change', [changed(9, 6, 7)], 'set=6 set=7 stream:9'],
  ['reads after a silent poll', [SILENT, changed(6)], 'changes:5 status poll:6'],
  ['pauses after a rejected poll', [REJECTED, LOST], 'changes:5 status@100 poll:5@100'],
  ['does not delay a change', [REJECTED, changed(6, 6)], 'changes:5 set=6 stream:6'],
  ['survives a broken stream', [changed(6, 6), SILENT], 'set=6 stream:6 changes:6'],
  ['fails without the right', [DENIED, DENIED], 'changes:5 denied'],
  ['fails with its request', [SILENT, new RangeError()], 'changes:5 RangeError'],
  [
    'skips forgotten changes of other keys',
    [SILENT, FORGOTTEN, changed(9, 9)],
    'changes:5 poll:5 set=9 stream:9',
  ],
  [
    'believes a poll that changes are forgotten',
    [SILENT, FORGOTTEN, FORGOTTEN],
    'changes:5 poll:5 ChangesForgottenError',
  ],
  [
    'believes a read after three silent polls',
    [SILENT, FORGOTTEN, SILENT, SILENT, SILENT],
    'changes:5 poll:5 poll:5 poll:5 ChangesForgottenError',
  ],
  [
    'checks the leader every two seconds',
    [1, changed(5), status(5), 1_999, changed(5), 1, changed(5)],
    'status@1 poll:5@1 poll:5@2000 status@2001 poll:5@2001',
  ],
  [
    'takes a leader that is behind for a rollback',
    [changed(5), status(4), 1, changed(6, 6)],
    'status poll:5 ChangesForgottenError',
  ],
])('a watch %s', async ([, script, expected]) => {
  expect(await trace([status(5), ...script])).toBe(`status poll:5 ${expected}`);
});

test.for([
  [[LOST, status(5)], 3, 'status status poll:3'],
  [[status(5)], 6, 'status ChangesForgottenError'],
  [[DENIED], 0, 'status denied'],
])(
  'a watch starts at a revision that the store has reached: %#',
  async ([script, since, expected]) => {
    expect(await trace(script, { since })).toBe(expected);
  },
);

test.for(['abort', 'close'])('%s ends a watch without further changes or errors', async (how) => {
  const { client } = scriptedStore([status(5), new Error('closed'), changed(7, 6, 7)]);
  const [store, stop] = [new StoreClient(client), new AbortController()];
  const [running, failed] = [1, 2].map(() => store.watch({ signal: stop.signal }));
  await running.next();
  await vi.advanceTimersByTimeAsync(1);
  if (how === 'abort') stop.abort();
  else store.close();
  expect([await running.next(), await failed.next()]).toEqual([{ done: true }, { done: true }]);
});

const upTo = (last) => Array.from({ length: last }, (_, index) => index + 1);

test.for([
  [0, false, [0]],
  [1, true, upTo(1_000)],
  [1, false, upTo(1_001)],
  [1, true, [...upTo(1_000), 1, 1_001]],
])(
  'a rollback invalidates the latest 1,000 revisions that were returned: %d, %s',
  async ([since, isInvalid, seen]) => {
    const { client } = scriptedStore([...seen.map(status), status(9), changed(9, 9)]);
    const store = new StoreClient(client);
    for (const revision of seen) expect(await store.revision()).toBe(revision);
    client.rollbacks.count++;
    const result = await store.watch({ since }).next().catch(String);
    expect(/earlier data/.test(result)).toBe(isInvalid);
  },
);

test('a watch cannot be resumed across a rollback', async () => {
  const { client } = scriptedStore([status(5), changed(6, 6), status(9), changed(9, 9)]);
  const store = new StoreClient(client);
  for await (const _ of store.watch()) break;
  client.rollbacks.count++;
  await expect(store.watch({ since: 6 }).next()).rejects.toThrow('earlier data');
});

const EXISTS = { type: 'number', number: 1n };

test.for([
  [[{ type: 'batched', holds: false, replies: [] }], 'changed'],
  [[{ type: 'batched', holds: true, replies: [status(7)] }, EXISTS], 'length poll:7'],
  [[SILENT, { type: 'notFound' }], 'length changed'],
  [[SILENT, DENIED], 'length denied'],
])('the wait for one key confirms each empty poll with a read: %#', async ([script, expected]) => {
  const { client, sent } = scriptedStore(script);
  new Watches(new StoreRequests(client)).untilChanged('k', 5).then(
    () => sent.push('changed'),
    ({ failure }) => sent.push(failure),
  );
  await vi.advanceTimersByTimeAsync(1_000);
  expect(sent.join(' ')).toBe(`poll:5 ${expected}`);
});

test('a watch follows a stream without further requests', async () => {
  const { client, sent } = scriptedStore([status(5), changed(6, 6)]);
  const from = async (revision) => ({
    message: encodeReply(changed(revision, revision)),
    next: revision < 8 ? from(revision + 1) : undefined,
  });
  const changes = new StoreClient({ ...client, stream: () => from(7) }).watch();
  for (const revision of [6, 7, 8]) expect((await changes.next()).value.revision).toBe(revision);
  expect(sent).toEqual(['status', 'poll:5']);
});

test('a rollback before its first revision does not fail a watch', async () => {
  const { client } = scriptedStore([status(5), changed(6, 6)]);
  const changes = new StoreClient(client).watch();
  client.rollbacks.count++;
  expect((await changes.next()).value.revision).toBe(6);
});

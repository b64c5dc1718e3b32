import { expect, test } from 'vitest';
import { encodeReply, encodeRequest } from '../../../spec/apps/storeMessages.ts';
import { StoreCalls } from './store.ts';

const key = 'k';
const TTL = 100;
const CITE = {
  start: ({ invoked }) => `${invoked}`,
  end: ({ completed }) => `${completed}`,
  time: String,
};

const call = (client, invoked, request, reply, completed = invoked + 2) => ({
  client,
  invoked,
  completed: reply && completed,
  request: encodeRequest(request),
  reply: reply && encodeReply(reply),
});
const status = (revision) => ({ type: 'status', revision, keys: 0, expiring: 0 });
const transaction = (condition, ...operations) => ({
  type: 'transaction',
  conditions: [condition],
  operations,
  otherwise: [],
});
const committed = (...types) => ({
  type: 'committed',
  holds: true,
  replies: types.map((type) => ({ type })),
});
const batch = (...requests) => ({ type: 'batch', watched: [], requests });
const batched = (...replies) => ({ type: 'batched', holds: true, replies });

const EXPIRE = { type: 'expire', key, ttl: TTL };
const DELETE = { type: 'delete', key };
const ifHeld = (value, operation) => transaction({ type: 'is', key, value }, operation);

const acquire = (client, at, token) => [
  call(client, at, { type: 'as', user: 'lock k', request: { type: 'status' } }, status(token)),
  call(
    client,
    at,
    batch(
      transaction({ type: 'missing', key }, { type: 'set', key, value: client }, EXPIRE),
      ifHeld(client, EXPIRE),
      { type: 'status' },
    ),
    batched(committed('stored', 'stored'), committed('stored'), status(token)),
  ),
];
const renew = (at, isAnswered) =>
  call(
    'ann',
    at,
    batch(ifHeld('ann', EXPIRE), { type: 'status' }),
    isAnswered ? batched(committed('stored'), status(1)) : undefined,
  );
const isHeld = (client, at, since) =>
  call(client, at, { ...batch(), watched: [{ type: 'unchanged', key, since }] }, batched());
const see = (client, at, since, revision, type = 'deleted') =>
  call(
    client,
    at,
    { type: 'changes', prefix: '', since },
    { type: 'changed', revision, changes: [{ type, key, revision }] },
  );

const diagnosisOf = (...calls) => new StoreCalls(1).diagnose(calls, calls.at(-1), CITE, calls);
const textOf = (...calls) => diagnosisOf(...calls).lines.join('\n');

/** Ann gets the lock and, after `between`, Bob does. Then Ann relies on it. */
const twoHolders = (between, bobAt) => [
  ...acquire('ann', 0, 1),
  ...between,
  ...acquire('bob', bobAt, 3),
  isHeld('ann', 300, 1),
];

test('a key that expired is shown with its last renewal', () => {
  expect(diagnosisOf(...twoHolders([renew(25, true), renew(50, false)], 200))).toEqual({
    lines: [
      'How ann lost the lock "k":',
      '  acquired  with token 1 at 2',
      '  renewed   last by the request of 25, answered at 27',
      '            the request of 50 got no reply',
      '  valid     until 125 at least, with a time to live of 100 ms',
      '  lost      the key expired; no call deleted it',
      '  evidence  at 202, bob got the lock with token 3',
    ],
    period: { client: 'ann', from: 25, until: 202 },
  });
});

const deletion = (at, reply) => call('eve', at, DELETE, reply && { type: reply });
const release = (value) => call(value, 10, ifHeld(value, DELETE), committed('deleted'));

test.for([
  [[], 50, /vanished before its time; no call deleted it/],
  [[release('ann')], 50, /lost +ann released it with the call at 10/],
  [[release('eve')], 50, /vanished before its time; no call/],
  [[deletion(10, 'deleted')], 50, /lost +eve deleted the key with the call at 10/],
  [[deletion(10, 'notDeleted')], 50, /vanished before its time; no call/],
  [[deletion(10)], 50, /unless one of these calls took it:\n +eve .* 10, which got no reply/],
  [[deletion(150, 'deleted')], 200, /the key expired, unless one of these calls took it/],
  [[see('eve', 40, 1, 2, 'expired')], 200, /vanished before[\s\S]*at 42, eve saw the key expired/],
])('distinguishes the ways to lose a key: %#', ([between, bobAt, expected]) => {
  expect(textOf(...twoHolders(between, bobAt))).toMatch(expected);
});

test('a token that does not grow is named, with the release before it', () => {
  expect(
    textOf(...acquire('ann', 0, 1), release('ann'), ...acquire('bob', 50, 1), isHeld('bob', 60, 1)),
  ).toMatch(/How ann lost[\s\S]*released it[\s\S]*token 1, which is not higher/);
});

test('no loss is claimed without evidence that the key was lost', () => {
  expect(diagnosisOf(...acquire('ann', 0, 1), isHeld('ann', 300, 1))).toEqual({
    lines: [],
    period: { client: 'ann', from: 2, until: 302 },
  });
});

test('the change that a watcher skipped is named', () => {
  expect(diagnosisOf(see('ann', 10, 1, 2), see('bob', 50, 1, 3))).toEqual({
    lines: [
      'The watch of "" by bob, after revision 1:',
      '  got       revision 3 ("k" deleted), at 52',
      '  missed    revision 2 ("k" deleted), which ann got at 12',
    ],
    period: { client: 'bob', from: 12, until: 52 },
  });
});

test('an acknowledged write that a watcher never got is named', () => {
  const write = call('ann', 10, { type: 'set', key, value: 'v' }, { type: 'stored' });
  expect(textOf(write, see('bob', 50, 1, 3))).toMatch(
    /missed +the set of "k" by ann, acknowledged at 12/,
  );
});

import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { requestMessage } from '../rsl/client/messages.ts';
import { DeadlineHold } from './deadlineHold.ts';
import { encodeRequest } from './machine/storeMessages.ts';
import { StoreTime } from './machine/storeTime.ts';

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

const NEXT = 5;
const newMessage = (request = { type: 'get', key: 'k' }) => requestMessage(encodeRequest(request));

function server({ leads = true, hasCaughtUp = true, isConnected = true, hasExecuted = true } = {}) {
  const time = new StoreTime();
  const replica = {
    leads,
    executor: { operationsComplete: NEXT - 1, app: { time }, replyCache: new Map() },
    proposer: { votes: new Map(), highestVoted: NEXT, maxTruncationPoint: 0 },
    acceptor: { votes: new Map(), hasVotedFrom: () => true },
    election: { waiting: { countOf: () => 0 } },
  };
  const executeNoOps = () =>
    replica.executor.replyCache.set('self', { seqno: requests.nextSeqno - 1 });
  const send = vi.fn(() => {
    requests.nextSeqno++;
    if (isConnected) executeNoOps();
  });
  const requests = { endPoint: 'self', nextSeqno: 0, isBusy: false, send };
  const readiness = { hasCaughtUp: vi.fn(() => hasCaughtUp) };
  const hold = new DeadlineHold(requests, readiness, () => replica);
  hold.check();
  if (hasExecuted) replica.executor.operationsComplete++;
  hold.check();
  /** Returns a function that checks whether the host has received the message. */
  const receive = (src = 'client', bytes = newMessage()) => {
    let isReceived = !hold.mustWait({ src, bytes });
    if (!isReceived) hold.enqueue(src, () => (isReceived = true));
    return () => {
      hold.check();
      hold.check();
      return isReceived;
    };
  };
  return { time, replica, requests, readiness, hold, receive, executeNoOps };
}

const transactionOf = (parts) => ({
  type: 'transaction',
  conditions: [],
  operations: [],
  otherwise: [],
  ...parts,
});

test.for([true, false])('a request waits for its own overdue keys; at a leader: %s', (leads) => {
  const { time, hold, receive } = server({ leads });
  for (const key of 'abcd') time.deadlines.set(key, Date.now());
  const transaction = transactionOf({
    conditions: [{ type: 'exists', key: 'a' }],
    otherwise: [{ type: 'get', key: 'b' }],
  });
  const watched = [{ type: 'unchanged', key: 'c', since: 0 }];
  const batch = { type: 'batch', watched, requests: [transaction] };
  expect(receive('client', newMessage(batch))()).toBe(true);
  vi.advanceTimersByTime(100);
  expect([receive('other')(), receive('self', newMessage(batch))()]).toEqual([true, true]);
  for (const key of 'abc') {
    for (const other of 'abc')
      time.deadlines.set(other, other === key ? Date.now() - 1 : undefined);
    vi.advanceTimersByTime(100);
    const isReceived = receive('client', newMessage(batch));
    expect([isReceived(), hold.isWaitingForTick]).toEqual([false, true]);
    time.deadlines.set(key, undefined);
    expect([isReceived(), hold.isWaitingForTick]).toEqual([true, false]);
  }
});

test.for([true, false])('a server has awaited keys expired first; as a leader: %s', (leads) => {
  const { time, hold, requests, receive } = server({ leads });
  for (const key of 'ak') time.deadlines.set(key, Date.now() - 1);
  time.wall = Date.now();
  expect(receive()()).toBe(false);
  if (leads) hold.expireAwaitedKeys();
  expect(requests.send.mock.calls).toEqual([[{ type: 'expireOverdue', keys: ['k'] }]]);
});

test('a count waits for one tick, however many keys are overdue', () => {
  const { time, receive } = server();
  time.deadlines.set('k', Date.now() - 1);
  const isReceived = receive('client', newMessage({ type: 'status' }));
  expect(isReceived()).toBe(false);
  time.wall = Date.now();
  expect(isReceived()).toBe(true);
});

test('deadlines that pass after the arrival of a pipeline do not delay it', () => {
  const { time, hold, receive } = server();
  time.deadlines.set('early', Date.now() - 1);
  time.deadlines.set('late', Date.now() + 1);
  const operations = ['early', 'late'].map((key) => ({ type: 'get', key }));
  const [later, ...messages] = [1, 2, 3].map(() => newMessage(transactionOf({ operations })));
  hold.noteArrival(messages);
  const isReceived = receive('client', messages[0]);
  vi.advanceTimersByTime(10);
  time.deadlines.set('early', undefined);
  expect([isReceived(), receive('client', messages[1])(), receive('client', later)()]).toEqual([
    true,
    true,
    false,
  ]);
});

test('a request passes once the wall clock is set back before the deadline', () => {
  const { time, receive } = server();
  time.deadlines.set('k', Date.now() - 1);
  const isReceived = receive();
  vi.setSystemTime(Date.now() - 1);
  expect(isReceived()).toBe(true);
});

function votesFor(deadline, operation = NEXT) {
  const otherwise = [{ type: 'expireAt', key: 'k', ttl: 1, deadline }];
  const transaction = transactionOf({ otherwise });
  const part = encodeRequest({ type: 'batch', watched: [], requests: [transaction] });
  const each = { type: 'each', readOnly: false, maxReplyBytes: 0, requests: [part] };
  const requests = [Buffer.of(), encodeRequest({ type: 'as', user: 'ann', request: each })];
  return new Map([[operation, { batch: { requests: requests.map((request) => ({ request })) } }]]);
}

test.for([
  ['a follower', 'acceptor', -1, NEXT, false],
  ['a follower', 'acceptor', 0, NEXT, true],
  ['a follower', 'acceptor', -1, NEXT - 1, true],
  ['a leader', 'proposer', -1, NEXT, false],
  ['a leader', 'acceptor', -1, NEXT, true],
])('at %s whose %s has a vote with a deadline in %d ms, for operation %d', (row) => {
  const [who, role, inMs, operation, isReceived] = row;
  const { replica, receive } = server({ leads: who === 'a leader' });
  replica[role].votes = votesFor(Date.now() + inMs, operation);
  expect(receive()()).toBe(isReceived);
});

test.for([true, false])('a store without deadlines holds nothing; at a leader: %s', (leads) => {
  const { requests, receive } = server({ leads, hasCaughtUp: !leads });
  expect([receive()(), requests.send.mock.calls]).toEqual([true, []]);
});

test.for([
  ['has not caught up since its start', false, 0],
  ['has had deadlines', true, 1],
])('a follower that %s waits for a no-op that it has sent later', ([, hasCaughtUp, wall]) => {
  const follower = server({ leads: false, hasCaughtUp, isConnected: false });
  const { time, replica, requests, receive, executeNoOps } = follower;
  time.wall = wall;
  const first = receive('first');
  expect(first()).toBe(false);
  const second = receive('second');
  replica.election.waiting.countOf = () => 1;
  vi.advanceTimersByTime(100);
  expect([second(), requests.nextSeqno]).toEqual([false, 1]);
  executeNoOps();
  replica.election.waiting.countOf = () => 0;
  expect([first(), second(), requests.nextSeqno]).toEqual([true, false, 2]);
  replica.leads = true;
  expect(second()).toBe(true);
});

test('a leader that needs a snapshot holds requests', () => {
  const { replica, receive } = server();
  replica.proposer.maxTruncationPoint = NEXT + 1;
  expect(receive()()).toBe(false);
});

test('a follower with a fast clock goes by the clock in the ticks, after two of them', () => {
  const SKEW_MS = 600_000;
  const { time, replica, receive } = server({ leads: false });
  time.deadlines.set('k', Date.now() - SKEW_MS + 3_000);
  const isReceived = receive();
  const results = [1, 2].map(() => {
    vi.advanceTimersByTime(1_000);
    time.wall = Date.now() - SKEW_MS;
    return isReceived();
  });
  vi.advanceTimersByTime(100);
  expect([...results, receive()()]).toEqual([false, true, true]);
  replica.leads = true;
  expect(receive()()).toBe(false);
  replica.leads = false;
  vi.advanceTimersByTime(901);
  expect(receive()()).toBe(false);
});

test.for([
  ['lags', false, 3_000],
  ['sees that keys are overdue for the leader', true, -1],
])('old ticks release no request at a follower that %s', ([, hasCaughtUp, inMs]) => {
  const { time, receive } = server({ leads: false, hasCaughtUp });
  time.deadlines.set('k', Date.now() - 600_000 + inMs);
  const isReceived = receive();
  for (const _ of [1, 2]) {
    vi.advanceTimersByTime(1_000);
    time.wall = Date.now() - 600_000;
    expect(isReceived()).toBe(false);
  }
});

test('a follower that has executed nothing since its start does not trust its readiness', () => {
  const { receive } = server({ leads: false, isConnected: false, hasExecuted: false });
  expect(receive()()).toBe(false);
});

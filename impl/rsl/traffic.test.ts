import { expect, test } from 'vitest';
import { RunningReplicas } from '../../harness/dev/testing/rsl/runningReplicas.ts';
import { CounterService } from '../apps/counter.ts';
import { batchOf } from './batch.ts';
import { marshal } from './messages.ts';
import { DEFAULT } from './parameters.ts';
import { identityOf, priorityOf, seqnoOf } from './traffic.ts';

const ballot = { seqno: 1, proposer: 0 };
const request = { client: 'ab01', seqno: 7, request: new Uint8Array(9) };
const proposal = { type: '2a', ballot, operation: 3, batch: batchOf([request]) };
const decision = (operation) => ({ ballot, operation, batch: proposal.batch });
const identity = (message) => identityOf(marshal(message));

test('a retransmission has the identity of its original', () => {
  expect(identity({ ...proposal, chosen: 2 })).toBe(identity(proposal));
  expect(identity({ type: 'decisions', decisions: [decision(3), decision(4)] })).toBe(
    identity({ type: 'decisions', decisions: [decision(3)] }),
  );
});

test('other messages have other identities', () => {
  const identities = [
    proposal,
    { ...proposal, type: '2b' },
    { ...proposal, operation: 4 },
    { ...proposal, ballot: { seqno: 1, proposer: 1 } },
    { type: '1b', ballot, logTruncationPoint: 0, votes: [] },
    { type: 'decisions', decisions: [decision(3)] },
    { type: 'decisions', decisions: [decision(4)] },
    { type: 'passedRequest', request },
    { type: 'passedRequest', request: { ...request, seqno: 8 } },
    { type: 'passedRequest', request: { ...request, client: 'ab02' } },
  ].map(identity);
  expect(new Set(identities).size).toBe(identities.length);
  expect(identities).not.toContain(undefined);
});

test('what a follower needs in order is not urgent', () => {
  const chosen = { type: 'chosen', ballot, operation: 3 };
  const messages = [
    proposal,
    chosen,
    { type: 'passedRequest', request },
    { ...chosen, type: 'accepted' },
  ];
  expect(messages.map((message) => priorityOf(marshal(message)))).toEqual([
    'ordered',
    'ordered',
    'ordered',
    'urgent',
  ]);
});

test('only a request has a sequence number', () => {
  expect([{ type: 'request', ...request }, proposal].map((each) => seqnoOf(marshal(each)))).toEqual(
    [7, undefined],
  );
});

test.for([Uint8Array.of(1), 100])(
  'a snapshot with the cached reply %s is sent once, in the background',
  (reply) => {
    const message = marshal({
      type: 'appStateSupply',
      ballot: { seqno: 1, proposer: 0 },
      operation: 1,
      app: Uint8Array.of(),
      replyCache: [['ab', { seqno: 1, reply }]],
    });
    expect([priorityOf(message), identityOf(message)]).toEqual(['background', 'snapshot']);
  },
);

/** A leader without a quorum, whose requests stay pending. Its service estimates a reply as long as the request. */
function isolatedLeader() {
  const cluster = new RunningReplicas(3, DEFAULT, CounterService);
  const [leader] = cluster.hosts;
  cluster.settle();
  cluster.isLost = ({ dst }) => dst !== 'a0';
  Object.assign(leader.executor.app, { estimateReply: ({ length }) => length, reads: () => true });
  const submit = (client, msg) => {
    cluster.send(client, 'a0', msg);
    cluster.settle();
  };
  return { leader, traffic: leader.traffic, submit };
}

const write = { type: 'request', seqno: 0, request: new Uint8Array(9) };
const read = { type: 'request', seqno: 0, request: new Uint8Array(4), isRead: true };

test('the retry of a pending request does not go on to the other members', () => {
  const { traffic, submit } = isolatedLeader();
  const packet = { src: '01', bytes: marshal(write) };
  expect(traffic.destinations(packet)).toEqual(['b0', 'c0']);
  submit('01', write);
  expect(traffic.destinations(packet)).toEqual([]);
});

test.for([
  ['a write', marshal(write), 9],
  ['a read', marshal(read), 4],
  ['a malformed request', marshal(write).subarray(0, -1), 0],
  ['a proposal', marshal(proposal), 0],
])('the reply to %s is estimated', ([, bytes, expected]) => {
  expect(isolatedLeader().traffic.estimateReply(bytes)).toBe(expected);
});

test('a replica owes the replies to its pending writes and reads', () => {
  const { traffic, submit } = isolatedLeader();
  submit('01', write);
  submit('02', read);
  expect(traffic.owedReplyBytes).toBe(9 + 4);
});

test.for([
  { isBlocking: true, client: 'pending', isDelayed: false, waits: true },
  { isBlocking: true, client: 'idle', isDelayed: true, waits: true },
  { isBlocking: true, client: 'idle', isDelayed: false, waits: false },
  { isBlocking: false, client: 'pending', isDelayed: true, waits: false },
])(
  'a client waits for data in transit only if that blocks its request: %j',
  ({ isBlocking, client, isDelayed, waits }) => {
    const { leader, traffic, submit } = isolatedLeader();
    const clients = { pending: '01', idle: '02' };
    submit(clients.pending, write);
    leader.transfers.isBlocking = isBlocking;
    expect(traffic.isWaitingForData(clients[client], isDelayed)).toBe(waits);
  },
);

test('a snapshot is deserialised before it is received, and other messages need no preparation', () => {
  const { leader, traffic, submit } = isolatedLeader();
  const app = new Uint8Array(8);
  const bytes = marshal({ type: 'appStateSupply', ballot, operation: 5, app, replyCache: [] });
  Array.from(traffic.prepare({ src: 'b0', bytes }));
  const prepared = leader.preparedStates.get(bytes);
  submit('b0', bytes);
  expect(leader.executor.app).toBe(prepared);
  expect(traffic.prepare({ src: 'b0', bytes: marshal(proposal) })).toBeUndefined();
});

test('the network may drop stale messages of a replica', () => {
  expect(isolatedLeader().traffic.prefersLossToDelay).toBe(true);
});

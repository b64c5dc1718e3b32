import { expect, test } from 'vitest';
import { batchOf } from './batch.ts';
import { marshal } from './messages.ts';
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

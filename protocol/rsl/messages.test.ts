import { expect, test } from 'vitest';
import { ballot, promise1b, request, votesOf } from '../../harness/dev/testing/rsl/rslReplicas.ts';
import { describe as inWords, type Message } from './messages.ts';

const BATCH = [request('x', 1), request('y', 7)];

const DESCRIPTIONS: readonly (readonly [string, Message])[] = [
  ['request(#4)', { type: 'request', seqno: 4, request: '' }],
  ['reply(#4)', { type: 'reply', seqno: 4, reply: '' }],
  ['1a(ballot 2.1)', { type: '1a', ballot: ballot(2, 1) }],
  ['1b(ballot 2.1, votes {} from operation 3)', promise1b(ballot(2, 1), 3)],
  [
    '1b(ballot 2.1, votes {operation 4: [x#1] in ballot 1.0, operation 5: [y#1] in ballot 2.0} from operation 3)',
    promise1b(ballot(2, 1), 3, votesOf([4, 1, 'x'], [5, 2, 'y'])),
  ],
  [
    '2a(ballot 2.1, operation 3: [])',
    { type: '2a', ballot: ballot(2, 1), operation: 3, batch: [] },
  ],
  [
    '2a(ballot 2.1, operation 3: [], chosen before 2)',
    { type: '2a', ballot: ballot(2, 1), operation: 3, batch: [], chosen: 2 },
  ],
  ['accepted(ballot 2.1, operation 3)', { type: 'accepted', ballot: ballot(2, 1), operation: 3 }],
  [
    'chosen(ballot 2.1, before operation 3)',
    { type: 'chosen', ballot: ballot(2, 1), operation: 3 },
  ],
  [
    '2b(ballot 2.1, operation 3: [x#1 y#7])',
    { type: '2b', ballot: ballot(2, 1), operation: 3, batch: BATCH },
  ],
  [
    'heartbeat(view 2.1 checkpoint 3)',
    { type: 'heartbeat', view: ballot(2, 1), suspicious: false, checkpoint: 3 },
  ],
  [
    'heartbeat(view 2.1 suspicious checkpoint 3)',
    { type: 'heartbeat', view: ballot(2, 1), suspicious: true, checkpoint: 3 },
  ],
  [
    'startingPhase2(ballot 2.1, from operation 3)',
    { type: 'startingPhase2', ballot: ballot(2, 1), logTruncationPoint: 3 },
  ],
  [
    'appStateRequest(ballot 2.1, operation 3)',
    { type: 'appStateRequest', ballot: ballot(2, 1), operation: 3 },
  ],
  [
    'appStateSupply(ballot 2.1, operation 3)',
    { type: 'appStateSupply', ballot: ballot(2, 1), operation: 3, app: 0n, replyCache: [] },
  ],
  ['voteRequest(operation 3)', { type: 'voteRequest', operation: 3 }],
  ['invalid', { type: 'invalid' }],
];

test.each(DESCRIPTIONS)('describes a message as %s', (description, msg) => {
  expect(inWords(msg)).toBe(description);
});

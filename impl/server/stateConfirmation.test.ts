import { syncBuiltinESMExports } from 'node:module';
import timers from 'node:timers/promises';
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { marshal, parse } from '../framework/marshal.ts';
import { COMPARISON_MESSAGE } from './comparisonMessages.ts';
import { StateConfirmation } from './stateConfirmation.ts';

beforeEach(() => {
  vi.useFakeTimers({ toFake: ['setTimeout', 'performance'] });
  vi.spyOn(timers, 'setTimeout').mockImplementation(
    (ms) => new Promise((resolve) => setTimeout(resolve, ms)),
  );
  syncBuiltinESMExports();
});

afterEach(() => {
  vi.restoreAllMocks();
  vi.useRealTimers();
  syncBuiltinESMExports();
});

/** The next operation that the replica executes. */
const NEXT = 10;

/** The replica `a` of `a`, `b` and `c`. It has executed all operations that it has voted for. */
function replicaA({ quorum = 2, ...acceptor } = {}) {
  const replica = {
    constants: { index: 0 },
    acceptor: { highestVoted: NEXT - 1, logTruncationPoint: 0, ...acceptor },
    executor: { operationsComplete: NEXT },
    membership: {
      indices: new Map(['a', 'b', 'c'].map((server, index) => [server, index])),
      isQuorum: vi.fn((_, indices) => indices.size >= quorum),
    },
  };
  const sent = [];
  const network = {
    onLogEndMessage() {},
    sendComparison: (bytes) => sent.push(parse(COMPARISON_MESSAGE, bytes)),
  };
  const receive = (server, message) =>
    network.onLogEndMessage(server, marshal(COMPARISON_MESSAGE, message));
  const respond = (server, operation, { round } = sent.at(-1)) =>
    receive(server, { type: 'logEnd', round, operation });
  const confirmation = new StateConfirmation(replica, network);
  return { confirmation, replica, network, sent, receive, respond };
}

function started(options) {
  const server = replicaA(options);
  server.confirmation.start();
  return server;
}

async function outcome(result, withinMs = 60_000) {
  await vi.advanceTimersByTimeAsync(withinMs);
  return Promise.race([result, 'pending']);
}

test.for([
  ['a log that ends at the next operation', { b: NEXT }, true],
  ['a shorter log', { b: NEXT - 3 }, true],
  ['a quorum, although another log is longer', { b: NEXT + 1, c: NEXT }, true],
  ['votes for the next operation', { b: NEXT + 1, c: NEXT + 1 }, false],
  ['a server that is no member', { d: NEXT }, false],
  ['no response', {}, false],
])('a quorum must not have voted for the next operation: %s', async ([, logEnds, isConfirmed]) => {
  const { confirmation, respond } = started();
  const result = confirmation.confirm();
  for (const [server, logEnd] of Object.entries(logEnds)) respond(server, logEnd);
  expect(await outcome(result)).toBe(isConfirmed);
});

test("the replica's own vote for the next operation keeps it out of the quorum", async () => {
  const { confirmation, respond } = started({ highestVoted: NEXT });
  const result = confirmation.confirm();
  respond('b', NEXT);
  expect(await outcome(result, 1000)).toBe('pending');
  respond('c', NEXT);
  expect(await outcome(result, 1000)).toBe(true);
});

test('a replica under load is confirmed when it reaches the first log ends of the round', async () => {
  const { confirmation, replica, respond } = started();
  const result = confirmation.confirm();
  respond('b', NEXT + 1);
  expect(await outcome(result, 1000)).toBe('pending');
  respond('b', NEXT + 5);
  replica.acceptor.highestVoted = NEXT + 4;
  replica.executor.operationsComplete = NEXT + 1;
  expect(await outcome(result, 1000)).toBe(true);
  expect(replica.membership.isQuorum).toHaveBeenLastCalledWith(NEXT + 1, new Set([0, 1]));
});

test('a lost request is repeated, and a late response to it counts', async () => {
  const { confirmation, sent, respond } = started();
  const result = confirmation.confirm();
  await vi.advanceTimersByTimeAsync(1000);
  expect(sent[0].type).toBe('requestLogEnd');
  expect(sent[1]).toEqual(sent[0]);
  respond('b', NEXT, sent[0]);
  expect(await outcome(result, 1000)).toBe(true);
});

test('responses to an earlier round do not count, even if they arrive again', async () => {
  const { confirmation, sent, respond } = started();
  const first = confirmation.confirm();
  respond('b', NEXT);
  expect(await outcome(first)).toBe(true);
  const second = confirmation.confirm();
  respond('b', NEXT, sent[0]);
  expect(await outcome(second)).toBe(false);
});

test.for([
  ['after its highest vote', { highestVoted: 14, logTruncationPoint: 5 }, 15],
  ['at its truncation point, if that is later', { highestVoted: 14, logTruncationPoint: 20 }, 20],
])('a replica responds that its log ends %s', ([, acceptor, operation]) => {
  const { sent, receive } = started(acceptor);
  receive('b', { type: 'requestLogEnd', round: 7 });
  expect(sent).toEqual([{ type: 'logEnd', round: 7, operation }]);
});

test('malformed bytes and other messages are ignored', async () => {
  const { confirmation, network, sent, receive } = started();
  const result = confirmation.confirm();
  network.onLogEndMessage('b', Uint8Array.of(255));
  receive('b', { type: 'compareStates', operation: NEXT });
  expect(sent).toHaveLength(1);
  expect(await outcome(result)).toBe(false);
});

test('a server that awaits admission neither responds nor confirms', async () => {
  const { confirmation, sent, receive } = replicaA({ quorum: 1 });
  const result = confirmation.confirm();
  receive('b', { type: 'requestLogEnd', round: 7 });
  expect(await outcome(result, 1000)).toBe('pending');
  expect(sent).toEqual([]);
  confirmation.start();
  expect(await outcome(result, 1000)).toBe(true);
});

test('close fails a pending confirmation, and stops all messages', async () => {
  const { confirmation, sent, receive } = started();
  const result = confirmation.confirm();
  confirmation.close();
  receive('b', { type: 'requestLogEnd', round: 7 });
  expect(await outcome(result, 1000)).toBe(false);
  expect(sent).toHaveLength(1);
});

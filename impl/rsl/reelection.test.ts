import { describe, expect, test } from 'vitest';
import { CounterService } from '../apps/counter.ts';
import type { Io } from '../framework/io.ts';
import { batchOf } from './batch.ts';
import { type Message, marshal, parse, type Vote } from './messages.ts';
import { COMPATIBLE } from './parameters.ts';
import { Replica } from './replica.ts';

const REPLICAS = ['a0', 'b0', 'c0'] as const;
const FIRST_BALLOT = { seqno: 1, proposer: 0 };
const NEXT_BALLOT = { seqno: 2, proposer: 0 };

const requestFrom = (client: string) => ({ client, seqno: 1, request: new Uint8Array(8) });
const OLD_VOTE: Vote = { ballot: { seqno: 0, proposer: 2 }, batch: batchOf([requestFrom('01')]) };

/** The first of three replicas. The test supplies its input and records its proposals. */
function isolatedReplica() {
  const replica = new Replica('a0', REPLICAS, COMPATIBLE, CounterService);
  const proposed: (Message & { type: '2a' })[] = [];
  const step = (packet?: { readonly src: string; readonly msg: Message }, now = 0): string => {
    const io: Io = {
      receive: () => packet && { src: packet.src, bytes: marshal(packet.msg) },
      readClock: () => now,
      send: (dst, bytes) => {
        const msg = parse(bytes, true);
        if (dst === 'b0' && msg?.type === '2a') proposed.push(msg);
      },
    };
    return replica.step(io, packet === undefined ? 'deadline' : 'packet');
  };
  return { replica, proposed, step };
}

const promise = (
  ballot: typeof FIRST_BALLOT,
  from: number,
  votes: readonly [number, Vote][],
): Message => ({
  type: '1b',
  ballot,
  logTruncationPoint: from,
  votes,
});

/** Moves the replica three views ahead, to the next view that it leads. */
const NEXT_VIEW_HEARTBEAT: Message = {
  type: 'heartbeat',
  view: NEXT_BALLOT,
  suspicious: false,
  checkpoint: 0,
};

const voteMessage = (operation: number, vote: Vote): Message => ({
  type: '2b',
  ballot: vote.ballot,
  operation,
  batch: vote.batch,
});

describe('a re-elected leader', () => {
  test('uses only the promises for its new ballot', () => {
    const { replica, proposed, step } = isolatedReplica();
    expect(step()).toBe('startPhase1');
    expect(step({ src: 'c0', msg: promise(FIRST_BALLOT, 0, [[0, OLD_VOTE]]) })).toBe(
      'collectPromise',
    );
    step({ src: 'b0', msg: NEXT_VIEW_HEARTBEAT });
    expect(step()).toBe('startPhase1');
    step({ src: 'a0', msg: promise(NEXT_BALLOT, 0, []) });
    step({ src: 'b0', msg: promise(NEXT_BALLOT, 0, []) });
    expect(step()).toBe('startPhase2');
    expect(replica.nextDeadline()).toBeGreaterThan(Number.NEGATIVE_INFINITY);
    step({ src: '02', msg: { type: 'request', seqno: 1, request: new Uint8Array(8) } });
    expect(step()).toBe('startBatchTimer');
    expect(step(undefined, COMPATIBLE.maxBatchDelay)).toBe('proposeBatch');
    expect(proposed.map(({ batch }) => batch.requests.map(({ client }) => client))).toEqual([
      ['02'],
    ]);
  });

  test('fills a gap in the new promises, even if an old promise had a vote there', () => {
    const { proposed, step } = isolatedReplica();
    step();
    expect(step({ src: 'c0', msg: promise(FIRST_BALLOT, 0, [[0, OLD_VOTE]]) })).toBe(
      'collectPromise',
    );
    step({ src: 'b0', msg: NEXT_VIEW_HEARTBEAT });
    step();
    for (const src of ['a0', 'b0']) step({ src, msg: promise(NEXT_BALLOT, 0, [[1, OLD_VOTE]]) });
    expect([step(), step(), step()]).toEqual(['startPhase2', 'fillGap', 'proposeVoted']);
    expect(proposed.map(({ batch }) => batch.requests.length)).toEqual([0, 1]);
  });

  test('resets its batch timer after filling a gap', () => {
    const { replica, proposed, step } = isolatedReplica();
    step();
    for (const src of ['a0', 'b0']) step({ src, msg: promise(FIRST_BALLOT, 0, []) });
    step();
    step({ src: '01', msg: { type: 'request', seqno: 1, request: new Uint8Array(8) } });
    expect(step()).toBe('startBatchTimer');
    // The request is chosen under another leader.
    for (const src of ['b0', 'c0'])
      expect(step({ src, msg: voteMessage(0, OLD_VOTE) })).toBe('learn');
    expect([step(), step()]).toEqual(['decide', 'execute']);
    step({ src: 'b0', msg: NEXT_VIEW_HEARTBEAT });
    expect(step()).toBe('startPhase1');
    for (const src of ['b0', 'c0']) step({ src, msg: promise(NEXT_BALLOT, 1, [[2, OLD_VOTE]]) });
    expect(step()).toBe('startPhase2');
    expect(replica.proposer.batchDeadline).toBe(COMPATIBLE.maxBatchDelay);
    expect([step(), step()]).toEqual(['fillGap', 'proposeVoted']);
    expect(proposed.map(({ operation, batch }) => [operation, batch.requests.length])).toEqual([
      [1, 0],
      [2, 1],
    ]);
    expect(replica.proposer.batchDeadline).toBeUndefined();
  });
});

describe('a new leader', () => {
  const OLDER_VOTE: Vote = {
    ballot: { seqno: 0, proposer: 1 },
    batch: batchOf([requestFrom('02')]),
  };

  test.each([
    [OLD_VOTE, OLDER_VOTE],
    [OLDER_VOTE, OLD_VOTE],
  ])(
    'proposes the vote with the highest ballot, whichever promise arrives first',
    (first, second) => {
      const { proposed, step } = isolatedReplica();
      step();
      step({ src: 'b0', msg: promise(FIRST_BALLOT, 0, [[0, first]]) });
      step({ src: 'c0', msg: promise(FIRST_BALLOT, 0, [[0, second]]) });
      expect([step(), step()]).toEqual(['startPhase2', 'proposeVoted']);
      expect(proposed.map(({ batch }) => batch.requests[0]?.client)).toEqual(['01']);
    },
  );
});

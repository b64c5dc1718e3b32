import { describe, expect, test } from 'vitest';
import {
  ballot,
  configuration,
  MEMBERS,
  member,
  PARAMETERS,
  promise1b,
  REPLICAS,
  type ReplicaOverrides,
  withPart,
} from '../../harness/testing/rslReplicas.ts';
import { guardOfTaking, take } from '../../harness/testing/singleSteps.ts';
import { u64 } from '../../spec/framework/bytes.ts';
import { truncate } from './acceptor.ts';
import { objections } from './configuration.ts';
import {
  ACCEPTED,
  changeMembers,
  IMPOSSIBLE,
  isHeard,
  type Order,
  orderIn,
  toMembers,
  writeOrder,
} from './membership.ts';
import { fillGap, startPhase1, startPhase2 } from './proposer.ts';
import type { Replica } from './replica.ts';
import { askForState, noteProgress } from './retry.ts';
import { constantsOf } from './rsl.ts';

const ALL = [...REPLICAS, 'd', 'e'];
const HEARTBEAT = {
  type: 'heartbeat',
  view: ballot(1, 0),
  suspicious: false,
  checkpoint: 0,
} as const;

/** The window has 4 operations. d learns from 2 on, and takes the place of a from 8 on. */
const LEARNING = configuration(1, 2, [0, 1, 2], [3]);
const REPLACED = configuration(2, 8, [1, 2, 3]);
const at = (operationsComplete: number, parts: ReplicaOverrides = {}, me = 'b'): Replica =>
  member([LEARNING, REPLACED], { ...parts, executor: { operationsComplete } }, me);

describe('a service whose members may change', () => {
  test.each([
    [{ founders: 0, administrators: [] }, {}, 'a service begins with 1 to 3 replicas, not 0'],
    [{ founders: 4, administrators: [] }, {}, 'a service begins with 1 to 3 replicas, not 4'],
    [MEMBERS, { compatible: true }, 'the original cannot change its members'],
  ])('cannot be %j with %j', (members, parameters, why) => {
    expect(objections(REPLICAS, { ...PARAMETERS, ...parameters }, members)).toContain(why);
  });
});

describe('a replica speaks with members of now or soon', () => {
  const spokenTo = (r: Replica) => toMembers(r, HEARTBEAT).map(({ dst }) => dst);
  const heard = (r: Replica) => ALL.filter((id) => isHeard(r, id));

  test('one that is joining hears those that joined before, and speaks to nobody', () => {
    expect(spokenTo(member([], {}, 'd'))).toEqual([]);
    expect(heard(member([], {}, 'd'))).toEqual(['a', 'b', 'c', 'd']);
  });
});

describe('an order', () => {
  const order: Order = { after: 1, voters: [1, 2, 3], learners: [4], file: 'file' };
  const asked = (client: string, bytes: string) => ({ client, seqno: 1, request: bytes });
  const { constants } = member([]);

  test('is read as it was written', () => {
    expect(orderIn(constants, asked('admin', writeOrder(order)))).toEqual(order);
  });

  test.each([
    ['of another client', 'x', writeOrder(order)],
    ['of something else', 'admin', 'Members'],
    ['that is cut short', 'admin', writeOrder({ ...order, file: '' }).slice(0, -1)],
    ['with a list that is too long', 'admin', `Members:${u64(1)}${u64(2 ** 40)}`],
    ['with a number that cannot be exact', 'admin', `Members:${u64(2n ** 63n)}${u64(0)}${u64(0)}`],
  ])('is no request %s', (_, client, bytes) => {
    expect(orderIn(constants, asked(client, bytes))).toBeUndefined();
  });

  test('is none where replicas are fixed', () => {
    const fixed = constantsOf(REPLICAS, PARAMETERS, 'a');
    expect(orderIn(fixed, asked('admin', writeOrder(order)))).toBeUndefined();
  });
});

describe('changing the members', () => {
  const learned = member([LEARNING], { executor: { operationsComplete: 5 } });
  const order: Order = { after: 1, voters: [1, 2, 3], learners: [], file: 'new' };
  const answerTo = (changes: Partial<Order>, r = learned) =>
    changeMembers(r, { ...order, ...changes }).answer;

  test.each<[string, Partial<Order>]>([
    ['nobody votes', { voters: [] }],
    ['somebody votes twice', { voters: [1, 1] }],
    ['somebody votes and learns', { learners: [3] }],
    ['a voter has never learned', { voters: [1, 2, 4] }],
    ['a voter is to learn', { voters: [1, 2], learners: [0] }],
    ['a place is left out', { learners: [5] }],
    ['a place is nobody’s', { learners: [4, 5] }],
  ])('is impossible where %s', (_, changes) => {
    expect(answerTo(changes)).toBe(IMPOSSIBLE);
  });

  test('is impossible for somebody who was removed, or where no operation is left', () => {
    const removed = member([configuration(1, 2, [1, 2], [], 4)], {
      executor: { operationsComplete: 5 },
    });
    expect(answerTo({ voters: [1, 2], learners: [3] }, removed)).toBe(IMPOSSIBLE);
    expect(answerTo({ voters: [1, 2], learners: [4] }, removed)).toBe(ACCEPTED);
    const parameters = { ...PARAMETERS, maxInteger: 8 };
    const last = member([LEARNING], { executor: { operationsComplete: 5 } }, 'b', parameters);
    expect(answerTo({}, last)).toBe(IMPOSSIBLE);
  });
});

describe('who counts', () => {
  test.each([
    ['by the old voters before the change', [7, 6, 0, 9, 0], 6],
    ['not by a learner', [7, 0, 0, 7, 0], undefined],
    ['by the new voters after it', [9, 9, 0, 8, 0], 8],
    ['not by the old ones after it', [9, 9, 0, 0, 0], undefined],
    ['nor where it is not known who counts', [0, 20, 0, 20, 0], undefined],
  ])('for a checkpoint: %s', (_, lastCheckpointed, to) => {
    const r = at(7, { acceptor: { lastCheckpointed } });
    if (to === undefined) expect(guardOfTaking(truncate, r)).toBeDefined();
    else expect(take(truncate, r).state.acceptor.logTruncationPoint).toBe(to);
  });
});

describe('a leader', () => {
  const PHASE_1 = { phase: 1, maxBallotSent1a: ballot(2, 1) } as const;
  const having = (...ids: readonly string[]) =>
    new Map(ids.map((id) => [id, promise1b(ballot(2, 1), 6)]));
  const begins = (next: number, ...ids: readonly string[]) =>
    at(next, {
      proposer: { ...PHASE_1, received1bs: having(...ids) },
      acceptor: { logTruncationPoint: 6 },
    });

  test('needs the promises of those who count for the next operation', () => {
    expect(guardOfTaking(startPhase2, begins(7, 'a', 'b'))).toBeUndefined();
    expect(guardOfTaking(startPhase2, begins(7, 'b', 'd'))).toBeDefined();
    expect(guardOfTaking(startPhase2, begins(8, 'a', 'b'))).toBeDefined();
  });

  test('fills the log up to a change', () => {
    const proposing = (nextOperation: number, r = begins(6, 'a', 'b')) =>
      withPart(r, 'election', { view: ballot(2, 1) }) && {
        ...r,
        election: { ...r.election, view: ballot(2, 1) },
        proposer: { ...r.proposer, phase: 2 as const, nextOperation },
      };
    expect(take(fillGap, proposing(7)).sends.map(({ dst }) => dst)).toEqual(['a', 'b', 'c', 'd']);
    const after = proposing(8, begins(6, 'b', 'd'));
    expect(guardOfTaking(fillGap, after)).toEqual({ failed: 'a later operation waits' });
  });

  test('is none that is joining', () => {
    const joining = member([], { election: { view: ballot(2, 3) } }, 'd');
    expect(guardOfTaking(startPhase1, joining)).toEqual({
      failed: 'this replica knows the members',
    });
  });
});

describe('a replica that is joining', () => {
  test('asks for a state until it has one', () => {
    const parts = { acceptor: { lastCheckpointed: [1, 0, 0, 0, 0] } };
    const joining = member([], { ...parts, retry: { view: ballot(1, 0), tries: 1 } }, 'd');
    expect(guardOfTaking(noteProgress, joining, 50)).toEqual({
      failed: 'the replica is not stuck',
    });
    expect(take(askForState, joining, 50, { ask: 'c' }).sends).toHaveLength(1);
    expect(guardOfTaking(askForState, joining, 50, { ask: 'e' })).toBeDefined();
  });
});

describe('a replica that is removed', () => {
  test('waits for nothing', () => {
    const parts = {
      acceptor: { lastCheckpointed: [8, 20, 20, 20, 0] },
      retry: { view: ballot(1, 0), operation: 8 },
    };
    expect(guardOfTaking(noteProgress, at(8, parts, 'a'), 50)).toBeUndefined();
    expect(guardOfTaking(noteProgress, at(8, parts, 'b'), 50)).toBeDefined();
  });
});

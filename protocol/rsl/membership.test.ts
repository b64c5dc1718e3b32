import { describe, expect, test } from 'vitest';
import { localGuard, take } from '../../harness/dev/testing/checkers/singleSteps.ts';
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
} from '../../harness/dev/testing/rsl/rslReplicas.ts';
import { u64 } from '../../spec/framework/bytes.ts';
import { truncateLog } from './acceptor.ts';
import { configurationErrors } from './configuration.ts';
import {
  ACCEPTED,
  acceptsFrom,
  changeMembers,
  encodeCommand,
  IMPOSSIBLE,
  type MembershipCommand,
  parseCommand,
  toMembers,
} from './membership.ts';
import { fillGap, startPhase1, startPhase2 } from './proposer.ts';
import type { Replica } from './replica.ts';
import { noteProgress, requestSnapshot } from './retry.ts';
import { constantsOf } from './rsl.ts';

const ALL = [...REPLICAS, 'd', 'e'];
const HEARTBEAT = {
  type: 'heartbeat',
  view: ballot(1, 0),
  suspicious: false,
  checkpoint: 0,
} as const;

/** The window is 4 operations. d is a non-voting member from operation 2, and replaces a at operation 8. */
const WITH_LEARNER = configuration(1, 2, [0, 1, 2], [3]);
const REPLACED = configuration(2, 8, [1, 2, 3]);
const replicaAt = (operationsComplete: number, parts: ReplicaOverrides = {}, me = 'b'): Replica =>
  member([WITH_LEARNER, REPLACED], { ...parts, executor: { operationsComplete } }, me);

describe('a service whose members may change', () => {
  test.each([
    [{ founders: 0, administrators: [] }, {}, 'a service begins with 1 to 3 replicas, not 0'],
    [{ founders: 4, administrators: [] }, {}, 'a service begins with 1 to 3 replicas, not 4'],
    [MEMBERS, { compatible: true }, 'the original cannot change its members'],
  ])('cannot be %j with %j', (members, parameters, error) => {
    expect(configurationErrors(REPLICAS, { ...PARAMETERS, ...parameters }, members)).toContain(
      error,
    );
  });
});

describe('communication between members', () => {
  const recipients = (r: Replica) => toMembers(r, HEARTBEAT).map(({ dst }) => dst);
  const acceptedSenders = (r: Replica) => ALL.filter((id) => acceptsFrom(r, id));

  test('a joining replica accepts messages from earlier replicas, and broadcasts to none', () => {
    expect(recipients(member([], {}, 'd'))).toEqual([]);
    expect(acceptedSenders(member([], {}, 'd'))).toEqual(['a', 'b', 'c', 'd']);
  });
});

describe('a membership command', () => {
  const command: MembershipCommand = { after: 1, voters: [1, 2, 3], learners: [4], file: 'file' };
  const requestFrom = (client: string, bytes: string) => ({ client, seqno: 1, request: bytes });
  const { constants } = member([]);

  test('round-trips', () => {
    expect(parseCommand(constants, requestFrom('admin', encodeCommand(command)))).toEqual(command);
  });

  test.each([
    ['from a non-administrator', 'x', encodeCommand(command)],
    ['without the prefix', 'admin', 'Members'],
    ['that is truncated', 'admin', encodeCommand({ ...command, file: '' }).slice(0, -1)],
    ['with a list that is too long', 'admin', `Members:${u64(1)}${u64(2 ** 40)}`],
    ['with an unsafe integer', 'admin', `Members:${u64(2n ** 63n)}${u64(0)}${u64(0)}`],
  ])('is not recognised in a request %s', (_, client, bytes) => {
    expect(parseCommand(constants, requestFrom(client, bytes))).toBeUndefined();
  });

  test('is not recognised if replicas are fixed', () => {
    const fixed = constantsOf(REPLICAS, PARAMETERS, 'a');
    expect(parseCommand(fixed, requestFrom('admin', encodeCommand(command)))).toBeUndefined();
  });
});

describe('changing the members', () => {
  const withLearner = member([WITH_LEARNER], { executor: { operationsComplete: 5 } });
  const command: MembershipCommand = { after: 1, voters: [1, 2, 3], learners: [], file: 'new' };
  const answerTo = (changes: Partial<MembershipCommand>, r = withLearner) =>
    changeMembers(r, { ...command, ...changes }).answer;

  test.each<[string, Partial<MembershipCommand>]>([
    ['there are no voters', { voters: [] }],
    ['a voter is listed twice', { voters: [1, 1] }],
    ['a replica is both voter and learner', { learners: [3] }],
    ['a new voter was not a learner', { voters: [1, 2, 4] }],
    ['a voter is demoted to learner', { voters: [1, 2], learners: [0] }],
    ['an index is skipped', { learners: [5] }],
    ['an index has no replica', { learners: [4, 5] }],
  ])('is rejected if %s', (_, changes) => {
    expect(answerTo(changes)).toBe(IMPOSSIBLE);
  });

  test('is rejected for a removed replica, or if operation numbers are exhausted', () => {
    const removed = member([configuration(1, 2, [1, 2], [], 4)], {
      executor: { operationsComplete: 5 },
    });
    expect(answerTo({ voters: [1, 2], learners: [3] }, removed)).toBe(IMPOSSIBLE);
    expect(answerTo({ voters: [1, 2], learners: [4] }, removed)).toBe(ACCEPTED);
    const parameters = { ...PARAMETERS, maxInteger: 8 };
    const last = member([WITH_LEARNER], { executor: { operationsComplete: 5 } }, 'b', parameters);
    expect(answerTo({}, last)).toBe(IMPOSSIBLE);
  });
});

describe('the quorum', () => {
  test.each([
    ['counts the old voters before the change', [7, 6, 0, 9, 0], 6],
    ['does not count a learner', [7, 0, 0, 7, 0], undefined],
    ['counts the new voters after the change', [9, 9, 0, 8, 0], 8],
    ['does not count the old voters after the change', [9, 9, 0, 0, 0], undefined],
    ['does not exist if the configuration is unknown', [0, 20, 0, 20, 0], undefined],
  ])('for a checkpoint %s', (_, lastCheckpointed, to) => {
    const r = replicaAt(7, { acceptor: { lastCheckpointed } });
    if (to === undefined) expect(localGuard(truncateLog, r)).toBeDefined();
    else expect(take(truncateLog, r).state.acceptor.logTruncationPoint).toBe(to);
  });
});

describe('a leader', () => {
  const PHASE_1 = { phase: 1, maxBallotSent1a: ballot(2, 1) } as const;
  const promisesFrom = (...ids: readonly string[]) =>
    new Map(ids.map((id) => [id, promise1b(ballot(2, 1), 6)]));
  const inPhase1 = (next: number, ...ids: readonly string[]) =>
    replicaAt(next, {
      proposer: { ...PHASE_1, received1bs: promisesFrom(...ids) },
      acceptor: { logTruncationPoint: 6 },
    });

  test('needs promises from the voters of the next operation', () => {
    expect(localGuard(startPhase2, inPhase1(7, 'a', 'b'))).toBeUndefined();
    expect(localGuard(startPhase2, inPhase1(7, 'b', 'd'))).toBeDefined();
    expect(localGuard(startPhase2, inPhase1(8, 'a', 'b'))).toBeDefined();
  });

  test('fills the log up to a change', () => {
    const inPhase2 = (nextOperation: number, r = inPhase1(6, 'a', 'b')) =>
      withPart(r, 'election', { view: ballot(2, 1) }) && {
        ...r,
        election: { ...r.election, view: ballot(2, 1) },
        proposer: { ...r.proposer, phase: 2 as const, nextOperation },
      };
    expect(take(fillGap, inPhase2(7)).sends.map(({ dst }) => dst)).toEqual(['a', 'b', 'c', 'd']);
    const after = inPhase2(8, inPhase1(6, 'b', 'd'));
    expect(localGuard(fillGap, after)).toEqual({ failed: 'a later operation waits' });
  });

  test('cannot be a joining replica', () => {
    const joining = member([], { election: { view: ballot(2, 3) } }, 'd');
    expect(localGuard(startPhase1, joining)).toEqual({
      failed: 'this replica knows the members',
    });
  });
});

describe('a replica that is joining', () => {
  test('requests a state until it has one', () => {
    const parts = { acceptor: { lastCheckpointed: [1, 0, 0, 0, 0] } };
    const joining = member([], { ...parts, retry: { view: ballot(1, 0), tries: 1 } }, 'd');
    expect(localGuard(noteProgress, joining, 50)).toEqual({
      failed: 'the replica is not stuck',
    });
    expect(take(requestSnapshot, joining, 50, { ask: 'c' }).sends).toHaveLength(1);
    expect(localGuard(requestSnapshot, joining, 50, { ask: 'e' })).toBeDefined();
  });
});

describe('a replica that is removed', () => {
  test('is never stuck', () => {
    const parts = {
      acceptor: { lastCheckpointed: [8, 20, 20, 20, 0] },
      retry: { view: ballot(1, 0), operation: 8 },
    };
    expect(localGuard(noteProgress, replicaAt(8, parts, 'a'), 50)).toBeUndefined();
    expect(localGuard(noteProgress, replicaAt(8, parts, 'b'), 50)).toBeDefined();
  });
});

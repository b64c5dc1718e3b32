import { describe, expect, test } from 'vitest';
import { COMPATIBLE, DEFAULT, type Parameters } from '../../../protocol/rsl/configuration.ts';
import type { Replica } from '../../../protocol/rsl/replica.ts';
import { rsl } from '../../../protocol/rsl/rsl.ts';
import { counter } from '../../../spec/apps/counter.ts';
import type { HealedConditions } from '../../simulator/liveness.ts';
import { rslProtocolCampaign } from './campaign.ts';
import { replicasOf } from './configuration.ts';
import { expectReply, replyBound } from './liveness.ts';

const statesOf = (count: number, parameters: Parameters = DEFAULT): readonly Replica[] => {
  const replicas = replicasOf(count);
  const { init } = rsl(counter, replicas, parameters);
  return replicas.map(init);
};

const healed = (
  live: readonly number[],
  clocks: readonly number[] = [0, 0, 0, 0, 0],
): HealedConditions => ({
  live,
  clocks,
  latency: 10,
  reaction: 3,
});

/** Sets the epoch length of all replicas. */
const withEpoch = (states: readonly Replica[], epochLength: number): readonly Replica[] =>
  states.map((r) => ({ ...r, election: { ...r.election, epochLength } }));

const replies = (...replicas: string[]) =>
  replicas.map((replica) => `the reply of ${replica} to client1#1000000`);

describe('the bound for a reply', () => {
  const states = statesOf(3);
  const bound = replyBound(states, healed([0, 1, 2]));

  test('is finite, and longer than a fault-free request', () => {
    expect(bound).toBeGreaterThan(5 * 10);
    expect(bound).toBeLessThan(600_000);
  });

  test('grows by the time left on the latest timer of a live replica', () => {
    const [first, ...others] = states as [Replica, ...Replica[]];
    const later = [{ ...first, retry: { ...first.retry, time: 5_000 } }, ...others];
    expect(replyBound(later, healed([0, 1, 2]))).toBe(bound + 5_000);
    expect(replyBound(later, healed([0, 1, 2], [4_000, 0, 0]))).toBe(bound + 1_000);
    expect(replyBound(later, healed([0, 1, 2], [9_000, 0, 0]))).toBe(bound);
    const without = replyBound(states, healed([1, 2]));
    expect(replyBound(later, healed([1, 2]))).toBe(without);
  });

  test('grows with doubled epochs, dead replicas and higher ballots', () => {
    const [first, ...others] = states as [Replica, ...Replica[]];
    const { acceptor } = first;
    const promised = { ...first, acceptor: { ...acceptor, maxBallot: { seqno: 2, proposer: 1 } } };
    for (const worse of [
      replyBound(withEpoch(states, 64_000), healed([0, 1, 2])),
      replyBound(states, healed([0, 1])),
      replyBound([promised, ...others], healed([0, 1, 2])),
    ]) {
      expect(worse).toBeGreaterThan(bound);
    }
  });

  test('grows with the number and size of pending requests', () => {
    const parameters = { ...DEFAULT, maxLogLength: 7, maxBatchSize: 10, maxBatchBytes: 1_000 };
    const boundWith = (count: number, length: number): number => {
      const [first, ...others] = statesOf(3, parameters) as [Replica, ...Replica[]];
      const request = 'x'.repeat(length);
      const receivedEarlier = Array.from({ length: count }, (_, seqno) => ({
        client: 'client1',
        seqno,
        request,
      }));
      const busy = { ...first, election: { ...first.election, receivedEarlier } };
      return replyBound([busy, ...others], healed([0, 1, 2]));
    };
    const idle = boundWith(0, 0);
    expect(boundWith(60, 0)).toBe(idle);
    expect(boundWith(80, 0)).toBeGreaterThan(idle);
    expect(boundWith(60, 90)).toBeGreaterThan(idle);
    // The worst case is one request per batch.
    expect(boundWith(60, 9_000)).toBe(boundWith(60, 1_100));
    expect(boundWith(60, 9_000)).toBeGreaterThan(boundWith(60, 90));
  });
});

describe('expectReply', () => {
  test.each([1, 2, 3, 4, 5])('requires a live quorum of %i replicas', (count) => {
    const { silent } = expectReply('counter', 'client1', statesOf(count));
    expect(count - silent).toBe(Math.floor(count / 2) + 1);
  });

  /** Returns the successive stages of the liveness check. */
  const expectations = (states: readonly Replica[], live: readonly number[]) => {
    const stages = [expectReply('counter', 'client1', states).begin(healed(live))];
    for (let next = stages[0]?.after; next !== undefined; next = stages.at(-1)?.after) {
      stages.push(next(healed(live)));
    }
    return stages;
  };

  test('first expects a reply through a single replica, if requests are forwarded', () => {
    const [first] = expectations(statesOf(3), [0, 2]);
    expect(first?.client?.act(0).map(({ dst }) => dst)).toEqual(['c']);
    expect(first?.waitsFor()).toEqual(replies('c'));
    const reply = { type: 'reply', seqno: 1_000_000, reply: '' } as const;
    first?.client?.hear({ src: 'c', dst: 'client1', msg: reply }, 1);
    expect(first?.waitsFor()).toEqual([]);
  });

  test('expects a reply from every live replica, or from any in compatible mode', () => {
    const reply = { type: 'reply', seqno: 1_000_000, reply: '' } as const;
    for (const parameters of [DEFAULT, COMPATIBLE]) {
      const stages = expectations(statesOf(3, parameters), [0, 2]);
      const expectation = stages[parameters.compatible ? 0 : 1] as (typeof stages)[number];
      expect(expectation.client?.act(0).map(({ dst }) => dst)).toEqual(['a', 'c']);
      expect(expectation.waitsFor().length).toBeGreaterThan(0);
      expectation.client?.hear({ src: 'c', dst: 'client1', msg: { ...reply, seqno: 1 } }, 1);
      expect(expectation.waitsFor().length).toBeGreaterThan(0);
      expectation.client?.hear({ src: 'c', dst: 'client1', msg: reply }, 1);
      expect(expectation.waitsFor()).toEqual(parameters.compatible ? [] : replies('a'));
      expectation.client?.hear({ src: 'a', dst: 'client1', msg: reply }, 1);
      expect(expectation.waitsFor()).toEqual([]);
    }
  });

  /** The stage that follows the last reply. */
  const quiescence = (states: readonly Replica[], live = [0, 1, 2]) =>
    expectations(states, live)[2];

  test('then expects that no request is pending, except in compatible mode', () => {
    const waiting = { receivedThisEpoch: [{ client: 'x', seqno: 1, request: '' }] };
    const pendingAt = (indexes: readonly number[]) =>
      quiescence(
        statesOf(3).map((r, index) =>
          indexes.includes(index) ? { ...r, election: { ...r.election, ...waiting } } : r,
        ),
      )?.waitsFor();
    expect([[], [1], [0, 2], [0, 1, 2]].map(pendingAt)).toEqual([
      [],
      ['b'],
      ['a', 'c'],
      ['a', 'b', 'c'],
    ]);
    expect(quiescence(statesOf(3, COMPATIBLE))).toBeUndefined();
  });

  test('then expects all live replicas to be in the latest view', () => {
    const [first, ...others] = statesOf(3) as [Replica, ...Replica[]];
    const later = { ...first, election: { ...first.election, view: { seqno: 1, proposer: 1 } } };
    expect(quiescence([later, ...others])?.waitsFor()).toEqual(['b', 'c']);
    // The view of a stopped replica does not count.
    expect(quiescence([later, ...others], [1, 2])?.waitsFor()).toEqual([]);
  });

  test('allows a finite time for quiescence, enough for each replica to lead', () => {
    const states = statesOf(3);
    const { bound = 0 } = quiescence(states) ?? {};
    expect(bound).toBeGreaterThan(replyBound(states, healed([0, 1, 2])));
    expect(bound).toBeLessThan(600_000);
  });
});

test('liveness is undecided if too many replicas are silent, as can happen after shrinking', () => {
  const { usual: defaultConfig, behaviours } = rslProtocolCampaign;
  const livenessWith = (silent: readonly number[]) =>
    behaviours(defaultConfig).replay({ events: [], thenFair: { seed: 1, clocks: [0], silent } })
      .liveness;
  expect(livenessWith([])).toBe('kept');
  expect(livenessWith([0])).toBe('undecided');
});

describe('with membership changes', () => {
  const replicas = replicasOf(5);
  const protocol = rsl(counter, replicas, DEFAULT, { founders: 3, administrators: ['admin'] });

  /** Returns replicas that have executed one operation and know this configuration. */
  const withMembers = (
    voters: readonly number[],
    learners: readonly number[] = [],
  ): readonly Replica[] =>
    replicas.map(protocol.init).map((r) => {
      const changed = { number: 1, from: 1, voters, learners, next: 5, file: '' };
      return {
        ...r,
        executor: { ...r.executor, operationsComplete: 1, configurations: [changed] },
      };
    });

  test.each([
    [1, [0, 1, 2]],
    [0, [3, 4]],
    [2, [0, 1, 2, 3, 4]],
  ])('%i replicas may be silent if the voters are %j', (silent, voters) => {
    expect(expectReply('counter', 'client1', withMembers(voters)).silent).toBe(silent);
  });

  test('a member must answer, unless it is removed or no quorum is alive', () => {
    const states = [...withMembers([0, 1, 2], [3])];
    const { waitsFor } = expectReply('counter', 'client1', states).begin(healed([0, 2, 3, 4]));
    expect(waitsFor()).toEqual(replies('d'));
    states.splice(0, 5, ...withMembers([0, 1, 2]));
    expect(waitsFor()).toEqual([]);
    states.splice(0, 5, ...withMembers([0, 2, 3]));
    expect(waitsFor()).toEqual(replies('d'));
    states.splice(0, 5, ...withMembers([1, 3]));
    expect(waitsFor()).toEqual([]);
  });

  test('a replica must catch up even if all members that it knows are silent', () => {
    const behind = protocol.init('b');
    const waitingWith = (live: readonly number[]) =>
      expectReply('counter', 'client1', withMembers([3, 4, 1]).with(1, behind))
        .begin(healed(live))
        .after?.(healed(live))
        .waitsFor();
    expect(waitingWith([1, 3, 4])).toEqual(replies('b', 'd', 'e'));
    expect(waitingWith([0, 1, 3, 4])).toEqual(replies('b', 'd', 'e'));
  });

  test('no progress is expected if the next configuration has no live quorum', () => {
    const next = { number: 2, from: 9, voters: [1, 3], learners: [], next: 5, file: '' };
    const states = withMembers([0, 1, 2]).map((r) => {
      const configurations = [...(r.executor.configurations ?? []), next];
      return { ...r, executor: { ...r.executor, configurations } };
    });
    const waitingWith = (live: readonly number[]) =>
      expectReply('counter', 'client1', states).begin(healed(live)).waitsFor();
    expect(waitingWith([0, 1, 2, 3])).toEqual(replies('d'));
    expect(waitingWith([0, 1, 2])).toEqual([]);
    expect(waitingWith([1, 3])).toEqual([]);
  });
});

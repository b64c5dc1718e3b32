import { describe, expect, test } from 'vitest';
import type { Action } from '../../protocol/framework/action.ts';
import { equal } from '../../spec/framework/equal.ts';
import { InsertionOrderMap } from '../../spec/framework/insertionOrderMap.ts';
import { OrderedMap } from '../../spec/framework/orderedMap.ts';
import { clause } from '../../spec/framework/verdict.ts';
import { behavioursOf } from '../campaign/behaviour/behaviour.ts';
import type { Schedule } from '../campaign/behaviour/schedule.ts';
import { lockHosts } from '../services/lock/hosts.ts';
import { everyHostTakes } from '../simulator/liveness.ts';
import { causalSlice, nearestSteps } from './causalSlice.ts';
import { changesOf, withCells } from './cells.ts';
import { withDependencies } from './dependencies.ts';
import type { BehaviourRecord } from './record.ts';

interface TallyState {
  readonly votes: number;
  readonly isDecided?: boolean;
}

test('applying the changed cells turns one state into the other, and back', () => {
  const before = {
    role: { ballot: { seqno: 1 }, votes: new Map([[1, 'x']]), voters: new Set([1, 2]) },
    table: OrderedMap.of([1n, 'a'], [2n, 'b']),
    peers: InsertionOrderMap.from([['c', 1]]),
    log: [1, 2],
  };
  const after = {
    role: { ballot: { seqno: 2 }, votes: new Map([[2, 'y']]), voters: new Set([2, 3]) },
    table: OrderedMap.of([2n, 'c'], [3n, 'd']),
    peers: InsertionOrderMap.from([
      ['c', 1],
      ['d', 2],
    ]),
    log: [1, 2, 3],
  };
  const changes = changesOf(before, after);
  expect(changes.map(({ field }) => field)).toEqual([
    'role.ballot',
    ...['role.votes', 'role.votes', 'role.voters', 'role.voters'],
    ...['table', 'table', 'table', 'peers', 'log'],
  ]);
  const forward = changes.map(({ path, after: value }) => ({ path, value }));
  expect(equal(withCells(before, forward), after)).toBe(true);
  const backward = changes.map(({ path, before: value }) => ({ path, value }));
  expect(equal(withCells(after, backward), before)).toBe(true);
});

test('a step depends on the write that enabled it, not on later ones', () => {
  const local = { takes: 'nothing', readsClock: false } as const;
  const vote: Action<unknown, unknown> = {
    ...local,
    name: 'vote',
    guard: () => undefined,
    step: (count) => ({ state: { votes: (count as TallyState).votes + 1 }, sends: [] }),
  };
  const decide: Action<unknown, unknown> = {
    ...local,
    name: 'decide',
    guard: (state) => clause('two have voted', (state as TallyState).votes >= 2),
    step: (state) => ({ state: { ...(state as TallyState), isDecided: true }, sends: [] }),
  };
  const states = [
    ...[0, 1, 2, 3, 4].map((votes): TallyState => ({ votes })),
    { votes: 4, isDecided: true },
  ];
  const steps = ['vote', 'vote', 'vote', 'vote', 'decide'].map((action, index) => {
    const [before, after] = states.slice(index);
    return { participant: 0, action, before, after, sent: [], dependsOn: [] };
  });
  const record: BehaviourRecord = {
    system: 'votes',
    level: 'protocol',
    source: 'simulation',
    omitted: 0,
    participants: [{ name: 'a', kind: 'host', initial: states[0] }],
    initial: { state: undefined, text: '' },
    steps,
    packets: [],
    faults: [],
  };
  const protocol = {
    name: 'votes',
    hosts: ['a'],
    actions: [vote, decide],
    init: () => states[0],
    describe: String,
  };
  expect(withDependencies(record, protocol).steps[4]?.dependsOn).toEqual([
    { field: 'votes', steps: [1], onlyGuard: true },
  ]);
});

describe('dependency analysis', () => {
  const CONFIG = { hosts: 2, retryPeriod: 50, compatible: false, hold: 0, maxEpoch: 4 };
  const ROUND: Schedule = {
    events: [
      { step: 'a', clock: 7 },
      { from: 'mallory', to: 'b', says: '00' },
      { step: 'b', clock: 1, receives: { src: 'mallory', back: 0 } },
      { step: 'b', clock: 9, receives: { src: 'a', back: 0 } },
      { step: 'b', clock: 10 },
      { step: 'a', clock: 8, receives: { src: 'b', back: 0 } },
    ],
  };

  const recordOf = (
    change: Partial<ReturnType<typeof lockHosts>>,
    schedule: Schedule,
  ): BehaviourRecord => {
    const service = { ...lockHosts(CONFIG), ...change };
    const { record } = behavioursOf(service).replay(schedule, { record: true });
    return withDependencies(record as BehaviourRecord, service.refinement.protocol);
  };

  test('traces packets to their sends, and fields to their writes', () => {
    const record = recordOf({}, ROUND);
    expect(record.steps.map(({ action }) => action)).toEqual([
      ...['grant', undefined, 'ignore', 'accept', 'grant', 'accept'],
    ]);
    const [grant, , , accept, next, last] = record.steps;
    expect(grant?.dependsOn).toEqual([]);
    expect(accept?.dependsOn).toContainEqual({ steps: [0] });
    expect(next?.dependsOn).toEqual([
      { field: 'held', steps: [3] },
      { field: 'epoch', steps: [3] },
    ]);
    expect(last?.dependsOn).toContainEqual({ steps: [4] });
    // The stranger's packet had no effect.
    expect(nearestSteps(causalSlice(record))).toEqual([0, 3, 4, 5]);
  });

  test('starts from the latest changes for a liveness violation', () => {
    const { hosts } = lockHosts(CONFIG).refinement.protocol;
    const never = everyHostTakes('never', hosts, () => 500);
    const fair = { seed: 1, clocks: [0, 0], silent: [] };
    const record = recordOf({ expect: () => never }, { ...ROUND, thenFair: fair });
    const { violation, steps, healed } = record;
    expect(violation).toMatchObject({ boundary: 'liveness', step: undefined });
    expect(healed).toBe(ROUND.events.length);
    const causes = violation?.dependsOn?.flatMap((each) => each.steps) ?? [];
    expect(new Set(causes.map((step) => steps[step]?.participant))).toEqual(new Set([0, 1]));
    expect(nearestSteps(causalSlice(record))).toEqual(expect.arrayContaining(causes));
  });
});

test('a violated system invariant depends on the necessary steps of other hosts', () => {
  const hosts = lockHosts({ hosts: 3, retryPeriod: 50, compatible: false, hold: 0, maxEpoch: 9 });
  // Two hosts have granted the lock, and the clause is about both.
  const service = {
    ...hosts,
    refinement: {
      ...hosts.refinement,
      systemInvariants: {
        L9: ({ states }: { readonly states: readonly { readonly epoch: number }[] }) =>
          clause('no two hosts know an epoch', states.filter(({ epoch }) => epoch > 1).length < 2),
      },
    },
  };
  const events: Schedule['events'] = [
    { step: 'a', clock: 0 },
    { step: 'b', clock: 0, receives: { src: 'a', back: 0 } },
    { step: 'b', clock: 0 },
    { step: 'a', clock: 0, receives: { src: 'b', back: 0 } },
    { step: 'c', clock: 0, receives: { src: 'b', back: 0 } },
  ];
  const behaviours = behavioursOf(service);
  const { record, violation } = behaviours.replay({ events }, { record: true });
  expect(violation?.clause).toBe('L9: no two hosts know an epoch');
  const { refinement } = service;
  const { steps = [] } = record
    ? withDependencies(record, refinement.protocol, behaviours.refinement)
    : {};
  expect(steps.at(-1)).toMatchObject({ participant: 2, action: 'accept' });
  expect(steps.at(-1)?.dependsOn).toContainEqual({ steps: [1] });
});

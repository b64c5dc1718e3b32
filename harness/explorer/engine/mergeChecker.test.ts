/** Merged states must behave alike. These tests use custom models and systems in which they do not. */
import { describe, expect, test } from 'vitest';
import type { Protocol } from '../../../protocol/framework/action.ts';
import type { SystemRefinement } from '../../../refinement/framework/systemRefinement.ts';
import { fingerprint } from '../../../spec/framework/support/fingerprint.ts';
import { clause } from '../../../spec/framework/verdict.ts';
import type { Symmetry } from '../hosts/symmetry.ts';
import { SystemModel, type SystemModelOptions } from '../hosts/systemModel.ts';
import { explore } from './breadthFirst.ts';
import type { Model } from './model.ts';

const DEPENDS = /^\w+ does not depend on the order in which a Map, a Set or a record lists/;
const DIFFER = 'states with the same fingerprint lead to the same states';
const ASYMMETRIC = 'states that differ only in the names of a symmetry lead to the same states';

interface Election {
  readonly votes: ReadonlyMap<string, number>;
  readonly winner?: number | undefined;
}

/** Voters vote for their ranks in any order, and then a winner is picked. */
const election = (winnerOf: (votes: readonly number[]) => number): Model<Election> => ({
  name: 'election',
  initial: () => [{ votes: new Map() }],
  successors: ({ votes, winner }, visit) => {
    if (winner !== undefined) return;
    for (const [rank, voter] of ['ann', 'bob', 'cid'].entries()) {
      if (!votes.has(voter)) visit('vote', { votes: new Map(votes).set(voter, rank) });
    }
    if (votes.size === 2) visit('count', { votes, winner: winnerOf([...votes.values()]) });
  },
});

describe('merged states', () => {
  test.each([
    ['first', (votes: readonly number[]) => votes[0] as number],
    ['last', (votes: readonly number[]) => votes.at(-1) as number],
  ])('cause a violation if a step picks the %s element that it reads', (_, winnerOf) => {
    const { counterexample, complete } = explore(election(winnerOf));
    expect(complete).toBe(false);
    expect(counterexample?.violation.failed).toMatch(DEPENDS);
    expect(counterexample?.violation.because?.[0]?.failed).toMatch(
      /it leads to the same \.winner, not to \d here and \d there$/,
    );
    const actions = counterexample?.behaviour.steps.map(({ action }) => action);
    expect(actions).toEqual(['vote', 'vote', 'count']);
  });

  test('pass if the step compares the elements', () => {
    const { complete, distinctStates } = explore(election((votes) => Math.max(...votes)));
    expect([complete, distinctStates]).toEqual([true, 11]);
  });

  const three: Model<unknown> = {
    name: 'three',
    initial: () => [{ in: [{ c: 3, a: 1, b: 2 }] }],
    successors: (state, visit) => {
      const [record] = (state as { in?: readonly object[] }).in ?? [];
      if (record !== undefined) visit('choose', Object.values(record)[1]);
    },
  };

  test('cause a violation if a step picks the middle element of a nested record', () => {
    expect(explore(three).counterexample?.violation.failed).toMatch(DEPENDS);
  });

  test('pass if a custom fingerprint includes the order', () => {
    const ordered = { ...three, fingerprint: (s: unknown) => fingerprint(JSON.stringify(s)) };
    expect(explore(ordered).complete).toBe(true);
  });

  test('pass if a step compares objects by identity', () => {
    const idle = { since: 0, until: 9 };
    const waiting: Model<{ readonly phase: object }> = {
      name: 'waiting',
      initial: () => [{ phase: idle }],
      successors: ({ phase }, visit) => {
        if (phase === idle) visit('wake', { phase: { since: 1, until: 2 } });
      },
    };
    expect(explore(waiting)).toMatchObject({ complete: true, distinctStates: 2 });
  });

  test('cause a violation if a step is enabled, or computable, in only one order', () => {
    const only = (leave: (votes: readonly number[]) => boolean): Model<Election> => ({
      ...election(() => 0),
      successors: ({ votes }, visit) => {
        if (votes.size === 0) visit('vote', { votes: new Map(Object.entries({ a: 1, b: 2 })) });
        else if (leave([...votes.values()])) visit('leave', { votes, winner: 1 });
      },
    });
    const throwing = ([first]: readonly number[]): boolean => {
      if (first !== 1) throw new Error('no such order');
      return true;
    };
    for (const leave of [([first]: readonly number[]) => first === 1, throwing]) {
      expect(explore(only(leave)).counterexample?.violation).toMatchObject({
        failed: expect.stringMatching(DEPENDS),
        because: [{ failed: expect.stringMatching(/it can be taken as well$/) }, {}],
      });
    }
  });

  test('cause a violation if a custom fingerprint omits data that a step reads', () => {
    const walk: Model<{ readonly x: number; readonly y: number }> = {
      name: 'walk',
      initial: () => [{ x: 0, y: 0 }],
      successors: ({ x, y }, visit) => {
        if (x + y === 2) return visit('end', { x: 10 * x, y: 0 });
        if (x + y > 2) return;
        visit('east', { x: x + 1, y });
        visit('north', { x, y: y + 1 });
      },
    };
    expect(explore(walk).complete).toBe(true);
    const { counterexample } = explore({ ...walk, fingerprint: ({ x, y }) => fingerprint(x + y) });
    expect(counterexample?.violation.failed).toBe(DIFFER);
    const blind = { ...walk, fingerprint: () => fingerprint(0), isSame: () => true };
    expect(explore(blind).counterexample).toBeUndefined();
  });
});

interface Host {
  readonly me: string;
  readonly sentHello: boolean;
  readonly senders: ReadonlySet<string>;
  readonly friend: string | undefined;
}

/** The other hosts send a hello to a, which picks a friend from the first two senders. */
const friendship = (friendOf: (senders: readonly string[]) => string): Protocol<Host, string> => ({
  name: 'friendship',
  hosts: ['a', 'b', 'c', 'd'],
  init: (me) => ({ me, sentHello: false, senders: new Set(), friend: undefined }),
  describe: (msg) => msg,
  actions: [
    {
      name: 'sendHello',
      takes: 'nothing',
      readsClock: false,
      guard: ({ me, sentHello }) => clause('it has sent no hello', me !== 'a' && !sentHello),
      step: (h) => ({
        state: { ...h, sentHello: true },
        sends: [{ src: h.me, dst: 'a', msg: 'hello' }],
      }),
    },
    {
      name: 'receive',
      takes: 'packet',
      readsClock: false,
      guard: ({ friend }) => clause('it has no friend', friend === undefined),
      step: (h, { packet }) => ({
        state: { ...h, senders: new Set([...h.senders, packet.src]) },
        sends: [],
      }),
    },
    {
      name: 'befriend',
      takes: 'nothing',
      readsClock: false,
      guard: ({ senders }) => clause('it has two senders', senders.size === 2),
      step: (h) => ({ state: { ...h, friend: friendOf([...h.senders]) }, sends: [] }),
    },
  ],
});

/** Has no invariants, so any violation comes from the explorer's own checks. */
const trivialRefinement = (
  protocol: Protocol<Host, string>,
): SystemRefinement<Host, string, undefined, undefined> => ({
  protocol,
  begin: () => undefined,
  copy: () => undefined,
  act: () => undefined,
  hear: () => undefined,
  spec: () => undefined,
  init: () => undefined,
  next: () => undefined,
  correspondence: () => undefined,
  packetInvariants: {},
  hostInvariants: {},
  stepInvariants: {},
  systemInvariants: {},
  sampledInvariants: {},
});

const smallest = (senders: readonly string[]): string => senders.toSorted()[0] as string;
const last = (senders: readonly string[]): string => senders.at(-1) as string;

const ghostModel = (
  friendOf: typeof smallest,
  options: SystemModelOptions<Host, string, undefined, undefined> = {},
) =>
  new SystemModel(trivialRefinement(friendship(friendOf)), {
    ghost: 'packets',
    countsIdle: false,
    ...options,
  });

describe('merged host states', () => {
  test('cause a violation if a step depends on the order of a set', () => {
    for (const model of [ghostModel(last), new SystemModel(trivialRefinement(friendship(last)))]) {
      const { counterexample } = explore(model as Model<unknown, unknown>);
      expect(counterexample?.violation.failed).toMatch(DEPENDS);
      expect(counterexample?.behaviour.steps.at(-1)?.action).toBe('befriend');
    }
  });

  test('pass if the step compares the elements', () => {
    const found = explore(ghostModel(smallest));
    expect(found.complete).toBe(true);
    const system = explore(new SystemModel(trivialRefinement(friendship(smallest))));
    expect([system.complete, system.distinctStates]).toEqual([true, found.distinctStates]);
  });

  /** Swaps the hosts b and c. */
  const swapped: Symmetry<string> = {
    size: 2,
    field: (renaming, hostIndex, name, value) => {
      const swap = (host: string) => (renaming === 0 ? host : ({ b: 'c', c: 'b' }[host] ?? host));
      const to = renaming === 0 ? hostIndex : ([0, 2, 1, 3][hostIndex] as number);
      if (name === 'senders') {
        return { place: to, value: new Set([...(value as Host['senders'])].map(swap)) };
      }
      return { place: to, value: typeof value === 'string' ? swap(value) : value };
    },
    packet: (renaming, packet) =>
      renaming === 0 ? packet : { ...packet, src: { b: 'c', c: 'b' }[packet.src] ?? packet.src },
  };

  const prefersB = (senders: readonly string[]) => (senders.includes('b') ? 'b' : 'd');

  test('cause a violation if a step distinguishes hosts that the symmetry swaps', () => {
    const { counterexample } = explore(ghostModel(prefersB, { symmetry: swapped }));
    expect(counterexample?.violation.failed).toBe(ASYMMETRIC);
  });

  test('cause a violation if the symmetry misses a name', () => {
    const incomplete: Symmetry<string> = { ...swapped, packet: (_, packet) => packet };
    const { counterexample } = explore(ghostModel(smallest, { symmetry: incomplete }));
    expect(counterexample?.violation.failed).toBe(ASYMMETRIC);
  });

  test('pass if all steps are symmetric', () => {
    const symmetric = (senders: readonly string[]) => (senders.includes('d') ? 'd' : 'other');
    const full = explore(ghostModel(symmetric));
    const reduced = explore(ghostModel(symmetric, { symmetry: swapped }));
    expect([reduced.complete, reduced.counterexample]).toEqual([true, undefined]);
    expect(reduced.distinctStates).toBeLessThan(full.distinctStates);
  });
});

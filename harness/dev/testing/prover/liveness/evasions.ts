/** # Test cases that the prover must reject: ill-typed proofs of false theorems, and misused annotations */
import { shtUnread } from '../../../../prover/services/shtUnread.ts';
import {
  absurd,
  absurdBy,
  type InvalidProof,
  isHigh,
  isLow,
  RISING,
  rise,
  UNREACHABLE,
} from './invalidProofs.ts';
import type { Host, Input, Toy } from './toy.ts';

type Constants = Toy['constants'];

interface Tree extends Map<number, number> {
  without(key: number): Tree;
}

const illTyped = (line: object) => line as never;

const aliasOfA = (name: string) =>
  illTyped({
    at: 'a',
    pick: name,
    sort: 'host',
    among: (_: Host, c: Constants) => [c.a],
    suchThat: () => true,
  });

/** No host gets beyond this level. */
const TOP = 5;

function problemOf(level: number): string | undefined {
  return level > TOP ? undefined : 'too low';
}

/** Under this precondition the function only returns `undefined`. */
const NARROW_CONTRACT = {
  contracts: { problemOf: { requires: (level: number) => level > TOP } },
  // Always true. It only calls the function, because a contract that is never used is rejected.
  hostInvariants: { calls: (_: unknown, { level }: Host) => problemOf(level) !== 'other' },
};
const isBeyondTop = ({ level }: Host): boolean => problemOf(level) === undefined;

function hangsBeyondTop(level: number): number {
  let waited = level;
  while (level > TOP) waited++;
  return waited - level + 1;
}

function countsBeyondTop(level: number, _input: Input): boolean {
  let sum = 0;
  for (let index = 0; index < level; index++) sum += index;
  return level > TOP && sum > 0;
}

/** Whether the second key exceeds the first. The prover takes this Map for a sorted tree. */
function ascends(length: number): boolean {
  const descending = new Map(Array.from({ length }, (_, index) => [0 - index, 0]));
  let first: number | undefined;
  for (const [key] of (descending as Tree).without(1)) {
    if (first !== undefined) return first < key;
    first = key;
  }
  return true;
}

/** Forges the `map` and `reduce` that the rule `lemma` calls: it would assume `false`, and `apply` see no premise. */
function forgedPremises(list: object, rejection: string): InvalidProof {
  const reduce = (assume: (scope: object, fact: object) => object, scope: object): object =>
    assume(scope, { constants: () => false });
  const premises = Object.assign(list, { map: () => Object.assign([], { reduce }) });
  const lemma = illTyped({ lemma: {}, premises, proof: { absurd } });
  return {
    ...RISING,
    proof: { lemma, flaw: { apply: 'lemma', with: () => ({}) }, absurd },
    rejection,
  };
}

/** The interpreter cannot add it to an unknown number. */
const LARGE = 2 ** 33;

/** Adds 2^53, in steps that the interpreter accepts. */
function overflowed(number: number): number {
  let sum = number + 2 ** 32;
  for (let bits = 32; bits < 53; bits++) sum += sum;
  return sum;
}

const overflowedIndex = (index: number): number => index * 2 ** 20 * 2 ** 20 * 2 ** 20;
const absorbsOne = (number: number): boolean => number + 1 === number;

/** As a rule it is true of all steps. As a lemma it is always true. */
const changesHistory = (h: Toy['history'], next?: Toy['history']): boolean =>
  next === undefined || next.level !== h.level;

/** Proves a condition for any `n`, and then uses it for one for which the interpreter finds it false. */
const instantiating = (holds: (c: Constants) => boolean, instance: (c: Constants) => number) =>
  ({
    lemma: {
      lemma: { n: 'number' },
      premises: [],
      proof: { flaw: { at: 'a', hence: { constants: holds } } },
    },
    applied: { apply: 'lemma', with: (c: Constants) => ({ n: instance(c) }) },
    absurd,
  }) as const;

const A_STAYS_LOW = { moves: { rise }, fairness: {}, goal: { at: 'a', state: isHigh } } as const;

export const EVASIONS: Readonly<Record<string, InvalidProof>> = {
  'a premise about a host that is declared after its lemma': {
    ...RISING,
    proof: {
      lemma: { lemma: {}, premises: [{ at: 'host1', constants: () => false }], proof: { absurd } },
      alias: aliasOfA('host1'),
      flaw: { apply: 'lemma', with: () => ({}) },
      absurd,
    },
    rejection: 'names `host1`, which is no host',
  },
  'a sort that the solver does not have': {
    ...RISING,
    proof: {
      flaw: illTyped({
        at: 'a',
        pick: 'n',
        sort: 'undefined',
        among: () => [undefined],
        suchThat: (_: Host, c: Constants) => c.n === undefined,
      }),
      absurd,
    },
    rejection: 'an unknown sort',
  },
  'a host named `undefined`, which stands for all hosts': {
    ...A_STAYS_LOW,
    assumes: { 'b is high': { at: 'b', state: isHigh } },
    proof: {
      alias: aliasOfA('undefined'),
      flaw: illTyped({ eventually: isHigh, otherwise: { absurd: { ...absurd, at: 'b' } } }),
      absurd,
    },
    rejection: 'which is no host',
  },
  'a constant that is declared again': {
    ...RISING,
    proof: { flaw: aliasOfA('b'), absurd },
    rejection: 'declares `b` again',
  },
  'a late fact that claims to hold always': {
    moves: { rise },
    goal: { at: 'a', state: isLow },
    proof: {
      high: illTyped({ at: 'a', hence: { state: isHigh, always: true } }),
      flaw: { invariant: { state: ({ me }, c) => me !== c.a } },
      absurd,
    },
    rejection: 'flaw: it holds at first',
  },
  'a getter in a line': {
    ...RISING,
    proof: {
      flaw: Object.defineProperty({ ...absurdBy('rise') }, 'rank', { get: () => undefined }),
    },
    rejection: 'a proof with a getter',
  },
  'a getter on a function': {
    ...RISING,
    proof: {
      flaw: illTyped({
        invariant: {},
        bound: Object.defineProperty(() => {}, 'as', { get: () => 'n' }),
      }),
      absurd,
    },
    rejection: 'a proof with a getter',
  },
  'premises that imitate an array': forgedPremises({}, 'has no list of premises'),
  'an array of premises with its own `map`': forgedPremises([], 'a proof with a getter'),
  'a proxy in the safety proof': {
    ...RISING,
    safety: { lemmas: new Proxy({}, {}) },
    proof: { absurd },
    rejection: 'a proxy',
  },
  'a contract that narrows the result of the goal': {
    moves: { rise },
    goal: { at: 'a', state: isBeyondTop },
    safety: NARROW_CONTRACT,
    proof: { flaw: absurd },
    rejection: 'flaw: it follows',
  },
  'a contract that narrows the result of `when`': {
    ...A_STAYS_LOW,
    fairness: { rise: { actions: ['rise'], when: isBeyondTop } },
    safety: NARROW_CONTRACT,
    proof: { flaw: absurdBy('rise') },
    rejection: 'flaw: rise may not wait',
  },
  'a call that would not return': {
    ...RISING,
    moves: { rise: { to: (level) => hangsBeyondTop(level) } },
    safety: {
      loops: { hangsBeyondTop: () => true },
      contracts: { hangsBeyondTop: { ensures: (_: number, level: number) => level <= TOP } },
    },
    proof: {
      flaw: { at: 'a', hence: { constants: () => hangsBeyondTop(TOP + 1) === 0 } },
      absurd,
    },
    rejection: 'may not return',
  },
  'a Map that is sorted only if its size is unknown': {
    ...RISING,
    unread: shtUnread.filter(({ isSorted }) => isSorted),
    safety: {
      loops: {
        ascends: ({ first }: { first?: number }, seen: readonly (readonly number[])[]) =>
          seen.length <= 1 && first === seen[0]?.[0],
      },
    },
    proof: instantiating(
      ({ n }) => n < 0 || n > TOP || ascends(n),
      () => 2,
    ),
    rejection: 'flaw: it follows',
  },
  'a timer of an action that does not read the clock': {
    moves: { rise: { ...rise, when: (_, { now }) => now >= 1, overrides: { readsClock: false } } },
    goal: { at: 'a', state: isHigh },
    proof: { flaw: { ...absurdBy('rise'), by: { fair: 'rise', due: () => 1 } } },
    rejection: 'flaw: rise is enabled',
  },
  // The guard leaves the subset for the literal `LARGE`. That failure must not be ignored when showing it enabled.
  'a guard that is readable only for an unknown choice': {
    moves: {
      rise: {
        ...rise,
        when: (level, { choice }) => !(Number(choice) + level >= 0),
        overrides: { choices: ({ level }) => [LARGE, level] },
      },
    },
    goal: { at: 'a', state: isHigh },
    proof: { flaw: absurdBy('rise') },
    rejection: 'flaw: rise is enabled',
  },
  'a sum that the prover rounds': {
    ...RISING,
    proof: instantiating(
      ({ n }) => !absorbsOne(n),
      ({ hosts }) => overflowed(hosts.length),
    ),
    rejection: '2^53',
  },
  'a product that the prover rounds': {
    ...RISING,
    proof: instantiating(
      ({ n, hosts }) => hosts.map((_, index) => absorbsOne(overflowedIndex(index)))[n] !== true,
      () => 1,
    ),
    rejection: '2^53',
  },
  // One function is cited in two roles. The lemma must not get the rule's cached formula, which is false for `idle`.
  'a rule that is also a lemma': {
    moves: { rise, idle: { when: (level) => level > TOP, to: (level) => level + 1 } },
    goal: UNREACHABLE,
    safety: {
      record: (h, { action }) => (action === 'idle' ? h : { level: h.level + 1 }),
      hostInvariants: { bounded: (_, { level }) => level <= TOP },
      rules: { rule: changesHistory },
      lemmas: { lemma: changesHistory },
    },
    proof: {
      cites: { invariant: { state: ({ level }) => level <= TOP }, using: ['rule'] },
      flaw: { ...absurd, using: ['lemma'] },
    },
    rejection: 'flaw: it follows',
  },
  // If `isEnabled` passed `packet: undefined`, unlike a step, the assumed invariant would be false and prove anything.
  'a loop invariant that holds only in a step': {
    moves: { rise: { ...rise, when: countsBeyondTop } },
    goal: { at: 'a', state: isHigh },
    safety: {
      loops: { countsBeyondTop: ({ _input }: { _input: Input }) => !('packet' in _input) },
    },
    proof: { flaw: absurdBy('rise') },
    rejection: 'flaw: rise is enabled',
  },
};

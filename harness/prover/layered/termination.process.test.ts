// @module-tag deep
// The code of a proof is not trusted. If it does not return, that must not make an obligation vacuous.
import { afterAll, describe, expect, test } from 'vitest';
import { foldPrefix } from '../../../refinement/framework/proof/facts.ts';
import { proveToy, summaryOf } from '../../dev/testing/prover/layered/flawedToys.ts';
import {
  type Host,
  PROOF,
  summarize,
  type ToyChanges,
  toySubject,
} from '../../dev/testing/prover/layered/toy.ts';
import { openSolver } from '../smt/solver.ts';

const solver = await openSolver();
afterAll(() => solver.close());

const outcomeOf = async (changes: ToyChanges) => summaryOf(await proveToy(changes, solver));

/** The search for a counterexample does not try so many hosts, so Node never runs an endless loop. */
const MANY_HOSTS = 100;

/** The bug: a count becomes negative. */
const decrease: typeof summarize = {
  ...summarize,
  name: 'decrease',
  step: (host) => ({
    state: { ...host, count: host.hosts.length > MANY_HOSTS ? -1 : host.count },
    sends: [],
  }),
};

type Hide = (host: Host) => unknown;

/** The wrong protocol, with a `record` that calls `hide` after the wrong step. */
const hiding = (hide: Hide, add: ToyChanges['add'] = {}): ToyChanges => ({
  actions: [decrease],
  add,
  proof: {
    record(h, hostStep) {
      if (hostStep.action === 'decrease' && hostStep.step.state.count < 0)
        hide(hostStep.step.state);
      return PROOF.record(h, hostStep);
    },
  },
});

function spin(count: number): number {
  while (count < 0);
  return count;
}

function growMap(count: number): number {
  const map = new Map([[count, 0]]);
  for (const [key] of map) if (key < 0) map.set(key - 1, 0);
  return count;
}

function stepBack({ count }: Host): void {
  for (let index = count; index < 0 && index-- < 0; index++);
}

function growSet({ count }: Host): void {
  const set = new Set([count]);
  for (const each of set) set.add(each - 1);
}

function growArray({ hosts }: Host): void {
  const list = [...hosts];
  for (let index = 0; index < list.length; index++) list.push('');
}

function refuseNegative(_: number, count: number): number {
  if (count < 0) throw new Error('negative');
  return count;
}

const callSpin = (count: number): number => spin(count);
const spinStep = (_: number, count: number): number => spin(count);
const recurse = (count: number): number => (count < 0 ? recurse(count) : count);
const half = (count: number): number => count >> 1;
const truth = (): boolean => true;
const pair = (count: number) => [count, ([] as Host[])[0].settings];

/** Its fold is its own negation. */
const paradox = (state: boolean, length: number): boolean =>
  Array.from({ length }).every((_, index) => !foldPrefix([length], index + 1, state, paradox));

const IS_NATURAL = { ensures: (_: number, count: number) => count >= 0 };
const ENDLESS = /a loop of the proof that may not end$/;
const BUG_SHOWS = /: decrease: counts grow$/;

describe('a `record` cannot hide a wrong step', () => {
  test.each<[string, ToyChanges, RegExp]>([
    ['by returning', hiding(() => 0), BUG_SHOWS],
    [
      'by `while (true)`',
      hiding(() => {
        while (true);
      }),
      ENDLESS,
    ],
    [
      'by a condition that undoes the progress',
      hiding(stepBack, { loops: { stepBack: ({ index }: { index: number }) => index < 0 } }),
      ENDLESS,
    ],
    ['by a Set that grows', hiding(growSet), /changing a collection during a loop over it$/],
    ['by an array that grows', hiding(growArray), ENDLESS],
    ['by a Map that grows', hiding(({ count }) => growMap(count)), ENDLESS],
    [
      'by a Map that grows under a contract',
      hiding(({ count }) => growMap(count), { contracts: { growMap: IS_NATURAL } }),
      /the contract of `growMap`/,
    ],
    ['by recursion', hiding(({ count }) => recurse(count)), /a recursion without a bound$/],
    [
      'by the contract of an endless function',
      hiding(({ count }) => spin(count), { contracts: { spin: IS_NATURAL } }),
      ENDLESS,
    ],
    [
      'by a contract that relies on such a contract',
      hiding(({ count }) => callSpin(count), {
        contracts: { spin: IS_NATURAL, callSpin: IS_NATURAL },
      }),
      ENDLESS,
    ],
    [
      'by a contract that bounds the operand of `>>`',
      hiding(() => half(2 ** 31), {
        contracts: {
          half: {
            requires: (count: number) => count >= 0,
            ensures: (_: number, count: number) => count < 2 ** 31,
          },
        },
      }),
      /the contract of `half`/,
    ],
    [
      'by a number beyond 2^53',
      hiding(() => Number.MAX_SAFE_INTEGER + 1),
      /the number 9007199254740992$/,
    ],
    [
      'by a fold that throws',
      hiding(({ count }) => foldPrefix([count], 1, 0, refuseNegative)),
      BUG_SHOWS,
    ],
    [
      'by a fold that does not end',
      hiding(({ count }) => foldPrefix([count], 1, 0, spinStep)),
      BUG_SHOWS,
    ],
    [
      'by a fold that calls itself',
      hiding(({ count }) => foldPrefix([0 - count], 1, true, paradox)),
      /depends on itself$/,
    ],
  ])('%s', async (_, changes, expected) => {
    expect(await outcomeOf(changes)).toMatch(expected);
  });
});

describe('a condition is refused', () => {
  const spins = ({ hosts }: Pick<Host, 'hosts'>): boolean => spin(MANY_HOSTS - hosts.length) >= 0;

  test.each<[string, ToyChanges['add'] & object, RegExp]>([
    ['if it does not return', { hostInvariants: { few: (h) => spins(h) } }, /: few$/],
    [
      'if it assumes that a call returns',
      {
        hostInvariants: { few: (h) => spins(h) },
        contracts: { spin: { ensures: (result: number) => result >= 0 } },
      },
      ENDLESS,
    ],
    [
      'if it is an endless loop invariant',
      { loops: { maximum: (_variables, _seen, h) => spins(h) } },
      ENDLESS,
    ],
    [
      'if a call in it has no result',
      {
        hostInvariants: { few: (h) => (h.hosts.length > MANY_HOSTS ? truth() : true) },
        contracts: { truth: { requires: () => false } },
      },
      /: few$/,
    ],
    [
      'if a part of a result has no value',
      {
        hostInvariants: { few: (h) => (h.hosts.length > MANY_HOSTS ? pair(0)[1] : 0) === 0 },
        contracts: { pair: { requires: (count: number) => count > 1 && count < 0 } },
      },
      /: few$/,
    ],
  ])('%s', async (_, add, expected) => {
    expect(await outcomeOf({ add })).toMatch(expected);
  });
});

test('the initial history cannot fold with a function whose meaning changes', async () => {
  const firstCount: ToyChanges['firstCount'] = (_, hosts) => (hosts.length > MANY_HOSTS ? -1 : 0);
  const toy = toySubject({ firstCount }).build;
  const build: typeof toy = (hosts, settings) => {
    const instance = toy(hosts, settings);
    const initialHistory = () => {
      let result = 0;
      const step = (): number => result;
      foldPrefix([0], 1, 0, step);
      if (hosts.length > MANY_HOSTS) result = 1;
      foldPrefix([0], 1, 0, step);
      return instance.initialHistory();
    };
    return { ...instance, initialHistory };
  };
  expect(await outcomeOf({ subject: { build } })).toMatch(/`foldPrefix` in the constructor/);
});

function countUpAndDown(end: number): boolean {
  const seen = new Set<number>();
  for (let index = 0; index < end; index++) if (index < 0) return false;
  for (let index = end - 1; index >= 0 && seen.size < end; index--) seen.add(index);
  return true;
}

test.each([
  ['without', {}],
  ['with', { countUpAndDown: { ensures: (result: boolean) => result } }],
])('a proof may count up and down, %s a contract', async (_, contracts) => {
  const hostInvariants = { counts: (_h: unknown, { count }: Host) => countUpAndDown(count) };
  expect(await outcomeOf({ add: { contracts, hostInvariants } })).toBe('proved');
});

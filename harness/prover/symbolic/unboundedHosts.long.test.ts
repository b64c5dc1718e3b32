// @module-tag deep
import { inspect } from 'node:util';
import { runInThisContext } from 'node:vm';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { hostContextOf } from '../../../protocol/framework/described/handlerRunner.ts';
import { equal } from '../../../spec/framework/equal.ts';
import { randomHandler } from '../../dev/testing/prover/symbolic/hostLoops.ts';
import { compile } from '../../models/compile/compile.ts';
import { Random } from '../../simulator/random.ts';
import { FLEXIBLE_COUNT, Hosts } from '../parameterized/hosts.ts';
import { NAMES } from '../smt/erasure.ts';
import { Model } from '../smt/model.ts';
import { and, apply, cached, or, TooLarge } from '../smt/terms.ts';
import { attempt, execute, Unsupported } from './context.ts';
import { stored } from './control.ts';
import { denotes } from './denotation.ts';
import { FIRST_EXIT } from './exactLoops.ts';
import { resetInterpreter } from './globalState.ts';
import { interpret, lift } from './heap.ts';
import { arbitrary } from './inputs.ts';
import { everyTieBreak, TIE } from './ties.ts';
import { RecordValue, termsOf, tuple } from './values.ts';

/** Set `TEST_PROGRAMS` for a longer run, and `TEST_SEED` for other programs. */
const PROGRAMS = Number(process.env['TEST_PROGRAMS'] ?? 200);
const { seed = 0 } = fc.readConfigureGlobal();
/** The numbers of hosts in the flexible role. */
const SIZES = [1, 2, 6];
const NUMBERS = Array.from({ length: 18 }, (_, index) => index - 2);
/** A formula leaves ties and unknown orders open. This many ways to decide them are tried. */
const GUESSES = 3_000;

const IDLE = { initial: () => ({}), actions: { idle() {} } };
const COMMON = { name: 'idle', messages: {}, invariants: { any: () => true } };
const WITHOUT_ROLES = compile({ ...COMMON, ...IDLE });
const WITH_ROLES = compile({
  ...COMMON,
  hosts: { first: 1, middle: [1], last: 1 },
  roles: { first: IDLE, middle: IDLE, last: IDLE },
});
const NAME = { kind: 'string' };
const NUMBER = { kind: 'natural' };
const REPLY = {
  kind: 'record',
  fields: [
    ['from', NAME],
    ['n', NUMBER],
  ],
};
const STATE = {
  kind: 'record',
  fields: [
    ['seen', { kind: 'set', key: NAME, element: NAME }],
    ['votes', { kind: 'map', key: NAME, element: NUMBER }],
    ['log', { kind: 'array', element: NUMBER }],
    ['queue', { kind: 'array', element: NAME, isDistinct: true }],
    ['replies', { kind: 'array', element: REPLY, distinctBy: ['from'] }],
    ['marks', { kind: 'dictionary', key: NAME, element: NUMBER }],
    ['terms', { kind: 'dictionary', key: NUMBER, element: NAME }],
  ],
};

function runSymbolically(handler, hasRoles: boolean) {
  const hosts = hasRoles
    ? new Hosts(WITH_ROLES, {}, { least: 3 })
    : new Hosts(WITHOUT_ROLES, {}, { least: 1 });
  hosts.activate();
  const me = apply({ name: 'me', sort: 'number', read: (inputs) => inputs.get('me') });
  const { fields } = hosts.contextOf(me, hosts.roles[Number(hasRoles)]);
  const turn = new RecordValue({ ...fields, equal: lift(equal), state: arbitrary(STATE, 'state') });
  // `stored` refuses results that only code can use, such as a size that is no term.
  return attempt(() => execute(() => stored(interpret(handler, turn))));
}

function randomTurn(size: number, hasRoles: boolean, random: Random) {
  const flexible = [...Array(size).keys()];
  const ids = hasRoles ? [-2, ...flexible, -1] : flexible;
  const hosts = random.shuffled([...'abcdefgh']).slice(0, ids.length);
  const some = () => random.shuffled(hosts).slice(0, random.below(hosts.length + 1));
  const state = {
    seen: new Set(some()),
    votes: new Map(some().map((name) => [name, random.below(4)])),
    log: some().map(() => random.below(4)),
    queue: some(),
    replies: some().map((from) => ({ from, n: random.below(4) })),
    marks: Object.fromEntries(some().map((name) => [name, random.below(4)])),
    terms: Object.fromEntries(some().map((name) => [random.below(4), name])),
  };
  const me = hosts[ids.indexOf(random.pick(flexible))];
  return { ...hostContextOf({ hosts, settings: {} }, me), state, ids, equal };
}

function modelOf({ hosts, me, state, ids }, random: Random): Model {
  const inputs = new Map<string, unknown>([
    [NAMES, new Map(ids.map((id, index) => [id, hosts[index]]))],
    [FLEXIBLE_COUNT, ids.filter((id) => id >= 0).length],
    ['me', ids[hosts.indexOf(me)]],
    ['state', state],
    [TIE, everyTieBreak((count) => random.below(count)).next().value],
  ]);
  const values = new Map();
  return new Model(
    (unknown, args, model) =>
      cached(
        cached(values, unknown, () => new Map()),
        `${args}`,
        () => {
          inputs.set(FIRST_EXIT, random.below(4));
          return unknown.read?.(inputs, args, model);
        },
      ),
    [...NUMBERS, ...hosts, 'all'],
  );
}

function resultOf(handler, turn): unknown {
  try {
    return handler(turn);
  } catch (error) {
    return error;
  }
}

/** Returns whether the formula was compared with a real result at the largest size. */
function compare(source: string, random: Random): boolean {
  const handler = runInThisContext(`'use strict'; ${source}`);
  const hasRoles = random.happens(0.3);
  const symbolic = runSymbolically(handler, hasRoles);
  if (symbolic instanceof Unsupported) return false;
  const fails = or(...symbolic.failures.map(({ condition }) => condition));
  // The real values of unknowns must satisfy their axioms.
  const terms = termsOf(tuple(symbolic.result, fails));
  const axioms = and(...terms.flatMap(({ unknown }) => unknown?.axioms ?? []));
  return SIZES.map((size) => {
    const turn = randomTurn(size, hasRoles, random);
    const guesses = Array(GUESSES)
      .keys()
      .map(() => modelOf(turn, random));
    const real = resultOf(handler, turn);
    const agrees = (model: Model): boolean =>
      (model.holds(fails) || denotes(symbolic.result, real, model)) && model.holds(axioms);
    const model = guesses.find(agrees);
    expect(
      model,
      `${source}\n${inspect({ turn, real }, { depth: null, breakLength: Number.POSITIVE_INFINITY })}`,
    ).toBeDefined();
    return !model.holds(fails);
  }).at(-1);
}

test('formulas for any number of hosts agree with Node', { timeout: PROGRAMS * 1_000 }, () => {
  let compared = 0;
  for (let index = 1; index <= PROGRAMS; index++) {
    const random = new Random(seed + index);
    try {
      if (compare(randomHandler(random), random)) compared++;
    } catch (error) {
      if (!(error instanceof TooLarge)) throw error;
    } finally {
      resetInterpreter();
    }
  }
  expect(compared / PROGRAMS).toBeGreaterThan(0.35);
});

import { afterAll, expect, test } from 'vitest';
import { proveToy, summaryOf } from '../../dev/testing/prover/layered/flawedToys.ts';
import { summarize, type ToyChanges, toySubject } from '../../dev/testing/prover/layered/toy.ts';
import { openSolver } from '../smt/solver.ts';
import type { HostSettings } from './hostSettings.ts';
import { BOOLEAN, NATURAL, record } from './shorthands.ts';

const solver = await openSolver();
afterAll(() => solver.close());

const toy = toySubject();
const TOY_SETTINGS = { stride: 0 };

/** Only a host with a `limit` has this action. */
const mark = {
  ...summarize,
  name: 'mark',
  step: (host) => ({ state: { ...host, isMarked: true }, sends: [] }),
};

function build(hosts, settings) {
  const instance = toy.build(hosts, TOY_SETTINGS);
  const { init, actions } = instance.protocol;
  return {
    ...instance,
    protocol: {
      ...instance.protocol,
      actions: settings.limit > 0 ? [...actions, mark] : actions,
      init: (me) => ({ ...init(me), constants: settings, first: settings.limit, isMarked: false }),
    },
    initialHistory: () => ({ ...instance.initialHistory(), reference: settings }),
  };
}

function prove(differences: Partial<HostSettings>, add: ToyChanges['add'], others = {}) {
  const settings = record({ limit: NATURAL, isLax: BOOLEAN });
  const hostSettings = { tunable: [], fixed: [], ...differences };
  return proveToy({ add, subject: { settings, hostSettings, build, ...others } }, solver);
}

const FIXED = { fixed: ['limit'] };
const TUNABLE = { tunable: ['limit'] };
const IF_LAX = { conditional: { when: 'isLax', fixed: ['limit'] } };

const agrees = (h, { constants }) => constants.limit === h.reference.limit;
const agreesUnlessLax = (h, host) => h.reference.isLax || agrees(h, host);
const keepsLimit = (_, { constants, first }) => constants.limit === first;
const hasSameActions = (h, { isMarked }) => !isMarked || h.reference.limit > 0;
const allAgree = (_, hosts) => hosts.every((a) => hosts.every((b) => a.first === b.first));

test.each([
  [{}, { hostInvariants: { agrees, hasSameActions }, theorems: { allAgree } }, /^proved/],
  [IF_LAX, { hostInvariants: { agreesUnlessLax, keepsLimit } }, /^proved/],
  [IF_LAX, { hostInvariants: { agrees } }, /^counterexample: the initial state: agrees/],
  [FIXED, { hostInvariants: { hasSameActions } }, /^counterexample: mark: hasSameActions/],
  [FIXED, { theorems: { allAgree } }, /^unproved: .*allAgree/],
  [{ tunable: ['other'] }, {}, /^unsupported: servers that differ in `other`/],
])('hosts that differ in %j: case %#', async (differences, add, expected) => {
  expect(summaryOf(await prove(differences, add))).toMatch(expected);
});

test('a counterexample avoids settings whose rejection the prover cannot read', async () => {
  const checking = (hosts, settings) => {
    const errors = settings.limit < 7 ? [`${settings.limit} is too low`] : [];
    if (errors.length > 0) throw new RangeError(errors[0]);
    return build(hosts, settings);
  };
  const unread = [
    { name: 'build', file: '', assumption: '', real: checking, model: build, example: checking },
  ];
  const subject = { build: checking, unread };
  const outcome = await prove(TUNABLE, { hostInvariants: { keepsLimit } }, subject);
  expect(summaryOf(outcome)).toBe('counterexample: restart: keepsLimit');
});

test('a restart may change a tunable setting, and the counterexample shows it', async () => {
  const outcome = await prove(TUNABLE, { hostInvariants: { keepsLimit } });
  expect(summaryOf(outcome)).toBe('counterexample: restart: keepsLimit');
  expect(outcome.hostSettings).toEqual(outcome.settings);
  expect(outcome.restartSettings.limit).not.toBe(outcome.hostSettings.limit);
  expect(outcome.after.constants).toEqual(outcome.restartSettings);
});

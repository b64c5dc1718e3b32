import { createRequire } from 'node:module';
import { fileURLToPath } from 'node:url';
import fc from 'fast-check';
import { expect, test } from 'vitest';
import { PatchedBuild } from '../../../dist/harness/testing/mutants/patchedBuild.js';
import { checkHistory } from '../../../refinement/framework/linearizability.ts';
import { counterCalls } from '../../../refinement/rsl/histories/counter.ts';
import {
  COUNTER_WORKLOAD,
  type HistoryWorkload,
  hasLinearization,
  keyValueWorkload,
  possiblyWrongHistory,
} from '../histories.ts';
import { GROWING_LIST_WORKLOAD, SILENT_REGISTER_WORKLOAD } from '../toyStateMachines.ts';

const FOLDER = 'refinement/framework/linearizing';
const KEY = keyValueWorkload('a');

const { judge: _, ...searched } = counterCalls;
const COUNTER: HistoryWorkload = {
  ...COUNTER_WORKLOAD,
  model: () => ({ ...searched, mayBecome: (count, other) => count <= other }),
};

/** Rules by which the search for an order leaves something out, each made to leave out too much. */
const WRONG_RULES: readonly (readonly [
  rule: string,
  HistoryWorkload,
  file: string,
  find: string,
  replace: string,
])[] = [
  [
    'a call that changes something is taken as soon as it is legal',
    KEY,
    'search',
    'machine.observes(op) && machine.step(state, op) !== ILLEGAL',
    'machine.step(state, op) === state',
  ],
  [
    'of equal calls the one comes first whose reply came last',
    KEY,
    'choices',
    '(completedAt[b] as number) - (completedAt[a] as number)',
    '(completedAt[a] as number) - (completedAt[b] as number)',
  ],
  [
    'an unanswered call is of use only to calls that are pending',
    SILENT_REGISTER_WORKLOAD,
    'undecided',
    'if (!areComplete) {',
    'if (!areComplete && pending.length > 1) {',
  ],
  [
    'a state is never left that a later call wants',
    KEY,
    'choices',
    '&& needs.givenAt(this.#place, this.#limit) > until',
    '',
  ],
  [
    'a state is wanted also by the call that comes next',
    COUNTER,
    'goals',
    'goal !== next && !this.#mayBecome',
    '!this.#mayBecome',
  ],
  [
    'no other call gives a state that may become what is wanted',
    GROWING_LIST_WORKLOAD,
    'goals',
    '&& !this.#mayBeGiven(goal, next)',
    '',
  ],
];

const build = new PatchedBuild('refinement/framework/linearizability.js');

/** Whether small histories are judged as by trying all orders. */
const isRight = (asked: HistoryWorkload, check: typeof checkHistory, numRuns: number): boolean =>
  !fc.check(
    fc.property(possiblyWrongHistory(asked, 2), (history) => {
      const { verdict } = check(asked.model(), history);
      return (verdict === 'linearizable') === hasLinearization(asked.application, history);
    }),
    { numRuns, endOnFailure: true },
  ).failed;

test.each(WRONG_RULES)(
  'histories are judged wrongly if %s',
  async (__, asked, name, find, replace) => {
    expect(isRight(asked, checkHistory, 300)).toBe(true);
    await build.with([{ file: `${FOLDER}/${name}.ts`, find, replace }], async (main: URL) => {
      const patched = createRequire(main)(fileURLToPath(main));
      expect(isRight(asked, patched.checkHistory, 20_000)).toBe(false);
    });
  },
);

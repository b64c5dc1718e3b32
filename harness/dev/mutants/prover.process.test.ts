// @module-tag deep
import { createRequire } from 'node:module';
import { fileURLToPath } from 'node:url';
import { afterAll, describe, expect, test } from 'vitest';
import { PatchedBuild } from '../../../dist/harness/dev/mutants/patchedBuild.js';
import { openSolver } from '../../prover/smt/solver.ts';
import { PAIRS } from '../testing/prover/pairs.ts';
import { type Edit, patch } from './mutant.ts';

/** The wrong system of this pair shows that the edit is unsound. */
type Mistake = readonly [pair: keyof typeof PAIRS, file: string, ...Edit];

/** The prover notices these itself, when it compares its formulas with the real code. */
const CAUGHT_BY_VALIDATION: Readonly<Record<string, Mistake>> = {
  'a sum loses its constant': ['an invariant', 'smt/terms', 'm + n)', 'm)'],
  'a universal formula is true': [
    'two elements of an unbounded Set',
    'smt/terms',
    '  return bound.reduce(',
    '  return bound.length > 0 || bound.reduce(',
  ],
  'a natural number is at least any other': [
    'an invariant',
    'smt/terms',
    "typeof a === 'number' && a <= 0 && ",
    '',
  ],
  'the script says that natural numbers are 0': ['an invariant', 'smt/script', '`(<= 0 ', '`(= 0 '],
  'nested quantifiers share a constant': [
    'two elements of an unbounded Set',
    'smt/quantifiers',
    'position + sort',
    'sort',
  ],
  'any array is empty': [
    'an element of an unbounded array',
    'symbolic/inputs',
    'isBelow(index, count)',
    'false',
  ],
  '`every` is always true': [
    'an invariant',
    'symbolic/arrays',
    'not(hasElement(items, false, visit))',
    'true',
  ],
  '`a <= b` compares `b` with itself': [
    'an invariant',
    'symbolic/operators',
    'isInteger(b)) return le(a, b);',
    'isInteger(b)) return le(b, b);',
  ],
  '`choose` takes the first option': [
    'choose in a handler',
    'systems/turn',
    'ite(lt(index, length), index, 0)',
    '0',
  ],
  '`defer` ignores its condition': [
    'defer discards the effects',
    'systems/turn',
    'implies(changeCondition(this.#owner), holds)',
    'holds',
  ],
  'a restart keeps all fields': [
    'a restart',
    'systems/symbolicProgram',
    '...Object.fromEntries(kept)',
    '...before.fields',
  ],
  'invariants are not checked after a step': [
    'an invariant',
    'proof/obligations',
    'symbolic.invariants(after)',
    '[]',
  ],
};

/** With these, the wrong system is proved, so the test of its pair fails. */
const CAUGHT_BY_TESTS: Readonly<Record<string, Mistake>> = {
  'exceptions are lost': [
    'a handler that throws',
    'symbolic/control',
    "recordFailure('throws', when,",
    "recordFailure('throws', false,",
  ],
  'an instance of a quantifier is false': [
    'an unbounded number of packets',
    'smt/quantifiers',
    'visit(instanceOf(term, key), true)',
    'false',
  ],
  '`defer` hides an earlier exception': [
    'a throw before defer',
    'systems/turn',
    'each.failures > index || ',
    '',
  ],
  'destinations are not checked': [
    'a throw before defer',
    'systems/turn',
    'not(isHost(dst))',
    'false',
  ],
  'every step stutters': [
    'B3 with stuttering',
    'systems/symbolicSpec',
    'equalValues(before, next)',
    'true',
  ],
  'timers never fire': [
    'a timer',
    'systems/described',
    '{ ...actions, ...timers }',
    '{ ...actions }',
  ],
  'types are trusted': [
    'types that widen in several rounds',
    'proof/obligations',
    'or(anyFailure(failures), ',
    'or(true, ',
  ],
  'packets in flight are forgotten': [
    'a packet that stays in flight',
    'proof/obligations',
    ', ...this.#goalsOfOthers()',
    '',
  ],
  'no packet is duplicated': [
    'a lossy network duplicates',
    'proof/obligations',
    '(channels ? []',
    '(true ? []',
  ],
  'a reliable network is in order': [
    'a reliable network reorders',
    'proof/obligations',
    'channels?.isInOrder === true',
    'channels !== undefined',
  ],
  'a sender has only one channel': [
    'only packets of one channel are in order',
    'proof/obligations',
    "['src', 'dst']",
    "['src']",
  ],
  'packets of one step form no pairs': [
    'a pair that one step sends',
    'proof/obligations',
    'sends.slice(0, index)',
    '[]',
  ],
};

const build = new PatchedBuild('harness/dev/testing/prover/counter.js');
const solver = await openSolver();
afterAll(() => solver.close());

describe.each([
  ['its validation', CAUGHT_BY_VALIDATION, ['mismatch']],
  ['a test, if not by its validation', CAUGHT_BY_TESTS, ['proved', 'mismatch']],
])('a mistake in the prover is caught by %s', (_, mistakes, expected) => {
  test.each(Object.entries(mistakes))('%s', async (__, [pair, file, ...edit]) => {
    const outcome = await build.with([patch(`harness/prover/${file}.ts`, ...edit)], (main: URL) =>
      createRequire(main)(fileURLToPath(main)).proveDescription(PAIRS[pair].wrong, solver),
    );
    expect(expected, JSON.stringify(outcome)).toContain(outcome.cause ?? outcome.verdict);
  });
});

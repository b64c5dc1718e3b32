import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { fileURLToPath } from 'node:url';
import { afterAll, describe, expect, test } from 'vitest';
import { PatchedBuild } from '../../../dist/harness/dev/mutants/patchedBuild.js';
import { openSolver } from '../../prover/smt/solver.ts';
import type { BUILDERS } from '../testing/prover/layered/collectionPrograms.ts';
import type { CornerName } from '../testing/prover/layered/cornerPrograms.ts';
import type { FlawName } from '../testing/prover/layered/flawedToys.ts';
import { byTier } from '../testing/tiers.ts';
import { applyPatch, type Edit, type Patch, patch } from './mutant.ts';

/** The named test shows that the edit is unsound. */
type Mistake<Name> = readonly [test: Name, file: string, ...Edit];

/** With these, the solver refutes Node's result for a program. */
const IN_APPROXIMATIONS: Readonly<Record<string, Mistake<CornerName>>> = {
  'a loop changes nothing': [
    'a variable that a loop changes',
    'symbolic/loopSummary',
    'this.forget(exits.length === 0 ? this.#counters() : undefined);',
    '',
  ],
  'a counter rises after its loop has ended': [
    'a counter in a loop that breaks',
    'symbolic/loopSummary',
    'exits.length === 0 ? this',
    'true ? this',
  ],
  'objects with equal contents are the same': [
    'an object that may be replaced by a changed copy',
    'symbolic/sameObject',
    'implies(isSame, agree(a, b))',
    'implies(agree(a, b), isSame)',
  ],
  'one iteration yields all types': [
    'a type that grows in each iteration',
    'symbolic/loopState',
    'isStable ? result : this.restart()',
    'result',
  ],
  'a loop adds its entries on all paths': [
    'an array that a loop fills on a condition',
    'symbolic/loopSummary',
    'and(reached, guard)',
    'guard',
  ],
  'a loop goes on filling after an exit': [
    'an array that a loop fills until it breaks',
    'symbolic/loopSummary',
    'if (exits.length > 0)',
    'if (false)',
  ],
  'a loop does not see what it has added': [
    'a Set that a loop fills and reads',
    'symbolic/loopBody',
    'collection.onRead = () => loop.willChange(collection);',
    '',
  ],
  'some element always leaves a loop': [
    'no element that returns',
    'symbolic/loopSummary',
    'implies(exists(variables, leaves(exits)), leaves(taken))',
    'leaves(taken)',
  ],
  'a loop invariant is not checked at first': [
    'an invariant that is false at first',
    'symbolic/loopInvariants',
    'demand(holds,',
    'demand(true,',
  ],
  'an iteration need not preserve the loop invariant': [
    'an invariant that an iteration breaks',
    'symbolic/loopInvariants',
    'demand(after(),',
    'demand(true,',
  ],
  'a loop with an invariant never ends early': [
    'an invariant of a loop that breaks',
    'symbolic/loopInvariants',
    'exits.length > 0 && isBelow(last, length)',
    'false',
  ],
  '`while` runs at most once': [
    'an invariant of `while`',
    'symbolic/loopInvariants',
    'if (mayRepeat) state.forget();',
    '',
  ],
  'an unknown is the same for all elements': [
    'a loop that exits elsewhere for each element',
    'symbolic/unknowns',
    'apply({ name, sort }, context.region.variables)',
    'apply({ name, sort })',
  ],
  'objects are the same only if their symbolic values are': [
    'an object that is read twice',
    'symbolic/operators',
    'isSameObject(x, y)',
    'false',
  ],
  'sorting keeps the order': [
    'the first element after sorting',
    'symbolic/arrays',
    'return sortedIntegers(self.items, comparator) ?? permuted(self, comparator);',
    'return self.items;',
  ],
  'the least element is the greatest': [
    'the least and the greatest',
    'symbolic/approximation',
    "operator === '<' ? le(",
    "operator === '>' ? le(",
  ],
  'a filtered array is in reverse order': [
    'the order after filtering',
    'symbolic/approximation',
    'lt(sourceOf(index), sourceOf(later))',
    'lt(sourceOf(later), sourceOf(index))',
  ],
  'a token ignores the order of a Set': [
    'Sets with the same elements in another order',
    'symbolic/encoding',
    '(isKeyed || !hasOrder(items))',
    '(!isKeyed && !hasOrder(items))',
  ],
  'a merged collection has the token of one branch': [
    'arrays from two branches',
    'symbolic/values',
    'ite(condition, tokenOf(a), tokenOf(b))',
    'tokenOf(a)',
  ],
};

/** With these, an exact formula is wrong for some consumer of the named builder. */
const IN_ORDERS: Readonly<Record<string, Mistake<keyof typeof BUILDERS>>> = {
  '`flatMap` yields its items one after the other': [
    'flatMap',
    'symbolic/arrays',
    'return interleaved(',
    'return nested ?? interleaved(',
  ],
  'a loop adds its entries statement by statement': [
    'Set from a loop',
    'symbolic/exactLoops',
    'inOrder(entries)',
    'entries',
  ],
  'interleaved items may set and clear a flag': [
    'flatMap',
    'symbolic/accumulators',
    '!== direction)',
    '=== undefined)',
  ],
  'interleaved items leave a loop as they are listed': [
    'flatMap',
    'symbolic/exactLoops',
    '[...selected, ...exits]',
    'exits',
  ],
  'an item may read what a later one adds': [
    'flatMap',
    'symbolic/exactLoops',
    'this.#discoveries++;',
    '',
  ],
  'ranked elements are in lockstep': [
    'flatMap of ranked elements',
    'symbolic/items',
    ' && item.order === undefined',
    '',
  ],
  'a loop visits a key of a Set twice': [
    'union of Sets',
    'symbolic/items',
    'items.slice(0, index), item.key',
    '[], item.key',
  ],
};

/** With these, a flawed toy is proved. */
const IN_OBLIGATIONS: Readonly<Record<string, Mistake<FlawName>>> = {
  'the rules are not checked': [
    'a false rule',
    'layered/obligations',
    '...goalsOf(proof.rules, h, next, me),',
    '',
  ],
  'a host may send under any name': [
    'a forged sender',
    'layered/obligations',
    "samePrimitive(getProperty(packet, 'src'), me)",
    'true',
  ],
  'the packets of strangers say what is true': [
    'trust in a stranger',
    'layered/obligations',
    'ite(isFromHost, isTruthful, this.#system.wasDecoded(packet))',
    'isTruthful',
  ],
  'what other hosts know is not checked': [
    'knowledge that another host falsifies',
    'layered/obligations',
    'goalsOf(hostInvariants, next, other.state)',
    '[]',
  ],
  'packets in flight are not checked': [
    'a packet that a later step falsifies',
    'layered/obligations',
    'goalsOf(packetInvariants, next, packet)',
    '[]',
  ],
  'an invariant assumes the later ones after a step': [
    'two false invariants that imply each other',
    'layered/premises',
    'used.findIndex(([other]) => other === name)',
    'used.length',
  ],
  'corollaries are not checked': [
    'a false corollary',
    'layered/obligations',
    'goalsOf({ [name]: corollary }, this.#situation.history, next)',
    '[]',
  ],
  'all hosts have one state': [
    'a false theorem about two hosts',
    'symbolic/encoding',
    'apply({ name: name + path, sort, isNatural }, variables)',
    'apply({ name: name + path, sort, isNatural })',
  ],
  'a goal may throw': [
    'a condition on steps that throws',
    'layered/checks',
    '  withoutFailures(failures, result);',
    '  unlessFailed(failures, result);',
  ],
  'half of a list is a majority': [
    'a theorem that needs two halves to intersect',
    'layered/majorities',
    'implies(exceedsHalf(size, source.length)',
    'implies(reachesHalf(size, source.length)',
  ],
  'no restart is checked': [
    'a restart that forgets',
    'layered/symbolicProtocol',
    'if (exists === false) return [];',
    'if (exists) return [];',
  ],
  'an action takes its first choice': [
    'a wrong step for the last choice',
    'layered/symbolicProtocol',
    "items.length === 1 || fresh('isChosen', 'boolean')",
    'true',
  ],
  'the clock stands still': [
    'a wrong step at one time',
    'layered/symbolicProtocol',
    "fresh('now', 'number')",
    '0',
  ],
  'contradictions are not sought': [
    'an action that is never enabled',
    'layered/proveSafety',
    'if (isPossible) continue;',
    'continue;',
  ],
  'a precondition is not checked': [
    'a false precondition',
    'layered/contracts',
    'demand(',
    'void (',
  ],
  'a postcondition is not checked': [
    'a false postcondition',
    'layered/contracts',
    'holds: asBool(result),',
    'holds: true,',
  ],
  'an unused annotation is ignored': [
    'a contract that matches nothing',
    'layered/proveSafety',
    'if (unused !== undefined)',
    'if (false)',
  ],
  'a solver that gives up has found a proof': [
    'a false lemma',
    'layered/discharge',
    "answer.status === 'unsat'",
    "answer.status === 'unsat' || purpose === 'proof'",
  ],
};

const solver = await openSolver();
afterAll(() => solver.close());

const patchOf = ([, file, ...edit]: Mistake<string>): Patch =>
  patch(`harness/prover/${file}.ts`, ...edit);

/** Each mistake reloads the prover, so the gate runs only some. */
const STRIDE = byTier({ gate: 8, soak: 1 });
const someOf = <Name>(mistakes: Readonly<Record<string, Mistake<Name>>>) =>
  Object.entries(mistakes).filter((_, index) => index % STRIDE === 0);

const load = (main: URL) => createRequire(main)(fileURLToPath(main));

test('every mistake applies to the source', () => {
  for (const mistake of Object.values({ ...IN_APPROXIMATIONS, ...IN_ORDERS, ...IN_OBLIGATIONS })) {
    const edit = patchOf(mistake);
    const source = readFileSync(new URL(`../../../${edit.file}`, import.meta.url), 'utf8');
    expect(applyPatch(edit, source)).not.toBe(source);
  }
});

describe('a mistake in an approximation contradicts Node', () => {
  const build = new PatchedBuild('harness/dev/testing/prover/layered/cornerPrograms.js');
  test.each(someOf(IN_APPROXIMATIONS))('%s', async (_, mistake) => {
    const { disagreement } = await build.with<{ disagreement?: string }>(
      [patchOf(mistake)],
      (main: URL) => load(main).compareCorner(mistake[0], solver),
    );
    expect(disagreement).toBeDefined();
  });
});

describe('a mistake about an order contradicts Node', { tags: 'deep' }, () => {
  const build = new PatchedBuild('harness/dev/testing/prover/layered/collectionPrograms.js');
  test.each(Object.entries(IN_ORDERS))('%s', async (_, mistake) => {
    const isFound = await build.with([patchOf(mistake)], (main: URL) => {
      const { combinationsOf, compareExactly } = load(main);
      return combinationsOf(mistake[0]).some((each: unknown) =>
        compareExactly(each).disagreement?.includes('Node:'),
      );
    });
    expect(isFound).toBe(true);
  });
});

describe('a mistake in the obligations proves a flawed toy', () => {
  const build = new PatchedBuild('harness/dev/testing/prover/layered/flawedToys.js');
  test.each(someOf(IN_OBLIGATIONS))('%s', async (_, mistake) => {
    const outcome = await build.with([patchOf(mistake)], (main: URL) => {
      const { FLAWS, proveToy } = load(main);
      return proveToy(FLAWS[mistake[0]], solver);
    });
    expect(outcome).toMatchObject({ verdict: 'proved' });
  });
});

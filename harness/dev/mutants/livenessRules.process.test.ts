import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { fileURLToPath } from 'node:url';
import { describe, expect, onTestFinished, test } from 'vitest';
import { PatchedBuild } from '../../../dist/harness/dev/mutants/patchedBuild.js';
import { INVALID_PROOFS } from '../../../dist/harness/dev/testing/prover/liveness/invalidProofs.js';
import { openSolver } from '../../prover/smt/solver.ts';
import type { Kind } from '../testing/prover/liveness/generator.ts';
import { applyPatch, type Edit, type Patch, patch } from './mutant.ts';

/** A mistake that seldom matters names the kinds of lines to generate. */
type Mistake = readonly [file: string, ...Edit, ...plan: Kind[]];

/** With each, a generated proof establishes something that is false of a fair cycle. */
const IN_RULES: Readonly<Record<string, Mistake>> = {
  'a fact need not follow': ['rules', 'goal: truthOf(claim),', 'goal: () => true,'],
  'a refutation needs no contradiction': ['rules', '.claim?.constants !== FALSE', ' === undefined'],
  'a constant may leave its proof': ['rules', 'binding: scope.binding, sorts: scope.sorts }', '}'],
  'an invariant need not hold at first': ['rules', 'goal: isTrue,', 'goal: () => true,'],
  'an invariant may use late facts': [
    'rules',
    'requireInductive(anyTime,',
    'requireInductive(scope,',
    'invariant',
  ],
  'a step may violate an invariant of hosts': ['rules', 'ofHost(after, c)', 'true'],
  'a step may violate an invariant of the history': ['rules', '&& ofHistory(after, c)', ''],
  'a step may violate an invariant of packets': [
    'rules',
    'packet(sent, c) === true',
    'true',
    'invariant',
  ],
  'an early state may violate a bounded invariant': ['rules', '|| isTrue(t, c)', '|| true'],
  'an early packet may violate a bounded invariant': [
    'rules',
    'isTrueOfPacket(t.packet, c)',
    'true',
    'invariant',
  ],
  'a bound may use late facts': [
    'rules',
    'requireBelowBound(atAnyTime(scope),',
    'requireBelowBound(scope,',
    'invariant',
  ],
  'a case refutes itself': ['rules', 'constants: negated(constants)', 'constants'],
  'a number that settles may fall': ['rules', '&& valueAt(t, c) <= valueAt(t.after, c)', ''],
  'a picked value need not exist': [
    'rules',
    '&& suchThat(host, { ...c, [name]: value }, history) === true',
    '',
  ],
  'a picked value may have any sort': ['rules', 'hasSort(sort, value, c) &&', ''],
  'a picked value may change': ['rules', 'requireStable(declared, at, suchThat);', ''],
  'a condition that is reached may be left': [
    'rules',
    'requireStable(scope, at, state);\n  requireRecurring(',
    'requireRecurring(',
  ],
  'a condition need not be reached': [
    'rules',
    'requireRecurring(withClaim(scope, { at, state: negated(state) }), at, FALSE, line);',
    '',
  ],
  'a condition that ceases may return': [
    'rules',
    'requireStable(scope, at, state);\n  refute(',
    'refute(',
  ],
  'a condition that never holds may use late facts': [
    'rules',
    'requireStable(atAnyTime(scope),',
    'requireStable(scope,',
    'never',
  ],
  'other hosts cannot falsify a condition': [
    'rules',
    "'all steps',\n    given: [hostNamed(scope, at), bind",
    "'its own steps',\n    given: [hostNamed(scope, at), bind",
  ],
  'a helpful step may keep the rank': ['rules', 'after < before', 'after <= before'],
  'other steps may raise the rank': ['rules', 'if (reason.rank)', 'if (false)'],
  'an event refutes itself': ['rules', 'negated(event)', 'event'],
  'no index needs to fit an event': ['rules', 'occurs(t, { ...c, [as]: index })', 'true'],
  'a packet may go to any host': ['rules', 'dst === c[to] &&', ''],
  'a packet may have any message': ['rules', '&& isSuch(msg, c) === true', ''],
  'a fact of live hosts holds for all': ['rules', '!c.isLive(position.me) ||', '', 'forEachLive'],
  'a fact of each live host always holds': [
    'rules',
    'holdsForAll, always)',
    'holdsForAll, true)',
    'forEachLive',
  ],
  'a lemma needs no premises': ['rules', 'requireClaim(instance, premise);', ';'],
  'a lemma applies to any sort': ['rules', 'hasSort(sort, c[name], c)', 'true', 'lemma', 'apply'],
  'a goal is missed from the start': ['hypotheses', 'always: once,', 'always: true,'],
  'a fair action may be disabled': ['causes', 't.mayTake(actions)', 'true'],
  'a fair group never waits': ['causes', 'if (when)', 'if (false)'],
  'a group is fair at all hosts': ['causes', 'if (at === undefined) return', 'return'],
  'a timer may never be due': ['causes', 'Number.isInteger(dueAt(t, c))', 'true'],
  'a timer may be postponed': ['causes', 'Math.max(t.now, 0)', 't.now + 1', 'repeats'],
  'a cause may be at another host': ['causes', 'goal: recurring.isHost,', 'goal: () => true,'],
  'no action needs to take a packet': ['causes', 't.mayTake()', 'true'],
  'any action takes turns': [
    'causes',
    't.own?.action === action\n',
    'true\n',
    'repeats',
    'repeats',
  ],
  'any peer is eligible': [
    'causes',
    '&& isEligible(t.host, c[peer] as string)',
    '',
    'repeats',
    'repeats',
  ],
  'any peer can be chosen': [
    'causes',
    '(choice) => chooses(choice, c[peer] as string)',
    '() => true',
    'repeats',
    'repeats',
  ],
};

/** These need the solver, or what the generator lacks, such as unbounded numbers. With each, the named invalid proof is proved. */
const BEYOND_THE_EXPLORER: Readonly<Record<string, Mistake>> = {
  'a rank without a lower bound': ['rules', '&& rank >= 0;', ';'],
  'a number that settles below infinity': ['rules', 'Number.isInteger(upTo(c))', 'true'],
  'a fraction that settles': ['rules', '&& Number.isInteger(valueAt(t, c))', ''],
  'a claim that holds only late without its constant': [
    'rules',
    'claim.always ? atAnyTime(scope) : scope',
    'scope',
  ],
  'a bound on infinity': ['rules', 'Number.isInteger(number) &&', ''],
  'an invariant that a step of another host violates': [
    'transitions',
    ', this.#stepOfAnother(proof, situation)]',
    ']',
  ],
  'an invariant of packets that is applied to a stranger': [
    'formulas',
    'this.#system.hosts.has(srcOf(packet))',
    'true',
  ],
};

const patchOf = ([file, find, replace]: Mistake): Patch =>
  patch(`harness/prover/liveness/${file}.ts`, find, replace);

const load = (main: URL) => createRequire(main)(fileURLToPath(main));

test('every mistake applies to the source', () => {
  for (const mistake of Object.values({ ...IN_RULES, ...BEYOND_THE_EXPLORER })) {
    const edit = patchOf(mistake);
    const source = readFileSync(new URL(`../../../${edit.file}`, import.meta.url), 'utf8');
    expect(applyPatch(edit, source)).not.toBe(source);
  }
});

const MAX_SEEDS = 2_000;

describe('the explorer refutes a generated proof if', { tags: 'deep' }, () => {
  const build = new PatchedBuild('harness/dev/testing/prover/liveness/comparison.js');
  const seeds = Array.from({ length: MAX_SEEDS }, (_, seed) => seed);
  test.each(Object.entries(IN_RULES))('%s', async (_, mistake) => {
    const [, , , ...kinds] = mistake;
    const plan = kinds.length > 0 ? kinds : undefined;
    const isFound = await build.with([patchOf(mistake)], async (main: URL) => {
      const { compareLines } = load(main);
      return seeds.some((seed) => compareLines(seed, plan).unsound);
    });
    expect(isFound).toBe(true);
  });
});

describe('a mistake in the rules proves', { tags: 'deep' }, () => {
  const build = new PatchedBuild('harness/dev/testing/prover/liveness/solve.js');
  test.each(Object.entries(BEYOND_THE_EXPLORER))('%s', async (name, mistake) => {
    const solver = await openSolver();
    onTestFinished(() => solver.close());
    const rejections = await build.with([patchOf(mistake)], (main: URL) =>
      load(main).rejectionsOf(INVALID_PROOFS[name], solver),
    );
    expect(rejections).toEqual([]);
  });
});

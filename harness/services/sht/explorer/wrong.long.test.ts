import { describe, expect, test } from 'vitest';
import type { Violation } from '../../../../spec/framework/verdict.ts';
import { explore } from '../../../search/explorer/breadthFirst.ts';
import { withoutInvariants } from '../../../search/explorer/variant.ts';
import { MUTATIONS } from '../mistakes.ts';
import { instanceFor } from './exploration.ts';
import type { Instance } from './instance.ts';
import { INSTANCES } from './instances.ts';
import { refinementOf, type ShtRefinement, shtModel } from './model.ts';

/** Those for which no instance has enough keys, bytes or orders. */
const SHOWN_NOWHERE: readonly string[] = [
  'takes an order though the range is empty',
  'hands on too many bytes at once',
  'notes how far it is with an order at another',
  'stores values that are too long',
  'answers with nothing where a value is empty',
  'is never beyond its budget',
];

type Change = (right: ShtRefinement) => ShtRefinement;

/** The shortest way to a refusal where a mistake shows, and what it says, if there is one. */
const hunt = (what: string, change: Change) => huntIn(instanceFor(what), change);

const changeNamed = (what: string) =>
  MUTATIONS.find(({ name }) => name === what)?.change as (typeof MUTATIONS)[number]['change'];

function huntIn(name: string, change: Change) {
  const instance = INSTANCES.find((each) => each.name === name) as Instance;
  const model = shtModel(instance, { refinement: change(refinementOf(instance)) });
  const { counterexample, complete } = explore(model, { maxStates: 20_000 });
  if (counterexample === undefined) return { complete, path: undefined, story: [] };
  const { refusal, behaviour } = counterexample;
  return {
    complete,
    path: path(refusal),
    story: behaviour.steps.map(({ label }) => model.showLabel(label)),
  };
}

const path = ({ failed, because = [] }: Violation): string[] => [
  failed,
  ...(because[0] ? path(because[0]) : []),
];

describe('a protocol with a mistake is refused', () => {
  const shown = MUTATIONS.filter(
    ({ name, refusedBy }) => refusedBy !== 'liveness' && !SHOWN_NOWHERE.includes(name),
  );

  test.each(shown)('if it $name', ({ name, change }) => {
    const found = hunt(name, (right) => ({ ...right, protocol: change(right.protocol) }));
    expect(found.path).toBeDefined();
    expect(found.story.length).toBeLessThanOrEqual(12);
  });
});

/** What a lost, stale or doubled key looks like, whoever caused it. */
const WRONG_TABLE = ['B3 (protocol system to specification)', 'the specification allows the step'];

describe('a protocol with a mistake shows a wrong table, as the specification alone can tell', () => {
  test.each([
    'adopts keys from strangers',
    'still has what it hands on',
    'hands on keys without their values',
    'adopts nothing',
    'adopts keys and not their values',
    'answers for keys of others',
    'accepts the last number again',
    'forgets a client that it has answered',
  ])('if it %s', (what) => {
    const change = changeNamed(what);
    const found = hunt(what, (right) =>
      withoutInvariants({ ...right, protocol: change(right.protocol) }),
    );
    expect(found.path?.slice(0, 2)).toEqual(WRONG_TABLE);
  });
});

test('the shortest way to two answers for one key is told step by step', () => {
  const change = changeNamed('still has what it hands on');
  const { story } = hunt('', (right) =>
    withoutInvariants({ ...right, protocol: change(right.protocol) }),
  );
  expect(story).toEqual([
    'a accept ← admin1: 1:shard([0,1),b) → admin1: ack(1)',
    'a shard',
    'a delegate → b: 1:delegate([0,1),0 keys)',
    'a accept ← client1: 1:set(0,"x") → client1: ack(1)',
    'a set → client1: 1:reply(0,"x")',
  ]);
});

import { describe, expect, test } from 'vitest';
import type { Violation } from '../../../../spec/framework/verdict.ts';
import { explore } from '../../../explorer/engine/breadthFirst.ts';
import { withoutInvariants } from '../../../explorer/variant.ts';
import { MUTATIONS } from '../mistakes.ts';
import { instanceFor } from './exploration.ts';
import type { ShtInstance } from './instance.ts';
import { INSTANCES } from './instances.ts';
import { refinementOf, type ShtRefinement, shtModel } from './model.ts';

/** Mutations for which no instance has enough keys, bytes or shard commands. */
const NEED_LARGER_INSTANCE: readonly string[] = [
  'takes an order though the range is empty',
  'hands on too many bytes at once',
  'notes how far it is with an order at another',
  'stores values that are too long',
  'answers with nothing where a value is empty',
  'is never beyond its budget',
];

type RefinementChange = (correct: ShtRefinement) => ShtRefinement;

/** Finds the shortest counterexample, if any, in the instance that should kill the mutation. */
const findViolation = (mutationName: string, change: RefinementChange) =>
  findViolationIn(instanceFor(mutationName), change);

const changeNamed = (mutationName: string) =>
  MUTATIONS.find(({ name }) => name === mutationName)
    ?.change as (typeof MUTATIONS)[number]['change'];

function findViolationIn(name: string, change: RefinementChange) {
  const instance = INSTANCES.find((each) => each.name === name) as ShtInstance;
  const model = shtModel(instance, { refinement: change(refinementOf(instance)) });
  const { counterexample, complete } = explore(model, { maxStates: 20_000 });
  if (counterexample === undefined) return { complete, path: undefined, steps: [] };
  const { violation, behaviour } = counterexample;
  return {
    complete,
    path: path(violation),
    steps: behaviour.steps.map(({ label }) => model.showLabel(label)),
  };
}

const path = ({ failed, because = [] }: Violation): string[] => [
  failed,
  ...(because[0] ? path(because[0]) : []),
];

describe('a mutated protocol is killed', () => {
  const killable = MUTATIONS.filter(
    ({ name, caughtBy }) => caughtBy !== 'liveness' && !NEED_LARGER_INSTANCE.includes(name),
  );

  test.each(killable)('if it $name', ({ name, change }) => {
    const result = findViolation(name, (correct) => ({
      ...correct,
      protocol: change(correct.protocol),
    }));
    expect(result.path).toBeDefined();
    expect(result.steps.length).toBeLessThanOrEqual(12);
  });
});

/** The violation for a lost, stale or duplicated key, whatever its cause. */
const WRONG_TABLE = ['B3 (protocol system to specification)', 'the specification allows the step'];

describe('a mutated protocol violates the specification, even with invariants disabled', () => {
  test.each([
    'adopts keys from strangers',
    'still has what it hands on',
    'hands on keys without their values',
    'adopts nothing',
    'adopts keys and not their values',
    'answers for keys of others',
    'accepts the last number again',
    'forgets a client that it has answered',
  ])('if it %s', (mutationName) => {
    const change = changeNamed(mutationName);
    const result = findViolation(mutationName, (correct) =>
      withoutInvariants({ ...correct, protocol: change(correct.protocol) }),
    );
    expect(result.path?.slice(0, 2)).toEqual(WRONG_TABLE);
  });
});

test('the shortest counterexample with two owners of a key is reported step by step', () => {
  const change = changeNamed('still has what it hands on');
  const { steps } = findViolation('', (correct) =>
    withoutInvariants({ ...correct, protocol: change(correct.protocol) }),
  );
  expect(steps).toEqual([
    'a accept ← admin1: 1:shard([0,1),b) → admin1: ack(1)',
    'a shard',
    'a delegate → b: 1:delegate([0,1),0 keys)',
    'a accept ← client1: 1:set(0,"x") → client1: ack(1)',
    'a set → client1: 1:reply(0,"x")',
  ]);
});

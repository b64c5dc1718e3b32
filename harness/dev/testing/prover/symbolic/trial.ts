/** # One random program against Node */
import { runInThisContext } from 'node:vm';
import { equal } from '../../../../../spec/framework/equal.ts';
import { Log } from '../../../../../spec/framework/log.ts';
import { clause, exists } from '../../../../../spec/framework/verdict.ts';
import { clearTerms } from '../../../../prover/smt/terms.ts';
import { execute, Unsupported } from '../../../../prover/symbolic/context.ts';
import { interpret } from '../../../../prover/symbolic/heap.ts';
import { arbitrary } from '../../../../prover/symbolic/inputs.ts';
import { isTooLarge } from '../../../../prover/symbolic/tooLarge.ts';
import { formatType, hasType, inferType, type Type } from '../../../../prover/symbolic/types.ts';
import type { Value } from '../../../../prover/symbolic/values.ts';
import { Random } from '../../../../simulator/random.ts';
import { type Comparison, compare, MAX_SIZE, range, sample } from './comparison.ts';
import { BOUNDED_INPUT, INPUT, randomProgram } from './programs.ts';

const INPUTS = 16;

/** `hasType` on real values, written independently. */
function conforms(real: unknown, type: Type): boolean {
  const object = Object(real);
  switch (type.kind) {
    case 'constant':
      return real === type.value;
    case 'boolean':
    case 'bigint':
    case 'string':
      return typeof real === type.kind;
    case 'integer':
    case 'natural':
      return Number.isSafeInteger(real) && (type.kind === 'integer' || object >= 0);
    case 'union':
      return type.parts.some((part) => conforms(real, part));
    case 'tuple':
      return (
        Array.isArray(real)
        && real.length === type.parts.length
        && type.parts.every((part, index) => conforms(real[index], part))
      );
    case 'record':
      return (
        real?.constructor === Object
        && Object.keys(object).length === type.fields.length
        && type.fields.every(([name, field]) => name in object && conforms(object[name], field))
      );
    default:
      return (
        object.constructor.name.toLowerCase() === type.kind
        && [...object].length <= (type.max ?? Number.POSITIVE_INFINITY)
        && (!type.isDistinct || new Set(object).size === object.length)
        && [...object].every((each) =>
          type.kind === 'map'
            ? conforms(each[0], type.key as Type) && conforms(each[1], type.element)
            : conforms(each, type.element),
        )
      );
  }
}

/** The type of a few results is often too narrow for the others, and then `hasType` must not hold. */
function checkType(
  result: Value,
  comparisons: readonly Comparison[],
  bounds?: readonly number[],
): readonly string[] {
  const returned = comparisons.filter((each) => each.outcome === 'returns');
  const type = inferType(
    returned.slice(0, 3).map(({ real }) => real),
    [],
    'result',
    undefined,
    bounds,
  );
  const condition = hasType(result, type);
  return returned.map(({ real, model }) => {
    if (!model.holds(condition)) return 'ill-typed';
    if (conforms(real, type)) return 'well-typed';
    throw new Error(`a result is wrongly of the type ${formatType(type)}`);
  });
}

/** Returns what happened on each input. Throws if the interpreter is wrong. */
export function runTrial(seed: number): readonly string[] {
  const random = new Random(seed);
  const source = randomProgram(random);
  const link = runInThisContext(`'use strict'; (Log, clause, exists, equal) => ${source}`);
  const run = link(Log, clause, exists, equal);
  const outcomes: string[] = [];
  // Collections are bounded by their types in a proof, and by one size in the search for a counterexample.
  const bounded =
    seed % 2 === 0
      ? { type: INPUT, maxSize: MAX_SIZE }
      : { type: BOUNDED_INPUT, maxSize: undefined };
  for (const input of [{ type: INPUT, maxSize: undefined }, bounded]) {
    const { type, maxSize } = input;
    const kind = input === bounded ? 'bounded' : 'unbounded';
    try {
      const execution = execute(() => interpret(run, arbitrary(type, 'x', maxSize)));
      const comparisons = range(1, INPUTS).map(() => compare(execution, run, sample(type, random)));
      outcomes.push(...comparisons.map(({ outcome }) => outcome), kind);
      outcomes.push(
        ...checkType(execution.result, comparisons, type === INPUT ? undefined : [1, 2, 3]),
      );
    } catch (cause) {
      if (!(cause instanceof Unsupported || isTooLarge(cause)))
        throw new Error(`seed ${seed}, ${kind}: ${source}`, { cause });
    } finally {
      clearTerms();
    }
  }
  return outcomes;
}

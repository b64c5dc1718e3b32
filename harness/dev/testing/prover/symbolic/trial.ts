/** # One random program against Node */
import { runInThisContext } from 'node:vm';
import { equal } from '../../../../../spec/framework/equal.ts';
import { Log } from '../../../../../spec/framework/log.ts';
import { clause, exists } from '../../../../../spec/framework/verdict.ts';
import { clearTerms, TooLarge } from '../../../../prover/smt/terms.ts';
import { execute, Unsupported } from '../../../../prover/symbolic/context.ts';
import { interpret } from '../../../../prover/symbolic/heap.ts';
import { arbitrary } from '../../../../prover/symbolic/inputs.ts';
import { formatType, hasType, inferType, type Type } from '../../../../prover/symbolic/types.ts';
import type { Value } from '../../../../prover/symbolic/values.ts';
import { Random } from '../../../../simulator/random.ts';
import { type Comparison, compare, MAX_SIZE, range, sample } from './comparison.ts';
import { INPUT, randomProgram } from './programs.ts';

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
        && [...object].every((each) =>
          type.kind === 'map'
            ? conforms(each[0], type.key as Type) && conforms(each[1], type.element)
            : conforms(each, type.element),
        )
      );
  }
}

/** The type of a few results is often too narrow for the others, and then `hasType` must not hold. */
function checkType(result: Value, comparisons: readonly Comparison[]): readonly string[] {
  const returned = comparisons.filter((each) => each.outcome === 'returns');
  const type = inferType(
    returned.slice(0, 3).map(({ real }) => real),
    [],
    'result',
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
  for (const maxSize of [undefined, MAX_SIZE]) {
    try {
      const execution = execute(() => interpret(run, arbitrary(INPUT, 'x', maxSize)));
      const comparisons = range(1, INPUTS).map(() =>
        compare(execution, run, sample(INPUT, random)),
      );
      outcomes.push(
        ...comparisons.map(({ outcome }) => outcome),
        maxSize ? 'bounded' : 'unbounded',
      );
      outcomes.push(...checkType(execution.result, comparisons));
    } catch (cause) {
      if (!(cause instanceof Unsupported || cause instanceof TooLarge))
        throw new Error(`seed ${seed}, maxSize ${maxSize}: ${source}`, { cause });
    } finally {
      clearTerms();
    }
  }
  return outcomes;
}

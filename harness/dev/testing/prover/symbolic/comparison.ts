/** # Checks that the interpreter's formulas predict what Node returns or throws for an input: see `Failure.kind` */
import { Log } from '../../../../../spec/framework/log.ts';
import type { Model } from '../../../../prover/smt/model.ts';
import type { Execution, Failure } from '../../../../prover/symbolic/context.ts';
import { FIRST_EXIT } from '../../../../prover/symbolic/exactLoops.ts';
import { lower } from '../../../../prover/symbolic/heap.ts';
import { modelOf } from '../../../../prover/symbolic/inputs.ts';
import { hasLength, isSingle } from '../../../../prover/symbolic/items.ts';
import type { Type } from '../../../../prover/symbolic/types.ts';
import {
  alternativesOf,
  Collection,
  RecordValue,
  type Value,
} from '../../../../prover/symbolic/values.ts';
import type { Random } from '../../../../simulator/random.ts';

export const MAX_SIZE = 3;
/** The formula of a loop may leave open which exit comes first. One of the choices must yield Node's result. */
const MAX_EXITS = 8;

export const range = (from: number, to: number): number[] =>
  Array.from({ length: to - from + 1 }, (_, index) => from + index);

export function sample(type: Type, random: Random): unknown {
  const part = (each: Type): unknown => sample(each, random);
  switch (type.kind) {
    case 'constant':
      return type.value;
    case 'boolean':
      return random.happens(0.5);
    case 'integer':
      return random.below(7) - 3;
    case 'natural':
      return random.below(4);
    case 'bigint':
      return BigInt(random.below(4));
    case 'string':
      return random.pick(['', 'a', 'b', 'z']);
    case 'union':
      return part(random.pick(type.parts));
    case 'tuple':
      return type.parts.map(part);
    case 'record':
      return Object.fromEntries(type.fields.map(([name, field]) => [name, part(field)]));
    default: {
      const elements = range(1, random.below(MAX_SIZE + 1)).map(() => part(type.element));
      if (type.kind === 'map')
        return new Map(elements.map((each) => [part(type.key as Type), each]));
      if (type.kind === 'set') return new Set(elements);
      if (type.isDistinct) return [...new Set(elements)];
      return type.kind === 'log' ? Log.from(elements) : elements;
    }
  }
}

/** Formats a real value. Where `symbolic` leaves the order and the repetitions of elements open, so does the text. */
function format(real: unknown, symbolic: readonly Value[] = []): string {
  if (typeof real === 'string') return `'${real}'`;
  if (Object.is(real, -0)) return '-0';
  if (typeof real !== 'object' || real === null) return String(real);
  const singles = symbolic.flatMap(alternativesOf).map(({ value }) => value);
  if (!(Symbol.iterator in real)) {
    const records = singles.filter((each) => each instanceof RecordValue);
    const valuesOf = (name: string) => records.map(({ fields }) => fields[name]);
    const parts = Object.entries(real).map(
      ([name, field]) => `${name}: ${format(field, valuesOf(name))}`,
    );
    return `{${parts.sort()}}`;
  }
  const items = singles.flatMap((each) => (each instanceof Collection ? each.items : []));
  const values = items.map(({ value }) => value);
  const elements =
    real instanceof Map
      ? [...real].map(([key, value]) => `${format(key)} => ${format(value, values)}`)
      : Array.from(real as unknown[], (each) => format(each, values));
  const hasOrder = hasLength(items) && items.every((item) => isSingle(item) || !item.order);
  return `${real.constructor.name}[${hasOrder ? elements : [...new Set(elements)].sort()}]`;
}

export type Comparison =
  | { readonly outcome: 'unsupported'; readonly failure: Failure }
  | { readonly outcome: 'throws' }
  | { readonly outcome: 'returns'; readonly real: unknown; readonly model: Model };

/** Throws if an execution on the symbolic input `x` contradicts the real function on a real input. */
export function compare(
  execution: Execution<Value>,
  run: (input: never) => unknown,
  input: unknown,
): Comparison {
  let mismatch: unknown;
  // Quantifiers must range over all keys that the code computes. Few usually suffice, which is much faster.
  for (const domain of [range(-3, 5), range(-60, 60)]) {
    for (const exit of range(0, MAX_EXITS - 1)) {
      const inputs = new Map([
        ['x', input],
        [FIRST_EXIT, exit],
      ]);
      try {
        return compareIn(modelOf(inputs, domain), execution, run, input);
      } catch (error) {
        mismatch = error;
      }
    }
  }
  throw mismatch;
}

function compareIn(
  model: Model,
  { result, failures }: Execution<Value>,
  run: (input: never) => unknown,
  input: unknown,
): Comparison {
  const failureOf = (kind: Failure['kind']) =>
    failures.find((each) => each.kind === kind && model.holds(each.condition));
  const mismatch = (real: unknown, computed: string) =>
    new Error(`Node: ${real}\ninterpreter: ${computed}\ninput: ${format(input)}`);
  const failure = failureOf('unsupported');
  if (failure) return { outcome: 'unsupported', failure };
  let real: unknown;
  try {
    real = run(input as never);
  } catch (error) {
    if (failureOf('throws') ?? failureOf('mayThrow')) return { outcome: 'throws' };
    throw mismatch(error, 'no exception');
  }
  const expected = format(real, [result]);
  const computed = failureOf('throws')?.what ?? format(lower(result, model), [result]);
  if (computed !== expected) throw mismatch(expected, computed);
  return { outcome: 'returns', real, model };
}

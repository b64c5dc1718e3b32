/** # Asking the solver whether symbolic values can be given real ones */
import { inspect } from 'node:util';
import { Log } from '../../../../../spec/framework/log.ts';
import { withDefinitions } from '../../../../prover/smt/quantifiers.ts';
import { Script } from '../../../../prover/smt/script.ts';
import type { Solver } from '../../../../prover/smt/solver.ts';
import { and, type Bool, eq, not, or } from '../../../../prover/smt/terms.ts';
import {
  all,
  elementAt,
  hasKey,
  hasLength,
  type Items,
  lengthOf,
  samePrimitive,
  valueAt,
} from '../../../../prover/symbolic/items.ts';
import { isSealed, SEALED_NAME } from '../../../../prover/symbolic/sealed.ts';
import {
  alternativesOf,
  Collection,
  FunctionValue,
  HAS_MORE_FIELDS,
  NEGATIVE_ZERO,
  NO_VALUE,
  Opaque,
  RecordValue,
  type Single,
  type Value,
} from '../../../../prover/symbolic/values.ts';

/** A condition that holds if the symbolic value stands for the real one. It is false if their types differ. */
export const denotes = (value: Value, real: unknown): Bool =>
  or(...alternativesOf(value).map((each) => and(each.guard, singleDenotes(each.value, real))));

function singleDenotes(value: Single, real: unknown): Bool {
  if (isSealed(value)) return denotes((value as RecordValue).fields[SEALED_NAME], inspect(real));
  if (value === NEGATIVE_ZERO || Object.is(real, -0))
    return value === NEGATIVE_ZERO && Object.is(real, -0);
  if (value instanceof Opaque) return true;
  if (value instanceof FunctionValue || typeof real === 'function')
    return value instanceof FunctionValue && typeof real === 'function';
  if (typeof real !== 'object' || real === null) return samePrimitive(value, real as Single);
  if (value instanceof RecordValue) return recordDenotes(value, real);
  if (!(value instanceof Collection) || value.kind !== kindOfReal(real)) return false;
  const { kind, items } = value;
  const elements = [...(real as Iterable<unknown>)];
  if (kind === 'map') return entriesDenote(items, elements as Entry[]);
  return kind === 'set' ? keysDenote(items, elements as Single[]) : elementsDenote(items, elements);
}

/** Any other iterable class is one that a proof models as a Map. */
function kindOfReal(real: object): Collection['kind'] | undefined {
  if (Array.isArray(real)) return 'array';
  if (real instanceof Log) return 'log';
  if (real instanceof Set) return 'set';
  return Symbol.iterator in real ? 'map' : undefined;
}

function recordDenotes({ fields }: RecordValue, real: object): Bool {
  const names = Object.keys(fields).filter((name) => name !== HAS_MORE_FIELDS);
  return (
    kindOfReal(real) === undefined
    && names.every((name) => name in real)
    && (HAS_MORE_FIELDS in fields || names.length === Object.keys(real).length)
    && and(...names.map((name) => denotes(fields[name], Reflect.get(real, name))))
  );
}

const keysDenote = (items: Items, keys: readonly Single[]): Bool =>
  and(
    ...keys.map((key) => hasKey(items, key)),
    all(items, ({ key }) => or(...keys.map((real) => samePrimitive(key, real)))),
  );

type Entry = readonly [key: Single, value: unknown];

function entriesDenote(items: Items, entries: readonly Entry[]): Bool {
  const keys = entries.map(([key]) => key);
  const values = entries.map(([key, value]) => denotes(valueAt(items, key, NO_VALUE), value));
  return and(keysDenote(items, keys), ...values);
}

/** Items without a length stand for their elements in any order. */
function elementsDenote(items: Items, elements: readonly unknown[]): Bool {
  if (hasLength(items))
    return and(
      eq(lengthOf(items), elements.length),
      ...elements.map((element, index) => denotes(elementAt(items, index, NO_VALUE), element)),
    );
  return and(
    ...elements.map((element) => not(all(items, ({ value }) => not(denotes(value, element))))),
    all(items, ({ value }) => or(...elements.map((element) => denotes(value, element)))),
  );
}

/** About a tenth of a second. */
const EFFORT = 100_000;

/** Whether the solver proves the formula false. It instantiates quantifiers as in a proof, at their triggers. */
export async function isRefuted(solver: Solver, formula: Bool, effort = EFFORT): Promise<boolean> {
  if (formula === false) return true;
  const { status } = await solver.check({
    label: 'a comparison with Node',
    script: `(set-option :smt.mbqi false)\n${new Script(withDefinitions(formula)).text}`,
    symbols: [],
    purpose: 'validation',
    effort,
  });
  return status === 'unsat';
}

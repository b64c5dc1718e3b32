/** # Whether a symbolic value may stand for a real one in a model, where it leaves the order of a list open */
import { equal } from '../../../spec/framework/equal.ts';
import { kindOf } from '../../../spec/framework/kind.ts';
import type { Valuation } from '../smt/terms.ts';
import { lower } from './heap.ts';
import type { Items } from './items.ts';
import { tiesIn, withSortKeys } from './sortKeys.ts';
import { Collection, mapOfRecord, RecordValue, Union, type Value } from './values.ts';

function denotesList(items: Items, real: readonly unknown[], model: Valuation): boolean {
  const ties = tiesIn(withSortKeys(items), model).map((tie) => [...tie]);
  const candidates = ties.flatMap((tie) => tie.map(() => tie));
  const takes = (tie: (typeof ties)[number], position: number): boolean => {
    const index = tie.findIndex((each) => denotes(each.item.value, real[position], each.model));
    return index >= 0 && tie.splice(index, 1).length > 0;
  };
  return candidates.length === real.length && candidates.every(takes);
}

function denotesMap(items: Items, real: ReadonlyMap<unknown, unknown>, model: Valuation): boolean {
  const entries = items.flatMap((item) =>
    model
      .assignments(item.variables)
      .filter((each) => each.holds(item.guard))
      .map((each) => ({ key: lower(item.key, each), value: item.value, model: each })),
  );
  return (
    entries.length === real.size
    && entries.every(
      ({ key, value, model }) => real.has(key) && denotes(value, real.get(key), model),
    )
  );
}

export function denotes(value: Value, real: unknown, model: Valuation): boolean {
  if (value instanceof Union)
    return denotes(value.alternatives.find(({ guard }) => model.holds(guard))?.value, real, model);
  if (value instanceof RecordValue && kindOf(real) === 'record') {
    const fields = new Map(Object.entries(real as object));
    const own = Object.entries(value.fields);
    return (
      own.length === fields.size
      && own.every(([name, field]) => fields.has(name) && denotes(field, fields.get(name), model))
    );
  }
  if (value instanceof Collection && value.kind === 'array' && Array.isArray(real))
    return denotesList(value.items, real, model);
  if (value instanceof Collection && value.kind === 'map' && real instanceof Map)
    return denotesMap(value.items, real, model);
  if (value instanceof Collection && value.kind === 'dictionary' && kindOf(real) === 'record')
    return denotesMap(value.items, mapOfRecord(real), model);
  return equal(lower(value, model), real);
}

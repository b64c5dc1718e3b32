/** # An arbitrary element of a collection that has no indices */

import { equal } from '../../../spec/framework/equal.ts';
import { and, type Constant, eq, or, type Sort, type Term, type Valuation } from '../smt/terms.ts';
import { lower } from './heap.ts';
import type { Items } from './items.ts';
import { type Item, instantiate, NO_VALUE, select } from './values.ts';

/** Returns an input. `read` computes its value from the element that the real code has chosen. */
type InputOf = (
  name: string,
  sort: Sort,
  read: (chosen: unknown, model: Valuation) => Constant | undefined,
) => Term;

/** The guard holds if the inputs select an element. */
export function anyElement(items: Items, inputOf: InputOf): Pick<Item, 'guard' | 'value'> {
  const assignmentOf = ({ guard, value, variables }: Item, chosen: unknown, model: Valuation) =>
    model
      .assignments(variables)
      .find((each) => each.holds(guard) && equal(lower(value, each), chosen));
  const position = inputOf('item', 'number', (chosen, model) =>
    items.findIndex((item) => assignmentOf(item, chosen, model)),
  );
  const cases = items.map((item, index) => {
    const witnesses = item.variables.map((each, depth) =>
      inputOf(`${index}.${depth}.${each.sort}`, each.sort, (chosen, model) =>
        assignmentOf(item, chosen, model)?.evaluate(each),
      ),
    );
    const { guard, value } = instantiate(item, witnesses);
    return { guard: and(items.length === 1 || eq(position, index), guard), value };
  });
  return { guard: or(...cases.map(({ guard }) => guard)), value: select(cases, NO_VALUE) };
}

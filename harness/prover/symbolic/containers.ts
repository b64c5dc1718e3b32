/** # Constant containers whose keys are objects */
import { or } from '../smt/terms.ts';
import { split, throws, unsupported } from './control.ts';
import { isBuiltIn } from './members.ts';
import { strictEquals } from './operators.ts';
import { FunctionValue, isPrimitive, Opaque, type Value } from './values.ts';

/** An object of which only one method may be called. */
function withMethod(what: string, name: string, call: FunctionValue['call']): Opaque {
  const container = new Opaque(what, `Call only \`${name}\`.`);
  container.get = (key) =>
    key === name ? new FunctionValue(call) : unsupported(`\`${key}\` of ${what}`, container.hint);
  return container;
}

/** A Set of objects can be searched. A WeakMap can be written, which no interpreted code can observe. */
export function liftContainer(real: object, lift: (element: unknown) => Value): Opaque | undefined {
  const prototype = Object.getPrototypeOf(real);
  if (prototype === WeakMap.prototype && isBuiltIn(prototype.set, 'set')) {
    const cache: Opaque = withMethod('a WeakMap', 'set', (key) =>
      split(key, (single) =>
        isPrimitive(single) ? throws('a primitive key of a WeakMap') : cache,
      ),
    );
    return cache;
  }
  if (prototype !== Set.prototype || !isBuiltIn(prototype.has, 'has')) return undefined;
  const elements = [...(real as Set<unknown>)].map(lift);
  return withMethod('a Set of objects', 'has', (wanted) =>
    or(...elements.map((element) => strictEquals(element, wanted))),
  );
}

/**
 * # Comparing states field by field
 *
 * Maps each field of a protocol host's state to the same value in the implementation. The compiler requires
 * an entry for every field, so that none is forgotten when the protocol grows.
 */
import { type Difference, difference } from '../../spec/framework/difference.ts';
import { equal } from '../../spec/framework/equal.ts';

/** For each field, a getter for its counterpart in the implementation, or `'constant'` if it never changes. */
export type Counterparts<Impl, State> = {
  readonly [Field in keyof State]: 'constant' | ((impl: Impl) => State[Field]);
};

/** Returns a comparison that stops at the first field that differs. */
export function compareFields<Impl, State extends object>(
  counterparts: Counterparts<Impl, State>,
): (impl: Impl, state: State) => Difference | undefined {
  const fields = Object.keys(counterparts) as (keyof State & string)[];
  const compared = fields.flatMap((field) => {
    const counterpart: 'constant' | ((impl: Impl) => unknown) = counterparts[field];
    return counterpart === 'constant' ? [] : [{ field, counterpart }];
  });
  return (impl, state) => {
    for (const { field, counterpart } of compared) {
      const expected = state[field];
      const actual = counterpart(impl);
      if (equal(expected, actual)) continue;
      const mismatch = difference(expected, actual);
      return mismatch && { ...mismatch, path: `.${field}${mismatch.path}` };
    }
    return undefined;
  };
}

/**
 * # Comparing a model's state with the system's
 *
 * A model variable is compared if the system has a counterpart:
 *
 * - a map from hosts to values is compared with the state field of the same name;
 * - a map from hosts to records is compared field by field;
 * - `spec` is compared with the state of the specification.
 *
 * Other variables, such as the network, are ignored.
 */
import { type Difference, difference } from '../../../spec/framework/difference.ts';
import { fromItfValue, toItfValue } from './itfValue.ts';
import { isFields, type ModelFields } from './modelTrace.ts';
import type { TraceSnapshot } from './snapshot.ts';

/** A value that exists in both the model and the system. */
interface SharedValue {
  readonly variable: string;
  readonly path: string;
  readonly model: unknown;
  readonly system: unknown;
}

function* sharedValues(
  variables: ModelFields,
  { hosts, spec }: TraceSnapshot,
): Iterable<SharedValue> {
  for (const [variable, value] of Object.entries(variables)) {
    if (variable === 'spec') yield { variable, path: variable, model: value, system: spec };
    if (!isFields(value)) continue;
    for (const [host, state] of Object.entries(hosts)) {
      if (!isFields(state)) continue;
      const hostValue = value[host];
      const fields = Object.hasOwn(state, variable) ? { [variable]: hostValue } : hostValue;
      for (const [name, model] of Object.entries(isFields(fields) ? fields : {})) {
        if (!Object.hasOwn(state, name)) continue;
        yield { variable, path: `${host}.${name}`, model, system: state[name] };
      }
    }
  }
}

/** Returns the model variables that have a counterpart in the system. */
export const comparableVariables = (
  variables: ModelFields,
  snapshot: TraceSnapshot,
): ReadonlySet<string> =>
  new Set(Array.from(sharedValues(variables, snapshot), ({ variable }) => variable));

/** Returns the first difference between the model (expected) and the system (actual). */
export function firstDifference(
  variables: ModelFields,
  snapshot: TraceSnapshot,
): Difference | undefined {
  for (const { path, model, system } of sharedValues(variables, snapshot)) {
    const actual = fromItfValue(toItfValue(system));
    // TLC writes sets as lists.
    const expected = actual instanceof Set && Array.isArray(model) ? new Set(model) : model;
    const mismatch = difference(expected, actual, path);
    if (mismatch !== undefined) return mismatch;
  }
  return undefined;
}

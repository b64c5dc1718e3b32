/**
 * # A model's state and the system's
 *
 * A variable of a model is compared where the system has the same: one that maps hosts to a field of
 * their states is compared with that field, one that maps them to records with the fields of the same
 * names, and `spec` with what the whole stands for. Models have other variables, too, such as for the
 * network.
 */
import { type Difference, difference } from '../../../spec/framework/difference.ts';
import { fromItfValue, toItfValue } from './itfValue.ts';
import { type Fields, isFields } from './modelTrace.ts';
import type { Snapshot } from './snapshot.ts';

/** Something that both have, and what it is in each. */
interface Common {
  readonly variable: string;
  readonly path: string;
  readonly model: unknown;
  readonly system: unknown;
}

function* commonOf(variables: Fields, { hosts, spec }: Snapshot): Iterable<Common> {
  for (const [variable, value] of Object.entries(variables)) {
    if (variable === 'spec') yield { variable, path: variable, model: value, system: spec };
    if (!isFields(value)) continue;
    for (const [host, state] of Object.entries(hosts)) {
      if (!isFields(state)) continue;
      const own = value[host];
      const fields = Object.hasOwn(state, variable) ? { [variable]: own } : own;
      for (const [name, model] of Object.entries(isFields(fields) ? fields : {})) {
        if (!Object.hasOwn(state, name)) continue;
        yield { variable, path: `${host}.${name}`, model, system: state[name] };
      }
    }
  }
}

/** The variables of which the system has the same. */
export const comparedIn = (variables: Fields, snapshot: Snapshot): ReadonlySet<string> =>
  new Set(Array.from(commonOf(variables, snapshot), ({ variable }) => variable));

/** The first place where the system is not what the model expects. */
export function partingOf(variables: Fields, snapshot: Snapshot): Difference | undefined {
  for (const { path, model, system } of commonOf(variables, snapshot)) {
    const actual = fromItfValue(toItfValue(system));
    // TLC writes sets as lists.
    const expected = actual instanceof Set && Array.isArray(model) ? new Set(model) : model;
    const found = difference(expected, actual, path);
    if (found !== undefined) return found;
  }
  return undefined;
}

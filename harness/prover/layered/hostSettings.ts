/**
 * # Settings that differ between hosts
 *
 * Each host runs the protocol that the constructor returns for its own settings, with those actions and that `restart`.
 * The history and the statement have the *reference settings*, with which all hosts agree except in the paths listed here.
 *
 * A host keeps its settings in the field `constants` of its state. If a restart changes them, the new `restart` gets the
 * old state with the new constants.
 */
import { reject } from '../symbolic/context.ts';
import { isTruthy } from '../symbolic/operators.ts';
import { merge, RecordValue, type Value } from '../symbolic/values.ts';

/** Paths in the settings of a subject, such as `parameters.retryPeriod`. */
export interface HostSettings {
  /** Each host has its own value, and may change it at a restart. */
  readonly tunable: readonly string[];
  /** Each host has its own value, and keeps it. */
  readonly fixed: readonly string[];
  /** Like `fixed`, but only if the setting at the path `when` is true. */
  readonly conditional?: { readonly when: string; readonly fixed: readonly string[] };
}

const fieldOf = (settings: Value, name: string): Value =>
  settings instanceof RecordValue && name in settings.fields
    ? settings.fields[name]
    : reject(
        `servers that differ in \`${name}\`, which is no setting of the proof`,
        'Let servers compare it, or add it to the settings in harness/prover/services.',
      );

function withPath(settings: Value, source: Value, [name, ...rest]: readonly string[]): Value {
  if (name === undefined) return source;
  const field = withPath(fieldOf(settings, name), fieldOf(source, name), rest);
  return new RecordValue({ ...(settings as RecordValue).fields, [name]: field });
}

/** Returns `settings` with the values that `source` has at these paths. */
export const withPaths = (settings: Value, source: Value, paths: readonly string[]): Value =>
  paths.reduce<Value>((result, path) => withPath(result, source, path.split('.')), settings);

/** The settings of a host, which takes from `source` all values that may differ. */
export function settingsOfHost(
  { tunable, fixed, conditional }: HostSettings,
  reference: Value,
  source: Value,
): Value {
  const own = withPaths(reference, source, [...tunable, ...fixed]);
  if (conditional === undefined) return own;
  const applies = isTruthy(conditional.when.split('.').reduce<Value>(fieldOf, reference));
  return merge(applies, withPaths(own, source, conditional.fixed), own);
}

/** The state with the constants of `initial`, if that is given. */
export function withConstantsOf(initial: RecordValue | undefined, state: RecordValue): RecordValue {
  if (initial === undefined) return state;
  const constants =
    initial.fields['constants']
    ?? reject('tunable settings in a state without `constants`', 'Keep them in that field.');
  return new RecordValue({ ...state.fields, constants });
}

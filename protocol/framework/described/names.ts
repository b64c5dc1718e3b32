/**
 * # The names in a description
 *
 * A user's description may give its handlers any names. But checkers, traces and reports recognise built-in steps, such
 * as `restart`, by the name of the action. So the action of a handler with a reserved name gets a suffix.
 */

/** The steps that are not handlers. */
export const BUILT_IN_STEPS: readonly string[] = [
  'restart',
  'saves',
  'idle',
  'ignore',
  'ignores',
  'time passes',
  'network loses',
  'client sends',
  'a stranger sends',
  'an external sender sends',
];

const SUFFIX = ' (handler)';

/** Actions are also keys of plain objects, which inherit some names. */
const isReserved = (name: string): boolean =>
  name.endsWith(SUFFIX) || BUILT_IN_STEPS.includes(name) || name in Object.prototype;

/** The action that runs the handler of this name. Different names have different actions. */
export const actionOfHandler = (name: string): string => (isReserved(name) ? name + SUFFIX : name);

/** The inverse of {@link actionOfHandler}. */
export const handlerOfAction = (action: string): string =>
  action.endsWith(SUFFIX) ? action.slice(0, -SUFFIX.length) : action;

/** Looks up a name that the user has chosen. Inherited properties, such as `constructor`, count as absent. */
export function entryOf<Entry>(
  table: Readonly<Record<string, Entry>> | undefined,
  name: string,
): Entry | undefined {
  const entry = table?.[name];
  return entry === Reflect.get(Object.prototype, name) ? undefined : entry;
}

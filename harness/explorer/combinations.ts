/**
 * # Combinations of settings
 *
 * Combinations are ordered by how many settings differ from their first value, since a bug typically needs only one or
 * two.
 */

type SettingValues<Value> = readonly (readonly [name: string, values: readonly Value[]])[];

/** Returns the first `limit` combinations. */
export function combinations<Value>(
  settings: SettingValues<Value>,
  limit: number,
): readonly Readonly<Record<string, Value>>[] {
  const result: Readonly<Record<string, Value>>[] = [];
  for (let changes = 0; changes <= settings.length; changes++) {
    for (const chosen of withChanges(settings, changes)) {
      if (result.length === limit) return result;
      result.push(Object.fromEntries(chosen));
    }
  }
  return result;
}

export const countCombinations = (settings: SettingValues<unknown>): number =>
  settings.reduce((count, [, values]) => count * values.length, 1);

/** Appends the chosen values to a name. */
export const nameWith = (name: string, chosen: Readonly<Record<string, unknown>>): string =>
  [name, ...Object.entries(chosen).map(([setting, value]) => `${setting} ${value}`)].join(', ');

/** Yields the combinations in which exactly `changes` settings differ from their first value. */
function* withChanges<Value>(
  [setting, ...others]: SettingValues<Value>,
  changes: number,
): Iterable<readonly (readonly [name: string, value: Value])[]> {
  if (setting === undefined) {
    if (changes === 0) yield [];
    return;
  }
  const [name, values] = setting;
  for (const [index, value] of values.entries()) {
    const remaining = index === 0 ? changes : changes - 1;
    if (remaining < 0 || remaining > others.length) continue;
    for (const chosen of withChanges(others, remaining)) yield [[name, value], ...chosen];
  }
}

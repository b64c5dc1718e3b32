/** # Objects that are used as tables */

export const mapValues = <Value, Result>(
  table: Readonly<Record<string, Value>>,
  transform: (value: Value, name: string) => Result,
): Readonly<Record<string, Result>> =>
  Object.fromEntries(Object.entries(table).map(([name, value]) => [name, transform(value, name)]));

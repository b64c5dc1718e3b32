/** # Large values as short outlines, without their empty parts */
import { formatChanges, show } from '../../../spec/framework/difference.ts';
import { equal } from '../../../spec/framework/equal.ts';
import { kindOf } from '../../../spec/framework/kind.ts';

const LINE_WIDTH = 110;
const MAX_VALUE_LENGTH = 2_000;

type Entry = readonly [label: string, value: unknown];

const isEmpty = (value: unknown): boolean =>
  value === undefined || (typeof value === 'object' && entriesOf(value)?.length === 0);

/** The parts of a record or collection. */
function entriesOf(value: unknown): readonly Entry[] | undefined {
  switch (kindOf(value)) {
    case 'record':
      return Object.entries(value as object).map(([name, field]) => [`${name}:`, field]);
    case 'map':
    case 'orderedMap':
      return Array.from(value as Map<unknown, unknown>, ([key, each]) => [`${show(key)} →`, each]);
    case 'array':
    case 'log':
    case 'set':
      return Array.from(value as Iterable<unknown>, (element) => ['-', element]);
    default:
      return undefined;
  }
}

/** Copies a value without the fields for which `omits` holds, at any depth. */
function without(value: unknown, omits: (field: unknown, name: string) => boolean): unknown {
  switch (kindOf(value)) {
    case 'record':
      return Object.fromEntries(
        Object.entries(value as object)
          .map(([name, field]) => [name, without(field, omits)] as const)
          .filter(([name, field]) => !omits(field, name)),
      );
    case 'array':
      return (value as readonly unknown[]).map((element) => without(element, omits));
    case 'map':
      return new Map(
        Array.from(value as Map<unknown, unknown>, ([key, each]) => [key, without(each, omits)]),
      );
    default:
      return value;
  }
}

/** Omits functions and objects of unknown classes, which cannot be compared or printed. */
export const dataOf = (value: unknown): unknown =>
  without(value, (field) => kindOf(field) === undefined);

/** Joins short parts with commas, in as few lines as they fit. */
function fill(parts: readonly string[], width: number): readonly string[] {
  const lines: string[] = [];
  for (const part of parts) {
    const joined = `${lines.at(-1)}, ${part}`;
    if (lines.length > 0 && joined.length <= width) lines[lines.length - 1] = joined;
    else lines.push(part);
  }
  return lines;
}

function linesOf([label, value]: Entry, width: number): readonly string[] {
  const line = `${label} ${show(value, MAX_VALUE_LENGTH)}`;
  const entries = entriesOf(value);
  if (line.length <= width || entries === undefined) return [line];
  const scalars =
    kindOf(value) === 'record' ? entries.filter(([, part]) => entriesOf(part) === undefined) : [];
  const inner = width - 2;
  const lines = [
    ...fill(
      scalars.flatMap((entry) => linesOf(entry, inner)),
      inner,
    ),
    ...entries.flatMap((entry) => (scalars.includes(entry) ? [] : linesOf(entry, inner))),
  ];
  return [label, ...lines.map((each) => `  ${each}`)];
}

/** Shows a value under a label. It omits empty fields and those with the given names, and has no lines if that is all. */
export function outline(
  label: string,
  value: unknown,
  omitted: readonly string[] = [],
): readonly string[] {
  const shown = without(dataOf(value), (field, name) => isEmpty(field) || omitted.includes(name));
  return isEmpty(shown) ? [] : linesOf([`${label}:`, shown], LINE_WIDTH);
}

/** Shows a value under a label, even its empty parts. */
export const outlineWhole = (label: string, value: unknown): readonly string[] =>
  linesOf([`${label}:`, dataOf(value)], LINE_WIDTH);

/** Shows what differs between two records. A list that has only grown shows its new elements. */
export function outlineChanges(before: unknown, after: unknown, path: string): readonly string[] {
  const old = dataOf(before);
  const current = dataOf(after);
  if (kindOf(old) === 'record' && kindOf(current) === 'record') {
    return Object.keys({ ...Object(old), ...Object(current) }).flatMap((name) =>
      outlineChanges(Object(old)[name], Object(current)[name], `${path}.${name}`),
    );
  }
  if (Array.isArray(old) && Array.isArray(current) && equal(old, current.slice(0, old.length)))
    return current
      .slice(old.length)
      .flatMap((each) => linesOf([`${path} gains`, each], LINE_WIDTH));
  return [...formatChanges(old, current, path)];
}

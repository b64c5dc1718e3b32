/**
 * # Formatting a step from an arbitrary state
 *
 * A host's state has many fields, and a step changes few. The output lists the fields that the step must change, and
 * then the other fields that differ from the initial state.
 */
import { difference, show } from '../../../spec/framework/difference.ts';
import { equal } from '../../../spec/framework/equal.ts';
import { kindOf } from '../../../spec/framework/kind.ts';

/** The maximum length of a formatted value, in characters. */
const MAX_WIDTH = 240;

type Fields = Readonly<Record<string, unknown>>;

interface FieldChange {
  readonly path: string;
  readonly from: unknown;
  readonly to: unknown;
}

/** Formats the state before a step and, if `after` is known, the required changes. */
export function formatStateChange(
  initial: unknown,
  before: unknown,
  after: unknown,
): readonly string[] {
  const changed = after === undefined ? [] : diffFields(before, after);
  const paths = new Set(changed.map(({ path }) => path));
  const others = diffFields(initial, before).filter(({ path }) => !paths.has(path));
  return [
    ...section('the step must change', changed.map(formatFieldChange)),
    ...section(
      changed.length > 0 ? 'other fields that differ from the initial state' : 'the state before',
      others.map(({ path, to }) => `${path}  ${show(to, MAX_WIDTH)}`),
    ),
  ];
}

const section = (title: string, lines: readonly string[]): readonly string[] =>
  lines.length === 0 ? [] : [`    ${title}`, ...lines.map((line) => `      ${line}`)];

/** Shows both values or, if they are long, their first difference. */
function formatFieldChange({ path, from, to }: FieldChange): string {
  const texts = [from, to].map((value) => show(value, MAX_WIDTH + 1));
  if (texts.every((text) => text.length <= MAX_WIDTH)) return `${path}  ${texts.join(' → ')}`;
  const { path: innerPath, expected, actual } = difference(from, to, path) ?? {};
  return `${innerPath}  ${show(expected, MAX_WIDTH)} → ${show(actual, MAX_WIDTH)}`;
}

/** Returns the fields in which two states differ, recursing into records. */
export function diffFields(from: unknown, to: unknown, path = ''): readonly FieldChange[] {
  if (equal(from, to)) return [];
  if (kindOf(from) !== 'record' || kindOf(to) !== 'record') return [{ path, from, to }];
  const one = from as Fields;
  const other = to as Fields;
  return [...new Set([...Object.keys(one), ...Object.keys(other)])].flatMap((name) =>
    diffFields(one[name], other[name], `${path}.${name}`),
  );
}

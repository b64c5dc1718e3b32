/** # Normalises the row order of query results, and formats them for counterexamples */
import { plural, showCount } from '../../../impl/support/counts.ts';
import { show } from '../../../spec/framework/difference.ts';
import type { Query } from './wire/wire.ts';

/** Literals, quoted names and comments, in which keywords and parentheses mean nothing. */
const QUOTED_OR_COMMENT = /'[^']*'|"[^"]*"|`[^`]*`|(\$\w*\$)[\s\S]*?\1|--.*|\/\*[\s\S]*?\*\//g;

/** Whether the query itself has an ORDER BY, and not only a subquery, a window or an aggregate in it. */
function hasOrderBy(sql: string): boolean {
  let depth = 0;
  for (const [token] of sql.replace(QUOTED_OR_COMMENT, ' ').matchAll(/[()]|\border\s+by\b/gi)) {
    if (token === '(') depth++;
    else if (token === ')') depth--;
    else if (depth === 0) return true;
  }
  return false;
}

/** These Redis commands reply in hash table order, which changes on restart. */
const UNORDERED = /^(?:keys|hkeys|hvals|smembers|sinter|sunion|sdiff)$/i;

const keyOf = (value: unknown): string =>
  JSON.stringify(value, (_, each) => (typeof each === 'bigint' ? `${each}n` : each));

function compareValues(a: unknown, b: unknown): number {
  if (typeof a === 'number' && typeof b === 'number' && a !== b) return a - b || 0;
  const first = keyOf(a);
  const second = keyOf(b);
  return Number(first > second) - Number(first < second);
}

/** A scalar Redis reply counts as a single column. */
export const columnsOf = (row: unknown): readonly unknown[] =>
  typeof row === 'object' && row !== null ? Object.values(row) : [row];

function compareRows(a: unknown, b: unknown): number {
  const others = columnsOf(b);
  for (const [index, value] of columnsOf(a).entries()) {
    const order = compareValues(value, others[index]);
    if (order !== 0) return order;
  }
  return 0;
}

/** Sorts rows if the query leaves their order unspecified, and converts a Redis hash to an object. */
export function normalized(query: Query, value: unknown): unknown {
  if (!Array.isArray(value)) return value;
  if (typeof query === 'string') return hasOrderBy(query) ? value : value.toSorted(compareRows);
  const [command = ''] = query;
  if (command.toLowerCase() !== 'hgetall')
    return UNORDERED.test(command) ? value.toSorted(compareRows) : value;
  const fields = value.flatMap((field, index) => (index % 2 ? [] : [[field, value[index + 1]]]));
  return Object.fromEntries(fields.sort(compareRows));
}

const MAX_ROWS = 5;
const MAX_WIDTH = 200;

/** Results that together fit into this many characters are shown in full. */
const SHORT = 160;

/** Lines of a counterexample with a label in their first column. */
export const labelled = (label: string, lines: readonly string[]): readonly string[] =>
  lines.map((line, index) => `    ${(index === 0 ? label : '').padEnd(10)}${line}`);

export const formatRows = (rows: readonly unknown[]): readonly string[] => [
  ...rows.slice(0, MAX_ROWS).map((row) => show(row, MAX_WIDTH)),
  ...(rows.length > MAX_ROWS ? [`and ${showCount(rows.length - MAX_ROWS)} more`] : []),
];

/** Multiset difference, since a result may contain duplicate rows. */
export function without<Row>(
  rows: readonly Row[],
  others: readonly Row[],
  identityOf: (row: Row) => string = keyOf,
): readonly Row[] {
  const counts = new Map<string, number>();
  for (const key of others.map(identityOf)) counts.set(key, (counts.get(key) ?? 0) + 1);
  return rows.filter((row) => {
    const key = identityOf(row);
    const count = counts.get(key) ?? 0;
    counts.set(key, count - 1);
    return count <= 0;
  });
}

/** Each field of a hash counts as a row. */
function rowsOf(result: unknown): readonly unknown[] {
  if (Array.isArray(result)) return result;
  if (typeof result !== 'object' || result === null) return [result];
  return Object.entries(result).map(([field, value]) => ({ [field]: value }));
}

/** Returns a summary such as `now {id: 2, status: "paid"}`. Removed rows are shown only if none was added. */
export function summarizeChange(before: unknown, after: unknown): string {
  const oldRows = rowsOf(before);
  const newRows = rowsOf(after);
  const added = without(newRows, oldRows);
  const [verb, rows] = added.length > 0 ? ['now', added] : ['no longer', without(oldRows, newRows)];
  return rows.length === 0 ? 'in another order' : `${verb} ${formatRows(rows).join(', ')}`;
}

/** Formats a result before and after a change. For a long result, shows only the rows that differ. */
export function formatChange(before: unknown, after: unknown): readonly string[] {
  const formatPair = (oldRows: readonly string[], newRows: readonly string[]) => [
    ...labelled('before', oldRows.length > 0 ? oldRows : ['no such row']),
    ...labelled('after', newRows.length > 0 ? newRows : ['no such row']),
  ];
  if (show([before, after], SHORT + 1).length <= SHORT)
    return formatPair([show(before, SHORT)], [show(after, SHORT)]);
  const oldRows = rowsOf(before);
  const newRows = rowsOf(after);
  const removed = without(oldRows, newRows);
  const added = without(newRows, oldRows);
  if (removed.length + added.length === 0) {
    const moved = oldRows.findIndex((row, index) => keyOf(row) !== keyOf(newRows[index]));
    return [
      ...formatPair(formatRows(oldRows.slice(moved)), formatRows(newRows.slice(moved))),
      ...labelled('', [`Only the order differs, from row ${moved + 1} on.`]),
    ];
  }
  const unchanged = oldRows.length - removed.length;
  return [
    ...formatPair(formatRows(removed), formatRows(added)),
    ...labelled('unchanged', unchanged > 0 ? [plural(unchanged, 'row')] : []),
  ];
}

/** # The results of queries: in an order that does not depend on the server, and as lines of a counterexample */
import { plural, showCount } from '../../../impl/commandLine/counts.ts';
import { show } from '../../../spec/framework/difference.ts';
import type { Query } from './wire/wire.ts';

/** Literals, quoted names and comments, in which keywords and parentheses mean nothing. */
const INERT = /'[^']*'|"[^"]*"|`[^`]*`|(\$\w*\$)[\s\S]*?\1|--.*|\/\*[\s\S]*?\*\//g;

/** Whether the query itself has an ORDER BY, and not only a subquery, a window or an aggregate in it. */
function hasOrder(sql: string): boolean {
  let depth = 0;
  for (const [token] of sql.replace(INERT, ' ').matchAll(/[()]|\border\s+by\b/gi)) {
    if (token === '(') depth++;
    else if (token === ')') depth--;
    else if (depth === 0) return true;
  }
  return false;
}

/** These commands of Redis reply in the order of a hash table, which a restart changes. */
const UNORDERED = /^(?:keys|hkeys|hvals|smembers|sinter|sunion|sdiff)$/i;

const keyOf = (value: unknown): string =>
  JSON.stringify(value, (_, each) => (typeof each === 'bigint' ? `${each}n` : each));

function compareValues(a: unknown, b: unknown): number {
  if (typeof a === 'number' && typeof b === 'number' && a !== b) return a - b || 0;
  const [first, second] = [keyOf(a), keyOf(b)];
  return Number(first > second) - Number(first < second);
}

/** A reply of Redis has no columns, and counts as one. */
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

/** Sorts rows that the query leaves unordered by their columns, and makes an object of a hash. */
export function normalized(query: Query, value: unknown): unknown {
  if (!Array.isArray(value)) return value;
  if (typeof query === 'string') return hasOrder(query) ? value : value.toSorted(compareRows);
  const [command = ''] = query;
  if (command.toLowerCase() !== 'hgetall')
    return UNORDERED.test(command) ? value.toSorted(compareRows) : value;
  const fields = value.flatMap((field, index) => (index % 2 ? [] : [[field, value[index + 1]]]));
  return Object.fromEntries(fields.sort(compareRows));
}

/** How many rows a counterexample shows, and how many characters of each. */
const [MAX_ROWS, MAX_WIDTH] = [5, 200];

/** Results that together fit into this many characters are shown whole. */
const SHORT = 160;

/** Lines of a counterexample with a label in their first column. */
export const labelled = (label: string, lines: readonly string[]): readonly string[] =>
  lines.map((line, index) => `    ${(index === 0 ? label : '').padEnd(10)}${line}`);

export const formatRows = (rows: readonly unknown[]): readonly string[] => [
  ...rows.slice(0, MAX_ROWS).map((row) => show(row, MAX_WIDTH)),
  ...(rows.length > MAX_ROWS ? [`and ${showCount(rows.length - MAX_ROWS)} more`] : []),
];

/** Equal rows are counted, since a result may have duplicates. */
function without(rows: readonly unknown[], others: readonly unknown[]): readonly unknown[] {
  const counts = new Map<string, number>();
  for (const key of others.map(keyOf)) counts.set(key, (counts.get(key) ?? 0) + 1);
  return rows.filter((row) => {
    const count = counts.get(keyOf(row)) ?? 0;
    counts.set(keyOf(row), count - 1);
    return count <= 0;
  });
}

/** The fields of a hash are compared as rows are. */
function rowsOf(result: unknown): readonly unknown[] {
  if (Array.isArray(result)) return result;
  if (typeof result !== 'object' || result === null) return [result];
  return Object.entries(result).map(([field, value]) => ({ [field]: value }));
}

/** Such as `now {id: 2, status: "paid"}`. Removed rows are shown only if none was added. */
export function summarizeChange(before: unknown, after: unknown): string {
  const [was, is] = [rowsOf(before), rowsOf(after)];
  const added = without(is, was);
  const [verb, rows] = added.length > 0 ? ['now', added] : ['no longer', without(was, is)];
  return rows.length === 0 ? 'in another order' : `${verb} ${formatRows(rows).join(', ')}`;
}

/** A result before and after a change. Of a long one, only the rows that differ are shown. */
export function formatChange(before: unknown, after: unknown): readonly string[] {
  const both = (was: readonly string[], is: readonly string[]) => [
    ...labelled('before', was.length > 0 ? was : ['no such row']),
    ...labelled('after', is.length > 0 ? is : ['no such row']),
  ];
  if (show([before, after], SHORT + 1).length <= SHORT)
    return both([show(before, SHORT)], [show(after, SHORT)]);
  const [was, is] = [rowsOf(before), rowsOf(after)];
  const [removed, added] = [without(was, is), without(is, was)];
  if (removed.length + added.length === 0) {
    const moved = was.findIndex((row, index) => keyOf(row) !== keyOf(is[index]));
    return [
      ...both(formatRows(was.slice(moved)), formatRows(is.slice(moved))),
      ...labelled('', [`Only the order differs, from row ${moved + 1} on.`]),
    ];
  }
  const same = was.length - removed.length;
  return [
    ...both(formatRows(removed), formatRows(added)),
    ...labelled('unchanged', same > 0 ? [plural(same, 'row')] : []),
  ];
}

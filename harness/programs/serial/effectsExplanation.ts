/** # Explains how the effects of requests differ from those of a serial order */
import { plural } from '../../../impl/commandLine/counts.ts';
import { show, showBoth } from '../../../spec/framework/difference.ts';
import type { TableDifference } from './outcomes.ts';

const MAX_TABLES = 4;
/** Limits on the rows of a table that are shown, and on the columns of a changed row. */
const MAX_ROWS = 2;
const MAX_COLUMNS = 3;
const MAX_ROW_LENGTH = 120;

type Row = Readonly<Record<string, unknown>>;

/** Pairs each of the first extra rows with the most similar missing one. */
function changedRows({ extra, missing, mask }: TableDifference) {
  const candidates = [...missing];
  return extra.slice(0, MAX_ROWS).map((row) => {
    const [expected] = candidates.splice(candidates.indexOf(mask.closestTo(row, candidates)), 1);
    return {
      row: Object(row) as Row,
      expected: Object(expected) as Row,
      columns: mask.differingKeys(row, expected),
    };
  });
}

/** Empty if the number of rows differs. */
export const differingColumns = (table: TableDifference): readonly string[] =>
  table.extra.length === table.missing.length
    ? [...new Set(changedRows(table).flatMap(({ columns }) => columns))]
    : [];

const formatRows = (rows: readonly unknown[]): string =>
  rows
    .slice(0, MAX_ROWS)
    .map((row) => show(row, MAX_ROW_LENGTH))
    .join(', ') + (rows.length > MAX_ROWS ? ', …' : '');

const NOUNS = { rows: 'row', 'expiring keys': 'expiring key', calls: 'call' };

function formatChangedRow(
  { name, mask }: TableDifference,
  { row, expected, columns }: ReturnType<typeof changedRows>[number],
): string {
  const changes = columns.slice(0, MAX_COLUMNS).flatMap((column) => {
    const found = mask.child(column).difference(row[column], expected[column]);
    if (found === undefined) return [];
    const [serial, actual] = showBoth(found.expected, found.actual);
    return `${found.path.slice(name.length + 1)} is ${actual} instead of ${serial}`;
  });
  const others = Object.keys(row).filter((column) => !columns.includes(column));
  const key = others.includes('id')
    ? 'id'
    : others.find((column) => [...mask.child(column).entries()].length === 0);
  const where = key === undefined ? '' : ` where ${key} is ${show(row[key], 40)}`;
  return `In ${name}${where}, ${changes.join(', and ')}.`;
}

function formatTable(table: TableDifference): readonly string[] {
  const { name, kind, extra, missing } = table;
  if (extra.length === table.missing.length) {
    const lines = changedRows(table).map((changed) => formatChangedRow(table, changed));
    return extra.length > MAX_ROWS
      ? [...lines, `${name} differs in ${plural(extra.length - MAX_ROWS, 'more row')}.`]
      : lines;
  }
  const details = (rows: readonly unknown[]): string =>
    show(rows[0]) === '{}' ? '' : `: ${formatRows(rows)}`;
  return [
    ...(extra.length > 0
      ? [`${name} has ${plural(extra.length, `extra ${NOUNS[kind]}`)}${details(extra)}.`]
      : []),
    ...(missing.length > 0
      ? [`${name} lacks ${plural(missing.length, NOUNS[kind])}${details(missing)}.`]
      : []),
  ];
}

export function formatTables(tables: readonly TableDifference[]): readonly string[] {
  const others = tables.slice(MAX_TABLES).map(({ name }) => name);
  return [
    ...tables.slice(0, MAX_TABLES).flatMap(formatTable),
    ...(others.length > 0 ? [`${plural(others.length, 'more table')} too: ${show(others)}.`] : []),
  ];
}

export function formatIgnoreHint(tables: readonly TableDifference[]): string {
  const names = tables.slice(0, MAX_TABLES).flatMap((table) => {
    const columns = differingColumns(table);
    return columns.length === 1 && table.kind === 'rows'
      ? `${table.name}.${columns[0]}`
      : table.name;
  });
  return `If that is harmless, as in a log, add to \`requests\`: ignore: [${names.map((name) => `'${name}'`).join(', ')}]`;
}

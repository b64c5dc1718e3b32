/** # Explains how an outcome differs from that of a serial order. `ignore` is offered only for what is shown */
import { plural, showCount } from '../../../impl/support/counts.ts';
import { type Difference, show, showBoth } from '../../../spec/framework/difference.ts';
import type { DifferingTable } from '../../record/record.ts';
import type { ValueDifference } from './renaming.ts';
import type { TableDifference } from './tableMasks.ts';

const MAX_TABLES = 4;
/** Limits on the rows of a table that are shown, and on the columns of a changed row. */
const MAX_ROWS = 2;
const MAX_COLUMNS = 3;
const MAX_ROW_LENGTH = 120;

interface EffectDifferences {
  readonly tables: readonly TableDifference[];
  readonly values: readonly ValueDifference[];
}

export interface ShownDifference {
  readonly text: string;
  /** The entries of `ignore` that hide it. */
  readonly names: readonly string[];
}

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

/** The columns in which the shown rows differ. Empty if the two outcomes have different numbers of rows. */
const differingColumns = (table: TableDifference): readonly string[] =>
  table.extra.length === table.missing.length
    ? [...new Set(changedRows(table).flatMap(({ columns }) => columns))]
    : [];

const formatRows = (rows: readonly unknown[]): string =>
  rows
    .slice(0, MAX_ROWS)
    .map((row) => show(row, MAX_ROW_LENGTH))
    .join(', ') + (rows.length > MAX_ROWS ? ', …' : '');

const NOUNS = { rows: 'row', 'expiring keys': 'expiring key', calls: 'call' };

const nameOf = ({ path }: Difference): string => path.replace(/\.length$/, '');

function formatChange({ path, expected, actual }: Difference): string {
  const [serial, concurrent] = showBoth(expected, actual);
  return `${path} is ${concurrent} instead of ${serial}`;
}

export const showField = (field: Difference): ShownDifference => ({
  text: `${formatChange(field)}.`,
  names: [nameOf(field)],
});

function showChangedRow(
  { name, mask }: TableDifference,
  { row, expected, columns }: ReturnType<typeof changedRows>[number],
): ShownDifference {
  const fields = columns
    .slice(0, MAX_COLUMNS)
    .flatMap((column) => mask.child(column).difference(row[column], expected[column]) ?? []);
  const changes = fields.map((field) => formatChange(field).slice(name.length + 1)).join(', and ');
  const others = Object.keys(row).filter((column) => !columns.includes(column));
  const isUnmasked = (column: string): boolean => [...mask.child(column).entries()].length === 0;
  const key = others.includes('id') ? 'id' : others.find(isUnmasked);
  const where = key === undefined ? '' : ` where ${key} is ${show(row[key], 40)}`;
  return {
    text: `In ${name}${where}, ${changes}.`,
    names: fields.length > 0 ? fields.map(nameOf) : [name],
  };
}

function showTable(table: TableDifference): readonly ShownDifference[] {
  const { name, kind, extra, missing } = table;
  if (extra.length === missing.length) {
    const rows = changedRows(table).map((changed) => showChangedRow(table, changed));
    const text = `${name} differs in ${plural(extra.length - MAX_ROWS, 'more row')}.`;
    return extra.length > MAX_ROWS ? [...rows, { text, names: [] }] : rows;
  }
  const showRows = (verb: string, noun: string, rows: readonly unknown[]) => {
    const details = show(rows[0]) === '{}' ? '' : `: ${formatRows(rows)}`;
    const text = `${name} ${verb} ${plural(rows.length, noun)}${details}.`;
    return rows.length > 0 ? [{ text, names: [name] }] : [];
  };
  const noun = NOUNS[kind];
  return [...showRows('has', `extra ${noun}`, extra), ...showRows('lacks', noun, missing)];
}

/** One difference of ids or times per field, of the most specific kind. None if rows differ, the likelier cause. */
function mainValues({ tables, values }: EffectDifferences): readonly ValueDifference[] {
  const specific = values.filter(({ kind }) => tables.length === 0 && kind === values[0]?.kind);
  return [...new Map(specific.map((each) => [each.mask.path, each])).values()].slice(0, MAX_TABLES);
}

function formatValue({ kind, mask: { path }, actual, expected }: ValueDifference): string {
  const value = show(actual?.text, MAX_ROW_LENGTH);
  const seconds = (ms = 0): string => `${showCount(Math.round(ms / 1_000))} s`;
  switch (kind) {
    case 'value':
    case 'time':
      return `${path} is ${value} instead of ${show(expected?.text, MAX_ROW_LENGTH)}.`;
    case 'lifetime':
      return `${path} expires in ${seconds(actual?.amount)} instead of ${seconds(expected?.amount)}.`;
    case 'age': // An `amount` of 1 means that `setup` left the value.
      return actual?.amount === 1
        ? `${path} is ${value} as before the requests, instead of a new value.`
        : `${path} has the new value ${value} instead of one from before the requests.`;
    case 'duplicates':
    case 'equality':
      return `${path} has the value ${value} ${plural(actual?.amount ?? 0, 'time')} instead of ${expected?.amount ?? 0}.`;
    default:
      return `${path} links other rows by its value ${value}.`;
  }
}

export function showEffects(differences: EffectDifferences): readonly ShownDifference[] {
  const others = differences.tables.slice(MAX_TABLES).map(({ name }) => name);
  const text = `${plural(others.length, 'more table')} too: ${show(others)}.`;
  return [
    ...differences.tables.slice(0, MAX_TABLES).flatMap(showTable),
    ...(others.length > 0 ? [{ text, names: [] }] : []),
    ...mainValues(differences).map((each) => ({
      text: formatValue(each),
      names: [each.mask.path],
    })),
  ];
}

const storedValues = (differences: EffectDifferences): readonly ValueDifference[] =>
  mainValues(differences).filter(({ part }) => part.kind !== 'bodies' && part.kind !== 'replies');

export const differingTables = (differences: EffectDifferences): readonly DifferingTable[] => [
  ...differences.tables.map((table) => ({ table: table.name, columns: differingColumns(table) })),
  ...storedValues(differences).map(({ part, mask }) => ({
    table: part.mask.path,
    // The column follows the table in the path: `items` in `db.orders.items.id`.
    columns: mask.path.slice(part.mask.path.length).split('.').slice(1, 2),
  })),
];

/** Names the likeliest cause. */
export function formatAdvice(differences: EffectDifferences): readonly string[] {
  const { tables } = differences;
  if (tables.some(({ kind, extra, missing }) => kind === 'calls' && extra.length > missing.length))
    return ['Claim the work in one atomic step before the call, or send an idempotency key.'];
  const stored = tables.filter(({ kind }) => kind !== 'calls');
  const kinds = mainValues(differences).map(({ kind }) => kind);
  if (kinds.includes('duplicates'))
    return [
      'Requests that overlap may read the same time. Take ids from a sequence, or from `randomUUID`.',
    ];
  const hasLostRow = stored.some(({ missing }) => missing.length > 0);
  // Extra rows and repeated ids (`equality`) suggest duplicates. Anything else suggests a wrong update.
  if (hasLostRow || kinds.some((kind) => kind !== 'equality'))
    return [
      'An update may be lost or repeated. Lock what you read, or change it in one statement.',
    ];
  return stored.length + kinds.length > 0
    ? ['Several requests may have acted on the same read. Add a unique index, or a lock.']
    : [];
}

export const formatIgnore = (names: readonly string[]): string =>
  `ignore: [${names.map((name) => `'${name.replace(/['\\]/g, '\\$&')}'`).join(', ')}]`;

/**
 * # The table of database sessions on a terminal
 *
 * Shows a backend's counterexample with the statements of each session in a column, and time running downwards.
 * `sessionTableOf` selects the rows, `rowsOf` shortens their texts, and `layOut` wraps them to the terminal's width.
 */
import { basename } from 'node:path';
import { terminalLine } from '../../impl/support/terminalText.ts';
import type { BehaviourRecord } from './record.ts';
import { type SessionRow, type SessionTable, sessionTableOf } from './sessionTable.ts';

/** In characters. */
const MIN_WIDTH = 80;
const DEFAULT_WIDTH = 100;
const MAX_WIDTH = 160;
/** The target width of a session's column. */
const MIN_COLUMN = 24;
/** Its minimum when source locations are long. */
const MIN_SQUEEZED = 16;
/** The approximate width of the step numbers and source locations. */
const MARGINS = 26;
/** Longer source locations are shown without their folders. */
const MAX_SOURCE = 20;
/** The maximum length of a statement. */
const MAX_STATEMENT = 170;
/** The maximum length of any other text. */
const MAX_OTHER = 110;

/** A result up to this length keeps all of its fields. */
const MAX_UNFILTERED_RESULT = 60;
/** The fraction of a line that must be filled before it may be broken. */
const MIN_FILL = 0.45;

const BAR = ' │ ';

const lengthOf = (text: string): number => Array.from(text).length;
const pad = (text: string, width: number): string =>
  text + ' '.repeat(Math.max(0, width - lengthOf(text)));

/** Keeps both ends, because a statement ends with its condition and its locking clause. */
function elide(text: string, max: number): string {
  const characters = Array.from(text);
  if (characters.length <= max) return text;
  const half = Math.floor(max / 2) - 1;
  const head = characters
    .slice(0, half)
    .join('')
    .replace(/ \S{0,15}$/, '');
  const tail = characters
    .slice(-half)
    .join('')
    .replace(/^\S{0,15} /, '');
  return `${head} … ${tail}`;
}

/** The space before an SQL clause. */
const CLAUSE =
  / (?=(?:from|where|set|values|and|or|order by|group by|on conflict|for|returning|limit|(?:left |inner )?join) )/gi;

const SQL = /^(?:\[[^\]]*\] )?(?:select|insert|update|delete|with)\b/i;

/** Breaks before a clause, after a comma or between words where it can, and indents the later lines. */
export function wrap(text: string, width: number): readonly string[] {
  const lines: string[] = [];
  const preferred = SQL.test(text) ? CLAUSE : /(?<=,) /g;
  let rest = Array.from(text);
  while (rest.length > width) {
    const marked = Array.from(rest.join('').replace(preferred, '\n'));
    const breaks = [marked.lastIndexOf('\n', width), rest.lastIndexOf(' ', width)];
    const end = breaks.find((index) => index > width * MIN_FILL) ?? width;
    lines.push(rest.slice(0, end).join(''));
    rest = [' ', ' ', ...rest.slice(end + Number(rest[end] === ' '))];
  }
  return [...lines, rest.join('')];
}

/** The columns that the statements compare or set, in lower case. */
const comparedColumns = (rows: readonly SessionRow[]): ReadonlySet<string> =>
  new Set(
    rows.flatMap(({ kind, text }) =>
      kind === 'statement' ? (text.toLowerCase().match(/\w+(?= ?[<>!=]| is | in )/g) ?? []) : [],
    ),
  );

/** The count before the rows, as in `INSERT 0 1: {` or `2 rows: {`, is not a field. */
const FIELD = /(?<=[{ ])(?!(?:\d+|rows): \{)(\w+): (?:'(?:[^']|'')*'|[^,}'])*/g;

/** In lower case. */
interface RelevantColumns {
  /** Some statement compares or sets them. */
  readonly compared: ReadonlySet<string>;
  /** They differ from those of a serial order. */
  readonly differing: ReadonlySet<string>;
}

/** ORMs select every column, so a long result is reduced to the columns that differ, or else to the compared ones. */
function withoutUnusedFields(text: string, { compared, differing }: RelevantColumns): string {
  // TypeORM prefixes column names with the entity's name.
  const isIn = (columns: ReadonlySet<string>, name = ''): boolean =>
    [name, name.replace(/^[A-Z][^_]*_/, '')].some((each) => columns.has(each.toLowerCase()));
  const names = Array.from(text.matchAll(FIELD), ([, name]) => name);
  const used = [differing, compared].find((columns) => names.some((name) => isIn(columns, name)));
  if (text.length <= MAX_UNFILTERED_RESULT || used === undefined) return text;
  return text
    .replace(FIELD, (field, name: string) => (isIn(used, name) ? field : '…'))
    .replace(/…(?:, …)+/g, '…');
}

const UUID = /\b([\da-f]{4})[\da-f]{4}(?:-[\da-f]{4}){3}-[\da-f]{8}([\da-f]{4})\b/gi;

function textOf({ kind, text, label }: SessionRow, relevant: RelevantColumns): string {
  const filtered = kind === 'result' ? withoutUnusedFields(text, relevant) : text;
  const short = elide(
    terminalLine(filtered.replace(UUID, '$1…$2')),
    kind === 'statement' ? MAX_STATEMENT : MAX_OTHER,
  );
  const marked = kind === 'wait' ? `… ${short}` : short;
  return label === undefined ? marked : `[${terminalLine(label)}] ${marked}`;
}

/** Returns each row's source location. Folders are dropped from long paths unless they distinguish files. */
function sourcesOf(rows: readonly SessionRow[]): readonly string[] {
  const sources = rows.map(({ source = '' }) => terminalLine(source));
  const files = new Set(sources.map((source) => source.replace(/:\d+$/, '')));
  const names = new Set([...files].map((file) => basename(file)));
  if (sources.every(({ length }) => length <= MAX_SOURCE)) return sources;
  return sources.map((source) =>
    names.size === files.size ? basename(source) : source.split('/').slice(-2).join('/'),
  );
}

const widest = (texts: readonly string[]): number => Math.max(0, ...texts.map(lengthOf));

/** A row before it is wrapped. It has a cell for each session, or one that spans them all. */
interface Row {
  readonly step: string;
  readonly time: string;
  readonly cells: readonly string[];
  readonly source: string;
}

function rowsOf(record: BehaviourRecord, { headers, rows }: SessionTable): readonly Row[] {
  const sources = sourcesOf(rows);
  const differing = (record.violation?.differing ?? []).flatMap(({ columns }) => columns);
  const relevant = {
    compared: comparedColumns(rows),
    differing: new Set(differing.map((each) => each.toLowerCase())),
  };
  const source = sources.some((each) => each !== '') ? 'sent by' : '';
  return [
    { step: 'step', time: 'ms', cells: headers.map(terminalLine), source },
    ...rows.map((row, index) => {
      const { label = '', number = label, clock = '' } = record.steps[row.step ?? -1] ?? {};
      const cells =
        row.column === undefined
          ? [textOf(row, relevant)]
          : headers.map((_, column) => (column === row.column ? textOf(row, relevant) : ''));
      return { step: `${number}`, time: `${clock}`, cells, source: sources[index] ?? '' };
    }),
  ];
}

/** The widths of the sessions. Narrow ones get what they need, and the others share the rest. */
function widthsOf(rows: readonly Row[], sessions: number, available: number): readonly number[] {
  const needed = Array.from({ length: sessions }, (_, column) =>
    Math.max(
      ...rows.map(({ cells }) =>
        cells.length === sessions
          ? lengthOf(cells[column] ?? '')
          : Math.ceil(widest(cells) / sessions),
      ),
    ),
  );
  const total = (max: number): number => needed.reduce((sum, each) => sum + Math.min(each, max), 0);
  let max = Math.max(...needed);
  while (max > MIN_SQUEEZED && total(max) > available) max--;
  return needed.map((each) => Math.min(each, max));
}

/** Renders a table whose first row is the header. */
function layOut(rows: readonly Row[], sessions: number, width: number): readonly string[] {
  const widthOf = (part: 'step' | 'time' | 'source'): number =>
    widest(rows.map((row) => row[part]));
  const stepWidth = widthOf('step');
  const timeWidth = widthOf('time');
  const sourceWidth = widthOf('source');
  const left = stepWidth + 1 + timeWidth;
  const right = sourceWidth > 0 ? [sourceWidth] : [];
  const bars = BAR.length * (sessions + right.length);
  const widths = widthsOf(rows, sessions, width - left - sourceWidth - bars);
  const span = widths.reduce((sum, each) => sum + BAR.length + each);
  const [headers = [], ...body] = rows.map(({ step, time, cells, source }) => {
    const sizes = cells.length === sessions ? widths : [span];
    const columns = [
      [`${step.padStart(stepWidth)} ${time.padStart(timeWidth)}`],
      ...sizes.map((size, column) => wrap(cells[column] ?? '', size)),
      ...right.map(() => [source]),
    ];
    return Array.from({ length: Math.max(...columns.map(({ length }) => length)) }, (_, line) =>
      [left, ...sizes, ...right]
        .map((size, column) => pad(columns[column]?.[line] ?? '', size))
        .join(BAR)
        .trimEnd(),
    );
  });
  const rule = [left, ...widths, ...right].map((size) => '─'.repeat(size)).join('─┼─');
  return [...headers, rule, ...body.flat()];
}

/** Returns `undefined` if no statement is relevant. `columns` is the terminal's width, if known. */
export function formatSessions(
  record: BehaviourRecord,
  columns = DEFAULT_WIDTH,
): string | undefined {
  const width = Math.min(Math.max(columns, MIN_WIDTH), MAX_WIDTH);
  const table = sessionTableOf(record, Math.floor((width - MARGINS) / MIN_COLUMN));
  if (table === undefined) return undefined;
  return [
    ...layOut(rowsOf(record, table), table.headers.length, width),
    ...wrap(table.note, width),
    'Use --report to see the full statements and every step.',
  ].join('\n');
}

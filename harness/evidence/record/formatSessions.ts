/** # The table of sessions on a terminal */
import { basename } from 'node:path';
import { terminalLine } from '../../../impl/commandLine/terminalText.ts';
import type { BehaviourRecord } from './record.ts';
import { type SessionRow, sessionTableOf } from './sessionTable.ts';

/** In characters. */
const [MIN_WIDTH, DEFAULT_WIDTH, MAX_WIDTH, MIN_COLUMN] = [80, 100, 160, 24];
/** What the numbers and the source lines take, roughly. */
const MARGINS = 26;
/** Longer source lines lose their folders. */
const MAX_SOURCE = 20;
/** How many characters a statement may take, and anything else. */
const [MAX_STATEMENT, MAX_OTHER] = [170, 110];

const BAR = ' │ ';

const lengthOf = (text: string): number => Array.from(text).length;
const pad = (text: string, width: number): string =>
  text + ' '.repeat(Math.max(0, width - lengthOf(text)));

/** Keeps both ends: that of a statement has its condition and its locking clause. */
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

/** Breaks between words where it can, and indents the later lines. */
function wrap(text: string, width: number): readonly string[] {
  const lines: string[] = [];
  let rest = Array.from(text);
  while (rest.length > width) {
    const space = rest.lastIndexOf(' ', width);
    const end = space > width / 3 ? space : width;
    lines.push(rest.slice(0, end).join(''));
    rest = [' ', ' ', ...rest.slice(end + Number(end === space))];
  }
  return [...lines, rest.join('')];
}

function textOf({ kind, text, label }: SessionRow): string {
  const short = elide(terminalLine(text), kind === 'statement' ? MAX_STATEMENT : MAX_OTHER);
  const marked = kind === 'wait' ? `… ${short}` : short;
  return label === undefined ? marked : `[${terminalLine(label)}] ${marked}`;
}

/** The source line of each row. Folders are dropped if they take much space and tell no files apart. */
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

/** Narrow columns get what they need, and the others share the rest. */
function widthsOf(needed: readonly number[], available: number): readonly number[] {
  const total = (max: number): number => needed.reduce((sum, each) => sum + Math.min(each, max), 0);
  let max = Math.max(...needed);
  while (max > MIN_COLUMN - 4 && total(max) > available) max--;
  return needed.map((each) => Math.min(each, max));
}

/** Undefined if no statement of the behaviour matters. `columns` is the width of the terminal, if there is one. */
export function formatSessions(
  record: BehaviourRecord,
  columns = DEFAULT_WIDTH,
): string | undefined {
  const width = Math.min(Math.max(columns, MIN_WIDTH), MAX_WIDTH);
  const table = sessionTableOf(record, Math.floor((width - MARGINS) / MIN_COLUMN));
  if (table === undefined) return undefined;
  const { rows, note } = table;
  const heads = table.heads.map(terminalLine);
  const [texts, sources] = [rows.map(textOf), sourcesOf(rows)];
  const moments = rows.map(({ step = -1, kind }, index) => {
    const isRepeated = step === rows[index - 1]?.step && kind !== 'violation';
    const { label = '', number = label, clock = '' } = (!isRepeated && record.steps[step]) || {};
    return [`${number}`, `${clock}`] as const;
  });
  const [stepWidth, timeWidth] = [
    widest(['step', ...moments.map(([step]) => step)]),
    widest(['ms', ...moments.map(([, time]) => time)]),
  ];
  const sourceWidth = widest(sources) && Math.max(widest(sources), 'line'.length);
  const margins = stepWidth + 1 + timeWidth + (sourceWidth && BAR.length + sourceWidth);
  const available = width - margins - BAR.length * heads.length;
  const spanning = widest(texts.filter((_, index) => rows[index]?.column === undefined));
  const needed = heads.map((head, column) =>
    Math.max(
      widest([head, ...texts.filter((_, index) => rows[index]?.column === column)]),
      Math.ceil(spanning / heads.length),
    ),
  );
  const widths = widthsOf(needed, available);
  const span = widths.reduce((sum, each) => sum + each + BAR.length, -BAR.length);
  const line = (cells: readonly string[], [step, time]: readonly [string, string], source = '') =>
    [
      `${step.padStart(stepWidth)} ${time.padStart(timeWidth)}`,
      ...cells,
      ...(sourceWidth ? [source] : []),
    ]
      .join(BAR)
      .trimEnd();
  /** The lines of a row whose cells have these texts and widths. */
  const linesOf = (
    cells: readonly string[],
    sizes: readonly number[],
    moment: readonly [string, string],
    source = '',
  ) => {
    const wrapped = sizes.map((size, column) => wrap(cells[column] ?? '', size));
    return Array.from({ length: Math.max(...wrapped.map(({ length }) => length)) }, (_, at) => {
      const parts = sizes.map((size, column) => pad(wrapped[column]?.[at] ?? '', size));
      return at === 0 ? line(parts, moment, source) : line(parts, ['', '']);
    });
  };
  const rule = [stepWidth + 1 + timeWidth, ...widths, ...(sourceWidth ? [sourceWidth] : [])];
  return [
    ...linesOf(heads, widths, ['step', 'ms'], 'line'),
    rule.map((size) => '─'.repeat(size)).join('─┼─'),
    ...rows.flatMap(({ column }, index) => {
      const [text = '', moment = ['', ''] as const] = [texts[index], moments[index]];
      if (column === undefined) return linesOf([text], [span], moment, sources[index]);
      return linesOf(
        widths.map((_, at) => (at === column ? text : '')),
        widths,
        moment,
        sources[index],
      );
    }),
    ...wrap(`${note} The page of --report has all ${record.steps.length} steps.`, width),
  ].join('\n');
}

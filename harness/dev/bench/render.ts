/** # Benchmark results as markdown, aligned so that it is also readable in a terminal */
import { showCount } from '../../../impl/support/counts.ts';
import type { Benchmark, BenchRun, Cell, Headline, Outcome, Page, Table } from './benchmark.ts';

export interface TextTable extends Table {
  readonly rows: readonly (readonly string[])[];
}

/** The figures of one benchmark as the page shows them, and how they were measured. */
export interface Result extends Pick<BenchRun, 'date' | 'machine' | 'versions'> {
  readonly name: string;
  readonly numbers: readonly number[];
  readonly tables: readonly TextTable[];
}

/** Two systems count as about equal up to this factor. */
const MAX_EQUAL_FACTOR = 1.1;
const NOT_MEASURED = 'not measured';
/** A figure, with or without its range. */
const FIGURE = /^[\d.,–() ]+$/;

/** As many words as fit into 120 columns, or one longer word. */
const LINE = /(?=\S)(?:.{1,120}|\S+)(?= |$)/g;

/** Removes the indentation of a template literal, and wraps each paragraph and list item. */
const wrap = (text: string): string =>
  text
    .trim()
    .replace(/^ +/gm, '')
    .replace(/(?<!\n)\n(?!\n|- )/g, ' ')
    .replace(/.+/g, (line) => line.match(LINE)?.join('\n') ?? '');

/** Small figures keep two significant digits. The JSON of a benchmark's process has `null` for a division by zero. */
function formatNumber(value: number): string {
  if (!Number.isFinite(value)) return '–';
  return Number.isInteger(value) || Math.abs(value) >= 10 ? showCount(value) : value.toPrecision(2);
}

export function formatCell(cell: Cell): string {
  if (typeof cell === 'string') return cell;
  if (typeof cell === 'number' || cell === null) return formatNumber(cell);
  if ('ratio' in cell) {
    return cell.ratio >= 0.1 && cell.ratio < 10 ? cell.ratio.toFixed(2) : formatNumber(cell.ratio);
  }
  const [median = '', min, max] = [cell.median, cell.min, cell.max].map(formatNumber);
  return min === max ? median : `${median} (${min}–${max})`;
}

/** Columns of figures are aligned to the right. */
function formatTable({ caption, columns, rows }: Table): string {
  const formatted = columns.map((heading, index) => {
    const cells = rows.map(({ [index]: cell = '' }) => formatCell(cell).replaceAll('|', '\\|'));
    const isText = !cells.some((cell) => FIGURE.test(cell));
    const texts = [heading, ...cells];
    const width = Math.max(3, ...texts.map(({ length }) => length));
    const padded = texts.map((text) => (isText ? text.padEnd(width) : text.padStart(width)));
    const delimiter = (isText ? '' : ':').padStart(width, '-');
    return padded.toSpliced(1, 0, delimiter);
  });
  const lines = formatted[0]?.map(
    (_, line) => `| ${formatted.map((each) => each[line]).join(' | ')} |`,
  );
  return [wrap(`${caption}:`), '', ...(lines ?? [])].join('\n');
}

const commandOf = ({ name }: Benchmark, numbers: readonly number[] = []): string =>
  `\`npm run bench -- ${name}${numbers.length > 0 ? `=${numbers}` : ''}\``;

const formatFailure = (failure: string): string =>
  `**Not measured:** \`${failure.replaceAll('`', "'")}\``;

const formatOutcome = (outcome: Outcome): readonly string[] =>
  'tables' in outcome
    ? outcome.tables.flatMap((table) => [
        formatTable(table),
        ...(table.failures ?? []).map(formatFailure),
      ])
    : [formatFailure(outcome.failure)];

/** Returns the versions of the peers, such as etcd, that these benchmarks use. */
export function versionsOf(benchmarks: readonly Benchmark[], run: BenchRun): readonly string[] {
  const peers = benchmarks.flatMap((each) => each.peers ?? []);
  return run.versions.filter((each) => peers.some((peer) => each.startsWith(`${peer} `)));
}

function formatSetting(benchmarks: readonly Benchmark[], run: BenchRun): string {
  const versions = versionsOf(benchmarks, run);
  return wrap(
    `Measured on ${run.date} with ${run.machine}.`
      + (versions.length > 0 ? ` Peers and tools: ${versions.join(', ')}.` : '')
      + (run.quick
        ? ' **This was a `--quick` run, which is too short for reliable figures.**'
        : ''),
  );
}

const joinBlocks = (blocks: readonly string[]): string => `${blocks.join('\n\n')}\n`;

export const renderResults = (benchmarks: readonly Benchmark[], run: BenchRun): string =>
  joinBlocks([
    formatSetting(benchmarks, run),
    ...benchmarks.flatMap((each) => [
      `## ${each.title}`,
      wrap(each.method),
      ...formatOutcome(run.outcomes[each.name] ?? { failure: 'the run did not reach it' }),
      `Command: ${commandOf(each, run.numbers[each.name])}`,
    ]),
  ]);

export const renderComparisons = (baseline: string, outcomes: BenchRun['outcomes']): string =>
  joinBlocks(
    Object.entries(outcomes).flatMap(([name, outcome]) => [
      `## ${name}, compared with ${baseline}`,
      ...formatOutcome(outcome),
    ]),
  );

/** Returns the ratio of a headline, or `undefined` if the result lacks it. */
function ratioOf({ caption, row }: Headline, result: Result | undefined): string | undefined {
  const table = result?.tables.find((each) => caption === undefined || each.caption === caption);
  return table?.rows.find(([label]) => label === row)?.[table.columns.indexOf('ratio')];
}

function verdictOf({ better }: Headline, ratio: string | undefined): string {
  if (ratio === undefined) return NOT_MEASURED;
  const value = Number.parseFloat(ratio.replaceAll(',', ''));
  if (Number.isNaN(value)) return 'not comparable';
  const advantage = better === 'higher' ? value : 1 / value;
  if (advantage > MAX_EQUAL_FACTOR) return 'better';
  return advantage < 1 / MAX_EQUAL_FACTOR ? '**worse**' : 'about equal';
}

const anchorOf = (heading: string): string =>
  heading
    .toLowerCase()
    .replace(/[^\w -]/g, '')
    .replaceAll(' ', '-');

/** A benchmark that is alone in its section has no heading of its own. */
function summaryOf({ sections }: Page, results: ReadonlyMap<string, Result>): Table {
  const rows = sections.flatMap(({ heading, benchmarks }) =>
    benchmarks.flatMap(({ name, title, headlines = [] }) =>
      headlines.map((headline) => {
        const anchor = anchorOf(benchmarks.length > 1 ? title : heading);
        const ratio = ratioOf(headline, results.get(name));
        return [`[${headline.title}](#${anchor})`, ratio ?? '', verdictOf(headline, ratio)];
      }),
    ),
  );
  return { caption: 'The store beside etcd', columns: ['figure', 'ratio', 'the store is'], rows };
}

export function renderPage(page: Page, saved: readonly Result[]): string {
  const results = new Map(saved.map((result) => [result.name, result]));
  const shown = page.sections.flatMap(({ benchmarks }) => benchmarks);
  const machines = [...new Set(shown.flatMap(({ name }) => results.get(name)?.machine ?? []))];
  const bodyOf = (benchmark: Benchmark): readonly string[] => {
    const result = results.get(benchmark.name);
    const command = commandOf(benchmark, result?.numbers);
    if (result === undefined) return [wrap(benchmark.method), `${command} (${NOT_MEASURED})`];
    const machine = `machine ${machines.indexOf(result.machine) + 1}`;
    const setting = [result.date, machine, ...result.versions].join(', ');
    return [wrap(benchmark.method), ...result.tables.map(formatTable), `${command} (${setting})`];
  };
  return joinBlocks([
    '<!-- Generated by `npm run bench`. Do not edit. -->',
    `# ${page.title}`,
    wrap(page.introduction),
    formatTable(summaryOf(page, results)),
    wrap(page.method),
    ...page.sections.flatMap(({ heading, introduction, benchmarks }) => [
      `## ${heading}`,
      ...(introduction === undefined ? [] : [wrap(introduction)]),
      ...benchmarks.flatMap((each) =>
        benchmarks.length > 1 ? [`### ${each.title}`, ...bodyOf(each)] : bodyOf(each),
      ),
    ]),
    '## Machines',
    machines.map((machine, index) => `${index + 1}. ${machine}`).join('\n'),
  ]);
}

/** # Benchmark results as markdown, aligned so that it is also readable in a terminal */
import { showCount } from '../../../impl/commandLine/counts.ts';
import type { Benchmark, BenchRun, Cell, Outcome, Page, Table } from './benchmark.ts';

/** As many words as fit into 120 columns, or one longer word. */
const LINE = /(?=\S)(?:.{1,120}|\S+)(?= |$)/g;

/** Removes the indentation of a template literal, and wraps each paragraph and list item. */
const wrap = (text: string): string =>
  text
    .trim()
    .replace(/^ +/gm, '')
    .replace(/(?<!\n)\n(?!\n|- )/g, ' ')
    .replace(/.+/g, (line) => line.match(LINE)?.join('\n') ?? '');

/** Small figures keep two significant digits. JSON has `null` for the result of a division by zero. */
export function formatNumber(value: number): string {
  if (!Number.isFinite(value)) return '–';
  return Number.isInteger(value) || Math.abs(value) >= 10 ? showCount(value) : value.toPrecision(2);
}

function formatCell(cell: Cell): string {
  if (typeof cell === 'string') return cell.replaceAll('|', '\\|');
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
    const cells = rows.map(({ [index]: cell = '' }) => cell);
    const isText = cells.every((cell) => typeof cell === 'string');
    const texts = [heading, ...cells.map(formatCell)];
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

function blocksOf(benchmark: Benchmark, { outcomes, numbers }: BenchRun): readonly string[] {
  const { name, method } = benchmark;
  const outcome = outcomes[name] ?? { failure: 'the run did not reach it' };
  return [
    wrap(method),
    ...formatOutcome(outcome),
    `Command: ${commandOf(benchmark, numbers?.[name])}`,
  ];
}

/** Formats the date, the machine, and the versions of the peers (such as etcd) that these benchmarks use. */
function formatSetting(benchmarks: readonly Benchmark[], run: BenchRun): string {
  const peers = benchmarks.flatMap((each) => each.peers ?? []);
  const versions = run.versions.filter((each) => peers.some((peer) => each.startsWith(`${peer} `)));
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
    ...benchmarks.flatMap((each) => [`## ${each.title}`, ...blocksOf(each, run)]),
  ]);

export const renderComparisons = (baseline: string, outcomes: BenchRun['outcomes']): string =>
  joinBlocks(
    Object.entries(outcomes).flatMap(([name, outcome]) => [
      `## ${name}, compared with ${baseline}`,
      ...formatOutcome(outcome),
    ]),
  );

/** Returns a benchmark's text on a page, without its heading, if it is there. */
const blocksOnPage = ({ name }: Benchmark, page: string): readonly string[] =>
  page
    .split(/^#+ .*/m)
    .filter((text) => /^Command: `.* -- ([^=`]+)/m.exec(text)?.[1] === name)
    .map((text) => text.trim());

/** With the `previous` text of the page, benchmarks that are not in the run keep their method and figures. */
export function renderPage(
  { title, introduction, sections, others }: Page,
  run: BenchRun,
  previous?: string,
): string {
  const bodyOf = (benchmark: Benchmark): readonly string[] => {
    if (previous === undefined) return blocksOf(benchmark, run);
    if (!(benchmark.name in run.outcomes)) return blocksOnPage(benchmark, previous);
    // A section that was measured again states its own date and machine, after its method.
    return blocksOf(benchmark, run).toSpliced(1, 0, formatSetting([benchmark], run));
  };
  const under = (heading: string, blocks: readonly string[]) =>
    blocks.length > 0 ? [heading, ...blocks] : [];
  const list = others.map((each) => `- ${each.title}: ${commandOf(each)}`).join('\n');
  return joinBlocks([
    '<!-- Generated by `npm run bench`. Do not edit. -->',
    `# ${title}`,
    wrap(introduction),
    previous?.split('\n\n').find((block) => block.startsWith('Measured on '))
      ?? formatSetting(Object.values(sections).flat(), run),
    ...Object.entries(sections).flatMap(([heading, benchmarks]) =>
      under(
        `## ${heading}`,
        benchmarks.flatMap((each) =>
          benchmarks.length > 1 ? under(`### ${each.title}`, bodyOf(each)) : bodyOf(each),
        ),
      ),
    ),
    ...(list
      ? ['## Other benchmarks', 'These run only by name, and print their results.', list]
      : []),
  ]);
}

/** # `npm run bench` */
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { parseArgs } from 'node:util';
import { UsageError } from '../../../impl/commandLine/usageError.ts';
import { exitCodeOf } from '../../../impl/server/stopSignals.ts';
import { ROOT } from '../pages.ts';
import { type Benchmark, type BenchRun, FULL, QUICK } from './benchmark.ts';
import { BENCHMARKS, ON_PAGES, RESULT_PAGES } from './catalogue.ts';
import { measureIsolated } from './isolated.ts';
import { describeMachine } from './machine.ts';
import { findPeers, formatMissing } from './peers.ts';
import { renderPage, renderResults } from './render.ts';

const SAVED_RUN = 'dist/harness/testing/bench/run.json';
/** For each benchmark of the pages. One that is selected by name has no limit. */
const TIMEOUT_MS = 600_000;

const listOf = (benchmarks: readonly Benchmark[]): string =>
  benchmarks
    .map(
      ({ name, parameters, title }) =>
        `  ${(parameters ? `${name}[=${parameters}]` : name).padEnd(38)}${title}`,
    )
    .join('\n');

const HELP = `Usage: npm run bench -- [OPTIONS] [NAME[=NUMBER,…] …]

Without a name, measures for about 35 minutes and writes ${RESULT_PAGES.map(({ file }) => file).join(' and\n')}. With names, only prints the results. Use an idle Linux machine.
The exit code is 1 if a benchmark could not be measured.

  --quick   only try that the benchmarks work, and write no file
  --json    print the raw figures
  --render  write the pages from the saved run, ${SAVED_RUN}
  --resume  measure what the saved run lacks, and write the pages

  --baseline COMMIT|FOLDER  what "earlier" compares with: a commit, or a built clone

On the pages:
${listOf(ON_PAGES)}

Only by name:
${listOf(BENCHMARKS.filter((each) => !ON_PAGES.includes(each)))}
`;

const log = (line: string) => process.stderr.write(`${line}\n`);

function write(file: string, text: string): void {
  mkdirSync(dirname(join(ROOT, file)), { recursive: true });
  writeFileSync(join(ROOT, file), text);
}

function parseSelection(text: string): readonly [Benchmark, readonly number[]] {
  const [name, list] = text.split('=');
  const benchmark = BENCHMARKS.find((each) => each.name === name);
  if (benchmark === undefined) throw new UsageError(`there is no benchmark "${name}"`);
  const numbers = list?.split(',').map(Number) ?? [];
  if (!numbers.every((each) => each > 0))
    throw new UsageError(`${text}: expected positive numbers`);
  return [benchmark, numbers];
}

function readSavedRun(): BenchRun {
  const path = join(ROOT, SAVED_RUN);
  if (!existsSync(path)) throw new UsageError(`there is no saved run in ${SAVED_RUN}`);
  return JSON.parse(readFileSync(path, 'utf8'));
}

const FLAG = { type: 'boolean', default: false } as const;
const OPTIONS = {
  help: FLAG,
  json: FLAG,
  quick: FLAG,
  render: FLAG,
  resume: FLAG,
  baseline: { type: 'string' },
} as const;

async function main(): Promise<number> {
  const { values, positionals } = parseArgs({ options: OPTIONS, allowPositionals: true });
  const { help, json, quick, render, resume, baseline } = values;
  if (help) {
    process.stdout.write(HELP);
    return 0;
  }
  const named = new Map(positionals.map(parseSelection));
  const selected = named.size > 0 ? [...named.keys()] : ON_PAGES;
  const writesPages = named.size === 0 && !quick;
  if ((render || resume) && !writesPages) {
    throw new UsageError('--render and --resume take neither a name nor --quick');
  }
  const { versions, missing } = await findPeers(
    render ? [] : selected.flatMap(({ peers = [] }) => peers),
  );
  if (missing.length > 0) log(`WARNING - ${formatMissing(missing)}`);
  const date = new Date().toISOString().slice(0, 10);
  const run: BenchRun =
    render || resume
      ? { ...readSavedRun(), ...(!render && { versions }) }
      : { date, machine: describeMachine(), versions, quick, outcomes: {} };
  const unmeasured = () => selected.filter(({ name }) => !('tables' in (run.outcomes[name] ?? {})));
  const report = (): string =>
    json
      ? `${JSON.stringify(run)}\n`
      : renderResults(
          selected.filter(({ name }) => name in run.outcomes),
          run,
        );
  for (const signal of ['SIGINT', 'SIGTERM'] as const) {
    process.on(signal, () => {
      log('Interrupted: printing the results so far');
      process.stdout.write(report(), () => process.exit(exitCodeOf(signal)));
    });
  }
  const pending = render ? [] : unmeasured();
  for (const [index, benchmark] of pending.entries()) {
    const { name, peers = [] } = benchmark;
    log(`[${index + 1}/${pending.length}, ${Math.round(process.uptime())} s] measuring ${name} …`);
    const absent = peers.filter((peer) => missing.includes(peer));
    const options = {
      ...(run.quick ? QUICK : FULL),
      numbers: named.get(benchmark) ?? [],
      baseline,
    };
    const outcome =
      absent.length > 0
        ? { failure: formatMissing(absent) }
        : await measureIsolated(name, options, named.size > 0 ? undefined : TIMEOUT_MS);
    if ('failure' in outcome) log(`ERROR - ${name}: ${outcome.failure}`);
    run.outcomes[name] = outcome;
    if (writesPages) write(SAVED_RUN, JSON.stringify(run, undefined, 2));
  }
  if (json || !render) process.stdout.write(report());
  for (const page of writesPages ? RESULT_PAGES : []) {
    write(page.file, renderPage(page, run));
    log(`Wrote ${page.file}`);
  }
  const failed = unmeasured()
    .map(({ name }) => name)
    .join(', ');
  if (failed) log(`ERROR - not measured: ${failed}${writesPages ? '; retry with --resume' : ''}`);
  return failed ? 1 : 0;
}

try {
  process.exitCode = await main();
} catch (error) {
  const isUsage =
    error instanceof UsageError || `${Object(error).code}`.startsWith('ERR_PARSE_ARGS');
  if (!isUsage) throw error;
  log(`ERROR - ${(error as Error).message}; see npm run bench -- --help`);
  process.exitCode = 2;
}

/**
 * # `npm run bench`
 *
 * Measures the project's performance claims. Each result is shown with a baseline or an upper bound from the same run,
 * because absolute numbers are not comparable between machines.
 *
 *     npm run bench -- sht                  one benchmark
 *     npm run bench -- memory=600           for 600 seconds; each module documents its arguments
 */
import { availableParallelism, cpus, release } from 'node:os';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { exitCodeOf, type StopSignal } from '../../../impl/server/stopSignals.ts';
import { benchAnomalies } from './anomalies.ts';
import { benchCampaigns, benchDescribed } from './campaigns.ts';
import { benchCores } from './cores.ts';
import { benchDatabaseGrowth, benchDatabaseStarts, benchSameBehaviours } from './databases.ts';
import { benchEarlier } from './earlier.ts';
import { benchExpiry } from './expiry.ts';
import { benchDescribedExplorer, benchExplorer } from './explorers.ts';
import { benchLeaderLoss } from './leaderLoss.ts';
import { benchLockServers } from './lockServers.ts';
import { benchLongValues } from './longValues.ts';
import { deleteFolders, killChildren } from './machine.ts';
import { benchMemory } from './memory.ts';
import { benchMetrics } from './metrics.ts';
import { benchMutants } from './mutants.ts';
import { benchJoining, benchReplacing } from './newReplicas.ts';
import { benchPrograms, benchServerPrograms } from './programs.ts';
import { benchQueue } from './queue.ts';
import { benchResp } from './resp.ts';
import { benchRsl, benchRslData, benchRslReads } from './rsl.ts';
import { benchRslDisk } from './rslDisk.ts';
import { benchSearch } from './search.ts';
import { benchSht } from './sht.ts';
import { benchShtMove } from './shtMove.ts';
import type { Benchmark, ReportRow, ReportTable } from './stats.ts';
import { benchTraces } from './traces.ts';
import { benchWatching } from './watching.ts';

const BENCHMARKS: Readonly<Record<string, readonly Benchmark[]>> = {
  anomalies: [benchAnomalies],
  campaign: [benchCampaigns],
  cores: [benchCores],
  databases: [benchDatabaseStarts, benchSameBehaviours, benchDatabaseGrowth],
  described: [benchDescribed, benchDescribedExplorer],
  earlier: [benchEarlier],
  expiry: [benchExpiry],
  explorer: [benchExplorer],
  joining: [benchJoining],
  'leader-loss': [benchLeaderLoss],
  lock: [benchLockServers],
  'long-values': [benchLongValues],
  memory: [benchMemory],
  metrics: [benchMetrics],
  mutants: [benchMutants],
  programs: [benchPrograms],
  queue: [benchQueue],
  replacing: [benchReplacing],
  resp: [benchResp],
  rsl: [false, true].map((useTls) => () => benchRsl(useTls)),
  'rsl-data': [benchRslData],
  'rsl-disk': [benchRslDisk],
  'rsl-reads': [benchRslReads],
  'server-programs': [benchServerPrograms],
  search: [benchSearch],
  sht: [false, true].map((useTls) => (options) => benchSht(useTls, options)),
  'sht-move': [benchShtMove],
  traces: [benchTraces],
  watching: [benchWatching],
};

/** Describes the environment, which affects the results. */
const describeMachine = (): string =>
  [
    new Date().toISOString().slice(0, 10),
    `Node ${process.versions.node}`,
    `${availableParallelism()} cores`,
    cpus()[0]?.model ?? 'unknown processor',
    `kernel ${release()}`,
  ].join(', ');

async function main(): Promise<number> {
  const { values, positionals } = parseArgs({
    options: {
      json: { type: 'boolean', default: false },
      quick: { type: 'boolean', default: false },
    },
    allowPositionals: true,
  });
  const selected = new Map(
    positionals.map((text) => {
      const [name = '', numbers] = text.split('=');
      return [name, numbers === undefined ? [] : numbers.split(',').map(Number)] as const;
    }),
  );
  const unknown = [...selected.keys()].find((name) => !Object.hasOwn(BENCHMARKS, name));
  if (unknown !== undefined) {
    const known = Object.keys(BENCHMARKS).join(', ');
    process.stderr.write(`ERROR - there is no benchmark "${unknown}"; choose among: ${known}\n`);
    return 2;
  }
  const rows: ReportRow[] = [];
  const tables: ReportTable[] = [];
  const report = (): string => {
    const result = { machine: describeMachine(), command: 'npm run bench', rows, tables };
    return values.json ? `${JSON.stringify(result)}\n` : formatMarkdown(result);
  };
  const onInterrupt = (signal: StopSignal): void => {
    process.stderr.write('Interrupted: printing the results so far\n');
    process.stdout.write(report(), () => process.exit(exitCodeOf(signal)));
  };
  process.once('exit', () => {
    killChildren();
    deleteFolders();
  });
  for (const [name, parts] of Object.entries(BENCHMARKS)) {
    if (selected.size > 0 && !selected.has(name)) continue;
    process.stderr.write(`measuring ${name} …\n`);
    for (const bench of parts) {
      // Some benchmarks block this thread. Handlers are installed afterwards, so that a signal can still kill those.
      const measured = bench({ quick: values.quick, numbers: selected.get(name) ?? [] });
      for (const signal of ['SIGINT', 'SIGTERM'] as const) process.on(signal, onInterrupt);
      for (const result of await measured) {
        if ('what' in result) rows.push(result);
        else tables.push(result);
      }
      process.removeAllListeners('SIGINT').removeAllListeners('SIGTERM');
      while (killChildren() > 0) await sleep(10);
      deleteFolders();
    }
  }
  process.stdout.write(report());
  return 0;
}

interface Report {
  readonly machine: string;
  readonly rows: readonly ReportRow[];
  readonly tables: readonly ReportTable[];
}
function formatMarkdown({ machine, rows, tables }: Report): string {
  const lines = [`Measured on ${machine}. Medians, with the range of the runs.`, ''];
  if (rows.length > 0) {
    const cells = rows.map(({ what, figure, beside }) => [what, figure, beside]);
    lines.push(...formatTable(['what', 'figure', 'beside'], cells), '');
  }
  for (const { title, columns, lines: cells } of tables) {
    lines.push(title, '', ...formatTable(columns, cells), '');
  }
  return lines.join('\n');
}

const formatTable = (
  columns: readonly string[],
  lines: readonly (readonly string[])[],
): readonly string[] =>
  [columns, columns.map(() => '---'), ...lines].map((cells) => `| ${cells.join(' | ')} |`);

try {
  process.exitCode = await main();
} catch (error) {
  // An unknown or invalid option.
  if (!`${(error as NodeJS.ErrnoException).code}`.startsWith('ERR_PARSE_ARGS')) throw error;
  process.stderr.write(`ERROR - ${(error as Error).message}\n`);
  process.exitCode = 2;
}

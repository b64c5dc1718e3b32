/**
 * # `npm run bench`
 *
 * Measures what the project promises to be fast at, each figure beside a peer or a limit measured
 * in the same run, for absolute numbers do not travel from machine to machine.
 *
 *     npm run bench -- sht                  one benchmark
 *     npm run bench -- memory=600           for 600 seconds; its module says what its numbers are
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
import type { Bench, Row, Table } from './figures.ts';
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
import { benchTraces } from './traces.ts';
import { benchWatching } from './watching.ts';

const BENCHES: Readonly<Record<string, readonly Bench[]>> = {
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

/** What a figure depends on besides the code. */
const machine = (): string =>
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
  const asked = new Map(
    positionals.map((text) => {
      const [name = '', numbers] = text.split('=');
      return [name, numbers === undefined ? [] : numbers.split(',').map(Number)] as const;
    }),
  );
  const unknown = [...asked.keys()].find((name) => !Object.hasOwn(BENCHES, name));
  if (unknown !== undefined) {
    const known = Object.keys(BENCHES).join(', ');
    process.stderr.write(`ERROR - there is no benchmark "${unknown}"; choose among: ${known}\n`);
    return 2;
  }
  const rows: Row[] = [];
  const tables: Table[] = [];
  const report = (): string => {
    const found = { machine: machine(), command: 'npm run bench', rows, tables };
    return values.json ? `${JSON.stringify(found)}\n` : markdown(found);
  };
  const interrupted = (signal: StopSignal): void => {
    process.stderr.write('Interrupted: this is what had been measured\n');
    process.stdout.write(report(), () => process.exit(exitCodeOf(signal)));
  };
  process.once('exit', () => {
    killChildren();
    deleteFolders();
  });
  for (const [name, parts] of Object.entries(BENCHES)) {
    if (asked.size > 0 && !asked.has(name)) continue;
    process.stderr.write(`measuring ${name} …\n`);
    for (const bench of parts) {
      // Some compute in this thread. Until they are done, a signal without a handler ends them.
      const measured = bench({ quick: values.quick, numbers: asked.get(name) ?? [] });
      for (const signal of ['SIGINT', 'SIGTERM'] as const) process.on(signal, interrupted);
      for (const found of await measured) {
        if ('what' in found) rows.push(found);
        else tables.push(found);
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
  readonly rows: readonly Row[];
  readonly tables: readonly Table[];
}
function markdown({ machine, rows, tables }: Report): string {
  const lines = [`Measured on ${machine}. Medians, with the range of the runs.`, ''];
  if (rows.length > 0) {
    const cells = rows.map(({ what, figure, beside }) => [what, figure, beside]);
    lines.push(...grid(['what', 'figure', 'beside'], cells), '');
  }
  for (const { title, columns, lines: cells } of tables) {
    lines.push(title, '', ...grid(columns, cells), '');
  }
  return lines.join('\n');
}

const grid = (
  columns: readonly string[],
  lines: readonly (readonly string[])[],
): readonly string[] =>
  [columns, columns.map(() => '---'), ...lines].map((cells) => `| ${cells.join(' | ')} |`);

try {
  process.exitCode = await main();
} catch (error) {
  // An option that there is not.
  if (!`${(error as NodeJS.ErrnoException).code}`.startsWith('ERR_PARSE_ARGS')) throw error;
  process.stderr.write(`ERROR - ${(error as Error).message}\n`);
  process.exitCode = 2;
}

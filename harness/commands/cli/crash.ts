import type { Command } from 'commander';
import { seconds } from '../../../impl/commandLine/quantity.ts';
import { optionValue, wholeNumber } from './keyValueArguments.ts';
import type { Progress } from './progress.ts';

const HELP = `
Runs the servers of a service on this machine, as \`ironfleet local\` does, with
clients that use it. In each cycle it kills some servers as a crash does, at times all
at once and at times while they start, and starts them again. Then it checks that
nothing that was acknowledged is lost, that what clients saw is linearizable, that
what the servers did is allowed at every boundary, and that their data agree.

Clients may get no answer for several cycles: the servers take up to two seconds to
replace a leader, and may be killed again before. The checks follow every 100 cycles;
until then the files take up to 5 MB a cycle.

The clients of a service of your own ask what its module says under \`request\`, see
\`ironfleet clients --help\`.

Examples:
  $ ironfleet crash kv --cycles 1000
  $ ironfleet crash sht --time 10m --seed 7

The exit code is 0 if all was right, 1 if something was not, and 2 for wrong usage.`;

interface Options {
  readonly cycles: number;
  readonly time?: number;
  readonly seed?: number;
  readonly servers: number;
  readonly rate: number;
  readonly data?: string;
  readonly json?: boolean;
}

export function register(program: Command): void {
  program
    .command('crash')
    .description('kill the servers of a service again and again, and check that nothing is lost')
    .argument('<service>', 'store, kv, counter, sht, lock, or your own module, such as ./poll.ts')
    .option('--cycles <count>', 'how often', wholeNumber(1), 100)
    .option('--time <time>', 'begin no cycle after this time, such as 10m', optionValue(seconds(1)))
    .option('--seed <number>', 'which servers are killed, and when', wholeNumber(0, 2 ** 31 - 1))
    .option('--servers <count>', 'how many servers', wholeNumber(1, 99), 3)
    .option('--rate <count>', 'requests of clients in a second', wholeNumber(1, 100_000), 200)
    .option('--data <folder>', 'where to keep files until they are checked  (ironfleet-crash)')
    .option('--json', 'print the result as one line of JSON')
    .addHelpText('after', HELP)
    .action(run);
}

/** So many cycles go by before what happened is checked. */
const CYCLES_A_ROUND = 100;

async function run(name: string, options: Options): Promise<void> {
  const { randomInt } = await import('node:crypto');
  const { stopSignal } = await import('../../../impl/server/stopSignals.ts');
  const { abortAfter } = await import('../../../impl/framework/timers.ts');
  const { runCrashes } = await import('../crash/program.ts');
  const { crashReport } = await import('../crash/report.ts');
  const { findService } = await import('../local/services.ts');
  const { printReport } = await import('./printReport.ts');
  const { showProgress } = await import('./progress.ts');
  const { cycles, time, seed = randomInt(2 ** 31), servers, rate, json = false } = options;
  const service = await findService(name);
  const limits = [stopSignal(), ...(time === undefined ? [] : [abortAfter(time * 1_000)])];
  const progress: Progress = showProgress(`crash ${service.name}`, cycles, !json);
  const began = performance.now();
  const onCycle = (tally: { readonly cycles: number; readonly kills: number }): void => {
    if (tally.cycles === cycles || tally.cycles % CYCLES_A_ROUND === 0) {
      progress.update(undefined, 'checking what clients saw and servers did');
      return;
    }
    const spent = time === undefined ? 0 : (performance.now() - began) / 1_000 / time;
    const done = Math.max(tally.cycles, spent * cycles);
    progress.update(done, `servers were killed ${tally.kills} times`);
  };
  try {
    const report = await runCrashes(service, {
      cycles,
      round: CYCLES_A_ROUND,
      seed,
      servers,
      rate,
      folder: options.data ?? 'ironfleet-crash',
      signal: AbortSignal.any(limits),
      onCycle,
    });
    progress.stop();
    printReport(
      json
        ? JSON.stringify({ service: service.name, seed, ...report })
        : crashReport(service, seed, report),
    );
    process.exitCode = report.failure === undefined && report.cycles > 0 ? 0 : 1;
  } finally {
    progress.stop();
  }
}

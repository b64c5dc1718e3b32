import type { Command } from 'commander';
import { seconds } from '../../../impl/support/quantity.ts';
import { checkExitCode, gapsJson } from '../../traces/gaps.ts';
import { optionValue, wholeNumber } from '../keyValueArguments.ts';
import type { ProgressDisplay } from '../output/progress.ts';
import { withStrictOption } from '../strictOption.ts';

const HELP = `
Runs the servers of a service on this machine, as \`ironfleet local\` does, under client
load. Each cycle kills some servers and restarts them; sometimes it kills all of them,
and sometimes during start-up. Then it checks that no acknowledged write is lost, that
the client history is linearizable, that the servers' steps are allowed at every
boundary, and that their data agree.

Clients may get no reply for several cycles: the servers need up to two seconds to
replace a leader, and may be killed again before that. The checks run every 100
cycles; until then the files grow by up to 5 MB a cycle.

For your own service, clients send the requests of its \`request\` function; see
\`ironfleet clients --help\`. A described system needs an \`implementation\` and
\`durable\`, and runs under its \`clients\`. Only roles with \`durable\` are killed. After
10 cycles or \`faults.restarts\` kills, the checks run and a new service starts. With
\`faults.mayCrash\`, servers are killed one at a time, whatever their states.

Examples:
  $ ironfleet crash kv --cycles 1000
  $ ironfleet crash sht --time 10m --seed 7
  $ ironfleet crash ./raftHost.ts --cycles 20

The exit code is 0 if all checks passed; 1 if one failed, or for NOT GREEN, as when
no client used the service; and 2 for wrong usage.`;

interface Options {
  readonly cycles: number;
  readonly time?: number;
  readonly seed?: number;
  readonly servers?: number;
  readonly rate: number;
  readonly data?: string;
  readonly strict: boolean;
  readonly json?: boolean;
}

export function register(program: Command): void {
  withStrictOption(program.command('crash'))
    .description('repeatedly kill the servers of a service, and check that nothing is lost')
    .argument('<service>', 'store, kv, counter, sht, lock, or your own module, such as ./poll.ts')
    .option('--cycles <count>', 'number of kill-and-restart cycles', wholeNumber(1), 100)
    .option('--time <time>', 'start no cycle after this time, such as 10m', optionValue(seconds(1)))
    .option(
      '--seed <number>',
      'random seed: which servers are killed, and when',
      wholeNumber(0, 2 ** 31 - 1),
    )
    .option('--servers <count>', 'number of servers  (3, or as described)', wholeNumber(1, 99))
    .option('--rate <count>', 'client requests per second', wholeNumber(1, 100_000), 200)
    .option('--data <folder>', 'where to keep files until they are checked  (ironfleet-crash)')
    .option('--json', 'print the result as one line of JSON')
    .addHelpText('after', HELP)
    .action(run);
}

/** The number of cycles between two checks. */
const CYCLES_PER_ROUND = 100;
/** Checking a step of a description takes time in proportion to its state, which may grow with every request. */
const CYCLES_PER_DESCRIBED_ROUND = 10;

async function run(name: string, options: Options): Promise<void> {
  const { randomInt } = await import('node:crypto');
  const { stopSignal } = await import('../../../impl/server/stopSignals.ts');
  const { abortAfter } = await import('../../../impl/framework/timers.ts');
  const { runCrashes } = await import('../../tools/crash/program.ts');
  const { crashGaps, formatCrashReport } = await import('../../tools/crash/report.ts');
  const { findService } = await import('../../tools/local/services.ts');
  const { printReport } = await import('../output/printReport.ts');
  const { showProgress } = await import('../output/progress.ts');
  const { cycles, time, seed = randomInt(2 ** 31), servers, rate, strict, json = false } = options;
  const service = await findService(name);
  const interrupt = stopSignal();
  const limits = [interrupt, ...(time === undefined ? [] : [abortAfter(time * 1_000)])];
  const progress: ProgressDisplay = showProgress(`crash ${service.name}`, cycles, !json);
  const startedAt = performance.now();
  const onCycle = (tally: { readonly cycles: number; readonly kills: number }): void => {
    const timeFraction = time === undefined ? 0 : (performance.now() - startedAt) / 1_000 / time;
    const done = Math.max(tally.cycles, timeFraction * cycles);
    progress.update(done, `servers were killed ${tally.kills} times`);
  };
  try {
    const report = await runCrashes(service, {
      cycles,
      round: service.crashRules === undefined ? CYCLES_PER_ROUND : CYCLES_PER_DESCRIBED_ROUND,
      seed,
      servers,
      rate,
      folder: options.data ?? 'ironfleet-crash',
      signal: AbortSignal.any(limits),
      onCycle,
      onCheck: () => progress.update(undefined, 'checking histories and traces'),
    });
    progress.stop();
    const gaps = crashGaps(service, report, interrupt.aborted && report.cycles < cycles);
    printReport(
      json
        ? JSON.stringify({ service: service.name, seed, ...report, ...gapsJson(gaps, strict) })
        : formatCrashReport(service, seed, { ...report, gaps }, strict),
    );
    process.exitCode = checkExitCode(report.failure !== undefined, gaps, strict);
  } finally {
    progress.stop();
  }
}

import { availableParallelism } from 'node:os';
import { type Command, Option } from 'commander';
import { byteCount, seconds } from '../../../impl/support/quantity.ts';
import { optionValue, wholeNumber } from '../keyValueArguments.ts';
import { VERBOSE_OPTION } from '../output/brief.ts';
import { withStrictOption } from '../strictOption.ts';
import { inThread, type StopRequest } from '../thread.ts';
import type { ExploreFlags } from './exploreCommandOptions.ts';
import { addSystemCommand } from './systemCommand.ts';

const DEFAULT_STATES = 10_000_000;
const DEFAULT_MEMORY = 2 ** 30;

const HELP = `
Visits every state that a few hosts and a network can reach, breadth first, for
each listed number of hosts. It checks all invariants, the boundaries B3 and B4,
and then liveness. A violation is shown with a shortest counterexample. Instances
share the time limit. Ctrl-C stops the search and prints its results.

The exit code is 0 if all was checked within the bounds that you set; 1 for a
violation, or for NOT GREEN, as after a default limit; and 2 for wrong usage.`;

export function register(program: Command): void {
  let systemHelp: string | undefined;
  const command = addSystemCommand(program, {
    name: 'explore',
    description: 'model-check every state of a small instance of a system',
    settings: async ({ exploration }) => (await exploration?.())?.settings ?? {},
    help: async ({ exploration }) => {
      systemHelp = (await exploration?.())?.help;
      return systemHelp;
    },
    preload: () => import('./exploreCommand.ts'),
    inThread: true,
  });
  withStrictOption(command)
    .option('--no-liveness', 'do not check liveness')
    .option('--no-invariants', 'check only against the specification')
    .option('--check-deadlock', 'treat a state without steps as a violation')
    .option('--allow-deadlock', 'accept a state in which messages wait for ever')
    .option('--skip-faults', 'go without `strangers`, clock skew and jumps')
    .option('--check-order', 'distinguish Sets that differ only in order')
    .option(
      '--max-states <count>',
      `stop at this many states (default: ${DEFAULT_STATES})`,
      wholeNumber(1),
    )
    .option(
      '--max-liveness-states <count>',
      'the same for liveness, which keeps them all',
      wholeNumber(1),
    )
    .option(
      '--max-seconds <time>',
      'stop after this time, such as 90 or 10m',
      optionValue(seconds(1)),
    )
    .option(
      '--max-memory <size>',
      'beyond it, states go to disk (default: 1GiB)',
      optionValue(byteCount(2 ** 20, 2 ** 40)),
    )
    .addOption(
      new Option('--jobs <count>', 'instances to explore in parallel')
        .argParser(wholeNumber(1, 64))
        .default(availableParallelism(), 'one for each core'),
    )
    .option(...VERBOSE_OPTION)
    .option('--report <folder>', 'write an HTML report of the counterexample')
    .option('--export <path>', 'export it, as `ironfleet replay` does')
    .option('--json', 'print the result as one line of JSON')
    .addHelpText('after', () => (systemHelp === undefined ? HELP : ''))
    .action(async (system: string, options: ExploreFlags) => {
      const explore = async (stop: StopRequest): Promise<number> => {
        const { exploreCommand } = await import('./exploreCommand.ts');
        const { maxStates = DEFAULT_STATES, maxMemory = DEFAULT_MEMORY } = options;
        return exploreCommand(system, {
          ...options,
          maxStates,
          maxMemory,
          typed: options,
          signal: stop,
        });
      };
      process.exitCode = await inThread(explore, { reports: true, asks: true });
    });
}

import { availableParallelism } from 'node:os';
import type { Command } from 'commander';
import { byteCount, seconds } from '../../../impl/commandLine/quantity.ts';
import { optionValue, wholeNumber } from './keyValueArguments.ts';
import { addSystemCommand } from './systemCommand.ts';
import { inThread, type Stop } from './thread.ts';

interface Options {
  readonly liveness: boolean;
  readonly invariants: boolean;
  readonly checkDeadlock?: boolean;
  readonly checkOrder?: boolean;
  readonly maxStates: number;
  readonly maxSeconds?: number | undefined;
  readonly maxMemory?: number;
  readonly jobs: number;
  readonly json?: boolean;
  readonly report?: string;
  readonly export?: string;
}

const DEFAULT_MEMORY = 2 ** 30;

const HELP = `
Every state that a few hosts and a network can reach is visited, the nearest first,
and in every state and step all invariants and the boundaries B3 and B4 are checked.
What is refused comes with a shortest behaviour. Without clocks, what may happen
at some time may happen at any time. Systems with the option --wrong show what
happens without one of their rules. The last line names what was not checked.

Then it is checked that what should happen does happen, if every host goes on and
those packets arrive again and again that are sent so, whatever hosts choose.

Instances share the time. Control-C ends a search, which reports what it has found.
The exit code is 0 if nothing was refused, 1 if something was, 2 for wrong usage.`;

export function register(program: Command): void {
  let ownHelp: string | undefined;
  addSystemCommand(program, {
    name: 'explore',
    description: 'visit every state of a small instance of a system and check all of them',
    settings: async ({ exploration }) => (await exploration?.())?.settings ?? {},
    help: async ({ exploration }) => {
      ownHelp = (await exploration?.())?.help;
      return ownHelp;
    },
    inThread: true,
  })
    .option('--no-liveness', 'do not check that something happens in the end')
    .option('--no-invariants', 'check only what the specification promises')
    .option('--check-deadlock', 'refuse a state without a step, and show the way there')
    .option('--check-order', 'keep apart states whose Sets differ only in order')
    .option('--max-states <count>', 'stop at so many states', wholeNumber(1), 10_000_000)
    .option(
      '--max-seconds <time>',
      'stop after so long, such as 90 or 10m',
      optionValue(seconds(1)),
    )
    .option(
      '--max-memory <size>',
      'for states; more wait in a file (default: 1GiB)',
      optionValue(byteCount(2 ** 20, 2 ** 40)),
    )
    .option(
      '--jobs <count>',
      'how many instances are explored at once, on as many cores',
      wholeNumber(1, 64),
      availableParallelism(),
    )
    .option('--report <folder>', 'write a page that shows in a browser what was refused')
    .option('--export <path>', 'write it for another tool, as `ironfleet replay` does')
    .option('--json', 'print the result as one line of JSON')
    .addHelpText('after', () => (ownHelp === undefined ? HELP : ''))
    .action(async (system: string, options: Options) => {
      const explore = async (stop: Stop): Promise<number> => {
        const { exploreCommand } = await import('./exploreCommand.ts');
        const { maxMemory = DEFAULT_MEMORY } = options;
        return exploreCommand(system, { ...options, maxMemory, signal: stop });
      };
      process.exitCode = await inThread(explore, { reports: true, asks: true });
    });
}

export interface ExploreCommandOptions extends Options {
  readonly maxMemory: number;
  /** Ends the search, which then reports what it has found. */
  readonly signal: Stop;
}

import type { Command } from 'commander';
import { wholeNumber } from '../keyValueArguments.ts';
import { withStrictOption } from '../strictOption.ts';
import { inThread, type StopRequest } from '../thread.ts';
import type { InductionFlags } from './inductionCommand.ts';
import { addSystemCommand } from './systemCommand.ts';

const HELP = `
An invariant is inductive if no step leads from a state in which it holds to one
in which it does not. Then it holds for ever. This generates random states that
satisfy all invariants, reachable or not, takes every step from them, and checks
the invariants and B3 again. It tests small systems, and proves nothing.

A counterexample means that the protocol is wrong, or that the invariants are too
weak to exclude its state.

Examples:
  $ ironfleet induction rsl --states 20000 --seed 7
  $ ironfleet induction rsl --only R6

The exit code is 0 if no counterexample was found; 1 if one was, or for NOT GREEN,
as when no sampled state enables an action; and 2 for wrong usage.`;

export function register(program: Command): void {
  const command = addSystemCommand(program, {
    name: 'induction',
    description: 'look for states in which all invariants hold, and a step that breaks one',
    inThread: true,
  });
  withStrictOption(command)
    .option('--states <count>', 'number of states to generate', wholeNumber(1))
    .option('--seed <seed>', 'random seed, to repeat a search', wholeNumber(0, 2 ** 31 - 1), 1)
    .option('--only <invariant>', 'find the invariants that this one depends on, such as R8')
    .option('--table', 'find the dependencies of every invariant (slow)')
    .option('--json', 'print the result as one line of JSON')
    .addHelpText('after', HELP)
    .action(async (system: string, options: InductionFlags) => {
      const search = async (signal: StopRequest): Promise<number> => {
        const { inductionCommand } = await import('./inductionCommand.ts');
        return inductionCommand(system, { ...options, signal });
      };
      process.exitCode = await inThread(search, { asks: true });
    });
}

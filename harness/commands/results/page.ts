import type { Command } from 'commander';
import { inThread } from '../thread.ts';
import type { PageOptions } from './pageCommand.ts';

const HELP = `
The page is one HTML file that opens without a network. It shows the comments as
prose, and the specification, invariants, messages and handlers. In its stepper a
reader takes steps, loses messages, crashes hosts, and tries the setting \`wrong\`.

The command searches for a behaviour that reaches a goal, and for a counterexample
for each value of \`wrong\`. It prints what it has found, and the page replays that.

The page contains the source of the description and of the local modules that it
imports, without the \`implementation\`.

Examples:
  $ ironfleet page ./ring.ts
  $ ironfleet page ./ring.ts --out docs/ring.html

The exit code is 0 if the page was written, and 2 for wrong usage. The command
does not check the description.`;

export function register(program: Command): void {
  program
    .command('page')
    .description('turn a description into an HTML page with an interactive stepper')
    .argument('<file>', 'a module whose default export is the result of defineSystem')
    .option('--out <path>', 'the file to write; by default ring.html for ring.ts')
    .addHelpText('after', HELP)
    .action(async (file: string, options: PageOptions) => {
      process.exitCode = await inThread(async () => {
        const { pageCommand } = await import('./pageCommand.ts');
        return pageCommand(file, options);
      });
    });
}

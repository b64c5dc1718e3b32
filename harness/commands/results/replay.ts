import { type Command, InvalidArgumentError, Option } from 'commander';
import { withStrictOption } from '../strictOption.ts';
import { inThread } from '../thread.ts';
import type { ReplayOptions } from './replayCommand.ts';

function parsePort(text: string): number {
  if (/^\d{1,5}$/.test(text) && Number(text) <= 65_535) return Number(text);
  throw new InvalidArgumentError('It must be a number from 0 to 65535.');
}

export function register(program: Command): void {
  const command = withStrictOption(program.command('replay'))
    .description('replay a counterexample, step by step')
    .argument('<file>', 'a failure file that a campaign wrote, a .scenario, or an ITF trace')
    .option('--system <module>', 'the module of the system, if it has moved')
    .addOption(
      new Option('--level <level>', "the level that follows a scenario or a model's trace").choices(
        ['impl', 'protocol'],
      ),
    )
    .option('--full', 'replay the behaviour as it was found, not the shrunk one')
    .option('--report <folder>', 'write an HTML report of the behaviour')
    .option('--export <path>', 'export it for another tool; the file extension selects the format')
    .option('--json', 'print the outcome as one line of JSON')
    .option('--inspect [step]', 'stop programs in a debugger, at this step or the violating one')
    .option('--inspect-port <port>', 'debugger port on 127.0.0.1: 9229, or 0 for any', parsePort)
    .addHelpText(
      'after',
      `
The file records the system, the level, and everything else that a replay needs.
A scenario also takes its description's settings, such as --wrong.

Export formats, to draw or analyse a behaviour with other tools:
  --export why.mmd       a Mermaid sequence diagram, for Markdown
  --export why.log       a log that ShiViz reads directly. Its pattern is
                         (?<event>.*)\\n(?<host>\\S*) (?<clock>{.*})
  --export why.itf.json  an ITF trace, for TLA+ and Quint tools
  --export why.scenario  a scenario: a list of steps to edit, and to keep as a test

A system can follow the trace of a model, as \`quint run --mbt --out-itf\`, Apalache
(ITF) or TLC (\`-dumpTrace json\`) write it: its hosts take the same steps, and their
states are compared. For an example see harness/docs/check/tla.md in the package.

  $ ironfleet replay trace.itf.json --system ./twoPhase.ts

The exit code is 0 if every step is allowed now; 1 if the violation still occurs, if
the behaviour diverges from the trace or scenario, or for NOT GREEN: the failure
cannot be repeated, or a variable of the hosts was not compared; and 2 for wrong
usage.`,
    )
    .action(async (_: string, options: ReplayOptions, { args }: Command) => {
      process.exitCode = await inThread(async () => {
        const { replayCommand } = await import('./replayCommand.ts');
        return replayCommand(args, options);
      });
    });
  // The flags of a scenario's settings are known only once its description is loaded.
  program.hook('preSubcommand', async ({ args }, subcommand) => {
    if (subcommand !== command) return;
    const { isScenarioFile } = await import('../../reports/export/exportFile.ts');
    const inputs = args.filter(
      (arg, index) => args[index - 1] !== '--export' && !arg.startsWith('-'),
    );
    if (inputs.some(isScenarioFile)) command.allowUnknownOption().allowExcessArguments();
  });
}

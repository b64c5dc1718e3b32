/**
 * # The command line
 *
 * One command with subcommands. Each subcommand is a separate module, loaded on demand, so that a server process never
 * loads the checkers.
 *
 * Exit codes: 0 success; 1 a violation was found; 2 bad usage or environment; 3 an internal error, which has its own
 * code so that it is never mistaken for a violation.
 */
import { Command, CommanderError } from 'commander';
import { environmentMessage } from '../../../impl/commandLine/environmentError.ts';
import type { LogStyle } from '../../../impl/commandLine/logLine.ts';
import { VERSION } from '../../../impl/commandLine/version.ts';
import { errorText, serverLogStyle, usageErrorText } from '../../../impl/server/errorLines.ts';
import { register as backup } from './backup.ts';
import { register as campaign } from './campaign.ts';
import { register as checkHistory } from './checkHistory.ts';
import { register as checkTrace } from './checkTrace.ts';
import { register as clients } from './clients.ts';
import { register as crash } from './crash.ts';
import { register as createCerts } from './createCerts.ts';
import { register as data } from './data.ts';
import { register as explore } from './explore.ts';
import { register as induction } from './induction.ts';
import { register as init } from './init.ts';
import { register as local } from './local.ts';
import { register as lockServer } from './lockServer.ts';
import { register as monitor } from './monitor.ts';
import { expandPaths } from './pathArguments.ts';
import { register as replay } from './replay.ts';
import { register as rslAdmin } from './rslAdmin.ts';
import { register as rslClient } from './rslClient.ts';
import { register as rslServer } from './rslServer.ts';
import { register as serve } from './serve.ts';
import { register as shtAdmin } from './shtAdmin.ts';
import { register as shtClient } from './shtClient.ts';
import { register as shtServer } from './shtServer.ts';
import { register as status } from './status.ts';
import { register as stores } from './store.ts';
import { register as testIo } from './testIo.ts';
import { register as users } from './users.ts';
import { register as worker } from './worker.ts';

const COMMANDS = {
  'Check systems:': [init, campaign, worker, explore, induction, crash],
  'Look at results:': [replay, checkTrace, checkHistory, data],
  'Run services:': [
    local,
    createCerts,
    stores,
    users,
    status,
    backup,
    monitor,
    serve,
    clients,
    lockServer,
    rslServer,
    rslClient,
    rslAdmin,
    shtServer,
    shtClient,
    shtAdmin,
    testIo,
  ],
};

/** Servers print errors in the format of their log. */
function errorLogStyle(): LogStyle {
  const [, , command = '', ...args] = process.argv;
  return /^(?:.+-server|serve)$/.test(command) ? serverLogStyle(args) : 'plain';
}

/** Prints an error. `text` must end with a newline. */
export const printError = (text: string): void =>
  void process.stderr.write(errorText(errorLogStyle(), text));

function newProgram(): Command {
  const program = new Command('ironfleet')
    .description(
      'Distributed systems that are checked while they run: refinement campaigns, an explorer and servers.',
    )
    .version(VERSION)
    .configureOutput({ writeErr: printError })
    .showHelpAfterError('(add --help to see how to use this command)')
    .hook('preAction', (_, command) => expandPaths(command))
    .exitOverride();
  for (const [heading, commands] of Object.entries(COMMANDS)) {
    program.commandsGroup(heading);
    for (const register of commands) register(program);
  }
  return program;
}

/** Runs the command that the arguments of this process name, and sets its exit code. */
export async function runCommand(): Promise<void> {
  const program = newProgram();
  try {
    if (process.argv.length === 2) process.stdout.write(welcome(program));
    else await program.parseAsync();
  } catch (error) {
    const message = environmentMessage(error);
    if (error instanceof CommanderError) {
      process.exitCode = error.exitCode === 0 ? 0 : 2;
    } else if (message !== undefined) {
      process.stderr.write(usageErrorText(errorLogStyle(), message));
      process.exitCode = 2;
    } else {
      const stack = error instanceof Error ? error.stack : undefined;
      printError(`INTERNAL ERROR - ${stack ?? String(error)}\n`);
      process.exitCode = 3;
    }
  }
}

const WELCOME_HEADER = `Distributed systems that are checked while they run.

Try one of these:

  npx ironfleet campaign      run random behaviours of every built-in system for
                              a minute, and check each step
  npx ironfleet explore lock  visit every state that a few hosts can reach
  npx ironfleet local store   start a replicated key-value store on this machine
`;

const WELCOME_FOOTER = `To look for races in a Node backend, run npx ironfleet init in its folder.
To check a system of your own, describe it in a file such as ring.ts, and run
npx ironfleet campaign ./ring.ts. Its guide is harness/README.md in the package.

What each command does:  npx ironfleet --help
How to use one of them:  npx ironfleet campaign --help
`;

const WIDTH = 80;

/** The output of `ironfleet` without arguments: an overview that fits on a screen of 24 lines. */
export function welcome(program: Command): string {
  const groups = new Map<string, string[]>();
  for (const command of program.commands) {
    const heading = command.helpGroup();
    groups.set(heading, [...(groups.get(heading) ?? []), command.name()]);
  }
  const indent = Math.max(...[...groups.keys()].map((heading) => heading.length)) + 1;
  const rows = [...groups].map(([heading, names]) =>
    program
      .createHelp()
      .boxWrap(names.join(', '), WIDTH - indent)
      .replace(/\n/g, `\n${' '.repeat(indent)}`)
      .replace(/^/, heading.padEnd(indent)),
  );
  return [WELCOME_HEADER, ...rows, '', WELCOME_FOOTER].join('\n');
}

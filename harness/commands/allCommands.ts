/** # The command line with all its commands, and its overview */
import type { Command } from 'commander';
import { register as campaign } from './check/campaign.ts';
import { register as crash } from './check/crash.ts';
import { register as explore } from './check/explore.ts';
import { register as induction } from './check/induction.ts';
import { register as init } from './check/init.ts';
import { register as prove } from './check/prove.ts';
import { register as worker } from './check/worker.ts';
import { emptyProgram } from './emptyProgram.ts';
import { HELP_WIDTH } from './fitHelp.ts';
import { register as backup } from './operate/backup.ts';
import { register as monitor } from './operate/monitor.ts';
import { register as rslAdmin } from './operate/rslAdmin.ts';
import { register as shtAdmin } from './operate/shtAdmin.ts';
import { register as status } from './operate/status.ts';
import { register as stores } from './operate/store.ts';
import { register as users } from './operate/users.ts';
import { register as checkHistory } from './results/checkHistory.ts';
import { register as checkTrace } from './results/checkTrace.ts';
import { register as data } from './results/data.ts';
import { register as page } from './results/page.ts';
import { register as replay } from './results/replay.ts';
import { register as clients } from './run/clients.ts';
import { register as createCerts } from './run/createCerts.ts';
import { register as local } from './run/local.ts';
import { register as lockServer } from './run/lockServer.ts';
import { register as rslClient } from './run/rslClient.ts';
import { register as rslServer } from './run/rslServer.ts';
import { register as serve } from './run/serve.ts';
import { register as shtClient } from './run/shtClient.ts';
import { register as shtServer } from './run/shtServer.ts';
import { register as testIo } from './run/testIo.ts';

/** All commands, by heading. Commands with the same summary share a line of `ironfleet --help`. */
const COMMANDS = {
  'Check systems:': {
    'describe a Node backend, to look for races': [init],
    'simulate random behaviours, check each step': [campaign, worker],
    'model-check; test and prove invariants': [explore, induction, prove],
    'kill real servers, check for lost writes': [crash],
  },
  'Look at results:': {
    'replay a counterexample; browse a model': [replay, page],
    'check traces, histories and data folders': [checkTrace, checkHistory, data],
  },
  'Run services:': {
    'run a service locally; create its keys': [local, createCerts],
    'read and write the values of a service': [stores],
    'operate a running service': [users, status, backup, monitor],
    'run servers and clients of your own system': [serve, clients],
    'run a replica of a Multi-Paxos service': [rslServer],
    'measure its throughput and latency': [rslClient],
    'list and change its members': [rslAdmin],
    'run, measure and rebalance a sharded table': [shtServer, shtClient, shtAdmin],
    'run a lock server; test the transport': [lockServer, testIo],
  },
};

/** Creates the command line, with all commands registered. */
export function newProgram(): Command {
  const program = emptyProgram();
  for (const [heading, rows] of Object.entries(COMMANDS)) {
    program.commandsGroup(heading);
    for (const [summary, commands] of Object.entries(rows)) {
      const first = program.commands.length;
      for (const register of commands) register(program);
      for (const command of program.commands.slice(first)) command.summary(summary);
    }
  }
  // Set last, so that the commands do not inherit it.
  return program.configureHelp({ formatHelp: overview });
}

/** Groups commands by a key, in order of registration. */
const groupCommands = (commands: readonly Command[], keyOf: (command: Command) => string) =>
  [...new Set(commands.map(keyOf))].map((key) => {
    const members = commands.filter((command) => keyOf(command) === key);
    return { key, members, names: members.map((command) => command.name()).join(', ') };
  });

/** The output of `ironfleet --help`: every command, on a screen of 24 lines. */
function overview(program: Command): string {
  const rowsOf = (commands: readonly Command[]) =>
    groupCommands(commands, (command) => command.summary());
  const width = Math.max(...rowsOf(program.commands).map(({ names }) => names.length));
  return [
    'Usage: ironfleet [-h | --help] [-V | --version] <command>',
    program.description(),
    ...groupCommands(program.commands, (command) => command.helpGroup()).flatMap(
      ({ key: heading, members }) => [
        heading,
        ...rowsOf(members).map(({ key: summary, names }) => `  ${names.padEnd(width)}  ${summary}`),
      ],
    ),
    '',
    'For details: ironfleet <command> --help, or ironfleet help <command>',
    'The manual:  node_modules/ironfleet/harness/docs/README.md\n',
  ].join('\n');
}

const WELCOME_HEADER = `Refinement-checked distributed systems.

Try one of these:

  npx ironfleet campaign      run random behaviours of every built-in system for
                              a minute, and check each step
  npx ironfleet explore lock  visit every state that a few hosts can reach
  npx ironfleet local store   start a replicated key-value store on this machine
`;

const WELCOME_FOOTER = `To look for races in a Node backend, run npx ironfleet init in its folder.
To check a system of your own, describe it in a file such as ring.ts, and run
npx ironfleet campaign ./ring.ts. See harness/docs/README.md in the package.

What each command does:  npx ironfleet --help
How to use one of them:  npx ironfleet campaign --help
`;

/** The output of `ironfleet` without arguments: an overview that fits on a screen of 24 lines. */
export function welcome(program: Command): string {
  const groups = groupCommands(program.commands, (command) => command.helpGroup());
  const indent = Math.max(...groups.map(({ key }) => key.length)) + 1;
  const rows = groups.map(({ key: heading, names }) =>
    program
      .createHelp()
      .boxWrap(names, HELP_WIDTH - indent)
      .replace(/\n/g, `\n${' '.repeat(indent)}`)
      .replace(/^/, heading.padEnd(indent)),
  );
  return [WELCOME_HEADER, ...rows, '', WELCOME_FOOTER].join('\n');
}

import type { Command } from 'commander';
import { text } from '../../../impl/commandLine/keyValue.ts';
import { COMMON_OPTIONS, ORIGINAL_OPTIONS } from '../../../impl/server/commonOptions.ts';
import { NARROW, option, optionHelp } from '../../../impl/server/optionHelp.ts';
import { addKeyValueArguments } from './keyValueArguments.ts';

const OPTIONS = {
  ...ORIGINAL_OPTIONS,
  ...COMMON_OPTIONS,
  data: option(
    text,
    'DIR',
    'keep in this folder the fields that the system calls `durable`, so that\n'
      + 'the same command starts the server again; each server has its own',
  ),
};

const HELP = `
Options (keys in any case):
${optionHelp(OPTIONS, NARROW)}
and the system's own settings, which all servers of a service must be given alike.

The system must describe an \`implementation\`. The type of its service is its name in one word:
TwoPhaseCommit for "two-phase commit". If it has \`durable\` fields, a server without data= forgets
them when it stops, and must not be started again while others go on.

Example:
  $ ironfleet create-certs name=My type=TwoPhaseCommit addr1=127.0.0.1 port1=4001 \\
      addr2=127.0.0.1 port2=4002
  $ ironfleet serve ./twoPhase.ts My.TwoPhaseCommit.service.txt \\
      My.TwoPhaseCommit.server1.private.txt trace=1.trace
  $ ironfleet check-trace ./twoPhase.ts 1.trace 2.trace

The exit code is 0 after Control-C, 1 if the server had to stop because its host failed, and 2 for
wrong usage, such as, after startwait=, a missing file or a port in use.`;

export function register(program: Command): void {
  const command = program
    .command('serve')
    .description('be one server of a system of your own')
    .addHelpText('after', HELP);
  const words = {
    system: 'the module that exports the system, such as ./twoPhase.ts',
    service: 'the service file, which lists the servers',
    private: 'the private key file of the server to be',
  };
  addKeyValueArguments(command, words, async ([path = '', ...args]) => {
    const { loadSystem } = await import('../../system/load.ts');
    const { EndlessWatch } = await import('../../system/endlessWatch.ts');
    const { runServer } = await import('../../system/server.ts');
    const { serveInProcess } = await import('../../../impl/server/serverProcess.ts');
    const { UsageError } = await import('../../../impl/commandLine/usageError.ts');
    const { name, serving } = await loadSystem(path);
    if (serving === undefined) {
      throw new UsageError(
        `${name} has no hosts that run; give its description an \`implementation\``,
      );
    }
    const watch = new EndlessWatch();
    await serveInProcess((surroundings) => runServer(serving, args, surroundings, watch), args);
  });
}

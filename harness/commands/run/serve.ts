import type { Command } from 'commander';
import { COMMON_OPTIONS, DATA, ORIGINAL_OPTIONS } from '../../../impl/server/commonOptions.ts';
import { NARROW, optionHelp } from '../../../impl/support/optionHelp.ts';
import { addKeyValueArguments } from '../keyValueArguments.ts';

const OPTIONS = {
  ...ORIGINAL_OPTIONS,
  ...COMMON_OPTIONS,
  ...DATA,
};

const HELP = `
Options (keys in any case):
${optionHelp(OPTIONS, NARROW)}
and the system's own settings, which must match on all servers of a service.

The system must describe an \`implementation\`. Its service type is its name as one word:
TwoPhaseCommit for "two-phase commit". A server keeps the \`durable\` fields in its data folder, and the
same command restarts it. Without \`durable\` it has no folder: it waits for all servers
that may be running, and exits if one of them has known it before.

Example:
  $ ironfleet create-certs name=My type=TwoPhaseCommit \\
      addr1=127.0.0.1 port1=4001 addr2=127.0.0.1 port2=4002
  $ ironfleet serve ./twoPhase.ts My.TwoPhaseCommit.service.txt \\
      My.TwoPhaseCommit.server1.private.txt trace=1.trace
  $ ironfleet check-trace ./twoPhase.ts 1.trace 2.trace

The exit code is 0 after Ctrl-C, 1 if the server had to stop because its host failed, and 2 for
wrong usage, such as a file still missing or a port still in use after startwait=.`;

export function register(program: Command): void {
  const command = program
    .command('serve')
    .description('run one server of your own system')
    .addHelpText('after', HELP);
  const positionals = {
    system: 'the module that exports the system, such as ./twoPhase.ts',
    service: 'the service file, which lists the servers',
    private: 'the private key file of this server',
  };
  addKeyValueArguments(command, positionals, async ([path = '', ...args]) => {
    const { loadSystem } = await import('../../registry/load.ts');
    const { EndlessWatch } = await import('../../models/serve/endlessWatch.ts');
    const { runServer } = await import('../../models/serve/server.ts');
    const { serveInProcess } = await import('../../../impl/server/serverProcess.ts');
    const { UsageError } = await import('../../../impl/support/usageError.ts');
    const { name, serving } = await loadSystem(path);
    if (serving === undefined) {
      throw new UsageError(
        `${name} cannot run as servers; give its description an \`implementation\``,
      );
    }
    const watch = new EndlessWatch();
    await serveInProcess((context) => runServer(serving, args, context, watch), args);
  });
}

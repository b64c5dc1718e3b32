import type { Command } from 'commander';
import { addKeyValueArguments } from '../keyValueArguments.ts';

const HELP = `
Options (keys in any case):
  key=FILE        a private key file, instead of the user client's
  clients=COUNT   number of clients                         (as the system describes)
  duration=TIME   run time, such as 30 or 5m; 0 is no limit                      (10)
  rate=COUNT      maximum requests per second, across all clients
  history=FILE    record every call, for \`ironfleet check-history\`
  overwrite=BOOL  let history= replace an existing file                       (false)
  seed=NUMBER     random seed of the requests                                     (1)

Each client sends one request at a time, as defined by \`clients\` in the system's description.
For your own replicated service, export a function from its module that generates requests:

  export const request = ({ choose }) =>
    new TextEncoder().encode(choose(['tea', 'coffee']));

Example, with servers started by \`ironfleet serve primary-backup\`:
  $ ironfleet clients primary-backup My.PrimaryBackup.service.txt history=my.history
  $ ironfleet check-history my.history

The exit code is 0 if requests were answered, 1 if none was, and 2 for wrong usage.`;

export function register(program: Command): void {
  const command = program
    .command('clients')
    .description('run clients of your own system or replicated service')
    .addHelpText('after', HELP);
  const positionals = {
    system: 'the module that exports the system, such as ./ring.ts',
    service: 'the service file, which lists the servers',
  };
  addKeyValueArguments(command, positionals, async ([path = '', ...args]) => {
    const { loadSystem } = await import('../../registry/load.ts');
    const { runClients } = await import('../../models/serve/clientsProgram.ts');
    const { serveInProcess } = await import('../../../impl/server/serverProcess.ts');
    const { UsageError } = await import('../../../impl/support/usageError.ts');
    const { name, serving, clients = serving?.clients, traces = {} } = await loadSystem(path);
    const serviceType = serving?.serviceType ?? Object.keys(traces)[0];
    if (serviceType === undefined || clients === undefined) {
      throw new UsageError(
        `${name} cannot run real clients; its description needs \`clients\` and an \`implementation\`, `
          + 'or, for a replicated service, its module must export a function `request`',
      );
    }
    await serveInProcess((context) => runClients(serviceType, clients, args, context));
  });
}

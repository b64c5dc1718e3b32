import type { Command } from 'commander';
import { OWN, SERVER_KEYS, SHARED, TUNABLE } from '../../../impl/main/lock/serverOptions.ts';
import { serverArguments } from '../../../impl/server/serverArguments.ts';
import { sharedOptionsHelp } from '../../../impl/server/sharedOptions.ts';
import { NARROW, optionHelp } from '../../../impl/support/optionHelp.ts';
import { addKeyValueArguments } from '../keyValueArguments.ts';

const HELP = `
Options (keys in any case):
${optionHelp(OWN, NARROW)}

Options that must match on all servers of a service, or they reject each other:
${sharedOptionsHelp(SHARED, TUNABLE, NARROW)}

Times may have a unit: 500ms, 10s, 5m.

Start it once for each server of the service, in any order, with that server's private key file. It
prints [[READY]] when it listens, then the number of connected peers, and a line whenever it
receives or grants the lock. Ctrl-C stops it. The same command restarts it, except with
compatible=true, which keeps no data.

Examples, after \`ironfleet create-certs name=My type=IronLock ...\`:
  $ ironfleet lock-server My.IronLock.service.txt My.IronLock.server1.private.txt hold=500
  $ ironfleet lock-server My.IronLock.service.txt My.IronLock.server2.private.txt trace=2.trace
  $ ironfleet lock-server My.IronLock.service.txt My.IronLock.server3.private.txt data=server3.data

The exit code is 0 after Ctrl-C, 1 if the server stopped to avoid a safety violation, and 2
for wrong usage, such as a file still missing or a port still in use after startwait=.`;

export function register(program: Command): void {
  const command = program
    .command('lock-server')
    .description('run one server of a lock service')
    .addHelpText('after', HELP);
  const positionals = {
    service: 'the service file, which lists the servers',
    private: 'the private key file of this server',
  };
  addKeyValueArguments(command, positionals, async (args) => {
    const { runLockServer } = await import('../../../impl/main/lock/server.ts');
    const { serveInProcess } = await import('../../../impl/server/serverProcess.ts');
    const serverArgs = serverArguments(args, SERVER_KEYS);
    await serveInProcess((context) => runLockServer(serverArgs, context), serverArgs.options);
  });
}

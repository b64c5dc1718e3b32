import type { Command } from 'commander';
import { ORIGINAL, OTHERS, SHARED } from '../../../impl/main/sht/serverOptions.ts';
import { serverArguments } from '../../../impl/server/serverArguments.ts';
import { sharedOptionsHelp, tunableOptions } from '../../../impl/server/sharedOptions.ts';
import { PARAMETERS } from '../../../impl/sht/parameters.ts';
import { optionHelp } from '../../../impl/support/optionHelp.ts';
import { UNITS_HELP } from '../../../impl/support/quantity.ts';
import { addKeyValueArguments } from '../keyValueArguments.ts';

export function register(program: Command): void {
  const command = program
    .command('sht-server')
    .description('run one host of a sharded hash table')
    .addHelpText('after', SERVER_HELP);
  const positionals = {
    service: 'the service file, which lists the hosts',
    private: 'the private key file of this host',
  };
  addKeyValueArguments(command, positionals, async (args) => {
    const { runShtServer } = await import('../../../impl/main/sht/server.ts');
    const { SERVER_KEYS } = await import('../../../impl/main/sht/serverOptions.ts');
    const { serveInProcess } = await import('../../../impl/server/serverProcess.ts');
    const serverArgs = serverArguments(args, SERVER_KEYS);
    await serveInProcess((context) => runShtServer(serverArgs, context), serverArgs.options);
  });
}

const LAYOUT = { column: 21 };

export const SERVER_HELP = `
Options of the original (keys in any case):
${optionHelp(ORIGINAL, LAYOUT)}

Other options:
${optionHelp(OTHERS, LAYOUT)}

Options that must match on all hosts of a service, or they reject each other. The brackets show
the default, and then the default with compatible=true:
${sharedOptionsHelp(SHARED, tunableOptions(PARAMETERS), LAYOUT)}

${UNITS_HELP}

Start it once for each server of the service, in any order, with that server's private key file. It
prints [[READY]] when it is serving, and then the number of connected peers. Ctrl-C stops it. The
first server in the service file initially owns all keys; \`ironfleet sht-admin\` moves ranges of
them to others.

A host can be stopped or killed at any time: the same command restarts it from its saved state, and
no acknowledged set is lost. A snapshot of the table is written periodically, so the data folder
needs several times the table's size. With compatible=true a host keeps data only if given data=.

A host exits if it runs out of memory, so storebytes= must fit into the memory of each host. The
default is 256 MiB or, if there is too little memory, 128 MiB, 64 MiB or less. A table uses the
bytes of all values, plus 64 for each key. A full host rejects writes that do not fit. It accepts
keys that other hosts have already sent, and delays the rest of a range until keys are deleted or
moved away. With compatible=true it does not reply to a set that does not fit, because the original
has no error replies.

If the service file names administrators, only they may move keys; otherwise any client may.

Example, three servers on one machine, each in its own terminal:
  $ ironfleet create-certs name=My type=IronSHT \\
      addr1=127.0.0.1 port1=4001 addr2=127.0.0.1 port2=4002 \\
      addr3=127.0.0.1 port3=4003
  $ ironfleet sht-server My.IronSHT.service.txt My.IronSHT.server1.private.txt
  $ ironfleet sht-server My.IronSHT.service.txt My.IronSHT.server2.private.txt
  $ ironfleet sht-server My.IronSHT.service.txt My.IronSHT.server3.private.txt

The exit code is 0 after Ctrl-C, 1 if the server had to stop because of a failure, and 2 for
wrong usage, such as a file still missing or a port still in use after startwait=.`;

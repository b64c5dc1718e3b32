import type { Command } from 'commander';
import { UNITS_HELP } from '../../../impl/commandLine/quantity.ts';
import { optionHelp } from '../../../impl/server/optionHelp.ts';
import { serverArguments } from '../../../impl/server/serverArguments.ts';
import { ORIGINAL, OTHERS, SHARED } from '../../../impl/sht/serverOptions.ts';
import { addKeyValueArguments } from './keyValueArguments.ts';

export function register(program: Command): void {
  const command = program
    .command('sht-server')
    .description('be one host of a sharded hash table')
    .addHelpText('after', SERVER_HELP);
  const words = {
    service: 'the service file, which lists the hosts',
    private: 'the private key file of the host to be',
  };
  addKeyValueArguments(command, words, async (args) => {
    const { runShtServer } = await import('../../../impl/sht/server.ts');
    const { SERVER_KEYS } = await import('../../../impl/sht/serverOptions.ts');
    const { serveInProcess } = await import('../../../impl/server/serverProcess.ts');
    const given = serverArguments(args, SERVER_KEYS);
    await serveInProcess((surroundings) => runShtServer(given, surroundings), given.options);
  });
}

const LAYOUT = { column: 21 };

/** The options of the server, and how to use it. */
export const SERVER_HELP = `
Options of the original (keys in any case):
${optionHelp(ORIGINAL, LAYOUT)}

Other options:
${optionHelp(OTHERS, LAYOUT)}

Options that all hosts of a service must be given alike, or they refuse each other; in brackets is
what they are if not given, and what they are then with compatible=true:
${optionHelp(SHARED, LAYOUT)}

${UNITS_HELP}

Start it once for each server of the service, in any order, with that server's private key file.
It prints [[READY]] when it serves, and then how many of the others it is connected with. Control-C
ends it. The first server of the service file begins with all keys; \`ironfleet sht-admin\` moves
ranges of them to others.

With data= a host can be stopped and killed at any time: started again by the same command, it goes
on where it was, and no set that it has answered is lost. The folder is for this one server. A whole
new copy of the table is written now and then, so the folder takes several times the table's size.

Without data= a host keeps everything in memory only. So the keys of one that has stopped are lost,
and it must never be started again: it would take for new what it has taken before. Make a new
service then, which begins empty.

A host whose memory is full ends. So storebytes= must fit into the memory of
each host. If it is not given and there is too little for 256 MiB, it is 128 MiB, 64 MiB or less. A
table takes the bytes of all values, and 64 more for each key. A full host refuses what has no room;
it adopts what other hosts have sent it, and makes them wait with the rest of a range until keys are
deleted or moved away. With compatible=true it says nothing to a set that does not fit, because the
original has no refusals.

Where the service file names administrators, only they may move keys; otherwise anybody may.

Example, three servers on one machine, each in a terminal of its own:
  $ ironfleet create-certs name=My type=IronSHT addr1=127.0.0.1 port1=4001 \\
      addr2=127.0.0.1 port2=4002 addr3=127.0.0.1 port3=4003
  $ ironfleet sht-server My.IronSHT.service.txt My.IronSHT.server1.private.txt data=data1
  $ ironfleet sht-server My.IronSHT.service.txt My.IronSHT.server2.private.txt data=data2
  $ ironfleet sht-server My.IronSHT.service.txt My.IronSHT.server3.private.txt data=data3

The exit code is 0 after Control-C, 1 if the server had to stop because of a failure, and 2 for
wrong usage, such as, after startwait=, a missing file or a port in use.`;

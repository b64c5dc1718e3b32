/** # Help text of an RSL server */

import { PARAMETERS } from '../../rsl/parameters.ts';
import { sharedOptionsHelp, tunableOptions } from '../../server/sharedOptions.ts';
import { optionHelp } from '../../support/optionHelp.ts';
import { UNITS_HELP } from '../../support/quantity.ts';
import { ORIGINAL, OTHERS, SHARED } from './serverOptions.ts';

const LAYOUT = { column: 20 };

/** Returns the options and usage notes. `command` is the command that starts the server. */
export const serverHelp = (command: string, type: string): string => `
Options of the original (keys in any case):
${optionHelp(ORIGINAL, LAYOUT)}

Other options:
${optionHelp(OTHERS, LAYOUT)}

Options that must be equal on all replicas of a service, or they reject each other. The brackets
show the default, followed by the default with compatible=true:
${sharedOptionsHelp(SHARED, tunableOptions(PARAMETERS), LAYOUT)}

${UNITS_HELP}

Start it once for each server of the service, in any order, with that server's private key file.
It prints [[READY]] when it listens, and then how many of the others it is connected with, and
whether they are enough to serve. A new data folder first waits until more than half of the other
servers have recorded it. Control-C stops it.

The service is available while a replica has working links to a majority. A client need reach only
that replica; if it does not lead, it forwards a request after half of viewtimeout=, or at once if
it has no link to the leader. With compatible=true a client must reach the leader, or more than half
of all replicas.

The same command restarts a replica. With data=:memory: or compatible=true its promises are only in
memory, so it must never be started again: safeguard=true enforces that.
A replica that lags by more than catchupbytes= receives a snapshot, including the cached replies. A
state within storebytes= always fits; one without such a limit may have 384 MiB.

A server exits when it runs out of memory, and the others soon after it. So storebytes= must fit
into each server's memory. If it is not given and there is too little for 256 MiB, it is 128 MiB,
64 MiB or less. A key-value store counts the bytes of all keys and values, and 100 more for each key.
Clients can fill the memory of a service without a budget: that is, one with compatible=true, or one
whose class has no \`limitedTo\`.

Example, three replicas on one machine, each in a terminal of its own:
  $ ironfleet create-certs name=My type=${type} \\
      addr1=127.0.0.1 port1=4001 addr2=127.0.0.1 port2=4002 \\
      addr3=127.0.0.1 port3=4003
  $ ${command} My.${type}.service.txt \\
      My.${type}.server1.private.txt
  $ ${command} My.${type}.service.txt \\
      My.${type}.server2.private.txt
  $ ${command} My.${type}.service.txt \\
      My.${type}.server3.private.txt

The exit code is 0 after Control-C, 1 if the server had to stop because of a failure, and 2 for
wrong usage, such as, after startwait=, a missing file or a port in use.`;

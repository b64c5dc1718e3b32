import type { Command } from 'commander';
import { takesKeyValues } from './keyValueArguments.ts';
import { printReport } from './printReport.ts';

const HELP = `
Settings (keys in any case; values are taken as they stand):
  name=NAME        what the service is called          (MyIronfleetService)
                   letters, digits, - and _, with dots or blanks between them
  type=TYPE        what it serves, such as IronLock    (IronRSLKV)
  outputdir=DIR    where the files go; made if missing (.)
  addr<n>=HOST     where server n is found, a host name or an IP address alone
  port<n>=PORT     and on which port; n counts from 1
  admins=N         how many administrators it has      (0)
  clients=NAMES    the users of a store, with commas between them
  usessl=BOOL      mutual TLS, or plain TCP that trusts everyone (true)
  verbose=BOOL     also tell the keys                  (false)
  overwrite=BOOL   replace files that exist            (false)

It writes NAME.TYPE.service.txt, which everyone may read, and for each server
NAME.TYPE.server<n>.private.txt, which only that server should ever see.

Where a service has administrators, only they may have keys of a sharded hash table moved; without
any, whoever can reach the servers may, as in the original. Each has a key of its own, in
NAME.TYPE.admin<n>.private.txt. Whoever has that file is that administrator.

With clients= the service is a store (IronRSLStore) with one administrator, unless admins= says more.
It serves only its users and administrators. Each user has a key in NAME.TYPE.<user>.private.txt, and
may at first read and write everything; \`ironfleet users\` changes that. Without clients= a service
serves every client that reaches it.

Example, three hosts that share a lock:
  $ npx ironfleet create-certs name=MyLock type=IronLock outputdir=certs \\
      addr1=127.0.0.1 port1=4001 addr2=127.0.0.1 port2=4002 addr3=127.0.0.1 port3=4003
`;

export function register(program: Command): void {
  const command = program
    .command('create-certs')
    .description(
      'Create the keys of a new service: one public file, and a private file for each key.',
    )
    .addHelpText('after', HELP);
  takesKeyValues(command, {}, run);
}

async function run(args: readonly string[]): Promise<void> {
  const { SingleBar } = await import('cli-progress');
  const { createCerts } = await import('../../../impl/identity/createCerts.ts');
  const bar = new SingleBar({
    format: 'Making keys [{bar}] {value}/{total}',
    clearOnComplete: true,
  });
  try {
    await createCerts(args, {
      now: new Date(),
      print: printReport,
      progress: (made, total) => (made === 0 ? bar.start(total, 0) : bar.update(made)),
    });
  } finally {
    bar.stop();
  }
}

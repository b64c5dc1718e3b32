import type { Command } from 'commander';
import { addKeyValueArguments } from '../keyValueArguments.ts';

export function register(program: Command): void {
  const admin = program
    .command('sht-admin')
    .description('show and move the key ranges of a sharded hash table')
    .addHelpText('after', SHT_ADMIN_HELP);
  const service = { service: 'the service file, which lists the hosts' };
  const show = admin
    .command('show')
    .description('show which host owns which keys, and which ranges are moving')
    .option('--json', 'print it as one line of JSON')
    .addHelpText('after', SHOW_HELP);
  addKeyValueArguments<{ json?: boolean }>(show, service, async (args, { json = false }) => {
    const command = await import('./shtAdminCommand.ts');
    process.exitCode = await command.show(args, json);
  });
  const move = admin
    .command('move')
    .description('move a range of keys to a host')
    .allowUnknownOption() // `-inf` looks like an option.
    .addHelpText('after', MOVE_HELP);
  const range = {
    low: 'the first key of the range, or -inf',
    high: 'the first key after the range, or inf',
    recipient: 'the host that receives them: its name, or its number from 1',
  };
  addKeyValueArguments(move, { ...service, ...range }, async (args) => {
    const command = await import('./shtAdminCommand.ts');
    process.exitCode = await command.move(args);
  });
  const rebalance = admin
    .command('rebalance')
    .description('distribute all keys evenly, one range per host')
    .addHelpText('after', REBALANCE_HELP);
  addKeyValueArguments(rebalance, service, async (args) => {
    const command = await import('./shtAdminCommand.ts');
    process.exitCode = await command.rebalance(args);
  });
}

export const SHT_ADMIN_HELP = `
The keys of a sharded hash table are 64-bit numbers. Each host owns ranges of keys; initially the
first host owns them all. Clients may contact any host, and are redirected towards the owner.

Examples:
  $ ironfleet sht-admin show My.IronSHT.service.txt
  $ ironfleet sht-admin move My.IronSHT.service.txt 1000 2000 server2
  $ ironfleet sht-admin rebalance My.IronSHT.service.txt
`;

const OPTIONS = `
Options (keys in any case):
  key=FILE          the private key file of an administrator, required to move keys if the
                    service has any. Only one program may use it at a time.
  timeout=SECONDS   how long to wait for a host that does not answer; 1m is a minute (10)`;

const STALL_TIMEOUT = `
  patience=SECONDS  how long to wait without progress                                (30)`;

const MOVE_NOTES = `
Keys move in chunks while clients keep working; at any time a key is on one host or in transit.
Once hosts have received a command, they complete it on their own. If you interrupt this program,
check with \`sht-admin show\`, or run the same command again.

The exit code is 0 when all keys have arrived; 1 if a host rejected a command, did not answer, or
made no progress for too long; and 2 for wrong usage.`;

export const SHOW_HELP = `${OPTIONS}

A range is shown as its first key and the first key after it. A range that no host owns is in
transit. With --json, bounds are strings, and inf is above all keys.

The exit code is 0, or 1 if a host did not report its keys, and 2 for wrong usage.`;

export const MOVE_HELP = `${OPTIONS}${STALL_TIMEOUT}

A key is written in decimal, or in hexadecimal after 0x. The bounds -inf and inf are below and
above all keys. Every host that owns keys in the range is instructed to hand them over.

Examples, keys 1000 to 1999 to the second host; and everything back to the first:
  $ ironfleet sht-admin move My.IronSHT.service.txt 1000 2000 2
  $ ironfleet sht-admin move My.IronSHT.service.txt -inf inf My.IronSHT.server1
${MOVE_NOTES}

Hosts with compatible=true do not report their keys, and hand over at most 61 keys at a
time. For them, the range is moved in parts that are small enough, and each part must
arrive before the next is requested. If the recipient already owns parts of the range, the
rest is found by probing 1024 evenly spaced keys, so in a longer range a short part may be
missed.`;

export const REBALANCE_HELP = `${OPTIONS}${STALL_TIMEOUT}

Each host gets one range with about the same number of keys. The bounds are estimated from up to
1024 samples per host. If the keys are already balanced, nothing moves. Hosts with compatible=true
do not report their keys, so only \`move\` works with them.
${MOVE_NOTES}`;

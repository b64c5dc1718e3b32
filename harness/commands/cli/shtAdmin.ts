import type { Command } from 'commander';
import { addKeyValueArguments } from './keyValueArguments.ts';

export function register(program: Command): void {
  const admin = program
    .command('sht-admin')
    .description('see where the keys of a sharded hash table are, and have them moved')
    .addHelpText('after', SHT_ADMIN_HELP);
  const service = { service: 'the service file, which lists the hosts' };
  const show = admin
    .command('show')
    .description('show which host has which keys, and what is on the move')
    .option('--json', 'print it as one line of JSON')
    .addHelpText('after', SHOW_HELP);
  addKeyValueArguments<{ json?: boolean }>(show, service, async (args, { json = false }) => {
    const command = await import('./shtAdminCommand.ts');
    process.exitCode = await command.show(args, json);
  });
  const move = admin
    .command('move')
    .description('have the keys of a range moved to a host')
    .allowUnknownOption() // The word for the lowest bound looks like one.
    .addHelpText('after', MOVE_HELP);
  const range = {
    low: 'the first key of the range, or -inf',
    high: 'the first key that is no longer in it, or inf',
    recipient: 'the host that gets them: its name, or its place, counted from 1',
  };
  addKeyValueArguments(move, { ...service, ...range }, async (args) => {
    const command = await import('./shtAdminCommand.ts');
    process.exitCode = await command.move(args);
  });
  const rebalance = admin
    .command('rebalance')
    .description('share all keys out evenly, one range for each host')
    .addHelpText('after', REBALANCE_HELP);
  addKeyValueArguments(rebalance, service, async (args) => {
    const command = await import('./shtAdminCommand.ts');
    process.exitCode = await command.rebalance(args);
  });
}

export const SHT_ADMIN_HELP = `
The keys of a sharded hash table are all numbers of 64 bits. Hosts share them in ranges; at first the
first host has all of them. Clients ask any host, and are told which other one to ask.

Examples:
  $ ironfleet sht-admin show My.IronSHT.service.txt
  $ ironfleet sht-admin move My.IronSHT.service.txt 1000 2000 server2
  $ ironfleet sht-admin rebalance My.IronSHT.service.txt
`;

const OPTIONS = `
Options (keys in any case):
  key=FILE          the private key file of an administrator. Where the service has any, nobody
                    else may have keys moved. Nobody else may use it at the same time.
  timeout=SECONDS   how long to wait for a host that does not answer; 1m is a minute (10)`;

const PATIENCE = `
  patience=SECONDS  how long to wait while nothing moves                             (30)`;

const MOVING = `
Keys move in pieces while clients go on; a key is with one host, or on its way, at any time. Once
hosts have been told, they go on by themselves: whoever interrupts this program can look with
\`sht-admin show\`, or give the same command again.

The exit code is 0 when everything is where it should be; 1 if a host refused, did not answer, or
nothing moved for too long; and 2 for wrong usage.`;

export const SHOW_HELP = `${OPTIONS}

Ranges are shown with the key that they begin with, and the first that is no longer in them. What no
host calls its own is on its way. With --json, bounds are texts, and inf is behind all keys.

The exit code is 0, or 1 if a host did not tell what it has, and 2 for wrong usage.`;

export const MOVE_HELP = `${OPTIONS}${PATIENCE}

A key is written in decimal, or in hexadecimal after 0x. The bounds -inf and inf are before and
behind all keys. Whoever has keys of the range now is told to hand them on.

Examples, keys 1000 to 1999 to the second host; and everything back to the first:
  $ ironfleet sht-admin move My.IronSHT.service.txt 1000 2000 2
  $ ironfleet sht-admin move My.IronSHT.service.txt -inf inf My.IronSHT.server1
${MOVING}

Hosts that run in the original's way (compatible=true) do not tell what they have, and hand over at
most 61 keys at a time. There the range is ordered in parts that are small enough, and each is seen
to arrive before the next is ordered. If the recipient has parts of the range already, the others
are found by asking for 1024 keys, spread evenly over it: in a longer range a short part may be
missed.`;

export const REBALANCE_HELP = `${OPTIONS}${PATIENCE}

Each host gets one range, with about as many keys as any other: where the bounds are is estimated by
samples, up to 1024 of each host. Where that is so already, nothing is done. Hosts that run in the
original's way (compatible=true) do not tell what they have: there only \`move\` works.
${MOVING}`;

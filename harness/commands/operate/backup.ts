import { type Command, Option } from 'commander';
import { wholeNumber } from '../keyValueArguments.ts';

const HELP = `
Run this on the machine of any server, as the same user. The service keeps running. The file holds a complete
snapshot, with every write that was acknowledged before the command began: a majority of the servers confirms that
first. The target folder must exist, so that a backup is never written to the mount point of an unmounted disk.

With --keep, each run adds a dated file to a folder. When the new backup is verified and on disk, the command keeps
the latest good backups of this data folder and deletes older ones. Damaged backups do not count. Files are ordered
by a number in their names, not by a clock. Other files, and the backups of other servers, are never deleted.

To restore a backup, create a new service with \`ironfleet create-certs\`, and add restore=FILE to the command that
starts each of its servers. The option may stay: it is ignored once the server has written its state. A server that
started without the backup, or with a different one, is rejected by the others. A restored store derives its next
revision from the clock, so that fencing tokens keep growing and watchers get an error. It lacks the locks that
were acquired after the backup, so keep clients away until the longest time to live of a lock has passed since the
old servers stopped.

Examples:
  $ ironfleet backup /var/lib/kv kv.backup
  $ ironfleet backup /var/lib/kv /var/backups/kv --keep 14
  $ ironfleet backup /var/lib/kv - | ssh backup@example.org 'cat > kv.backup'
  $ ironfleet rsl-kv-server New.IronRSLKV.service.txt New.IronRSLKV.server1.private.txt \\
      data=/var/lib/new restore=kv.backup

The exit code is 0 if the backup is complete, 1 if it is not, if no majority has confirmed it or if an old one could
not be deleted, and 2 for wrong usage, such as a folder that no server uses.`;

export function register(program: Command): void {
  program
    .command('backup')
    .description('back up the state of a running replicated service')
    .argument('<data>', 'the data folder of one of its servers')
    .argument('<file>', 'the target: a new file, - for standard output, or a folder with --keep')
    .option('--overwrite', 'replace an existing file')
    .addOption(
      new Option(
        '--keep <count>',
        'write a dated file into a folder, and keep this many backups there',
      )
        .argParser(wholeNumber(1))
        .conflicts('overwrite'),
    )
    .addOption(
      new Option(
        '--unconfirmed',
        'if the majority is lost: save what this server has, which may lack acknowledged writes',
      ).conflicts('keep'),
    )
    .option('--json', 'print the result as one line of JSON')
    .addHelpText('after', HELP)
    .action(async (data, file, options) => {
      const { saveBackup } = await import('./backupCommand.ts');
      process.exitCode = await saveBackup(data, file, options);
    });
}

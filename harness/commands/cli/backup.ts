import { type Command, Option } from 'commander';
import { wholeNumber } from './keyValueArguments.ts';

const HELP = `
Run it on the machine of a server that was started with data=, as the same user. The service goes on meanwhile.
The file has the whole state of the service. Take it from the server that leads: others may lack what was
acknowledged in the last moments, and then the command says so. The folder of the file must exist, so that
nothing is written in place of a disk that is not mounted.

With --keep, each run adds a dated file to a folder. When the new backup is verified and on disk, the command keeps
the latest good backups of this data folder and deletes older ones. Damaged backups do not count. Files are ordered
by a number in their names, not by a clock. Other files, and the backups of other servers, are never deleted.

To restore a backup, create a new service with \`ironfleet create-certs\`, and add restore=FILE to the command that
starts each of its servers. It may stay there, and is read only until the server has written its state. A server
that has begun without the backup, or with another, is refused by the others. A restored store takes its next
revision from the clock, so that fencing tokens keep growing and watchers get an error.

Examples:
  $ ironfleet backup /var/lib/kv kv.backup
  $ ironfleet backup /var/lib/kv /var/backups/kv --keep 14
  $ ironfleet backup /var/lib/kv - | ssh backup@example.org 'cat > kv.backup'
  $ ironfleet rsl-kv-server New.IronRSLKV.service.txt New.IronRSLKV.server1.private.txt \\
      data=/var/lib/new restore=kv.backup

The exit code is 0 if the backup is complete, 1 if it is not or an old one could not be deleted, and 2 for wrong
usage, such as a folder that no server uses.`;

export function register(program: Command): void {
  program
    .command('backup')
    .description('save the state of a replicated service that runs')
    .argument('<data>', 'the data folder of one of its servers')
    .argument(
      '<file>',
      'where to write it: a new file, - for the standard output, or with --keep a folder',
    )
    .option('--overwrite', 'replace a file that exists')
    .addOption(
      new Option(
        '--keep <count>',
        'write a dated file into a folder, and keep this many backups there',
      )
        .argParser(wholeNumber(1))
        .conflicts('overwrite'),
    )
    .option('--json', 'say in one line of JSON what was saved')
    .addHelpText('after', HELP)
    .action(async (data, file, options) => {
      const { saveBackup } = await import('./backupCommand.ts');
      process.exitCode = await saveBackup(data, file, options);
    });
}

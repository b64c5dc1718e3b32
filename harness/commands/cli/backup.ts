import type { Command } from 'commander';

const HELP = `
Run it on the machine of a server that was started with data=, as the same user. The service goes on meanwhile.
The file has the whole state of the service. Take it from the server that leads: others may lack what was
acknowledged in the last moments, and then the command says so. The folder of the file must exist, so that
nothing is written in place of a disk that is not mounted.

To restore it, create a new service with \`ironfleet create-certs\`, and add restore=FILE to the command that starts
each of its servers. It may stay there, and is read only until the server has written its state. A server that
has begun without the backup, or with another, is refused by the others.

Examples:
  $ ironfleet backup /var/lib/kv kv.backup
  $ ironfleet backup /var/lib/kv - | ssh backup@example.org 'cat > kv.backup'
  $ ironfleet rsl-kv-server New.IronRSLKV.service.txt New.IronRSLKV.server1.private.txt \\
      data=/var/lib/new restore=kv.backup

The exit code is 0 if the backup is complete, 1 if it is not, and 2 for wrong usage, such as a folder that no
server uses.`;

export function register(program: Command): void {
  program
    .command('backup')
    .description('save the state of a replicated service that runs')
    .argument('<data>', 'the data folder of one of its servers')
    .argument('<file>', 'where to write it: a new file, or - for the standard output')
    .option('--overwrite', 'replace a file that exists')
    .option('--json', 'say in one line of JSON what was saved')
    .addHelpText('after', HELP)
    .action(async (data, file, options) => {
      const { saveBackup } = await import('./backupCommand.ts');
      process.exitCode = await saveBackup(data, file, options);
    });
}

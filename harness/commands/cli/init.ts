import type { Command } from 'commander';

const HELP = `
It reads package.json and what is beside it: the script that starts the server, the clients of PostgreSQL, MariaDB
and Redis among the dependencies, migrations, .env.example, and the routes in the sources. It writes ironfleet.ts,
or ironfleet.mts in a package of CommonJS, and prints what it guessed and what is left to fill in. A campaign refuses
the description until it has requests.

It runs none of your code, never opens .env, and copies no host or secret from .env.example.

Examples:
  $ npx ironfleet init
  $ npx ironfleet init apps/api

The exit code is 0 if the description was written, and 2 if it was not.`;

export function register(program: Command): void {
  program
    .command('init')
    .description(
      'write a first description of a Node backend, to look for races between its requests',
    )
    .argument('[folder]', 'the folder with its package.json', '.')
    .option('--force', 'replace a description that exists')
    .addHelpText('after', HELP)
    .action(async (folder, options) => {
      const { init } = await import('./initCommand.ts');
      init(folder, options);
    });
}

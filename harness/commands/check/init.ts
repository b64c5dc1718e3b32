import type { Command } from 'commander';

const HELP = `
Reads package.json and the project around it: the start script, the PostgreSQL, MariaDB and Redis clients among the
dependencies, migrations, .env.example, and the routes in the sources or an OpenAPI file. Writes ironfleet.ts, or ironfleet.mts in a
CommonJS package, and prints what it guessed and what is left to fill in. A campaign rejects the description until it
has requests.

It runs none of your code, never opens .env, and makes up all secrets. It suggests only routes whose full path is
certain.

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
    .option('--force', 'replace an existing description')
    .addHelpText('after', HELP)
    .action(async (folder, options) => {
      const { init } = await import('./initCommand.ts');
      init(folder, options);
    });
}

/**
 * # `npm run docs`
 *
 * Builds the documentation site, and serves it on this machine.
 */
import { once } from 'node:events';
import { basename, dirname } from 'node:path';
import { Command, CommanderError } from 'commander';
import { stopSignal } from '../../../impl/server/stopSignals.ts';
import { UsageError } from '../../../impl/support/usageError.ts';
import { wholeNumber } from '../../commands/keyValueArguments.ts';
import { requireFree } from '../../tools/local/ports.ts';
import { buildSite, SITE } from './buildSite.ts';
import { missingPages } from './missingPages.ts';

interface Options {
  readonly build?: boolean;
  readonly port: number;
  readonly base: string;
}

async function run({ build = false, port, base }: Options): Promise<void> {
  if (!build) await requireFree([port], 'stop that program, or choose another --port');
  await buildSite(base);
  if (build) process.stdout.write(`The site is in ${SITE}\n`);
  else await serve(port, base);
}

/** Serves the site until a stop signal arrives. */
async function serve(port: number, base: string): Promise<void> {
  const stop = stopSignal();
  const { preview } = await import('vite');
  const server = await preview({
    configFile: false,
    base,
    appType: 'mpa',
    root: dirname(SITE),
    plugins: [
      {
        name: 'missing-pages',
        configurePreviewServer: ({ middlewares }) => void middlewares.use(missingPages(SITE, base)),
      },
    ],
    build: { outDir: basename(SITE) },
    preview: { host: '127.0.0.1', port, strictPort: true },
  });
  process.stdout.write(`Read the site at http://127.0.0.1:${port}${base} and stop with Ctrl-C\n`);
  if (!stop.aborted) await once(stop, 'abort');
  await server.close();
  process.exit();
}

const program = new Command('npm run docs --')
  .description('build the documentation site and serve it on this machine')
  .option('--build', 'only build it')
  .option('--port <number>', 'the port to listen on', wholeNumber(1, 65_535), 4173)
  .option('--base <path>', 'the URL path under which it will be served, such as /ironfleet/', '/')
  .exitOverride()
  .action(run);
try {
  await program.parseAsync();
} catch (error) {
  if (error instanceof CommanderError) process.exitCode = error.exitCode === 0 ? 0 : 2;
  else if (error instanceof UsageError) {
    process.stderr.write(`ERROR - ${error.message}\n`);
    process.exitCode = 2;
  } else throw error;
}

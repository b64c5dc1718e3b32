/**
 * # Runs a user's server program
 *
 *     node runModule.js ./poll.ts SERVICE PRIVATE …
 *
 * is equivalent to `node ./poll.ts SERVICE PRIVATE …`, but also accepts TypeScript that Node cannot strip.
 */
import { resolve } from 'node:path';
import { pathToFileURL } from 'node:url';
import { enableTypeScript } from '../../registry/typeScript.ts';

process.argv.splice(1, 2, resolve(process.argv[2] ?? ''));
await enableTypeScript();
await import(pathToFileURL(process.argv[1] ?? '').href);

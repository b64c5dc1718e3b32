/**
 * # Which build this is
 *
 * Two builds of one version may have different code, as two commits have. So each build notes a digest of its code,
 * by which servers tell people what they run; see `impl/commandLine/release.ts`.
 */
import { writeFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { digestOf } from '../queue/codeDigest.ts';

const program = fileURLToPath(new URL('../cli.js', import.meta.url));

writeFileSync(new URL('../../build.txt', import.meta.url), `${digestOf(program).slice(0, 8)}\n`);

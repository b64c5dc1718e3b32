/**
 * # The build's digest
 *
 * Two builds of one version may differ, as two commits do. So each build records a digest of its code, which servers
 * report with their version; see `impl/support/version.ts`.
 */
import { chmodSync, writeFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { digestOf } from '../../queue/codeDigest.ts';

const program = fileURLToPath(new URL('../../cli.js', import.meta.url));

writeFileSync(new URL('../../../build.txt', import.meta.url), `${digestOf(program).slice(0, 8)}\n`);
// The compiler writes no executable files.
chmodSync(program, 0o755);

/**
 * # Running a service class as another machine would
 *
 * The process has another date, time zone and locale, and loads the module anew. That exposes inputs which are constant
 * within one process, such as a random number that the module draws when it is loaded.
 */
import { spawnSync } from 'node:child_process';
import { mkdtempSync, readFileSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { deserialize, serialize } from 'node:v8';
import { removeTree } from '../../impl/storage/removePath.ts';
import { UsageError } from '../../impl/support/usageError.ts';
import { otherTimeZone } from '../services/apps/userClass/environment.ts';
import type { Sequence, Transcript } from '../services/apps/userClass/transcript.ts';

const TIMEOUT_MS = 300_000;

export function transcriptsInOtherProcess(
  module: string,
  sequences: readonly Sequence[],
): readonly Transcript[] {
  const program = fileURLToPath(new URL('./otherProcessMain.js', import.meta.url));
  const { locale } = new Intl.DateTimeFormat().resolvedOptions();
  const env = {
    ...process.env,
    TZ: otherTimeZone(),
    LC_ALL: locale.startsWith('az') ? 'en_US.UTF-8' : 'az_AZ.UTF-8',
  };
  const folder = mkdtempSync(join(tmpdir(), 'ironfleet-'));
  try {
    const file = join(folder, 'exchange');
    writeFileSync(file, serialize(sequences));
    const args = [program, module, file];
    const { status, signal, error } = spawnSync(process.execPath, args, {
      env,
      stdio: 'ignore',
      timeout: TIMEOUT_MS,
    });
    if (status === 0) return deserialize(readFileSync(file));
    const reason = error?.message ?? signal ?? `exit code ${status}`;
    throw new UsageError(`could not run ${module} in a second process: ${reason}`);
  } finally {
    removeTree(folder);
  }
}

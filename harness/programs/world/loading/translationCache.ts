/**
 * # Keeps esbuild's translations of installed packages and built-in servers on disk
 *
 * A large application has thousands of ES modules, and each thread would translate them all. An entry is named by the
 * hash of all its inputs, so it is never stale.
 */
import * as fs from 'node:fs';
import { join } from 'node:path';
import { unlinkIfExists } from '../../../../impl/storage/removePath.ts';
import { builtIn } from '../core/seams.ts';

/** Beyond this, the entries that were written first are removed. */
const MAX_BYTES = 256 * 1024 * 1024;

const HASH_LENGTH = 64;

/** An `import` would load `node:crypto` before its random numbers are simulated. */
const hashOf = (text: string): string =>
  builtIn<typeof import('node:crypto')>('node:crypto')
    .createHash('sha256')
    .update(text)
    .digest('hex');

let isTrimmed = false;

function trim(folder: string): void {
  const entries = fs.readdirSync(folder).flatMap((name) => {
    const path = join(folder, name);
    const stats = fs.statSync(path, { throwIfNoEntry: false });
    return stats ? { path, size: stats.blocks * 512, time: stats.mtimeMs } : [];
  });
  let bytes = 0;
  for (const { path, size } of entries.sort((a, b) => b.time - a.time)) {
    bytes += size;
    if (bytes > MAX_BYTES) unlinkIfExists(path);
  }
}

/** An entry starts with the hash of its code, since a crash or a concurrent writer may leave only a part. */
function read(path: string): string | undefined {
  try {
    const entry = fs.readFileSync(path, 'utf8');
    const code = entry.slice(HASH_LENGTH);
    return entry.startsWith(hashOf(code)) ? code : undefined;
  } catch {
    return undefined;
  }
}

/** Returns the cached result of `translate`, which must depend only on `inputs`. */
export function cachedTranslation(folder: string, inputs: string, translate: () => string): string {
  const path = join(folder, hashOf(inputs));
  const cached = read(path);
  if (cached !== undefined) return cached;
  const code = translate();
  try {
    if (!isTrimmed) trim(folder);
    isTrimmed = true;
    fs.writeFileSync(path, hashOf(code) + code, { mode: 0o600 });
  } catch {
    // A cache that is full or read-only costs only time.
  }
  return code;
}

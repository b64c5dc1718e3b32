/** # The account's cache of compiled libraries, prepared data and translated packages */
import * as fs from 'node:fs';
import { homedir } from 'node:os';
import { dirname, isAbsolute, join } from 'node:path';
import { unlinkIfExists } from '../../../impl/storage/removePath.ts';

/** True if only this account and root can modify the path or any of its parent folders. */
function isPrivate(path: string, isParent = false): boolean {
  const { uid, gid, mode } = fs.statSync(path);
  const isSticky = isParent && (mode & 0o1000) !== 0;
  // Many systems create a private group for each account, with gid equal to uid, and grant it write access.
  const writers = isParent && gid === uid ? 0o002 : 0o022;
  if ((uid !== 0 && uid !== process.getuid?.()) || (mode & writers && !isSticky)) return false;
  return path === dirname(path) || isPrivate(dirname(path), true);
}

/** Creates nothing in another account's folder. `sudo` may keep `HOME`, whose owner could not use a `.cache` of root. */
function makePrivateFolder(path: string): void {
  if (path === dirname(path) || fs.existsSync(path)) return;
  makePrivateFolder(dirname(path));
  if (isPrivate(fs.realpathSync(dirname(path)), true))
    fs.mkdirSync(path, { recursive: true, mode: 0o700 });
}

/** Returns the cache's folder or one within it, unless another account could change that. */
export function cacheFolder(...subfolder: readonly string[]): string | undefined {
  try {
    const cacheHome = process.env['XDG_CACHE_HOME'] ?? '';
    const home = isAbsolute(cacheHome) ? cacheHome : join(homedir(), '.cache');
    if (!isAbsolute(home)) return undefined;
    const folder = join(home, 'ironfleet', ...subfolder);
    makePrivateFolder(folder);
    const real = fs.realpathSync(folder);
    return isPrivate(real) ? real : undefined;
  } catch {
    return undefined;
  }
}

/** Returns the path of a cached file, unless it is missing or another account could have changed it. */
export function cachedFile(name: string): string | undefined {
  const folder = cacheFolder();
  const path = folder && join(folder, name);
  return path && fs.existsSync(path) && isPrivate(path) ? path : undefined;
}

/** Atomic, so that concurrent commands see all of the file or nothing. */
export function storeInCache(name: string, bytes: Uint8Array): void {
  const folder = cacheFolder();
  if (folder === undefined) return;
  const partial = join(folder, `${name}.${crypto.randomUUID()}`);
  try {
    fs.writeFileSync(partial, bytes, { mode: 0o700, flush: true });
    fs.renameSync(partial, join(folder, name));
  } catch {
    // A cache that is full or read-only costs only time.
    if (fs.existsSync(partial)) fs.unlinkSync(partial);
  }
}

/** Removes all but the `count` latest files whose names begin with `prefix`. */
export function trimCache(prefix: string, count: number): void {
  const folder = cacheFolder();
  if (folder === undefined) return;
  const timeOf = (path: string): number =>
    fs.statSync(path, { throwIfNoEntry: false })?.mtimeMs ?? 0;
  const files = fs
    .readdirSync(folder)
    .filter((name) => name.startsWith(prefix))
    .map((name) => ({ path: join(folder, name), time: timeOf(join(folder, name)) }))
    .sort((a, b) => b.time - a.time);
  for (const { path } of files.slice(count)) unlinkIfExists(path);
}

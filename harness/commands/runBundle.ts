/**
 * # Running a bundle of the command line, with V8's code cache
 *
 * Parsing and compiling would be a third of a short command. Node's own cache lacks the functions that V8 compiles
 * when they are first called. So the code is saved when a command has succeeded.
 *
 * A bundle is a function expression; see `harness/dev/build/writeBundles.ts`, which bundles this module too.
 */
import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { Script } from 'node:vm';
import { isMainThread } from 'node:worker_threads';
import { crc32 } from 'node:zlib';
import { cachedFile, cacheFolder, storeInCache, trimCache } from '../programs/hosting/cache.ts';

const CACHE_PREFIX = 'code-';
const MAX_CACHED_FILES = 16;
/** Keeps the code aligned, or V8 would copy it. */
const CHECKSUM_BYTES = 8;

/** Runs the command that the arguments of this thread name. */
export function runBundle(bundle: URL): Promise<void> {
  const source = readFileSync(bundle);
  const [command, ...args] = process.argv.slice(2);
  const thread = isMainThread ? 'main' : 'worker';
  // V8 itself compares only the length of the source, and crashes on the code of another architecture.
  const { version, arch } = process;
  const name = CACHE_PREFIX + [command, thread, version, arch, crc32(source)].join('-');
  const usesCache = process.env['NODE_DISABLE_COMPILE_CACHE'] === undefined;
  const cachedData = usesCache ? readCode(name) : undefined;
  const script = new Script(source.toString(), { filename: bundle.href, cachedData });
  const printsHelp = args.some((arg) => ['--help', '-h', 'help'].includes(arg));
  if (usesCache && script.cachedDataRejected !== false && !printsHelp)
    process.once('exit', (code) => code === 0 && storeCode(name, script));
  return script.runInThisContext()(createRequire(bundle), bundle.href);
}

/** V8 would run damaged code, so the file begins with a checksum. */
function readCode(name: string): Buffer | undefined {
  try {
    const path = cachedFile(name);
    if (path === undefined) return undefined;
    const bytes = readFileSync(path);
    const code = bytes.subarray(CHECKSUM_BYTES);
    return bytes.readUInt32BE() === crc32(code) ? code : undefined;
  } catch {
    return undefined;
  }
}

function storeCode(name: string, script: Script): void {
  if (cacheFolder() === undefined) return;
  const code = script.createCachedData();
  const checksum = Buffer.alloc(CHECKSUM_BYTES);
  checksum.writeUInt32BE(crc32(code));
  try {
    storeInCache(name, Buffer.concat([checksum, code]));
    trimCache(CACHE_PREFIX, MAX_CACHED_FILES);
  } catch {
    // The command has succeeded, whatever happens to the cache.
  }
}

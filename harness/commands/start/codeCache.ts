/**
 * # V8's code for the scripts of a thread, in one cached file
 *
 * Parsing and compiling would be a third of a short command. Node's own cache lacks the functions that V8 compiles
 * when they are first called. So the code is saved after the work.
 */
import { readFileSync } from 'node:fs';
import { cachedDataVersionTag, deserialize, serialize } from 'node:v8';
import { Script } from 'node:vm';
import { isMainThread } from 'node:worker_threads';
import { crc32 } from 'node:zlib';
import { cachedFile, cacheFolder, storeInCache, trimCache } from '../../programs/hosting/cache.ts';

const CACHE_PREFIX = 'code-';
const MAX_CACHED_FILES = 32;
const CHECKSUM_BYTES = 4;

/** A check that finds a violation has done its work, too. */
const MAX_SUCCESSFUL_EXIT_CODE = 1;

/** Coverage is less precise for cached code. */
const isEnabled = (): boolean =>
  process.env['NODE_DISABLE_COMPILE_CACHE'] === undefined && !process.env['NODE_V8_COVERAGE'];

interface CachedCode {
  /** False if it was saved before the work, so that it lacks most functions. */
  readonly isComplete: boolean;
  readonly byUrl: Map<string, Uint8Array>;
}

export class CodeCache {
  readonly #name: string;
  /** It covers V8's version and flags. */
  readonly #tag = cachedDataVersionTag();
  #code: CachedCode;
  readonly #scripts = new Map<string, Script>();
  readonly #isEnabled: boolean;
  #hasNewScripts = false;

  /** `digest` must cover all sources, because V8 itself compares only their lengths. */
  constructor(purpose: string, digest: string | number, isWanted = true) {
    this.#isEnabled = isWanted && isEnabled();
    // V8 crashes on the code of another architecture.
    const { version, arch } = process;
    this.#name = CACHE_PREFIX + [purpose, version, arch, this.#tag, digest].join('-');
    const code = this.#isEnabled ? readCode(this.#name) : undefined;
    this.#code = code ?? { isComplete: false, byUrl: new Map() };
  }

  compile(source: string, url: string): Script {
    const script = new Script(source, { filename: url, cachedData: this.#code.byUrl.get(url) });
    this.#scripts.set(url, script);
    this.#hasNewScripts ||= script.cachedDataRejected !== false;
    return script;
  }

  /** Saves the code if the cache lacks some, unless V8's flags have changed: the next start would reject it. */
  save(isComplete: boolean): void {
    const isBetter = this.#hasNewScripts || (isComplete && !this.#code.isComplete);
    if (!isBetter || !this.#isEnabled || cachedDataVersionTag() !== this.#tag) return;
    const { byUrl } = this.#code;
    this.#code = { isComplete, byUrl };
    this.#hasNewScripts = false;
    if (cacheFolder() === undefined) return;
    for (const [url, script] of this.#scripts) byUrl.set(url, script.createCachedData());
    const code = serialize(this.#code);
    const checksum = Buffer.alloc(CHECKSUM_BYTES);
    checksum.writeUInt32BE(crc32(code));
    try {
      storeInCache(this.#name, Buffer.concat([checksum, code]));
      trimCache(CACHE_PREFIX, MAX_CACHED_FILES);
    } catch {
      // The work is done, whatever happens to the cache.
    }
  }
}

/** The cache for the command that the arguments of this thread name. It is saved when that has done its work. */
export function commandCache(digest: string | number): CodeCache {
  const [command, ...args] = process.argv.slice(2);
  const cache = new CodeCache(`${command}-${isMainThread ? 'main' : 'worker'}`, digest);
  if (!args.some((arg) => ['--help', '-h', 'help'].includes(arg)))
    process.once('exit', (code) => code <= MAX_SUCCESSFUL_EXIT_CODE && cache.save(true));
  return cache;
}

/** V8 would run damaged code, so the file begins with a checksum. */
function readCode(name: string): CachedCode | undefined {
  try {
    const path = cachedFile(name);
    if (path === undefined) return undefined;
    const bytes = readFileSync(path);
    const code = bytes.subarray(CHECKSUM_BYTES);
    return bytes.readUInt32BE() === crc32(code) ? deserialize(code) : undefined;
  } catch {
    return undefined;
  }
}

/**
 * # The file that has all modules of the checking commands
 *
 * It has the length of its index, that index as JSON, and the sources. A command reads only those that it needs.
 */
import { openSync, readSync } from 'node:fs';

/** Relative to `dist`. */
export const ARCHIVE_PATH = 'harness/commands/start/modules.archive';

const LENGTH_BYTES = 4;

interface Index {
  readonly digest: string;
  /** By the path in `dist`. Offsets count from the end of the index. */
  readonly modules: Readonly<Record<string, readonly [offset: number, length: number]>>;
}

/** `digest` must cover the sources. */
export function encodeArchive(sources: ReadonlyMap<string, string>, digest: string): Buffer {
  const parts = [...sources].map(([path, source]) => [path, Buffer.from(source)] as const);
  let end = 0;
  const modules = parts.map(([path, { length }]) => {
    end += length;
    return [path, [end - length, length]] as const;
  });
  const index: Index = { digest, modules: Object.fromEntries(modules) };
  const json = Buffer.from(JSON.stringify(index));
  const length = Buffer.alloc(LENGTH_BYTES);
  length.writeUInt32BE(json.length);
  return Buffer.concat([length, json, ...parts.map(([, bytes]) => bytes)]);
}

/** The file stays open, so that a new build cannot change it under a thread. */
export class ArchiveFile {
  readonly #descriptor: number;
  readonly #index: Index;
  readonly #start: number;

  constructor(file: URL) {
    this.#descriptor = openSync(file, 'r');
    const length = this.#read(0, LENGTH_BYTES).readUInt32BE();
    this.#index = JSON.parse(this.#read(LENGTH_BYTES, length).toString());
    this.#start = LENGTH_BYTES + length;
  }

  get digest(): string {
    return this.#index.digest;
  }

  has(path: string): boolean {
    return Object.hasOwn(this.#index.modules, path);
  }

  sourceOf(path: string): string {
    const [offset, length] = this.#index.modules[path] ?? [];
    if (offset === undefined || length === undefined) throw new Error(`the archive lacks ${path}`);
    return this.#read(this.#start + offset, length).toString();
  }

  #read(position: number, length: number): Buffer {
    const bytes = Buffer.allocUnsafe(length);
    if (readSync(this.#descriptor, bytes, 0, length, position) === length) return bytes;
    throw new Error('the archive of modules is truncated');
  }
}

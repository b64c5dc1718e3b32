/**
 * # The disk of a machine
 *
 * It is in memory. At first it shows the files of the project, which are read from the real disk when they are needed
 * and copied when they are changed. It outlives the program.
 */
import { readdirSync, readFileSync, statSync } from 'node:fs';
import { join, sep } from 'node:path';
import type { SavedFile, SavedFiles } from './messages.ts';
import { outside } from './seams.ts';

export const HOME = '/home/node';

export const [FOLDER, FILE] = [0o040000, 0o100000];

/** The largest file, in bytes. */
const MOST_BYTES = 2 ** 30;

/** An error of the operating system, such as `ENOENT`. */
export class Errno {
  readonly code: string;

  constructor(code: string) {
    this.code = code;
  }
}

export interface OpenFile {
  readonly inode: Inode;
  readonly flags: number;
  position: number;
}

/** The real disk does not change while a thread runs, so each file is read once. */
const cached = <Result>(read: (path: string) => Result): ((path: string) => Result | undefined) => {
  const known = new Map<string, Result | undefined>();
  return (path) => {
    try {
      if (!known.has(path))
        known.set(
          path,
          outside(() => read(path)),
        );
    } catch {
      known.set(path, undefined);
    }
    return known.get(path);
  };
};
export const realStat = cached((path) => statSync(path));
const realNames = cached((path) => readdirSync(path));
const realBytes = cached((path) => readFileSync(path));

export class Inode {
  readonly number: number;
  mode: number;
  modified = 0;
  size = 0;
  /** The file or folder of the real disk that it shows. */
  real: string | undefined;
  /** What a folder has; a name without an inode was deleted. */
  readonly entries: Map<string, Inode | undefined> | undefined;
  #bytes: Uint8Array | undefined;
  #isShared = true;

  constructor(number: number, mode: number, bytes?: Uint8Array) {
    this.number = number;
    this.mode = mode;
    this.entries = mode & FOLDER ? new Map() : undefined;
    this.#bytes = bytes;
    this.size = bytes?.length ?? 0;
  }

  get bytes(): Uint8Array {
    if (this.entries) throw new Errno('EISDIR');
    this.#bytes ??= (this.real && realBytes(this.real)) || new Uint8Array(0);
    return this.#bytes.subarray(0, this.size);
  }

  resize(size: number): void {
    if (size > MOST_BYTES) throw new Errno('ENOSPC');
    const { bytes } = this;
    if (this.#isShared || size > (this.#bytes?.length ?? 0)) {
      this.#bytes = new Uint8Array(
        Math.max(size, Math.min(2 * bytes.length, MOST_BYTES, size + 2 ** 22)),
      );
      this.#bytes.set(bytes.subarray(0, size));
    } else {
      this.#bytes?.fill(0, size, this.size);
    }
    [this.size, this.modified, this.real, this.#isShared] = [size, Date.now(), undefined, false];
  }

  write(bytes: Uint8Array, position: number): void {
    this.resize(Math.max(this.size, position + bytes.length));
    this.#bytes?.set(bytes, position);
  }
}

export class Disk {
  readonly #readable: readonly string[];
  readonly #root = new Inode(1, FOLDER | 0o755);
  #inodes = 1;

  constructor(readable: readonly string[], saved: SavedFiles | undefined) {
    this.#readable = readable;
    this.#root.real = sep;
    for (const folder of [HOME, '/tmp', '/proc/self']) this.makeFolders(folder);
    this.#put(
      '/proc/self/limits',
      FILE | 0o444,
      Buffer.from('Max open files 1048576 1048576 files\n'),
    );
    for (const [path, mode, start, end] of saved?.files ?? []) {
      if (mode & FOLDER) this.makeFolders(path, mode);
      else this.#put(path, mode, saved?.bytes.subarray(start, end));
    }
  }

  #put(path: string, mode: number, bytes: Uint8Array | undefined): void {
    this.set(path, new Inode(++this.#inodes, mode, bytes));
  }

  /** Whether a path is in the project, or on the way to it. */
  isVisible(path: string): boolean {
    return this.#readable.some(
      (each) => `${path}${sep}`.startsWith(each + sep) || each.startsWith(path + sep),
    );
  }

  #child(folder: Inode, name: string): Inode | undefined {
    const { entries, real } = folder;
    if (entries === undefined) throw new Errno('ENOTDIR');
    if (entries.has(name) || real === undefined) return entries.get(name);
    const path = join(real, name);
    const found = this.isVisible(path) ? realStat(path) : undefined;
    if (found === undefined) return undefined;
    const inode = new Inode(++this.#inodes, found.isDirectory() ? FOLDER | 0o755 : FILE | 0o644);
    Object.assign(inode, { real: path, size: found.isFile() ? found.size : 0 });
    entries.set(name, inode);
    return inode;
  }

  /** Paths are absolute. */
  find(path: string): Inode | undefined {
    let inode: Inode | undefined = this.#root;
    for (const name of path.split(sep)) if (name !== '') inode = inode && this.#child(inode, name);
    return inode;
  }

  get(path: string): Inode {
    const inode = this.find(path);
    if (inode === undefined) throw new Errno('ENOENT');
    return inode;
  }

  /** Gives a name to an inode, or deletes the name. */
  set(path: string, inode: Inode | undefined): void {
    const at = path.lastIndexOf(sep);
    const { entries } = this.get(path.slice(0, at));
    if (entries === undefined) throw new Errno('ENOTDIR');
    entries.set(path.slice(at + 1), inode);
  }

  create(path: string, mode: number): Inode {
    if (this.find(path) !== undefined) throw new Errno('EEXIST');
    const inode = new Inode(++this.#inodes, mode & ~0o022);
    inode.modified = Date.now();
    this.set(path, inode);
    return inode;
  }

  /** Gives the first folder that had to be made. */
  makeFolders(path: string, mode = 0o777): string | undefined {
    if (this.find(path)?.entries) return undefined;
    const first = this.makeFolders(path.slice(0, path.lastIndexOf(sep)), mode);
    this.create(path, FOLDER | mode).modified = 0;
    return first ?? path;
  }

  list(folder: Inode): readonly (readonly [name: string, inode: Inode])[] {
    if (folder.entries === undefined) throw new Errno('ENOTDIR');
    const names = new Set([
      ...folder.entries.keys(),
      ...((folder.real && realNames(folder.real)) || []),
    ]);
    return [...names].sort().flatMap((name) => {
      const inode = this.#child(folder, name);
      return inode === undefined ? [] : [[name, inode] as const];
    });
  }

  /** All that was written, for other disks to begin with. */
  save(): SavedFiles {
    const written = (folder: Inode, path: string): (readonly [string, Inode])[] =>
      [...(folder.entries ?? [])].flatMap(([name, inode]) => {
        const own = inode && inode.real === undefined ? [[path + sep + name, inode] as const] : [];
        return inode ? [...own, ...written(inode, path + sep + name)] : [];
      });
    const all = written(this.#root, '');
    const bytes = new Uint8Array(
      new SharedArrayBuffer(all.reduce((sum, [, { size }]) => sum + size, 0)),
    );
    let end = 0;
    const files = all.map(([path, inode]): SavedFile => {
      if (!inode.entries) bytes.set(inode.bytes, end);
      end += inode.size;
      return [path, inode.mode, end - inode.size, end];
    });
    return { files, bytes };
  }
}

/** # A file or folder of the in-memory disk, which a real one backs until it is modified */

import { closeSync, openSync, readdirSync, readFileSync, readSync, statSync } from 'node:fs';
import { asSimulator, caller } from './caller.ts';
import type { Device } from './systemFiles.ts';

export const FOLDER = 0o040000;
export const FILE = 0o100000;
export const LINK = 0o120000;
export const SOCKET = 0o140000;

/** The bits of a mode that hold the file type. */
export const TYPE_MASK = 0o170000;

/** The limit on data written to one disk, all of which is held in memory. */
export const MAX_BYTES = 2 ** 30;
/** Larger project files are not cached: each read goes to the real disk. */
const MAX_CACHED_BYTES = 2 ** 26;

/** An error of the operating system, such as `ENOENT`. */
export class Errno {
  readonly code: string;
  /** Set if the failure was in a read or a write, as opposed to opening the file. */
  readonly transfer: 'read' | 'write' | undefined;

  constructor(code: string, transfer?: 'read' | 'write') {
    this.code = code;
    this.transfer = transfer;
  }
}

export interface OpenFile {
  readonly inode: Inode;
  /** The path by which it was opened. */
  readonly path: string;
  readonly flags: number;
  position: number;
}

/** The real disk does not change while a thread runs, so each file is read once. */
const cached = <Result>(read: (path: string) => Result): ((path: string) => Result | undefined) => {
  const cache = new Map<string, Result | undefined>();
  return (path) => {
    try {
      if (!cache.has(path))
        cache.set(
          path,
          asSimulator(() => read(path)),
        );
    } catch {
      cache.set(path, undefined);
    }
    return cache.get(path);
  };
};
export const realStat = cached((path) => statSync(path));
export const realNames = cached((path) => readdirSync(path));
const realBytes = cached((path) => readFileSync(path));

/** The wall clock of the running program, or 0 for files created before any program runs. */
export const now = (): number => caller.program?.now() ?? 0;

function readReal(path: string, buffer: Uint8Array, position: number): number {
  let fd: number | undefined;
  try {
    fd = openSync(path, 'r');
    return readSync(fd, buffer, 0, Math.min(buffer.length, MAX_BYTES), position);
  } catch (error) {
    throw new Errno((error as { code: string }).code);
  } finally {
    if (fd !== undefined) closeSync(fd);
  }
}

export class Inode {
  readonly number: number;
  mode: number;
  /** Milliseconds of the wall clock: `atime`, `mtime`, `ctime` and `birthtime`. */
  accessed = 0;
  modified = 0;
  changed = 0;
  created = 0;
  /** Set by `chown`. */
  uid: number | undefined;
  gid: number | undefined;
  /** The number of hard links. */
  links = 0;
  size = 0;
  /** Whether it is in `RECORDS`. */
  isRecord = false;
  /** The path of the real or system file that backs this inode, until it is modified. */
  real: string | undefined;
  device: Device | undefined;
  /** The entries of a folder. A name that maps to `undefined` was deleted. */
  readonly entries: Map<string, Inode | undefined> | undefined;
  #bytes: Uint8Array | undefined;
  #isShared = true;

  constructor(number: number, mode: number, bytes?: Uint8Array) {
    this.number = number;
    this.mode = mode;
    this.entries = this.type === FOLDER ? new Map() : undefined;
    this.#bytes = bytes;
    this.size = bytes?.length ?? 0;
  }

  get type(): number {
    return this.mode & TYPE_MASK;
  }

  /**
   * Throws unless the owner has these permissions, a mask of `R_OK`, `W_OK` and `X_OK`. The simulator itself is exempt.
   */
  checkAccess(permissions: number): void {
    if (permissions & ~(this.mode >> 6) && caller.program) throw new Errno('EACCES');
  }

  get bytes(): Uint8Array {
    if (this.entries) throw new Errno('EISDIR', 'read');
    this.#bytes ??= this.real && this.size > 0 ? realBytes(this.real) : new Uint8Array(0);
    if (this.#bytes === undefined) throw new Errno('EACCES');
    return this.#bytes.subarray(0, this.size);
  }

  /** Returns the number of bytes that were read. */
  read(buffer: Uint8Array, position: number): number {
    const { real } = this;
    if (real !== undefined && this.size > MAX_CACHED_BYTES)
      return asSimulator(() => readReal(real, buffer, position));
    const part = this.bytes.subarray(position, position + buffer.length);
    const count = Math.max(0, Math.min(buffer.length, this.size - position));
    buffer.fill(0, part.length, count).set(part);
    return count;
  }

  /** The number of bytes held by this disk. The rest is on the real disk, or is a trailing hole of zeros. */
  get storedBytes(): number {
    return this.real === undefined ? Math.min(this.size, this.#bytes?.length ?? 0) : 0;
  }

  resize(size: number): void {
    const bytes = size === 0 ? new Uint8Array(0) : this.bytes;
    const capacity = this.#bytes?.length ?? 0;
    if (this.#isShared || size > capacity || size < capacity / 4) {
      this.#bytes = new Uint8Array(Math.max(size, Math.min(2 * bytes.length, 2 * size, MAX_BYTES)));
      this.#bytes.set(bytes.subarray(0, size));
    } else {
      this.#bytes?.fill(0, size, this.size);
    }
    this.size = size;
    this.real = undefined;
    this.#isShared = false;
  }

  write(bytes: Uint8Array, position: number): void {
    this.resize(Math.max(this.size, position + bytes.length));
    this.#bytes?.set(bytes, position);
  }

  /** Links `inode` into this folder as `name`, or deletes the entry if `inode` is undefined. */
  setEntry(name: string, inode: Inode | undefined): void {
    const old = this.entries?.get(name);
    if (old) old.links--;
    if (inode) inode.links++;
    if (inode || this.real !== undefined) this.entries?.set(name, inode);
    else this.entries?.delete(name);
  }
}

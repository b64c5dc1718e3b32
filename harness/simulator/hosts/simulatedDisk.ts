/**
 * # A simulated disk
 *
 * Treats unflushed data as a real disk may. After a power cut, data appended since the last flush is kept, lost or
 * torn, in any order, and each directory entry is either the old one or the new one. A flush lasts until the simulator
 * completes it. Operations can be made to fail, and the disk to fill up.
 */
import { crc32 } from 'node:zlib';
import type { Disk, DiskFile, Flushable } from '../../../impl/storage/disk.ts';
import type { Random } from '../random.ts';

export type DiskOperation = 'create' | 'append' | 'flush' | 'rename' | 'remove' | 'flushNames';

/** Hooks through which the simulator controls the disk. */
export interface DiskHooks {
  /** Called before each operation. If it throws, the operation fails with that error. */
  before?(operation: DiskOperation, name: string): void;
  /**
   * Called when a flush starts. The simulator calls `complete` later, in the order of the flushes. Without this hook,
   * flushes complete immediately.
   */
  flushing?(complete: () => void): void;
}

/** The unit of torn writes: after a power cut, a sector is either written or not. */
const SECTOR_BYTES = 512;

/** A recovery lists the same files several times. */
let latestListing: { readonly key: string; readonly names: readonly string[] } = {
  key: '',
  names: [],
};

export class SimulatedDisk implements Disk {
  readonly #hooks: DiskHooks;
  readonly #files = new Map<string, SimulatedFile>();
  /** The directory as of its last flush. */
  #durableNames: ReadonlyMap<string, SimulatedFile>;
  /** The size of the disk, in bytes. */
  capacity = Number.POSITIVE_INFINITY;

  constructor(hooks: DiskHooks = {}, files: ReadonlyMap<string, Uint8Array> = new Map()) {
    this.#hooks = hooks;
    for (const [name, bytes] of files) {
      this.#files.set(name, new SimulatedFile(this, name, hooks, bytes));
    }
    this.#durableNames = new Map(this.#files);
  }

  /** The current contents of all files, including unflushed data. */
  get files(): ReadonlyMap<string, Uint8Array> {
    return contentsOf(this.#files);
  }

  /** Returns a copy on which the same changes are unflushed. It shares the existing files, which no caller can reopen. */
  afterKill(hooks: DiskHooks): SimulatedDisk {
    const copy = new SimulatedDisk(hooks);
    for (const [name, file] of this.#files) copy.#files.set(name, file);
    copy.#durableNames = this.#durableNames;
    return copy;
  }

  /** Returns the files as they could be found after a power cut now. */
  afterPowerCut(random: Random): ReadonlyMap<string, Uint8Array> {
    const survivors = new Map<string, Uint8Array>();
    const recover = (name: string): void => {
      const file = (random.happens(0.5) ? this.#durableNames : this.#files).get(name);
      if (file !== undefined) survivors.set(name, file.afterPowerCut(random));
    };
    for (const name of this.#durableNames.keys()) recover(name);
    for (const name of this.#files.keys()) if (!this.#durableNames.has(name)) recover(name);
    return survivors;
  }

  /** The order is neither that of the names nor that of creation, and changes with the set of files. */
  list(): readonly string[] {
    const names = [...this.#files.keys()];
    const key = names.join();
    if (key !== latestListing.key) {
      const seed = crc32(key);
      const ranked = names.map((name) => ({ name, rank: crc32(name, seed) }));
      ranked.sort((a, b) => a.rank - b.rank);
      latestListing = { key, names: ranked.map(({ name }) => name) };
    }
    return [...latestListing.names];
  }

  size(name: string): number {
    return this.#find(name).size;
  }

  read(name: string, from: number, length: number): Uint8Array {
    return this.#find(name)
      .bytes()
      .subarray(from, from + length);
  }

  create(name: string): DiskFile {
    this.#hooks.before?.('create', name);
    if (this.#files.has(name)) throw new Error(`EEXIST: file already exists, open '${name}'`);
    const file = new SimulatedFile(this, name, this.#hooks);
    this.#files.set(name, file);
    return file;
  }

  rename(from: string, to: string): void {
    this.#hooks.before?.('rename', from);
    const file = this.#find(from);
    this.#files.delete(from);
    this.#files.set(to, file);
  }

  remove(name: string): void {
    this.#hooks.before?.('remove', name);
    this.#find(name);
    this.#files.delete(name);
  }

  readonly names: Flushable = {
    flush: (done) => {
      const names = new Map(this.#files);
      flushLater(this.#hooks, done, () => this.#persistNames(names));
    },
    flushNow: () => this.#persistNames(new Map(this.#files)),
  };

  #persistNames(names: ReadonlyMap<string, SimulatedFile>): void {
    this.#hooks.before?.('flushNames', '');
    this.#durableNames = names;
  }

  get freeBytes(): number {
    let used = 0;
    for (const file of this.#files.values()) used += file.size;
    return this.capacity - used;
  }

  #find(name: string): SimulatedFile {
    const file = this.#files.get(name);
    if (file === undefined) throw new Error(`ENOENT: no such file or directory, open '${name}'`);
    return file;
  }
}

const contentsOf = (files: ReadonlyMap<string, SimulatedFile>): ReadonlyMap<string, Uint8Array> =>
  new Map(Array.from(files, ([name, file]) => [name, file.bytes()]));

/** Flushes when the `flushing` hook completes, or immediately if there is no hook. */
function flushLater(
  { flushing }: DiskHooks,
  done: (error: Error | undefined) => void,
  flush: () => void,
): void {
  const complete = (): void => {
    let failure: Error | undefined;
    try {
      flush();
    } catch (error) {
      failure = error as Error;
    }
    done(failure);
  };
  if (flushing === undefined) complete();
  else flushing(complete);
}

const EMPTY = new Uint8Array();

class SimulatedFile implements DiskFile {
  readonly #disk: SimulatedDisk;
  readonly #name: string;
  readonly #hooks: DiskHooks;
  #bytes: Uint8Array;
  /** Appended data that is not yet concatenated into `#bytes`. */
  #parts: Uint8Array[] = [];
  size: number;
  /** The number of durable bytes. */
  #flushed: number;
  /** Set when a flush fails. Unflushed data then never becomes durable, even if later flushes report success. */
  #isBroken = false;
  #isClosed = false;

  constructor(disk: SimulatedDisk, name: string, hooks: DiskHooks, bytes: Uint8Array = EMPTY) {
    this.#disk = disk;
    this.#name = name;
    this.#hooks = hooks;
    this.#bytes = bytes;
    this.size = bytes.length;
    this.#flushed = bytes.length;
  }

  bytes(): Uint8Array {
    if (this.#parts.length > 0) {
      const { buffer, byteOffset, length } = Buffer.concat([this.#bytes, ...this.#parts]);
      this.#bytes = new Uint8Array(buffer, byteOffset, length);
      this.#parts = [];
    }
    return this.#bytes;
  }

  append(parts: readonly Uint8Array[]): void {
    this.#requireOpen();
    this.#hooks.before?.('append', this.#name);
    for (const part of parts) {
      const freeBytes =
        this.#disk.capacity === Number.POSITIVE_INFINITY ? part.length : this.#disk.freeBytes;
      const written = part.subarray(0, Math.max(0, freeBytes));
      this.#parts.push(Buffer.from(written));
      this.size += written.length;
      if (written.length < part.length) {
        throw Object.assign(new Error('ENOSPC: no space left on device, write'), {
          code: 'ENOSPC',
        });
      }
    }
  }

  flush(done: (error: Error | undefined) => void): void {
    this.#requireOpen();
    const size = this.size;
    flushLater(this.#hooks, done, () => this.#flushTo(size));
  }

  flushNow(): void {
    this.#requireOpen();
    this.#flushTo(this.size);
  }

  close(): void {
    this.#isClosed = true;
  }

  #requireOpen(): void {
    if (this.#isClosed) throw new Error(`EBADF: bad file descriptor, '${this.#name}' is closed`);
  }

  #flushTo(size: number): void {
    try {
      this.#hooks.before?.('flush', this.#name);
    } catch (error) {
      this.#isBroken = true;
      throw error;
    }
    if (!this.#isBroken) this.#flushed = Math.max(this.#flushed, size);
  }

  /** Truncates the unflushed data at a random offset, and zeroes random sectors of the rest. */
  afterPowerCut(random: Random): Uint8Array {
    const end = this.#flushed + random.below(this.size - this.#flushed + 1);
    if (this.#flushed === this.size) return this.bytes();
    const bytes = this.bytes().slice(0, end);
    for (let offset = this.#flushed; offset < end; offset += SECTOR_BYTES) {
      if (random.happens(0.25)) bytes.fill(0, offset, Math.min(end, offset + SECTOR_BYTES));
    }
    return bytes;
  }
}

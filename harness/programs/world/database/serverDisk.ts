/**
 * # The faults of a database server's disk
 *
 * Its files are real. The library reports each write before it happens, so a power cut can undo what was not flushed,
 * as on the simulated disk. Changes of names are durable at once.
 */
import fs from 'node:fs';
import { basename } from 'node:path';
import type { Random } from '../../../simulation/random.ts';
import type { FaultKind } from '../../scenario.ts';
import type { Program } from '../program.ts';
import { outside } from '../seams.ts';
import { type LoggedFile, Unflushed } from '../unflushed.ts';
import type { Machine, World } from '../world.ts';

/** It stays open, so it follows a rename, and its inode is not used again. */
class RealFile implements LoggedFile {
  readonly entries = undefined;
  /** Redis does not start with a hole in its log, which would say nothing about its clients. */
  readonly appendsInOrder = true;
  readonly name: string;
  readonly #fd: number;

  constructor(path: string) {
    this.name = basename(path);
    this.#fd = fs.openSync(path, fs.constants.O_RDWR | fs.constants.O_NOFOLLOW);
  }

  get size(): number {
    return fs.fstatSync(this.#fd).size;
  }

  get bytes(): Uint8Array {
    const bytes = new Uint8Array(this.size);
    return bytes.subarray(0, this.read(bytes, 0));
  }

  read = (into: Uint8Array, position: number) =>
    fs.readSync(this.#fd, into, 0, into.length, position);
  resize = (size: number) => fs.ftruncateSync(this.#fd, size);
  write = (bytes: Uint8Array, position: number) =>
    void fs.writeSync(this.#fd, bytes, 0, bytes.length, position);
  close = () => fs.closeSync(this.#fd);
}

/** A flush takes this long, and now and then up to the maximum longer, in milliseconds. */
const [FLUSH_MS, MAX_EXTRA_MS] = [1, 20];
/** How many of the files that a power cut has changed are named. */
const MAX_NAMED = 4;
/** PostgreSQL's shared memory, which is on the disk only in the simulation. */
const SHARED_MEMORY = '/pg_dynshmem/';

export class ServerDisk {
  readonly reportsWrites: boolean;
  readonly #unflushed: Unflushed<RealFile> | undefined;
  /** By inode. */
  readonly #files = new Map<number, RealFile>();

  constructor(world: World, { order }: Machine) {
    const faults = world.order.faults.filter(({ program }) => program === order.name);
    const has = (wanted: FaultKind): boolean => faults.some(({ kind }) => kind === wanted);
    this.#unflushed = has('powerCut') ? new Unflushed(() => world.time) : undefined;
    this.reportsWrites =
      has('powerCut') || has('fullDisk') || faults.some(({ atWrite }) => atWrite !== undefined);
  }

  #fileAt(path: string): RealFile {
    const { ino } = fs.statSync(path);
    const file = this.#files.get(ino) ?? new RealFile(path);
    this.#files.set(ino, file);
    return file;
  }

  /** Returns whether the disk has space for it. A fault may kill the server here. */
  beforeWrite(program: Program, path: string, start: number, end: number): boolean {
    const { world, machine } = program;
    if (path.includes(SHARED_MEMORY)) return true;
    world.faults.beforeWrite(program);
    if (program.isOver) return false;
    if (end > fs.statSync(path).size && world.faults.of(['fullDisk'], machine)) return false;
    this.#unflushed?.write(this.#fileAt(path), start, end);
    return true;
  }

  beforeTruncate(path: string, size: number): void {
    if (this.#unflushed === undefined || path.includes(SHARED_MEMORY)) return;
    const file = this.#fileAt(path);
    this.#unflushed.write(file, size, Math.max(size, file.size), size < file.size);
  }

  /** Of the file at this path, if it has one, or of the whole disk. `complete` is to be called after `ms`. */
  beginFlush(program: Program, target: { readonly path: string } | 'disk') {
    const { world, machine, loop } = program;
    world.faults.beforeWrite(program);
    const hasFile = target !== 'disk' && target.path !== '' && this.#unflushed !== undefined;
    const files =
      target === 'disk' ? [...this.#files.values()] : hasFile ? [this.#fileAt(target.path)] : [];
    const flushes = files.map((file) => this.#unflushed?.beginFlush(file));
    return {
      ms: world.faults.of(['slowDisk'], machine)?.by ?? FLUSH_MS + loop.drawDelay(MAX_EXTRA_MS),
      complete(): void {
        for (const complete of flushes) complete?.();
      },
    };
  }

  /** Returns notes on what was lost. */
  cutPower(random: Random): readonly string[] {
    const names = outside(() => this.#unflushed?.cutPower(random).files ?? []).map(
      ({ name }) => name,
    );
    const more = names.length > MAX_NAMED ? ` and ${names.length - MAX_NAMED} more files` : '';
    return names.length === 0
      ? []
      : [`loses unflushed writes to ${names.slice(0, MAX_NAMED).join(', ')}${more}`];
  }

  close(): void {
    for (const file of this.#files.values()) file.close();
    this.#files.clear();
  }
}

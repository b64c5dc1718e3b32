/**
 * # Disk faults for a database server
 *
 * The server's files are real. The preloaded library reports each write before it happens, so a power cut can undo
 * unflushed writes, as on the simulated disk. Changes to folder entries are durable immediately.
 */

import fs from 'node:fs';
import { basename } from 'node:path';
import type { Random } from '../../../simulator/random.ts';
import type { FaultKind } from '../../scenario.ts';
import { asSimulator } from '../core/caller.ts';
import type { ProgramWorld, SimProgram, WorldMachine } from '../core/simProgram.ts';
import { type LoggedFile, UndoLog } from '../core/undoLog.ts';

/** Keeps the file open, so that it follows renames and its inode is not reused. */
class RealFile implements LoggedFile {
  readonly entries = undefined;
  /** Redis does not start with a hole in its log, and that failure would reveal nothing about its clients. */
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

  read = (buffer: Uint8Array, position: number) =>
    fs.readSync(this.#fd, buffer, 0, buffer.length, position);
  resize = (size: number) => fs.ftruncateSync(this.#fd, size);
  write = (bytes: Uint8Array, position: number) =>
    void fs.writeSync(this.#fd, bytes, 0, bytes.length, position);
  close = () => fs.closeSync(this.#fd);
}

/** The base duration of a flush. */
const FLUSH_MS = 1;
/** The maximum of its occasional extra delay. */
const MAX_EXTRA_MS = 20;
const MAX_LISTED_FILES = 4;
/** PostgreSQL's shared memory, which is on the disk only in the simulation. */
const SHARED_MEMORY = '/pg_dynshmem/';

export class ServerDisk {
  readonly reportsWrites: boolean;
  readonly #undoLog: UndoLog<RealFile> | undefined;
  /** By inode. */
  readonly #files = new Map<number, RealFile>();

  constructor(world: ProgramWorld, { config }: WorldMachine) {
    const faults = world.config.faults.filter(({ program }) => program === config.name);
    const hasFault = (faultKind: FaultKind): boolean =>
      faults.some(({ kind }) => kind === faultKind);
    this.#undoLog = hasFault('powerCut') ? new UndoLog(() => world.time) : undefined;
    this.reportsWrites =
      hasFault('powerCut')
      || hasFault('fullDisk')
      || faults.some(({ atWrite }) => atWrite !== undefined);
  }

  #fileAt(path: string): RealFile {
    const { ino } = fs.statSync(path);
    const file = this.#files.get(ino) ?? new RealFile(path);
    this.#files.set(ino, file);
    return file;
  }

  /** Returns true if the disk has space for the write. A fault may kill the server here. */
  beforeWrite(program: SimProgram, path: string, start: number, end: number): boolean {
    const { world, machine } = program;
    if (path.includes(SHARED_MEMORY)) return true;
    world.faults.beforeWrite(program);
    if (program.isTerminated) return false;
    if (end > fs.statSync(path).size && world.faults.findActive(['fullDisk'], machine))
      return false;
    this.#undoLog?.recordWrite(this.#fileAt(path), start, end);
    return true;
  }

  beforeTruncate(path: string, size: number): void {
    if (this.#undoLog === undefined || path.includes(SHARED_MEMORY)) return;
    const file = this.#fileAt(path);
    this.#undoLog.recordWrite(file, size, Math.max(size, file.size), size < file.size);
  }

  /** Starts a flush of one file (none if the path is empty) or of the entire disk. Call `complete` after `ms`. */
  beginFlush(program: SimProgram, target: { readonly path: string } | 'disk') {
    const { world, machine, loop } = program;
    world.faults.beforeWrite(program);
    const hasFile = target !== 'disk' && target.path !== '' && this.#undoLog !== undefined;
    const files =
      target === 'disk' ? [...this.#files.values()] : hasFile ? [this.#fileAt(target.path)] : [];
    const flushes = files.map((file) => this.#undoLog?.beginFlush(file));
    return {
      ms:
        world.faults.findActive(['slowDisk'], machine)?.by
        ?? FLUSH_MS + loop.sampleDelay(MAX_EXTRA_MS),
      complete(): void {
        for (const complete of flushes) complete?.();
      },
    };
  }

  cutPower(random: Random): readonly string[] {
    const names = asSimulator(() => this.#undoLog?.cutPower(random).files ?? []).map(
      ({ name }) => name,
    );
    const more =
      names.length > MAX_LISTED_FILES ? ` and ${names.length - MAX_LISTED_FILES} more files` : '';
    return names.length === 0
      ? []
      : [`loses unflushed writes to ${names.slice(0, MAX_LISTED_FILES).join(', ')}${more}`];
  }

  close(): void {
    for (const file of this.#files.values()) file.close();
    this.#files.clear();
  }
}

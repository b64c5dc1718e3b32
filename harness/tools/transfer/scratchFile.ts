/** # A temporary file for blocks of bytes */
import { randomUUID } from 'node:crypto';
import { closeSync, openSync, readSync, unlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { environmentMessage } from '../../../impl/support/environmentError.ts';
import type { Warn } from '../../../impl/support/typedPath.ts';
import { TransferError } from './entry.ts';

/** Reads the bytes that were appended. */
export type Block = () => Buffer;

/** The first blocks stay in memory, so a small export needs no file. */
const MEMORY_BYTES = 4 * 1024 * 1024;

export class ScratchFile {
  readonly #folder: string;
  readonly #warn: Warn;
  /** How many more bytes may stay in memory. */
  #memoryBytes: number;
  #fd: number | undefined;
  #size = 0;

  constructor(folder: string, warn: Warn, memoryBytes = MEMORY_BYTES) {
    this.#folder = folder;
    this.#warn = warn;
    this.#memoryBytes = memoryBytes;
  }

  append(bytes: Buffer): Block {
    this.#memoryBytes -= bytes.length;
    if (this.#memoryBytes < 0) this.#fd ??= this.#open();
    return this.#fd === undefined ? inMemory(Buffer.from(bytes)) : this.#write(this.#fd, bytes);
  }

  close(): void {
    if (this.#fd !== undefined) closeSync(this.#fd);
    this.#fd = undefined;
  }

  /** Unlinks the file at once, so that even a killed process leaves none. */
  #open(): number | undefined {
    const path = join(this.#folder, `ironfleet-export.${randomUUID().slice(0, 8)}.unfinished`);
    try {
      const fd = openSync(path, 'wx+', 0o600);
      unlinkSync(path);
      return fd;
    } catch (error) {
      if (environmentMessage(error) === undefined) throw error;
      this.#warn(
        `Could not create a temporary file in ${this.#folder} (${(error as NodeJS.ErrnoException).code}), so the export is held in memory; export to a file, or set TMPDIR`,
      );
      this.#memoryBytes = Number.POSITIVE_INFINITY;
      return undefined;
    }
  }

  #write(fd: number, bytes: Buffer): Block {
    try {
      writeFileSync(fd, bytes);
    } catch (error) {
      const message = environmentMessage(error);
      if (message === undefined) throw error;
      throw new TransferError(`could not write a temporary file in ${this.#folder}: ${message}`);
    }
    this.#size += bytes.length;
    return inFile(fd, this.#size - bytes.length, bytes.length);
  }
}

const inMemory =
  (bytes: Buffer): Block =>
  () =>
    bytes;

const inFile =
  (fd: number, position: number, length: number): Block =>
  () => {
    const bytes = Buffer.allocUnsafe(length);
    for (let done = 0; done < length;) {
      const count = readSync(fd, bytes, done, length - done, position + done);
      if (count === 0) throw new TransferError('the temporary file is cut off; export again');
      done += count;
    }
    return bytes;
  };

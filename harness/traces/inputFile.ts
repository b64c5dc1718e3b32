/** # A file that is read in chunks, with errors reported as usage errors */
import { closeSync, constants, fstatSync, openSync, readSync } from 'node:fs';
import { UsageError } from '../../impl/support/usageError.ts';

/** With `O_NONBLOCK`, reading a pipe returns the available data without waiting. */
const { O_RDONLY, O_NONBLOCK = 0 } = constants;

/** A path, or a file that is open but unread. A pipe cannot be opened again after {@link InputFile.peek}. */
export type InputSource = string | InputFile;

export class InputFile {
  readonly path: string;
  /** True if data may still be appended. */
  readonly grows: boolean;
  /** The name of this kind of file in messages. */
  readonly #kind: string;
  #fd: number;
  /** True for a growing regular file, whose bytes can be read again. */
  protected readonly canGoBack: boolean;
  #bytesRead = 0;
  #isClosed = false;
  /** The bytes that `peek` has taken from the file, and that the next reads return. */
  #peeked: Buffer = Buffer.alloc(0);

  /** Throws a {@link UsageError} if the file cannot be opened. */
  constructor(source: InputSource, kind: string, grows = false) {
    const isOpen = typeof source !== 'string';
    this.path = isOpen ? source.path : source;
    this.#kind = kind;
    this.grows = grows;
    const flags = grows ? O_RDONLY | O_NONBLOCK : 'r';
    this.#fd = isOpen ? source.#fd : this.withUsageErrors(() => openSync(source, flags));
    if (isOpen) this.#peeked = source.#peeked;
    this.canGoBack = grows && fstatSync(this.#fd).isFile();
  }

  /** The size in bytes, or 0 if unknown, as for a pipe. */
  get size(): number {
    return this.withUsageErrors(() => fstatSync(this.#fd)).size;
  }

  get bytesRead(): number {
    return this.#bytesRead;
  }

  /** Returns the first `length` bytes, or all of a shorter file, without consuming them. Call it before any read. */
  peek(length: number): Buffer {
    const start = Buffer.alloc(length);
    let end = 0;
    for (let count = 1; count > 0 && end < length; end += count) count = this.readInto(start, end);
    this.#bytesRead = 0;
    this.#peeked = start.subarray(0, end);
    return this.#peeked;
  }

  close(): void {
    closeSync(this.#fd);
  }

  /** Reopens the path, which may now be a different file, and keeps the read position. */
  protected reopen(): void {
    const oldFd = this.#fd;
    this.#fd = this.withUsageErrors(() => openSync(this.path, O_RDONLY | O_NONBLOCK));
    closeSync(oldFd);
  }

  /** Reads into `buffer` from offset `start`. Returns the number of bytes read, which is 0 at the end. */
  protected readInto(buffer: Buffer, start = 0): number {
    if (this.#peeked.length > 0) {
      const copied = this.#peeked.copy(buffer, start);
      this.#peeked = this.#peeked.subarray(copied);
      this.#bytesRead += copied;
      return copied;
    }
    const capacity = buffer.length - start;
    const position = this.canGoBack ? this.#bytesRead : null;
    const count = this.withUsageErrors(() => {
      try {
        return readSync(this.#fd, buffer, start, capacity, position);
      } catch (error) {
        if ((error as NodeJS.ErrnoException).code === 'EAGAIN') return undefined;
        throw error;
      }
    });
    this.#isClosed = count === 0 && !this.canGoBack;
    this.#bytesRead += count ?? 0;
    return count ?? 0;
  }

  /** True if the pipe has no writer. */
  get isClosed(): boolean {
    return this.#isClosed;
  }

  /** Moves the read position back by `count` bytes, which may have changed when they are read again. */
  protected goBack(count: number): void {
    this.#bytesRead -= count;
  }

  /** Adds the name of the file to an error in reading or decoding it. */
  protected withUsageErrors<T>(action: () => T): T {
    try {
      return action();
    } catch (error) {
      const message = error instanceof Error ? error.message : String(error);
      throw new UsageError(`Could not read ${this.#kind} ${this.path}: ${message}`);
    }
  }
}

/** # A file that is read chunk by chunk. Whatever goes wrong with it is an error for its user. */
import { closeSync, constants, fstatSync, openSync, readSync } from 'node:fs';
import { UsageError } from '../../../impl/commandLine/usageError.ts';
import { stripBom } from '../../../impl/commandLine/userFile.ts';

/** Of a pipe, takes what there is, and does not wait for more. */
const { O_RDONLY, O_NONBLOCK = 0 } = constants;

export class InputFile {
  readonly path: string;
  /** Whether more may come after its end. */
  readonly grows: boolean;
  /** What people call such a file. */
  readonly #kind: string;
  #file: number;
  /** Whether what was read can be read again, as of a file that grows. */
  protected readonly canGoBack: boolean;
  #bytesRead = 0;
  #isClosed = false;

  /** Throws a {@link UsageError} if the file cannot be opened. */
  constructor(path: string, kind: string, grows = false) {
    this.path = path;
    this.#kind = kind;
    this.grows = grows;
    const flags = grows ? O_RDONLY | O_NONBLOCK : 'r';
    this.#file = this.#attempt(() => openSync(path, flags));
    this.canGoBack = grows && fstatSync(this.#file).isFile();
  }

  /** The length of the file in bytes, or 0 if that is not known, as of a pipe. */
  get size(): number {
    return this.#attempt(() => fstatSync(this.#file)).size;
  }

  /** How many bytes of the file have been read. */
  get bytesRead(): number {
    return this.#bytesRead;
  }

  close(): void {
    closeSync(this.#file);
  }

  /** Goes on at the same place in the file that has this path now. */
  protected reopen(): void {
    const old = this.#file;
    this.#file = this.#attempt(() => openSync(this.path, O_RDONLY | O_NONBLOCK));
    closeSync(old);
  }

  /** Reads the next bytes into a buffer, behind its first `start`; says how many, 0 at the end. */
  protected readInto(buffer: Buffer, start = 0): number {
    const room = buffer.length - start;
    const place = this.canGoBack ? this.#bytesRead : null;
    const count = this.#attempt(() => {
      try {
        return readSync(this.#file, buffer, start, room, place);
      } catch (error) {
        if ((error as NodeJS.ErrnoException).code === 'EAGAIN') return undefined;
        throw error;
      }
    });
    this.#isClosed = count === 0 && !this.canGoBack;
    this.#bytesRead += count ?? 0;
    return count ?? 0;
  }

  /** Whether no process writes to this pipe. */
  get isClosed(): boolean {
    return this.#isClosed;
  }

  /** The last bytes that were read will be read again, or others in their place. */
  protected goBack(count: number): void {
    this.#bytesRead -= count;
  }

  /** The beginning of the file without its byte-order mark. */
  protected withoutMark(bytes: Buffer): Buffer {
    return this.#attempt(() => stripBom(bytes));
  }

  #attempt<T>(action: () => T): T {
    try {
      return action();
    } catch (error) {
      const message = error instanceof Error ? error.message : String(error);
      throw new UsageError(`Could not read ${this.#kind} ${this.path}: ${message}`);
    }
  }
}

/** # Simulates the native handle behind `FileHandle` of `node:fs/promises` */

import { errno, internalBinding } from '../core/seams.ts';
import { performFileCall } from './fileCall.ts';

const CHUNK_BYTES = 65_536;

const { kUsePromises } = internalBinding<{ kUsePromises: symbol }>('fs');
const { streamBaseState, kReadBytesOrError } = internalBinding<{
  streamBaseState: Int32Array;
  kReadBytesOrError: number;
}>('stream_wrap');

interface Operations {
  close(fd: number): void;
  read(fd: number, buffers: readonly Uint8Array[], position: null): number;
}

export class FileHandle {
  readonly fd: number;
  /** Set by `readableWebStream`, which reads it as a stream. */
  onread: ((chunk?: ArrayBuffer) => void) | undefined;
  readonly #operations: Operations;
  #isFlowing = false;
  #isReading = false;

  constructor(fd: number, operations: Operations) {
    this.fd = fd;
    this.#operations = operations;
  }

  getAsyncId = (): number => 0;
  releaseFD = (): number => this.fd;
  closeSync = (): void => this.#operations.close(this.fd);

  close(): unknown {
    this.readStop();
    return performFileCall('close', this.#operations.close, [this.fd, kUsePromises]);
  }

  readStart(): number {
    this.#isFlowing = true;
    if (!this.#isReading) void this.#readChunks();
    return 0;
  }

  readStop(): number {
    this.#isFlowing = false;
    return 0;
  }

  /** Returns 1, which means that the shutdown has already completed. */
  shutdown = (): number => this.readStop() + 1;

  async #readChunks(): Promise<void> {
    this.#isReading = true;
    while (this.#isFlowing && this.onread) {
      const chunk = new Uint8Array(CHUNK_BYTES);
      const pendingRead = performFileCall('read', this.#operations.read, [
        this.fd,
        [chunk],
        null,
        kUsePromises,
      ]);
      const count = await (pendingRead as Promise<number>).catch((error) => error.errno as number);
      if (!this.#isFlowing) break;
      if (count <= 0) this.readStop();
      streamBaseState[kReadBytesOrError] = count || errno('EOF');
      this.onread(count > 0 ? chunk.buffer.slice(0, count) : undefined);
    }
    this.#isReading = false;
  }
}

/**
 * # Non-blocking process output
 *
 * Node writes to terminals synchronously. A terminal stopped by Ctrl-S or a hung connection would block the process,
 * including timers, sockets and signal handlers. And a stream to a file fails permanently when the disk is full. These
 * functions make the stream buffer its output instead, while the process continues. `writableLength` is the size of the
 * backlog.
 */
import { constants, fstatSync, openSync, writeSync } from 'node:fs';

/** `process.stdout` or `process.stderr`. */
type ProcessStream = NodeJS.WriteStream & { readonly fd: number };

/** Bounds of the back-off between write attempts. */
const MIN_RETRY_MS = 1;
const MAX_RETRY_MS = 50;

/** Makes the stream buffer output while its terminal is blocked. No effect on files and pipes. */
export function bufferTerminalOutput(stream: ProcessStream): void {
  if (!stream.isTTY) return;
  const terminal = reopenNonBlocking(stream.fd);
  if (terminal !== undefined) retryWritesOn(stream, terminal, ['EAGAIN']);
}

/** Makes the stream buffer output while its file cannot grow. No effect on terminals and pipes. */
export function bufferFileOutput(stream: ProcessStream): void {
  if (fstatSync(stream.fd).isFile())
    retryWritesOn(stream, stream.fd, ['ENOSPC', 'EDQUOT', 'EFBIG']);
}

/**
 * Opens a private, non-blocking descriptor for the same terminal. The inherited one is shared with the shell and other
 * programs, so it must stay blocking. `/dev/tty` is the fallback for users who may not open the terminal by name, as
 * after `su`.
 */
function reopenNonBlocking(descriptor: number): number | undefined {
  const flags = constants.O_WRONLY | constants.O_NONBLOCK | constants.O_NOCTTY;
  for (const path of [`/proc/self/fd/${descriptor}`, '/dev/tty']) {
    try {
      return openSync(path, flags);
    } catch {
      // Try the next path. If none works, keep Node's blocking writes.
    }
  }
  return undefined;
}

/** Redirects the stream's writes to `descriptor`, and retries any that fail with one of `codes`. */
function retryWritesOn(stream: ProcessStream, descriptor: number, codes: readonly string[]): void {
  const write = (bytes: Buffer, done: (error?: Error) => void, delayMs = MIN_RETRY_MS): void => {
    let written = 0;
    try {
      written = writeSync(descriptor, bytes);
    } catch (error) {
      const { code = '' } = error as NodeJS.ErrnoException;
      if (!codes.includes(code)) {
        done(error as Error);
        return;
      }
    }
    if (written === bytes.length) {
      done();
      return;
    }
    const nextDelayMs = written > 0 ? MIN_RETRY_MS : Math.min(2 * delayMs, MAX_RETRY_MS);
    setTimeout(() => write(bytes.subarray(written), done, nextDelayMs), delayMs);
  };
  // Override the implementation hooks of `Writable`.
  Object.assign(stream, {
    _write(chunk: Buffer | string, encoding: BufferEncoding, done: (error?: Error) => void) {
      write(typeof chunk === 'string' ? Buffer.from(chunk, encoding) : chunk, done);
    },
    _writev: null,
  });
}

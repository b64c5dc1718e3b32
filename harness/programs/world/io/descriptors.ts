/**
 * # File descriptors that Node would hand to native code
 *
 * A program's descriptors exist only in the simulation. Native code would use, and close, the real descriptor of the
 * same number, which belongs to the simulator.
 */
import { builtIn, errno, internalBinding, replace } from '../core/seams.ts';

/** The part of a file that an HTTP/2 stream responds with. A negative number stands for the default. */
interface FileRange {
  readonly fd: number;
  readonly offset: number;
  readonly length: number;
  readonly stream?: Http2Stream;
}

interface Http2Stream {
  readonly destroyed: boolean;
  close(code: number): void;
}

interface Sink {
  shutdown(request: object): number;
}

const CHUNK_BYTES = 64 * 1024;
const NGHTTP2_INTERNAL_ERROR = 2;

export function simulateDescriptors(): void {
  replace(builtIn<object>('internal/util'), 'guessHandleType', ({ program }, fd: number) => {
    if (fd < 3) return 'PIPE';
    return program.files.has(fd) ? 'FILE' : 'UNKNOWN';
  });
  const tty = internalBinding<object>('tty_wrap');
  replace(tty, 'isTTY', () => false);
  // Node throws ERR_TTY_INIT_FAILED, as when the output is redirected to a file.
  replace(tty, 'TTY', (_, _fd: number, context: object) =>
    Object.assign(context, {
      errno: errno('EINVAL'),
      code: 'EINVAL',
      message: 'invalid argument',
      syscall: 'uv_tty_init',
    }),
  );
  // Only `respondWithFile` and `respondWithFD` of HTTP/2 construct these two.
  replace(internalBinding('fs'), 'FileHandle', (_, fd: number, offset: number, length: number) => ({
    fd,
    offset,
    length,
    releaseFD: () => fd,
    close: async () => builtIn<typeof import('node:fs')>('node:fs').closeSync(fd),
  }));
  replace(internalBinding('stream_pipe'), 'StreamPipe', (_, source: FileRange, sink: Sink) => {
    const pipe = {
      source,
      sink,
      onunpipe() {},
      start: () => sendFile(source, sink, () => pipe.onunpipe()),
    };
    return pipe;
  });
}

function sendFile(file: FileRange, sink: Sink, done: () => void): void {
  const { read } = builtIn<typeof import('node:fs')>('node:fs');
  const stream = file.stream as Http2Stream;
  const finish = (error: unknown): void => {
    const { ShutdownWrap } = internalBinding<{ ShutdownWrap: new () => object }>('stream_wrap');
    if (error) stream.close(NGHTTP2_INTERNAL_ERROR);
    if (!stream.destroyed) sink.shutdown(Object.assign(new ShutdownWrap(), { oncomplete() {} }));
    done();
  };
  const sendFrom = (sent: number): void => {
    const size = file.length < 0 ? CHUNK_BYTES : Math.min(CHUNK_BYTES, file.length - sent);
    const position = file.offset < 0 ? null : file.offset + sent;
    read(file.fd, Buffer.alloc(size), 0, size, position, (error, count, buffer) => {
      if (error || count === 0 || stream.destroyed) finish(error);
      else
        write(stream, buffer.subarray(0, count), (failure) =>
          failure || stream.destroyed ? done() : sendFrom(sent + count),
        );
    });
  };
  sendFrom(0);
}

/** Bypasses the JavaScript stream, which Node has already ended. */
function write(stream: Http2Stream, bytes: Buffer, callback: (error?: unknown) => void): void {
  const { writeGeneric, kAfterAsyncWrite } = builtIn<{
    writeGeneric(stream: object, bytes: Buffer, encoding: string, callback: unknown): void;
    kAfterAsyncWrite: symbol;
  }>('internal/stream_base_commons');
  // Node subtracts each completed write from the stream's `bufferSize`, so it has to be added first.
  Reflect.get(stream, kAfterAsyncWrite).call(stream, { bytes: -bytes.length });
  writeGeneric(stream, bytes, 'buffer', callback);
}

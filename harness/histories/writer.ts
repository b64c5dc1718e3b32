/**
 * # Writing a history
 *
 * A history records the calls of one process's clients, one JSON line per call, in order of completion. The first line
 * names the service. The last is an end marker, written only on a clean shutdown.
 *
 *     {"format":"ironfleet-history","version":1,"service":"kv","clock":"7c1e…"}
 *     {"client":"1","invoked":8100200300,"completed":8100900100,"request":"00…","reply":"00…"}
 *     {"client":"2","invoked":8100200900,"request":"00…"}
 *     {"end":true,"calls":2}
 *
 * Bytes are hexadecimal. Times are nanoseconds on the machine's monotonic clock, which all its processes share; they
 * are strings if a number would lose precision. `clock` identifies that clock, and only histories with the same clock
 * can be merged. An unanswered call has no completion time and no reply: it may have taken effect, or may yet do so.
 *
 * A call is written when it finishes. So the history of a killed process lacks its last calls, even those that took
 * effect, and has no end marker. A reply that would make a line too long is omitted along with its time, which loses
 * information but is sound.
 */
import {
  closeSync,
  constants,
  existsSync,
  fstatSync,
  ftruncateSync,
  unlinkSync,
  writeSync,
} from 'node:fs';
import { dirname } from 'node:path';
import { RequestError } from '../../impl/client/errors.ts';
import { makeFolder } from '../../impl/storage/makeFolder.ts';
import { openPrivateFile } from '../../impl/storage/privateFile.ts';
import { bootId } from '../../impl/support/bootId.ts';
import { UsageError } from '../../impl/support/usageError.ts';
import { MAX_LINE } from '../../impl/trace/traceFormat.ts';
import { HISTORY_FORMAT, HISTORY_VERSION } from './format.ts';

const MAX_BUFFERED_CHARS = 256 * 1024;

/** An upper bound on a line's length without its request and reply. */
const LINE_OVERHEAD = 1024;

/** A call in flight, with the part of its line that is already known. */
interface PendingCall {
  readonly linePrefix: string;
}

/** A call for {@link HistoryWriter.write}. Times are in nanoseconds, from `process.hrtime.bigint()`. */
export interface FinishedCall {
  /** The client's name. */
  readonly client: string;
  /** The time before the request was sent. */
  readonly invoked: bigint;
  /** The request's bytes. */
  readonly request: Uint8Array;
  /** `undefined` if there was no reply, so the outcome is unknown. */
  readonly answer: { readonly completed: bigint; readonly reply: Uint8Array } | undefined;
}

/**
 * Writes the calls of one process's clients to a file, which `ironfleet check-history` checks for linearizability.
 *
 * @example
 * const history = HistoryWriter.create('counter.history', 'counter', false);
 * const counter = await CounterClient.connect('My.IronRSLCounter.service.txt');
 * const increment = new Uint8Array(8);
 * await history.record('alice', increment, (request) => counter.client.submit(request));
 * counter.close();
 * history.close();
 */
export class HistoryWriter {
  readonly #path: string;
  readonly #file: number;
  /** True if the file already existed. Its contents are kept until the first write. */
  readonly #existed: boolean;
  #buffer = '';
  #calls = 0;
  #hasWritten = false;
  #hasReply = false;
  readonly #pending = new Set<PendingCall>();
  #closed = false;

  private constructor(path: string, file: number, existed: boolean) {
    this.#path = path;
    this.#file = file;
    this.#existed = existed;
  }

  /** Creates the file. Throws a {@link UsageError} on failure, or if the file exists and `overwrite` is false. */
  static create(path: string, service: string, overwrite: boolean): HistoryWriter {
    const existed = overwrite && existsSync(path);
    let file: number;
    try {
      if (!existed) makeFolder(dirname(path), constants.X_OK);
      file = openPrivateFile(path, existed ? 'r+' : 'wx');
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code === 'EEXIST') {
        throw new UsageError(
          `History file ${path} exists already; give overwrite=true or another history=`,
        );
      }
      throw new UsageError(`Could not create history file ${path}: ${messageOf(error)}`);
    }
    const writer = new HistoryWriter(path, file, existed);
    const header = { format: HISTORY_FORMAT, version: HISTORY_VERSION, service, clock: bootId() };
    writer.#appendLine(JSON.stringify(header));
    if (!existed) writer.flush();
    return writer;
  }

  /**
   * Submits a request and records the call. A request that was never sent, or certainly not executed, is not recorded.
   * Any other failure is recorded with an unknown outcome. Rethrows errors from `submit`.
   */
  async record(
    client: string,
    request: Uint8Array,
    submit: (request: Uint8Array) => Promise<Uint8Array>,
  ): Promise<Uint8Array> {
    const invoked = process.hrtime.bigint();
    const call: PendingCall = { linePrefix: formatInvocation(client, invoked, request) };
    if (!this.#closed) this.#pending.add(call);
    try {
      const reply = await submit(request);
      const completed = process.hrtime.bigint();
      if (this.#pending.delete(call)) this.#writeCall(call.linePrefix, { completed, reply });
      return reply;
    } catch (error) {
      const hadNoEffect = error instanceof RequestError && error.fate !== 'unknown';
      if (this.#pending.delete(call) && !hadNoEffect) this.#writeCall(call.linePrefix, undefined);
      throw error;
    }
  }

  /** Records a finished call that the caller has timed itself. */
  write({ client, invoked, request, answer }: FinishedCall): void {
    this.#writeCall(formatInvocation(client, invoked, request), answer);
  }

  /** Writes the buffered lines. Throws a {@link UsageError} if the write fails. */
  flush(): void {
    if (this.#buffer === '') return;
    const bytes = Buffer.from(this.#buffer, 'utf8');
    this.#buffer = '';
    try {
      if (!this.#hasWritten && fstatSync(this.#file).isFile()) ftruncateSync(this.#file);
      this.#hasWritten = true;
      for (let offset = 0; offset < bytes.length;) offset += writeSync(this.#file, bytes, offset);
    } catch (error) {
      throw new UsageError(
        `Could not write to history file ${this.#path}: ${messageOf(error)}; `
          + 'free some disk space, or start without history=',
      );
    }
  }

  /**
   * Records pending calls with an unknown outcome, writes the end marker, and closes the file. Later calls are not
   * recorded.
   */
  close(): void {
    this.#closed = true;
    try {
      for (const call of this.#pending) this.#writeCall(call.linePrefix, undefined);
      this.#pending.clear();
      this.#appendLine(JSON.stringify({ end: true, calls: this.#calls }));
      this.flush();
    } finally {
      closeSync(this.#file);
    }
  }

  /** Like `close`, but if no call was recorded, removes a new file and leaves an existing one unchanged. */
  finish(): void {
    if (this.#calls + this.#pending.size > 0) {
      this.close();
      return;
    }
    this.#closed = true;
    closeSync(this.#file);
    if (!this.#existed) unlinkSync(this.#path);
  }

  #writeCall(linePrefix: string, answer: FinishedCall['answer']): void {
    this.#calls++;
    const isTooLong =
      answer !== undefined
      && linePrefix.length + 2 * answer.reply.length > MAX_LINE - LINE_OVERHEAD;
    const suffix =
      answer === undefined || isTooLong
        ? ''
        : `,"completed":${formatNs(answer.completed)},"reply":"${hex(answer.reply)}"`;
    this.#appendLine(`${linePrefix}${suffix}}`);
    if (this.#hasReply || suffix === '') return;
    // `ironfleet crash` waits until the file has a reply.
    this.#hasReply = true;
    this.flush();
  }

  #appendLine(line: string): void {
    this.#buffer += `${line}\n`;
    if (this.#buffer.length > MAX_BUFFERED_CHARS) this.flush();
  }
}

/** Formats the start of a call's line: the fields known at invocation. */
const formatInvocation = (client: string, invoked: bigint, request: Uint8Array): string =>
  `{"client":${JSON.stringify(client)},"invoked":${formatNs(invoked)},"request":"${hex(request)}"`;

const formatNs = (time: bigint): string =>
  time <= Number.MAX_SAFE_INTEGER ? `${time}` : `"${time}"`;

const hex = ({ buffer, byteOffset, byteLength }: Uint8Array): string =>
  Buffer.from(buffer, byteOffset, byteLength).toString('hex');

const messageOf = (error: unknown): string =>
  error instanceof Error ? error.message : String(error);

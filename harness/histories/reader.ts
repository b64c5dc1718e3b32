/**
 * # Reading a history
 *
 * Returns the calls of a history file one by one, each validated against a schema. An invalid file is rejected without
 * a verdict on the service. In particular, a file without an end marker lacks calls that may have taken effect. Neither
 * verdict would be sound: a missing call may be needed to explain a correct reply, or to expose a wrong one.
 */
import { firstIssue } from '../../impl/support/firstIssue.ts';
import { UsageError } from '../../impl/support/usageError.ts';
import { MAX_LINE } from '../../impl/trace/traceFormat.ts';
import { z } from '../../impl/zod.ts';
import type { Bytes } from '../../spec/framework/bytes.ts';
import { FileReader, readerOf, requireFormat } from '../traces/fileReader.ts';
import type { InputSource } from '../traces/inputFile.ts';
import { LineReader } from '../traces/lineReader.ts';
import { HISTORY_FORMAT, HISTORY_VERSION } from './format.ts';

/** The first line. */
export interface HistoryHeader {
  readonly service: string;
  /** Identifies the clock of the timestamps; `undefined` if the operating system has no id for it. */
  readonly clock: string | undefined;
}

/** A `bigint` only if a `number` would lose precision. */
export type Nanoseconds = number | bigint;

/** A call read from a history. It has no `completed` and no `reply` if its outcome is unknown. */
export interface RecordedCall {
  readonly client: string;
  readonly invoked: Nanoseconds;
  readonly completed: Nanoseconds | undefined;
  readonly request: Bytes;
  readonly reply: Bytes | undefined;
}

const TIME = String.raw`(0|[1-9]\d{0,14}|[1-8]\d{15}|"\d{1,18}")`;
const HEX = '"([0-9a-f]*)"';

/** Matches a call as the writer formats it. Unless it has half a byte, it is valid and needs no schema. */
const WRITTEN_CALL = new RegExp(
  String.raw`^\{"client":"([^"\\\0-\x1f]*)","invoked":${TIME},"request":${HEX}`
    + String.raw`(?:,"completed":${TIME},"reply":${HEX})?\}$`,
);

export class HistoryReader extends FileReader<LineReader> {
  readonly header: HistoryHeader;
  #calls = 0;
  #ended = false;

  private constructor(lines: LineReader) {
    super(lines);
    const { path } = lines;
    const first = this.#parse(lines.nextText());
    if (first === undefined) {
      throw new UsageError(`History ${path} has no first line; nothing was recorded in it`);
    }
    requireFormat(path, first, HISTORY);
    const { service, clock } = this.#validate(headerSchema, first);
    this.header = { service, clock };
  }

  /** Reads the header. Throws a {@link UsageError} if the file is unreadable or not a history. */
  static open(source: InputSource, maxLine = MAX_LINE): HistoryReader {
    return readerOf(new LineReader(source, maxLine, 'history'), (file) => new HistoryReader(file));
  }

  /**
   * Returns the next call, or `undefined` after the end marker. Throws a {@link UsageError} if a line is malformed or
   * the end marker is missing.
   */
  next(): RecordedCall | undefined {
    const line = this.file.nextText();
    const written = line === undefined || this.#ended ? null : WRITTEN_CALL.exec(line);
    if (written !== null && isWholeBytes(written[3]) && isWholeBytes(written[5])) {
      return this.#callOf({
        client: written[1] as string,
        invoked: unquoted(written[2] as string),
        completed: written[4] && unquoted(written[4]),
        request: written[3] as string,
        reply: written[5],
      });
    }
    const content = this.#parse(line);
    if (content === undefined) return this.#atEnd();
    if (typeof content === 'object' && content !== null && 'end' in content) {
      const { calls } = this.#validate(endSchema, content);
      if (calls !== this.#calls)
        throw this.#parseError(`there were ${this.#calls} calls, not ${calls}`);
      this.#ended = true;
      return this.next();
    }
    return this.#callOf(this.#validate(callSchema, content));
  }

  #atEnd(): undefined {
    if (this.#ended) return undefined;
    throw new UsageError(
      `History ${this.path} has no last line: its program was killed or still runs, and calls that `
        + 'may have taken effect are missing, so it cannot be checked; record a new history',
    );
  }

  #callOf({
    client,
    invoked,
    completed,
    request,
    reply,
  }: z.infer<typeof callSchema>): RecordedCall {
    if ((completed === undefined) !== (reply === undefined)) {
      throw this.#parseError('a call has a reply if and only if it has a time of completion');
    }
    const call = {
      client,
      invoked: exactTime(invoked),
      completed: completed === undefined ? undefined : exactTime(completed),
      request: decodeHex(request),
      reply: reply && decodeHex(reply),
    };
    if (call.completed !== undefined && call.completed < call.invoked) {
      throw this.#parseError('the reply came before the call was made');
    }
    this.#calls++;
    return call;
  }

  #parse(line: string | undefined): unknown {
    if (line === undefined) return undefined;
    if (this.#ended) throw this.#parseError('unexpected data after the end marker');
    try {
      return JSON.parse(line);
    } catch {
      if (this.line === 1) requireFormat(this.path, undefined, HISTORY);
      // A torn last line is treated as missing.
      if (this.file.isTorn) return undefined;
      throw this.#parseError('the line is not JSON');
    }
  }

  #validate<Parsed>(schema: z.ZodType<Parsed>, content: unknown): Parsed {
    const parsed = schema.safeParse(content);
    if (parsed.success) return parsed.data;
    throw this.#parseError(`invalid history record: ${firstIssue(parsed.error)}`);
  }

  #parseError(problem: string): UsageError {
    return new UsageError(`History ${this.path}, line ${this.line}: ${problem}`);
  }
}

const isWholeBytes = (hex = ''): boolean => hex.length % 2 === 0;

const unquoted = (time: string): number | string =>
  time.startsWith('"') ? time.slice(1, -1) : Number(time);

function exactTime(time: number | string): Nanoseconds {
  const number = Number(time);
  return Number.isSafeInteger(number) ? number : BigInt(time);
}

/** A loop decodes up to this many digits faster than a call into Node does. */
const MAX_SHORT_HEX = 96;

/** Decodes valid digits in lower case. */
function decodeHex(hex: string): Bytes {
  if (hex.length > MAX_SHORT_HEX) return Buffer.from(hex, 'hex').toString('latin1');
  const codes = new Array<number>(hex.length / 2);
  for (let index = 0; index < codes.length; index++)
    codes[index] = 16 * digitAt(hex, 2 * index) + digitAt(hex, 2 * index + 1);
  return String.fromCharCode(...codes);
}

function digitAt(hex: string, index: number): number {
  const code = hex.charCodeAt(index);
  return code <= 0x39 ? code - 0x30 : code - 0x57;
}

const HISTORY = { called: 'history', format: HISTORY_FORMAT, versions: [HISTORY_VERSION] };

const hexadecimal = z
  .string()
  .regex(/^[0-9a-f]*$/, 'not bytes in hexadecimal')
  .refine(isWholeBytes, 'half a byte');

/** No nanosecond clock reaches this value. */
const TIME_LIMIT_NS = 2n ** 63n;

const isTime = (value: unknown): boolean =>
  typeof value === 'string'
    ? /^[0-9]{1,19}$/.test(value) && BigInt(value) < TIME_LIMIT_NS
    : Number.isSafeInteger(value) && (value as number) >= 0;

const nanoseconds = z.custom<number | string>(isTime, 'not a time in nanoseconds');

export const headerSchema = z.strictObject({
  format: z.literal(HISTORY_FORMAT),
  version: z.literal(HISTORY_VERSION),
  service: z.string().min(1),
  clock: z.string().min(1).optional(),
});

export const callSchema = z.strictObject({
  client: z.string(),
  invoked: nanoseconds,
  completed: nanoseconds.optional(),
  request: hexadecimal,
  reply: hexadecimal.optional(),
});

export const endSchema = z.strictObject({ end: z.literal(true), calls: z.int().min(0) });

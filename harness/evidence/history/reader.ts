/**
 * # Reading a history
 *
 * Gives the calls of a history file one by one, each checked for its shape. A file that cannot be
 * trusted is no history: nothing is said of the service then. In particular a file without a last
 * line misses calls that may have taken effect. Without them neither verdict is worth anything: a
 * reply may be explained only by a call that is missing, and a wrong one only be shown by it.
 */
import { z } from 'zod';
import { firstIssue } from '../../../impl/commandLine/firstIssue.ts';
import { UsageError } from '../../../impl/commandLine/usageError.ts';
import { MAX_LINE } from '../../../impl/trace/traceFormat.ts';
import { FileReader, readerOf, requireFormat } from '../trace/fileReader.ts';
import { LineReader } from '../trace/lines.ts';
import { HISTORY_FORMAT, HISTORY_VERSION } from './writer.ts';

/** The first line. */
export interface HistoryHeader {
  readonly service: string;
  /** Which clock the times are of; nothing where the system had no name for it. */
  readonly clock: string | undefined;
}

/** A call as a history has it. Times are nanoseconds. */
export interface RecordedCall {
  readonly client: string;
  readonly invoked: bigint;
  readonly request: Uint8Array;
  /** Nothing where its fate is unknown. */
  readonly answer: { readonly completed: bigint; readonly reply: Uint8Array } | undefined;
}

export class HistoryReader extends FileReader<LineReader> {
  readonly header: HistoryHeader;
  #calls = 0;
  #ended = false;

  private constructor(lines: LineReader) {
    super(lines);
    const { path } = lines;
    const first = this.#nextLine();
    if (first === undefined) {
      throw new UsageError(`History ${path} has no first line; nothing was recorded in it`);
    }
    requireFormat(path, first, HISTORY);
    const { service, clock } = this.#shaped(header, first);
    this.header = { service, clock };
  }

  /**
   * Reads the first line. Throws a {@link UsageError} if the file cannot be read or is no history.
   */
  static open(path: string, maxLine = MAX_LINE): HistoryReader {
    return readerOf(new LineReader(path, maxLine, 'history'), (file) => new HistoryReader(file));
  }

  /**
   * The next call; nothing after the last line. Throws a {@link UsageError} that says which line is
   * not as in a history, or that the last one is missing.
   */
  next(): RecordedCall | undefined {
    const content = this.#nextLine();
    if (content === undefined) return this.#atEnd();
    if (typeof content === 'object' && content !== null && 'end' in content) {
      const { calls } = this.#shaped(end, content);
      if (calls !== this.#calls) throw this.#wrong(`there were ${this.#calls} calls, not ${calls}`);
      this.#ended = true;
      return this.next();
    }
    this.#calls++;
    return this.#callOf(this.#shaped(call, content));
  }

  #atEnd(): undefined {
    if (this.#ended) return undefined;
    throw new UsageError(
      `History ${this.path} has no last line: its program was killed or still runs, and calls that `
        + 'may have taken effect are missing, so nothing can be said; record another',
    );
  }

  #callOf({ client, invoked, completed, request, reply }: z.infer<typeof call>): RecordedCall {
    if ((completed === undefined) !== (reply === undefined)) {
      throw this.#wrong('a call has a reply if and only if it has a time of completion');
    }
    const made = {
      client,
      invoked: BigInt(invoked),
      request: Buffer.from(request, 'hex'),
    };
    if (completed === undefined || reply === undefined) return { ...made, answer: undefined };
    const answer = { completed: BigInt(completed), reply: Buffer.from(reply, 'hex') };
    if (answer.completed < made.invoked) {
      throw this.#wrong('the reply came before the call was made');
    }
    return { ...made, answer };
  }

  #nextLine(): unknown {
    const line = this.file.next();
    if (line === undefined) return undefined;
    if (this.#ended) throw this.#wrong('something follows the line that says that nothing does');
    try {
      return JSON.parse(line.toString('utf8'));
    } catch {
      if (this.line === 1) requireFormat(this.path, undefined, HISTORY);
      // A line that its program was still writing is as good as none.
      if (this.file.isTorn) return undefined;
      throw this.#wrong('the line is not JSON');
    }
  }

  #shaped<Shape>(shape: z.ZodType<Shape>, content: unknown): Shape {
    const parsed = shape.safeParse(content);
    if (parsed.success) return parsed.data;
    throw this.#wrong(`this is not as in a history: ${firstIssue(parsed.error)}`);
  }

  #wrong(problem: string): UsageError {
    return new UsageError(`History ${this.path}, line ${this.line}: ${problem}`);
  }
}

const HISTORY = { called: 'history', format: HISTORY_FORMAT, versions: [HISTORY_VERSION] };

const hexadecimal = z
  .string()
  .regex(/^[0-9a-f]*$/, 'not bytes in hexadecimal')
  .refine(({ length }) => length % 2 === 0, 'half a byte');

/** No clock of nanoseconds comes so far. */
const NO_TIME = 2n ** 63n;

const isTime = (value: unknown): boolean =>
  typeof value === 'string'
    ? /^[0-9]{1,19}$/.test(value) && BigInt(value) < NO_TIME
    : Number.isSafeInteger(value) && (value as number) >= 0;

const nanoseconds = z.custom<number | string>(isTime, 'not a time in nanoseconds');

const header = z.strictObject({
  format: z.literal(HISTORY_FORMAT),
  version: z.literal(HISTORY_VERSION),
  service: z.string().min(1),
  clock: z.string().min(1).optional(),
});

const call = z.strictObject({
  client: z.string(),
  invoked: nanoseconds,
  completed: nanoseconds.optional(),
  request: hexadecimal,
  reply: hexadecimal.optional(),
});

const end = z.strictObject({ end: z.literal(true), calls: z.int().min(0) });

/**
 * # Replies to Redis clients
 *
 * Replies are represented as JavaScript values: a number is an integer, a string or bytes are a bulk string,
 * `undefined` is the null reply, and an array is an array. In protocol 2, a map is sent as an array of its keys and
 * values, and `null` as the null array.
 */
import { Limit } from '../framework/probes.ts';

export type RespVersion = 2 | 3;

export type RespReply =
  | number
  | bigint
  | string
  | Uint8Array
  | undefined
  | null
  | PushMessages
  | StatusReply
  | ErrorReply
  | readonly RespReply[]
  | ReadonlyMap<string, RespReply>;

/** A simple string reply, such as `OK`. */
export class StatusReply {
  readonly text: string;

  constructor(text: string) {
    this.text = text;
  }
}

/**
 * An error reply. The text begins with an upper-case error code.
 *
 * As in Redis, the first word of an error is its code. If the command may have been executed, the text says so.
 *
 * | Code | Meaning | What to do |
 * | --- | --- | --- |
 * | `ERR` | The command is invalid or unsupported, or the request failed. | Read the rest of the text. |
 * | `EXECABORT` | The transaction was discarded, and changed nothing. | Correct the command that failed. |
 * | `LOADING` | The server is not ready yet. | Retry, or use another server. |
 * | `NOAUTH` | The port requires a password. | Send `AUTH` first. |
 * | `NOPERM` | The user has no right to a key, or was removed. | Use `ironfleet users grant`. |
 * | `NOPROTO` | `HELLO` named an unknown protocol version. | Use 2 or 3. |
 * | `NOSCRIPT` | The script is unknown, and the server runs no Lua. | Use `WATCH` and `MULTI`. |
 * | `OOM` | The store is full. | Delete keys; reads and deletes still work. |
 * | `WRONGPASS` | The name or the password is wrong. | Check `resppassword=`, or use `ironfleet users password`. |
 */
export class ErrorReply {
  readonly text: string;

  constructor(text: string) {
    this.text = text;
  }
}

/** Any number of messages to a subscriber. A client of protocol 2 gets each as an array. */
export class PushMessages {
  readonly messages: readonly (readonly RespReply[])[];

  constructor(messages: readonly (readonly RespReply[])[]) {
    this.messages = messages;
  }
}

export const OK = new StatusReply('OK');
export const SYNTAX_ERROR = new ErrorReply('ERR syntax error');
export const NOT_AN_INTEGER = new ErrorReply('ERR value is not an integer or out of range');

/** The maximum number of bytes of a client's argument that an error message echoes. */
export const MAX_ECHOED_BYTES = 128;

export const unknownSubcommand = (word: Buffer | undefined, known: string): ErrorReply =>
  new ErrorReply(
    `ERR unknown subcommand or wrong number of arguments for '${word?.toString('utf8', 0, MAX_ECHOED_BYTES)}'. Try ${known}.`,
  );

export const wrongArity = (command: string): ErrorReply =>
  new ErrorReply(`ERR wrong number of arguments for '${command.toLowerCase()}' command`);

/** The destination of encoded replies. */
export interface ReplySink {
  write(text: string, encoding: 'latin1'): unknown;
  write(bytes: Uint8Array): unknown;
}

/** Longer strings are written directly. Shorter ones are buffered, since copying them is cheaper than a write. */
const MAX_COPY_BYTES = new Limit(16 * 1024, {
  name: 'respCopiedBytes',
  scope: 'server',
  small: [2, 100],
  goal: 'a Redis value is sent without a copy',
});

/** The buffer is flushed when it reaches this size. */
const FLUSH_BYTES = new Limit(64 * 1024, {
  name: 'respFlushBytes',
  scope: 'server',
  small: [4, 40],
  goal: 'Redis replies are sent in parts',
});

/** Encodes replies, buffering them in a string with one character per byte. */
export class ReplyWriter {
  protocol: RespVersion = 2;
  readonly #output: ReplySink;
  #text = '';
  /** The number of bytes passed to the output. */
  #flushed = 0;

  constructor(output: ReplySink) {
    this.#output = output;
  }

  /** The number of bytes written, including those still buffered. */
  get written(): number {
    return this.#flushed + this.#text.length;
  }

  /** Part of the reply may stay buffered until {@link flush}. */
  write(reply: RespReply): void {
    this.#add(reply);
    if (FLUSH_BYTES.isReachedBy(this.#text.length)) this.flush();
  }

  flush(): void {
    if (this.#text === '') return;
    this.#output.write(this.#text, 'latin1');
    this.#flushed += this.#text.length;
    this.#text = '';
  }

  #add(reply: RespReply): void {
    if (reply instanceof Uint8Array) this.#addBytes(reply);
    else if (reply === undefined) this.#text += this.protocol === 3 ? '_\r\n' : '$-1\r\n';
    else if (typeof reply === 'string') this.#addBytes(Buffer.from(reply));
    else if (typeof reply === 'number' || typeof reply === 'bigint') this.#text += `:${reply}\r\n`;
    else if (reply instanceof StatusReply) this.#text += `+${reply.text}\r\n`;
    else if (reply instanceof ErrorReply) this.#text += `-${toSingleLine(reply.text)}\r\n`;
    else if (reply === null) this.#text += this.protocol === 3 ? '_\r\n' : '*-1\r\n';
    else if (reply instanceof PushMessages) this.#addPushes(reply);
    else if (reply instanceof Map) this.#addMap(reply);
    else this.#addArray(reply as readonly RespReply[]);
  }

  #addBytes(bytes: Uint8Array): void {
    this.#text += `$${bytes.length}\r\n`;
    if (!MAX_COPY_BYTES.isReachedBy(bytes.length)) {
      const { buffer, byteOffset, length } = bytes;
      this.#text += `${Buffer.from(buffer, byteOffset, length).toString('latin1')}\r\n`;
      return;
    }
    this.flush();
    // A small view must not retain a large buffer until the client has read it.
    const canShareBuffer = 4 * bytes.length >= bytes.buffer.byteLength;
    this.#output.write(canShareBuffer ? bytes : Buffer.from(bytes));
    this.#flushed += bytes.length;
    this.#text = '\r\n';
  }

  #addPushes({ messages }: PushMessages): void {
    for (const message of messages) this.#addArray(message, this.protocol === 3 ? '>' : '*');
  }

  #addArray(replies: readonly RespReply[], mark = '*'): void {
    this.#text += `${mark}${replies.length}\r\n`;
    for (const each of replies) this.write(each);
  }

  #addMap(map: ReadonlyMap<string, RespReply>): void {
    this.#text += this.protocol === 3 ? `%${map.size}\r\n` : `*${2 * map.size}\r\n`;
    for (const [key, value] of map) {
      this.write(key);
      this.write(value);
    }
  }
}

/** The text may contain client input, which must not be able to inject another reply. */
const toSingleLine = (text: string): string =>
  Buffer.from(text.replace(/[\r\n]/g, ' ')).toString('latin1');

/**
 * # Replies to Redis clients
 *
 * A reply is a value of JavaScript: a number is an integer, a string or bytes are a string, `undefined` is the null
 * reply, and an array is an array. A client of protocol 2 gets a map as an array of its keys and values, and `null` as
 * the null array.
 */

/** The protocol that a client speaks. */
export type Protocol = 2 | 3;

export type Reply =
  | number
  | bigint
  | string
  | Uint8Array
  | undefined
  | null
  | Pushes
  | Status
  | Failure
  | readonly Reply[]
  | ReadonlyMap<string, Reply>;

/** A word that says that all is well. */
export class Status {
  readonly text: string;

  constructor(text: string) {
    this.text = text;
  }
}

/** Why a request failed. The text begins with a word in capitals that says of which kind the error is. */
export class Failure {
  readonly text: string;

  constructor(text: string) {
    this.text = text;
  }
}

/** Any number of messages to a subscriber. A client of protocol 2 gets each as an array. */
export class Pushes {
  readonly messages: readonly (readonly Reply[])[];

  constructor(messages: readonly (readonly Reply[])[]) {
    this.messages = messages;
  }
}

export const OK = new Status('OK');
export const SYNTAX = new Failure('ERR syntax error');
export const NO_INTEGER = new Failure('ERR value is not an integer or out of range');

/** How many bytes of a client's word an error repeats. */
export const MOST_TOLD = 128;

export const unknownSubcommand = (word: Buffer | undefined, known: string): Failure =>
  new Failure(
    `ERR unknown subcommand or wrong number of arguments for '${word?.toString('utf8', 0, MOST_TOLD)}'. Try ${known}.`,
  );

export const wrongArity = (command: string): Failure =>
  new Failure(`ERR wrong number of arguments for '${command.toLowerCase()}' command`);

/** What takes the bytes of replies. */
export interface Output {
  write(text: string, encoding: 'latin1'): unknown;
  write(bytes: Uint8Array): unknown;
}

/** Longer strings are written as they are. To copy shorter ones together costs less than a write. */
const WORTH_COPYING = 16 * 1024;

/** So much text is written at once, in bytes. */
const PIECE = 64 * 1024;

/** Writes replies. Text has one character for each byte. */
export class ReplyWriter {
  protocol: Protocol = 2;
  readonly #output: Output;
  #text = '';
  /** How many bytes the output has got. */
  #flushed = 0;

  constructor(output: Output) {
    this.#output = output;
  }

  /** How many bytes have been written. */
  get written(): number {
    return this.#flushed + this.#text.length;
  }

  /** {@link flush} hands the rest to the output. */
  write(reply: Reply): void {
    this.#add(reply);
    if (this.#text.length >= PIECE) this.flush();
  }

  flush(): void {
    if (this.#text === '') return;
    this.#output.write(this.#text, 'latin1');
    this.#flushed += this.#text.length;
    this.#text = '';
  }

  #add(reply: Reply): void {
    if (reply instanceof Uint8Array) this.#addBytes(reply);
    else if (reply === undefined) this.#text += this.protocol === 3 ? '_\r\n' : '$-1\r\n';
    else if (typeof reply === 'string') this.#addBytes(Buffer.from(reply));
    else if (typeof reply === 'number' || typeof reply === 'bigint') this.#text += `:${reply}\r\n`;
    else if (reply instanceof Status) this.#text += `+${reply.text}\r\n`;
    else if (reply instanceof Failure) this.#text += `-${inOneLine(reply.text)}\r\n`;
    else if (reply === null) this.#text += this.protocol === 3 ? '_\r\n' : '*-1\r\n';
    else if (reply instanceof Pushes) this.#addPushes(reply);
    else if (reply instanceof Map) this.#addMap(reply);
    else this.#addArray(reply as readonly Reply[]);
  }

  #addBytes(bytes: Uint8Array): void {
    this.#text += `$${bytes.length}\r\n`;
    if (bytes.length < WORTH_COPYING) {
      const { buffer, byteOffset, length } = bytes;
      this.#text += `${Buffer.from(buffer, byteOffset, length).toString('latin1')}\r\n`;
      return;
    }
    this.flush();
    // A small part must not keep a large buffer in memory until the client has taken it.
    const isMost = 4 * bytes.length >= bytes.buffer.byteLength;
    this.#output.write(isMost ? bytes : Buffer.from(bytes));
    this.#flushed += bytes.length;
    this.#text = '\r\n';
  }

  #addPushes({ messages }: Pushes): void {
    for (const message of messages) this.#addArray(message, this.protocol === 3 ? '>' : '*');
  }

  #addArray(replies: readonly Reply[], mark = '*'): void {
    this.#text += `${mark}${replies.length}\r\n`;
    for (const each of replies) this.write(each);
  }

  #addMap(map: ReadonlyMap<string, Reply>): void {
    this.#text += this.protocol === 3 ? `%${map.size}\r\n` : `*${2 * map.size}\r\n`;
    for (const [key, value] of map) {
      this.write(key);
      this.write(value);
    }
  }
}

/** What a client sent may be in the text, and must not look like another reply. */
const inOneLine = (text: string): string =>
  Buffer.from(text.replace(/[\r\n]/g, ' ')).toString('latin1');

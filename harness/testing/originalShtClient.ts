/**
 * # The original's client of the hash table
 *
 * A client as the original has it, in bytes written by hand: nothing of the implementation is used
 * but the making of keys. It connects to all hosts, has one request under way at a time, and writes
 * its own raw public key where a message says whom it is for. It acknowledges a reply only when the
 * number of its request is a multiple of 100.
 *
 * Follows IronSHTClient/Program.cs and Common/Native/IoFramework.cs of IronFleet.
 */
import type { ServiceIdentity } from '../../impl/identity/identity.ts';
import { framed, OriginalConnections, openToAll, word } from './originalSockets.ts';

const PATIENCE_MS = 1_000;

/** The inner messages of the original. */
export const getBytes = (key: bigint): Buffer => Buffer.concat([word(0), word(key)]);
export const setBytes = (key: bigint, value: Uint8Array): Buffer =>
  Buffer.concat([word(1), word(key), word(0), framed(value)]);
export const shardBytes = (low: bigint, high: bigint, recipient: Uint8Array): Buffer =>
  Buffer.concat([word(4), word(0), word(low), word(0), word(high), framed(recipient)]);

/** A content with its number. Hosts do not look at the key that it is said to be for. */
export const singleBytes = (
  seqno: number | bigint,
  content: Uint8Array,
  key: Uint8Array = Buffer.alloc(0),
): Buffer => Buffer.concat([word(0), word(seqno), framed(key), content]);

export const ackBytes = (seqno: number | bigint): Buffer => Buffer.concat([word(1), word(seqno)]);

/** What came from a host that is no acknowledgement: a number, and the inner message. */
interface OriginalAnswer {
  readonly seqno: bigint;
  readonly inner: Buffer;
}

export class OriginalShtClient extends OriginalConnections {
  /** The numbers that each host has acknowledged, in order. */
  readonly acked: readonly bigint[][] = this.sockets.map(() => []);
  readonly #answers: readonly OriginalAnswer[][] = this.sockets.map(() => []);
  readonly #seqnos = this.sockets.map(() => 0);

  static async connect(service: ServiceIdentity): Promise<OriginalShtClient> {
    return new OriginalShtClient(await openToAll(service));
  }

  /** Asks a host until it answers, and acknowledges the answer if the original would. */
  async ask(host: number, inner: Uint8Array, acknowledge = false): Promise<OriginalAnswer> {
    const seqno = this.send(host, inner);
    const answers = this.#answers[host] as OriginalAnswer[];
    for (;;) {
      const answer = answers.shift();
      if (answer !== undefined) {
        if (acknowledge || seqno % 100 === 0) this.#acknowledge(host, answer.seqno);
        return answer;
      }
      if (!(await this.more(PATIENCE_MS))) this.#write(host, seqno, inner);
    }
  }

  /** Sends an order, and waits until it is acknowledged. */
  async order(host: number, inner: Uint8Array): Promise<void> {
    const seqno = this.send(host, inner);
    while (!this.acked[host]?.includes(BigInt(seqno))) {
      if (!(await this.more(PATIENCE_MS))) throw new Error('the order was not acknowledged');
    }
  }

  /** Sends a message with the next number, which it returns. */
  send(host: number, inner: Uint8Array): number {
    const seqno = (this.#seqnos[host] ?? 0) + 1;
    this.#seqnos[host] = seqno;
    this.#write(host, seqno, inner);
    return seqno;
  }

  #write(host: number, seqno: number, inner: Uint8Array): void {
    this.sockets[host]?.write(framed(singleBytes(seqno, inner, this.publicKey)));
  }

  #acknowledge(host: number, seqno: bigint): void {
    this.sockets[host]?.write(framed(ackBytes(seqno)));
  }

  protected hear(host: number, bytes: Buffer): void {
    if (bytes.length === 16) {
      this.acked[host]?.push(bytes.readBigUInt64BE(8));
      return;
    }
    // As the original reads it: the inner message is behind a name of whatever length.
    const inner = bytes.subarray(24 + Number(bytes.readBigUInt64BE(16)));
    this.#answers[host]?.push({ seqno: bytes.readBigUInt64BE(8), inner });
  }
}

/**
 * # The original IronFleet's SHT client
 *
 * Reproduces the original client with hand-encoded bytes. It shares only key generation with the implementation. It
 * connects to all hosts, has one request in flight at a time, and writes its own raw public key into a message's
 * destination field. It acknowledges a reply only if the request's sequence number is a multiple of 100.
 *
 * Follows IronSHTClient/Program.cs and Common/Native/IoFramework.cs of IronFleet.
 */
import type { ServiceIdentity } from '../../../../impl/identity/identity.ts';
import { connectToAll, framed, OriginalConnections, word } from './originalSockets.ts';

const TIMEOUT_MS = 1_000;

/** Encoders of the original's inner messages. */
export const getBytes = (key: bigint): Buffer => Buffer.concat([word(0), word(key)]);
export const setBytes = (key: bigint, value: Uint8Array): Buffer =>
  Buffer.concat([word(1), word(key), word(0), framed(value)]);
export const shardBytes = (low: bigint, high: bigint, recipient: Uint8Array): Buffer =>
  Buffer.concat([word(4), word(0), word(low), word(0), word(high), framed(recipient)]);

/** Wraps `content` with a sequence number. Hosts ignore the destination `key`. */
export const singleBytes = (
  seqno: number | bigint,
  content: Uint8Array,
  key: Uint8Array = Buffer.alloc(0),
): Buffer => Buffer.concat([word(0), word(seqno), framed(key), content]);

export const ackBytes = (seqno: number | bigint): Buffer => Buffer.concat([word(1), word(seqno)]);

/** Any message from a host other than an acknowledgement. */
interface OriginalReply {
  readonly seqno: bigint;
  readonly inner: Buffer;
}

export class OriginalShtClient extends OriginalConnections {
  /** The sequence numbers that each host has acknowledged, in order. */
  readonly acked: readonly bigint[][] = this.sockets.map(() => []);
  readonly #replies: readonly OriginalReply[][] = this.sockets.map(() => []);
  readonly #seqnos = this.sockets.map(() => 0);

  static async connect(service: ServiceIdentity): Promise<OriginalShtClient> {
    return new OriginalShtClient(await connectToAll(service));
  }

  /**
   * Resends a request until the host replies. Acknowledges the reply if the original would, or if `acknowledge` is set.
   */
  async request(host: number, inner: Uint8Array, acknowledge = false): Promise<OriginalReply> {
    const seqno = this.send(host, inner);
    const replies = this.#replies[host] as OriginalReply[];
    for (;;) {
      const reply = replies.shift();
      if (reply !== undefined) {
        if (acknowledge || seqno % 100 === 0) this.#acknowledge(host, reply.seqno);
        return reply;
      }
      if (!(await this.waitForData(TIMEOUT_MS))) this.#write(host, seqno, inner);
    }
  }

  /** Sends an administrator's command and waits for its acknowledgement. */
  async command(host: number, inner: Uint8Array): Promise<void> {
    const seqno = this.send(host, inner);
    while (!this.acked[host]?.includes(BigInt(seqno))) {
      if (!(await this.waitForData(TIMEOUT_MS)))
        throw new Error('the command was not acknowledged');
    }
  }

  /** Sends a message with the next sequence number, and returns that number. */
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

  protected onMessage(host: number, bytes: Buffer): void {
    if (bytes.length === 16) {
      this.acked[host]?.push(bytes.readBigUInt64BE(8));
      return;
    }
    // As in the original, the inner message follows a destination of any length.
    const inner = bytes.subarray(24 + Number(bytes.readBigUInt64BE(16)));
    this.#replies[host]?.push({ seqno: bytes.readBigUInt64BE(8), inner });
  }
}

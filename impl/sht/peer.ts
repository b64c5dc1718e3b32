/**
 * # Peers
 *
 * The per-peer state for exactly-once, in-order delivery: the sequence numbers accepted from the peer, and the messages
 * that it has not yet acknowledged.
 *
 * Follows Impl/SHT/SingleDelivery{State,Model}.i.dfy of IronFleet.
 */
import type { EndPoint } from '../../spec/framework/environment.ts';
import type { Io } from '../framework/io.ts';
import type { ClientAnswers } from './clientAnswers.ts';
import { type Content, marshal, type SingleMessage, valueBytes } from './messages.ts';

export class Peer {
  /** The highest sequence number accepted from the peer. */
  accepted: number;
  /** The highest sequence number that the peer has acknowledged. */
  acked: number;
  /** The messages sent after `acked`, with consecutive sequence numbers. */
  unacked: SingleMessage[] = [];
  /** The total size of the values in `unacked`. */
  unackedBytes = 0;
  /** Only for a client. */
  readonly #answers: ClientAnswers | undefined;

  /** Sequence numbers in both directions start after `last`. */
  constructor(last = 0, answers?: ClientAnswers) {
    this.#answers = answers;
    this.accepted = last;
    this.acked = last;
  }

  /** The highest sequence number sent to the peer. */
  get lastSent(): number {
    return this.acked + this.unacked.length;
  }

  /** Appends a message with the next sequence number to `unacked`, without sending it. */
  enqueue(dst: EndPoint, content: Content): SingleMessage {
    const msg: SingleMessage = { type: 'single', seqno: this.lastSent + 1, dst, content };
    this.append(msg);
    return msg;
  }

  /** Appends a message that already has its sequence number. */
  append(msg: SingleMessage): void {
    this.unacked.push(this.#answers?.add(msg) ?? msg);
    this.unackedBytes += valueBytes(msg.content);
  }

  /** Sends a new message and keeps it until it is acknowledged. */
  send(io: Io, dst: EndPoint, content: Content): void {
    io.send(dst, marshal(this.enqueue(dst, content)));
  }

  /** Resends up to `limit` of the oldest unacknowledged messages. Returns how many were sent. */
  resend(io: Io, dst: EndPoint, limit: number): number {
    const count = Math.min(limit, this.unacked.length);
    for (let index = 0; index < count; index++) {
      io.send(dst, marshal(this.unacked[index] as SingleMessage));
    }
    return count;
  }

  /** Drops the messages up to `seqno`, which must be greater than `acked`. */
  acknowledge(seqno: number): void {
    const count = Math.min(seqno - this.acked, this.unacked.length);
    this.acked = seqno;
    // Reading an old message is a cache miss, and a client mostly acknowledges all of them.
    const isAll = count === this.unacked.length;
    let bytes = isAll ? this.unackedBytes : 0;
    for (let index = 0; !isAll && index < count; index++) {
      bytes += valueBytes((this.unacked[index] as SingleMessage).content);
    }
    this.unackedBytes -= bytes;
    this.#answers?.remove(this.unacked, count, bytes);
    if (isAll) this.unacked = [];
    else if (count === 1) this.unacked.shift();
    else this.unacked.splice(0, count);
  }
}

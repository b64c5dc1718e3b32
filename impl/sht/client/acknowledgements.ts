/**
 * # Delayed acknowledgements
 *
 * A client accepts a host's answers in sequence number order. Acknowledgements are cumulative, so one covers several
 * answers. It may be piggybacked on the next request.
 */
import { Limit } from '../../framework/probes.ts';

/** An acknowledgement is due after this many answers, bytes or milliseconds. */
const ACK_EVERY = new Limit(64, {
  name: 'ackAnswers',
  scope: 'tableClient',
  small: [1, 3],
  goal: 'a client acknowledges early because of many answers',
});
const ACK_BYTES = new Limit(256 * 1024, {
  name: 'ackBytes',
  scope: 'tableClient',
  small: [1, 200],
  goal: 'a client acknowledges early because of long answers',
});
const ACK_MS = 100;

const NEVER = Number.POSITIVE_INFINITY;

export class Acknowledgements {
  #accepted = 0;
  #acknowledged = 0;
  #bytes = 0;
  #due = NEVER;
  /** The highest sequence number received, in order or not. */
  #highest = 0;

  /** The last sequence number accepted. */
  get accepted(): number {
    return this.#accepted;
  }

  /** The time at which the next acknowledgement is due. */
  get due(): number {
    return this.#due;
  }

  /** Whether anything has been accepted since the last acknowledgement. */
  get isPending(): boolean {
    return this.#acknowledged < this.#accepted;
  }

  /** True if so much is unacknowledged that an acknowledgement should be sent now, unless it can be piggybacked. */
  get isOverThreshold(): boolean {
    return (
      ACK_EVERY.isReachedBy(this.#accepted - this.#acknowledged)
      || ACK_BYTES.isReachedBy(this.#bytes)
    );
  }

  /** True if an answer has arrived while an earlier one is missing. */
  get hasGap(): boolean {
    return this.#highest > this.#accepted;
  }

  /** Resets the state: all answers up to `seqno` count as accepted and acknowledged. */
  startAfter(seqno: number): void {
    this.#accepted = seqno;
    this.#acknowledged = seqno;
    this.#highest = seqno;
    this.#bytes = 0;
    this.#due = NEVER;
  }

  recordOutOfOrder(seqno: number): void {
    this.#highest = Math.max(this.#highest, seqno);
  }

  /** Accepts all answers up to `seqno`. `bytes` is the size of the message that carried them. */
  accept(seqno: number, bytes: number, now: number): void {
    this.#accepted = seqno;
    this.#bytes += bytes;
    if (this.#due === NEVER) this.#due = now + ACK_MS;
  }

  /** Called on a duplicate answer, which shows that its acknowledgement was lost or is late. */
  makeDue(now: number): void {
    this.#due = now;
  }

  /** Returns the sequence number to acknowledge. The caller must send it immediately. */
  take(): number {
    this.#acknowledged = this.#accepted;
    this.#bytes = 0;
    this.#due = NEVER;
    return this.#accepted;
  }

  /** Called while disconnected. The next connection starts with an acknowledgement. */
  defer(): void {
    this.#due = NEVER;
  }
}

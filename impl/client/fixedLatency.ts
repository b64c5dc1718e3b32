/**
 * # The part of a reply's time that is no queue
 *
 * Estimates the *fixed latency*, which `congestionWindow.ts` subtracts from a reply's time to get its time in a queue.
 * Distance, disk flushes and a forwarding follower take the same time, however many requests are in flight. Under
 * overload, a queue grows instead: in the service, or else in the client.
 *
 * Samples are grouped into *rounds* of at least one round trip. A round's time is that of its slowest reply, because
 * reads may be much quicker than writes. The estimate falls to any lower time. It rises only if two consecutive rounds
 * have the same time and no sign of a queue.
 */

/** Two times are the same if they differ by at most this share. */
const TOLERANCE = 1 / 16;

/** If most requests time out in this many consecutive rounds, the estimate included a queue, and is reset to 0. */
const MAX_FAILED_ROUNDS = 2;

/** A request that was answered, or has timed out in flight. */
export interface Sample {
  readonly timeoutMs: number;
  /** Its time in the client's queue, before it was sent. */
  readonly waitedMs: number;
  /** Its time in flight, until the reply or the timeout. */
  readonly tookMs: number;
  /** The requests in flight when it was sent, itself included. */
  readonly inFlight: number;
  /** True if the server has reported meanwhile that it is busy. */
  readonly isBusy: boolean;
}

class Round {
  replies = 0;
  timeouts = 0;
  slowestMs = 0;
  longestWaitMs = 0;
  longestTimeoutMs = 0;
  isBusy = false;

  get hasFailed(): boolean {
    return this.timeouts > this.replies;
  }

  /**
   * True if the round shows no sign of a queue. A wait of up to one round trip in the client is none, because calls
   * that are merged into one request wait that long even without load.
   */
  get isCalm(): boolean {
    const { slowestMs } = this;
    const hasBacklog = this.longestWaitMs > (1 + TOLERANCE) * slowestMs;
    return !this.isBusy && !this.hasFailed && !hasBacklog && this.longestTimeoutMs < slowestMs;
  }
}

export class FixedLatency {
  ms = 0;
  #startedAt: number | undefined;
  #round = new Round();
  #previous = new Round();
  #failedRounds = 0;

  /** `answered` counts the requests that share the reply. */
  onReply({ waitedMs, tookMs, isBusy }: Sample, answered: number): void {
    const round = this.#round;
    round.replies += answered;
    round.slowestMs = Math.max(round.slowestMs, tookMs);
    round.longestWaitMs = Math.max(round.longestWaitMs, waitedMs);
    round.isBusy ||= isBusy;
  }

  onTimeout({ tookMs }: Sample): void {
    const round = this.#round;
    round.timeouts++;
    round.longestTimeoutMs = Math.max(round.longestTimeoutMs, tookMs);
  }

  /** Ends the round if it is due. Returns true if the estimate has risen. */
  advance(now: number, minRoundMs: number): boolean {
    this.#startedAt ??= now;
    const before = this.ms;
    const round = this.#round;
    if (now - this.#startedAt < Math.max(minRoundMs, round.slowestMs, before)) return false;
    this.#failedRounds = round.hasFailed ? this.#failedRounds + 1 : 0;
    const isLower = round.replies > 0 && round.slowestMs < before;
    if (this.#failedRounds >= MAX_FAILED_ROUNDS) this.ms = 0;
    else if (isLower || isSteady(this.#previous, round)) this.ms = round.slowestMs;
    this.#startedAt = now;
    this.#previous = round;
    this.#round = new Round();
    return this.ms > before;
  }
}

const isSteady = (previous: Round, round: Round): boolean =>
  previous.isCalm
  && round.isCalm
  && Math.abs(round.slowestMs - previous.slowestMs) <= TOLERANCE * round.slowestMs;

/**
 * # How many requests an overloaded service gets
 *
 * A service executes requests in the order of their arrival. If its queue is longer than the timeout, it executes only
 * requests that are about to time out, and no call succeeds. So once a client has seen such an overload, it limits its
 * requests in flight: their estimated time in the service's queue must stay below a *share* of their timeout. The
 * others wait in `waitingRequests.ts`, which *sheds* (never sends) those that have too little time left.
 *
 * The estimate is the number in flight times `#msPerRequest`. It excludes the fixed latency of the route
 * (`fixedLatency.ts`). Without further signs of overload, the share doubles periodically, until the limit is lifted.
 */
import { Probe } from '../framework/probes.ts';
import { FixedLatency, type Sample } from './fixedLatency.ts';

/** The initial share. A request may be shed after half of its timeout, so this leaves a margin of a factor of three. */
const TIMEOUT_SHARE = 1 / 6;

/**
 * The share doubles in this many timeouts. It is faster if the server reports `busy`: each report restarts the growth,
 * so the share grows only once the reports have stopped.
 */
const DOUBLING_TIMEOUTS = { unreported: 4, reported: 0.5 };

/** After this many doublings, the overload is over. */
const LAST_DOUBLING = 3;

/**
 * A call is not limited if its timeout exceeds the longest missed one by more than this factor. A call with a short
 * timeout, such as a health check, may miss it without any overload.
 */
const LONGER_TIMEOUT = 1.25;

const NARROWS = new Probe('overload', 'a client holds a request back from an overloaded service');

export class CongestionWindow {
  readonly #fixed = new FixedLatency();
  /** The time that a request spends in a queue, divided by the requests that were in flight. It is 0 without overload. */
  #msPerRequest = 0;
  #overloadedAt = 0;
  /** The longest timeout of the requests that have shown this overload. */
  #missedTimeoutMs = 0;
  #doublingTimeouts = DOUBLING_TIMEOUTS.unreported;

  /** True if a request with this timeout may join those in flight. */
  admits(inFlight: number, timeoutMs: number, now: number): boolean {
    if (this.#msPerRequest === 0 || inFlight === 0) return true;
    const doublings = (now - this.#overloadedAt) / (this.#doublingTimeouts * timeoutMs);
    if (doublings > LAST_DOUBLING) this.reset();
    if (timeoutMs > LONGER_TIMEOUT * this.#missedTimeoutMs) return true;
    const targetMs = TIMEOUT_SHARE * 2 ** doublings * timeoutMs;
    return !NARROWS.hitIf((inFlight + 1) * this.#msPerRequest > targetMs);
  }

  onTimeout(sample: Sample, now: number): void {
    this.#fixed.onTimeout(sample);
    this.#advance(sample, now);
  }

  onOverload(sample: Sample, now: number): void {
    this.#msPerRequest = Math.max(this.#msPerRequest, this.#queuedMsPerRequest(sample));
    this.#overloadedAt = now;
    if (sample.isBusy) this.#doublingTimeouts = DOUBLING_TIMEOUTS.reported;
    this.#missedTimeoutMs = Math.max(this.#missedTimeoutMs, sample.timeoutMs);
  }

  onBusy(at: number): void {
    if (this.#msPerRequest === 0) return;
    this.#overloadedAt = Math.max(this.#overloadedAt, at);
    this.#doublingTimeouts = DOUBLING_TIMEOUTS.reported;
  }

  /**
   * `answered` counts the requests that share the reply. The replies of one round trip move the estimate about half way
   * to the measured value. Other clients react at the same time, so a larger step would oscillate.
   */
  onReply(sample: Sample, answered: number, now: number): void {
    this.#fixed.onReply(sample, answered);
    this.#advance(sample, now);
    if (this.#msPerRequest === 0) return;
    const changeMs = this.#queuedMsPerRequest(sample) - this.#msPerRequest;
    this.#msPerRequest += (changeMs * answered) / (2 * sample.inFlight);
  }

  reset(): void {
    this.#msPerRequest = 0;
    this.#missedTimeoutMs = 0;
    this.#doublingTimeouts = DOUBLING_TIMEOUTS.unreported;
  }

  /** Updates the fixed latency. If it rises, the route's delay was mistaken for a queue, so the overload ends. */
  #advance({ timeoutMs }: Sample, now: number): void {
    if (this.#fixed.advance(now, TIMEOUT_SHARE * timeoutMs)) this.reset();
  }

  #queuedMsPerRequest({ tookMs, inFlight }: Sample): number {
    return Math.max(tookMs - this.#fixed.ms, 0) / inFlight;
  }
}

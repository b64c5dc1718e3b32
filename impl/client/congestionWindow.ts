/**
 * # How many requests an overloaded service gets
 *
 * A service executes requests in the order of their arrival. If its queue is longer than the timeout, it executes only
 * requests that are about to time out, and no call succeeds. So once a client has seen that, it keeps only as many in flight
 * as are answered in a share of their timeout. The others wait in the client, which can shed them.
 *
 * A slow route looks the same as a long queue. So without further signs of overload, that share keeps growing.
 */
import { Probe } from '../framework/probes.ts';

/** A request that has waited for half of its time is shed, so this leaves a margin of a factor of three. */
const TIMEOUT_SHARE = 1 / 6;

/** The share doubles in this many timeouts. That is soon if the server has reported that it is busy, and has stopped. */
const DOUBLING_TIMEOUTS = { unreported: 4, reported: 0.5 };

/** After this many doublings, the overload is over. */
const LAST_DOUBLING = 3;

const NARROWS = new Probe('overload', 'a client holds a request back from an overloaded service');

export class CongestionWindow {
  /** The time that a reply takes, divided by the requests that were in flight. It is 0 without overload. */
  #msPerRequest = 0;
  #overloadedAt = 0;
  #doublingTimeouts = DOUBLING_TIMEOUTS.unreported;

  /** True if a request with this timeout may join those in flight. */
  admits(inFlight: number, timeoutMs: number, now: number): boolean {
    if (this.#msPerRequest === 0 || inFlight === 0) return true;
    const doublings = (now - this.#overloadedAt) / (this.#doublingTimeouts * timeoutMs);
    if (doublings > LAST_DOUBLING) this.reset();
    const targetMs = TIMEOUT_SHARE * 2 ** doublings * timeoutMs;
    return !NARROWS.hitIf((inFlight + 1) * this.#msPerRequest > targetMs);
  }

  /** `inFlight` counts the requests when this one was sent, itself included. */
  onOverload(tookMs: number, inFlight: number, now: number): void {
    this.#msPerRequest = Math.max(this.#msPerRequest, tookMs / inFlight);
    this.#overloadedAt = now;
  }

  onBusy(at: number): void {
    if (this.#msPerRequest === 0) return;
    this.#overloadedAt = Math.max(this.#overloadedAt, at);
    this.#doublingTimeouts = DOUBLING_TIMEOUTS.reported;
  }

  /** The estimate moves about half way in a round trip. Other clients react at the same time, so more would oscillate. */
  onReply(tookMs: number, inFlight: number, answered: number): void {
    if (this.#msPerRequest === 0) return;
    this.#msPerRequest += ((tookMs / inFlight - this.#msPerRequest) * answered) / (2 * inFlight);
  }

  reset(): void {
    this.#msPerRequest = 0;
    this.#doublingTimeouts = DOUBLING_TIMEOUTS.unreported;
  }
}

/**
 * # The sizes of merged requests
 *
 * `callMerging.ts` merges a *group* of calls into one request. If that writes, it is alone in flight, so the link idles
 * for a round trip after each. To fill a link with a high latency, a request must therefore be long. But with a low
 * bandwidth, its calls would all wait for the last byte, and time out together. So the size limits of requests and
 * replies begin low, and then follow the measured rate of their direction. The service *cuts* a reply at its limit, and
 * the remaining calls are sent again.
 *
 * Requests that only read overlap instead. They stay short, and the recent replies show how many calls that is.
 */
import { Limit } from '../../framework/probes.ts';

/** The size of requests and replies until a longer one is known to be quick. A single call may exceed every size. */
export const MIN_GROUP_BYTES = new Limit(512 * 1024, {
  name: 'mergedBytes',
  scope: 'storeServer',
  small: [30, 100],
  goal: 'a call is too long to be merged',
});

/** The sizes grow to at most this multiple of that. */
const GROWTH_FACTOR = 64;

/** The transfer of a request should take this many round trips, and at most this time. */
const TARGET_ROUND_TRIPS = 8;
const MAX_TARGET_MS = 1000;

/** Round trips vary, so a transfer is assumed to have taken at least this share of the time until its reply. */
const MIN_TRANSFER_SHARE = 1 / 8;

/** An exchange below this share of `MIN_GROUP_BYTES` is so short that its duration counts as the round-trip time. */
const SHORT_SHARE = 1 / 32;
/** A request or reply below this share is too short to measure the rate of its direction. */
const UNMEASURED_SHARE = 1 / 4;

/** The weight that earlier replies keep in the mean at each new one. */
const DECAY = 0.75;

/** A reply may exceed its expected size by this factor, and by this many of the longest value, before it is cut. */
const SLACK_FACTOR = 2;
const SLACK_VALUES = 8;

/** A request and its reply. */
export interface GroupSample {
  /** The total size of the calls that were answered. */
  readonly requestBytes: number;
  readonly replies: readonly Uint8Array[];
  /** True if the service has left calls out. */
  readonly isCut: boolean;
  /** `undefined` if the request was resent, or sent behind others. */
  readonly tookMs: number | undefined;
}

export class GroupSizes {
  #requestBytes = MIN_GROUP_BYTES.value;
  #replyBytes = MIN_GROUP_BYTES.value;
  #roundTripMs: number | undefined;
  /** Decaying sums over the recent replies. */
  #recentBytes = 0;
  #recentCalls = 0;
  #longestReply = 0;

  /** Call when the link may have become slower. */
  restartRates(): void {
    this.#requestBytes = MIN_GROUP_BYTES.value;
    this.#replyBytes = MIN_GROUP_BYTES.value;
  }

  /** Call when the lengths of values may have changed, too. */
  restart(): void {
    this.restartRates();
    this.#recentBytes = 0;
    this.#recentCalls = 0;
    this.#longestReply = 0;
  }

  /** Call when the next replies may come from another server. */
  forgetRoundTrip(): void {
    this.#roundTripMs = undefined;
  }

  maxRequestBytes(overlaps: boolean): number {
    return overlaps ? MIN_GROUP_BYTES.value : this.#requestBytes;
  }

  /** Cutting the reply to overlapping reads is expensive: all later ones are repeated. */
  maxReplyBytes(overlaps: boolean): number {
    const bytes = overlaps
      ? SLACK_FACTOR * MIN_GROUP_BYTES.value + SLACK_VALUES * this.#longestReply
      : SLACK_FACTOR * this.#replyBytes;
    return Math.ceil(Math.min(bytes, this.largestReplyBytes));
  }

  get largestReplyBytes(): number {
    return GROWTH_FACTOR * MIN_GROUP_BYTES.value;
  }

  /** The number of overlapping reads whose replies are expected to have the minimum size. */
  get readsPerGroup(): number {
    if (this.#recentBytes === 0) return Number.POSITIVE_INFINITY;
    return Math.ceil((MIN_GROUP_BYTES.value * this.#recentCalls) / this.#recentBytes);
  }

  observe({ requestBytes, replies, isCut, tookMs }: GroupSample): void {
    let replyBytes = 0;
    for (const { length } of replies) {
      replyBytes += length;
      this.#longestReply = Math.max(this.#longestReply, length);
    }
    if (isCut) {
      // Even if its replies were short, the next group must have fewer calls.
      this.#recentBytes = Math.max(replyBytes, SLACK_FACTOR * MIN_GROUP_BYTES.value);
      this.#recentCalls = replies.length;
    } else {
      this.#recentBytes = DECAY * this.#recentBytes + replyBytes;
      this.#recentCalls = DECAY * this.#recentCalls + replies.length;
    }
    if (tookMs === undefined) return;
    const isShort = !isCut && requestBytes + replyBytes < SHORT_SHARE * MIN_GROUP_BYTES.value;
    this.#roundTripMs = isShort ? tookMs : Math.min(this.#roundTripMs ?? tookMs / 2, tookMs);
    const factor = growthFactor(tookMs, this.#roundTripMs);
    if (isCut || isMeasured(requestBytes)) this.#requestBytes = clamp(factor * requestBytes);
    if (isMeasured(replyBytes)) this.#replyBytes = clamp(factor * replyBytes);
  }
}

/** How many times as many bytes would have been transferred in the target time. */
function growthFactor(tookMs: number, roundTripMs: number): number {
  const targetMs = Math.min(TARGET_ROUND_TRIPS * roundTripMs, MAX_TARGET_MS);
  const transferMs = Math.max(tookMs - roundTripMs, MIN_TRANSFER_SHARE * tookMs);
  return transferMs === 0 ? 1 : targetMs / transferMs;
}

const isMeasured = (bytes: number): boolean => bytes >= UNMEASURED_SHARE * MIN_GROUP_BYTES.value;

const clamp = (bytes: number): number =>
  Math.min(Math.max(bytes, MIN_GROUP_BYTES.value), GROWTH_FACTOR * MIN_GROUP_BYTES.value);

/**
 * # The send window of a connection
 *
 * Kernels and routers buffer megabytes, which take seconds on a slow link. Every later frame waits behind them. So a
 * server limits the bytes that it has written and the peer has not read. After each quarter of the window it sends a
 * ping. The peer's pong acknowledges all bytes before that ping, and measures the round-trip time.
 *
 * The window is what the link carries in one round trip plus a short queueing delay, as in TCP Vegas. No rate is assumed.
 */
import { Fifo } from '../../framework/fifo.ts';
import { Limit } from '../../framework/probes.ts';

/** The initial and smallest window. */
const MIN_WINDOW_BYTES = new Limit(32 * 1024, {
  name: 'windowBytes',
  scope: 'server',
  small: [400, 2_000],
  goal: 'the send window of a connection is full',
});
const MAX_WINDOW_BYTES = 16 * 1024 * 1024;

const PINGS_PER_WINDOW = 4;

/** The queueing delay to aim for, unless half the round-trip time is longer. */
const TARGET_DELAY_MS = 50;

/**
 * On a long link, the window grows by this factor in each round trip, while the queueing delay stays below this share of
 * the round trip. Each round trip is costly there, and a queue shows well before the link is full, as in TCP's HyStart.
 */
const FAST_START = { factor: 4, maxDelayShare: 1 / 4 };

/** A link is long from this round-trip time on. */
const LONG_LINK_MS = 40;

/** If the window has hardly been used for this long, the measurements are stale and it starts again. */
const IDLE_MS = 1000;

/** If the window is at its minimum, a round-trip time of this age is measured again: the route may have changed. */
const REMEASURE_MS = 10_000;

interface Ping {
  /** The total bytes written before the ping. `inFlight` of them were unacknowledged when it was sent. */
  readonly written: number;
  readonly inFlight: number;
  readonly sentAt: number;
}

export class SendWindow {
  #size = MIN_WINDOW_BYTES.value;
  /** True until a full window has first exceeded the targeted delay. */
  #isStarting = true;
  /** Since when all round trips have exceeded the targeted delay. */
  #lateSince: number | undefined;
  #written = 0;
  #acknowledged = 0;
  /** The bytes written before the latest ping. */
  #pinged = 0;
  /** Bytes written after the last ping and before an idle window was reset. They do not count against the window. */
  #staleBytes = 0;
  readonly #pings = new Fifo<Ping>();
  #minRoundTripMs = Number.POSITIVE_INFINITY;
  #measuredAt = Number.NEGATIVE_INFINITY;
  /** From this time on, the next round trip replaces `#minRoundTripMs` even if it is longer. */
  #remeasureAt = Number.NEGATIVE_INFINITY;
  #usedAt = Number.NEGATIVE_INFINITY;

  get size(): number {
    return this.#size;
  }

  /** Total bytes written. */
  get written(): number {
    return this.#written;
  }

  /** Total bytes that the peer is known to have read. */
  get acknowledged(): number {
    return this.#acknowledged;
  }

  /** How many more bytes may be written. Negative if the last frame exceeded the window. */
  get free(): number {
    return this.#size - (this.#written - this.#acknowledged - this.#staleBytes);
  }

  get isFull(): boolean {
    return MIN_WINDOW_BYTES.hitIf(this.free <= 0);
  }

  /** The bytes between two pings. */
  get pingInterval(): number {
    return Math.ceil(this.#size / PINGS_PER_WINDOW);
  }

  /** The bytes written since the latest ping. */
  get unpinged(): number {
    return this.#written - this.#pinged;
  }

  onWritten(bytes: number): void {
    this.#written += bytes;
  }

  /** Resets an idle window to its minimum. Call it before reading the size. */
  restartIfIdle(now: number): void {
    if (now - this.#usedAt <= IDLE_MS) return;
    if (this.#size > MIN_WINDOW_BYTES.value) this.#staleBytes = this.unpinged;
    this.#size = MIN_WINDOW_BYTES.value;
    this.#isStarting = true;
  }

  /** Records a ping, and returns its value. */
  onPing(now: number): number {
    const written = this.#written;
    if (this.unpinged > 0) {
      this.#pings.push({ written, inFlight: written - this.#acknowledged, sentAt: now });
    }
    this.#pinged = written;
    return written;
  }

  /** Returns true if the pong acknowledges more bytes. */
  onPong(value: number, now: number): boolean {
    let ping: Ping | undefined;
    while ((this.#pings.first?.written ?? Infinity) <= value) ping = this.#pings.shift();
    if (ping === undefined) return false;
    this.#acknowledged = ping.written;
    this.#staleBytes = 0;
    if (ping.inFlight >= this.pingInterval) this.#usedAt = now;
    this.#measure(ping, now);
    this.#adapt(ping, now);
    return true;
  }

  /** Updates the shortest round-trip time. It must not rise with the queue that a full window causes. */
  #measure({ inFlight, sentAt }: Ping, now: number): void {
    const roundTripMs = now - sentAt;
    const isLoaded = 2 * inFlight >= this.#size;
    if (roundTripMs < this.#minRoundTripMs || now >= this.#remeasureAt) {
      this.#minRoundTripMs = roundTripMs;
      this.#remeasureAt = now + IDLE_MS;
      this.#measuredAt = now;
    }
    const isStarved =
      this.#size === MIN_WINDOW_BYTES.value && now - this.#measuredAt > REMEASURE_MS;
    if (isLoaded && !isStarved) this.#remeasureAt = now + IDLE_MS;
  }

  #isFarFromFull(roundTripMs: number): boolean {
    const minMs = this.#minRoundTripMs;
    const isLong = minMs >= LONG_LINK_MS;
    return this.#isStarting && isLong && roundTripMs - minMs < FAST_START.maxDelayShare * minMs;
  }

  /** Resizes the window. It may shrink if the ping's round trip exceeded the target, and otherwise may grow. */
  #adapt({ inFlight, sentAt }: Ping, now: number): void {
    const roundTripMs = now - sentAt;
    const { value: minBytes } = MIN_WINDOW_BYTES;
    const targetMs = this.#minRoundTripMs + Math.max(TARGET_DELAY_MS, this.#minRoundTripMs / 2);
    const isLate = roundTripMs > targetMs;
    this.#lateSince = isLate ? (this.#lateSince ?? now) : undefined;
    // A pause of either process delays all pings in flight, but only a queue also delays later ones. A long link would
    // take seconds to reopen its window, so that shrinks only when a later ping is late too.
    const mayBePause = this.#lateSince !== undefined && sentAt < this.#lateSince;
    if (this.#minRoundTripMs >= LONG_LINK_MS && mayBePause) return;
    const isLoaded = 2 * inFlight >= this.#size;
    if (isLate && isLoaded) this.#isStarting = false;
    // What the link carries in `targetMs`. The constant term makes connections on one link converge to equal shares.
    const targetBytes = (inFlight * targetMs) / roundTripMs + minBytes / PINGS_PER_WINDOW;
    const grown = this.#isFarFromFull(roundTripMs)
      ? FAST_START.factor * inFlight
      : Math.min(targetBytes, 2 * inFlight);
    const size = isLate ? Math.min(this.#size, targetBytes) : Math.max(this.#size, grown);
    this.#size = Math.floor(Math.min(Math.max(size, minBytes), MAX_WINDOW_BYTES));
  }
}

/**
 * # A client's signals on one connection
 *
 * Signals are control frames (`impl/network/wire/signals.ts`). `serverLink.ts` reports its traffic here. This class sends
 * pings, whose pongs show that the connection works and how many bytes the server has read.
 */
import type { Timers } from '../framework/timers.ts';
import { ConnectionWatch } from '../network/flow/connectionWatch.ts';
import { largeBytes } from '../network/transportLimits.ts';
import { decodeSignal, encodeSignal } from '../network/wire/signals.ts';

export interface SignalledConnection {
  write(frame: Uint8Array): void;
  /** True if a reply is outstanding. */
  isWaiting(): boolean;
  /** Called repeatedly while the server does not respond. */
  onSilent(): void;
}

export class SignalExchange {
  /** When the server last reported that requests wait for data in transit. */
  busyAt = Number.NEGATIVE_INFINITY;
  readonly #timers: Timers;
  readonly #watch: ConnectionWatch;
  /** Total bytes of messages: sent, followed by a ping, and read by the server. */
  #sent = 0;
  #pinged = 0;
  #acknowledged = 0;

  constructor(timers: Timers, { write, isWaiting, onSilent }: SignalledConnection) {
    this.#timers = timers;
    this.#watch = new ConnectionWatch(timers, {
      isWaiting,
      onSilent,
      needsPing: () => isMuch(this.#sent - this.#pinged),
      ping: () => {
        this.#pinged = this.#sent;
        write(encodeSignal('ping', this.#sent));
      },
    });
  }

  /** True if the connection works and has much unread data, so that resending would not help. */
  get holdsData(): boolean {
    return isMuch(this.#sent - this.#acknowledged) && !this.#watch.isSilent;
  }

  onSent(bytes: number): void {
    this.#sent += bytes;
    this.#watch.onSent();
  }

  /** Call when any bytes arrive. Returns true if the server was silent until now. */
  onReceived(): boolean {
    const wasSilent = this.#watch.isSilent;
    this.#watch.onReceived();
    return wasSilent;
  }

  onSignal(frame: Uint8Array): void {
    const { kind, value = 0 } = decodeSignal(frame) ?? {};
    if (kind === 'busy') this.busyAt = this.#timers.now();
    if (kind === 'pong' && value <= this.#pinged) {
      this.#acknowledged = Math.max(this.#acknowledged, value);
    }
  }

  stop(): void {
    this.#watch.stop();
  }
}

/** Below this size, resending the data is cheaper than a ping to find out whether it has arrived. */
const isMuch = (bytes: number): boolean => bytes >= largeBytes();

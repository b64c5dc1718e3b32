/**
 * # Dialling a server
 *
 * Dials once at a time, with overlapping attempts if one hangs. While the server is unresponsive, attempts back off exponentially up to a
 * second, so a dead server costs almost nothing. The original has no back-off.
 */

import type { ServerIdentity } from '../../identity/identity.ts';
import type { TransportLimits } from '../transportLimits.ts';
import type { Attempt, Handshake } from './handshake.ts';
import type { HelloExchange } from './helloExchange.ts';
import type { HandshakeFailure, HandshakeListener, IdentifiedSocket } from './pendingConnection.ts';

/** The peer on whose behalf a dialler connects. */
export interface DiallerOwner {
  /** Set if the server is rejected, with the reason. It is then dialled less often. */
  readonly rejection: string | undefined;
  /** Checked before a delayed attempt. */
  readonly wantsConnection: boolean;
  opened(connection: IdentifiedSocket): void;
  /** An attempt failed. `isRepeat` is true unless it was the first since the server last sent data. */
  dialFailed(failure: HandshakeFailure, isRepeat: boolean): void;
}

/** Shared by all diallers of a transport. */
interface DiallerContext {
  readonly handshake: Handshake;
  readonly limits: TransportLimits;
  readonly helloExchange: Pick<HelloExchange, 'initiates'> | undefined;
}

export class Dialler implements HandshakeListener {
  readonly survivesBrokenHandshakes: boolean;
  readonly #server: ServerIdentity;
  readonly #handshake: Handshake;
  readonly #limits: TransportLimits;
  readonly #owner: DiallerOwner;
  #opening: Attempt | undefined;
  #retryTimer: NodeJS.Timeout | undefined;
  #lastAttemptAt = Number.NEGATIVE_INFINITY;
  /** Attempts since the server last sent data. */
  #attempts = 0;
  #stopped = false;

  constructor(
    server: ServerIdentity,
    { handshake, limits, helloExchange }: DiallerContext,
    owner: DiallerOwner,
  ) {
    // A server sends its hello first only if the service has none of the original's servers.
    this.survivesBrokenHandshakes = helloExchange?.initiates === true;
    this.#server = server;
    this.#handshake = handshake;
    this.#limits = limits;
    this.#owner = owner;
  }

  /** Connects to the server once the back-off has elapsed. */
  dial(): void {
    if (this.#stopped || this.#opening !== undefined || this.#retryTimer !== undefined) return;
    const delayMs = this.#lastAttemptAt + this.#backoffMs() - performance.now();
    if (delayMs <= 0) {
      this.#dialNow();
      return;
    }
    this.#retryTimer = setTimeout(() => {
      this.#retryTimer = undefined;
      if (this.#owner.wantsConnection) this.#dialNow();
    }, delayMs);
  }

  /** Call when data arrives from the server. */
  resetBackoff(): void {
    this.#attempts = 0;
  }

  stop(): void {
    this.#stopped = true;
    clearTimeout(this.#retryTimer);
    this.#opening?.fail('brokenHandshake', 'the connection is no longer needed');
  }

  opened(connection: IdentifiedSocket): void {
    this.#opening = undefined;
    this.#owner.opened(connection);
  }

  failed(failure: HandshakeFailure): void {
    this.#opening = undefined;
    if (!this.#stopped) this.#owner.dialFailed(failure, this.#attempts > 1);
  }

  /** Returns the delay between the last attempt and the next. */
  #backoffMs(): number {
    const { redialMs, redialRefusedMs } = this.#limits;
    const [minMs, maxMs] = redialMs;
    if (this.#owner.rejection !== undefined) return redialRefusedMs;
    return this.#attempts === 0 ? 0 : Math.min(minMs * 2 ** (this.#attempts - 1), maxMs);
  }

  #dialNow(): void {
    this.#lastAttemptAt = performance.now();
    this.#attempts++;
    this.#opening = this.#handshake.dial(this.#server, this);
  }
}

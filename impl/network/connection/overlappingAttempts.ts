/**
 * # Overlapping connection attempts
 *
 * An attempt hangs until its timeout if the name leads to a former address, or if the network drops its packets. So
 * further attempts start meanwhile, and resolve the name again. The first one to open wins. If none does, the outcome
 * is that of the first attempt.
 *
 * The original's servers reply only on a peer's newest connection. So once an attempt has a TCP connection, another
 * starts only if the server is known not to be the original's (`survivesBrokenHandshakes`).
 */
import type { Attempt, Handshake } from './handshake.ts';
import type { HandshakeListener } from './pendingConnection.ts';

/** The delay before the next attempt, if none has a TCP connection. */
const UNCONNECTED_MS = 1000;

/** The delay if one has. The server may then be busy, and each handshake adds to its load. */
const CONNECTED_MS = 3000;

export function withOverlappingAttempts(handshake: Handshake): Handshake {
  return {
    accept: (socket, listener) => handshake.accept(socket, listener),
    dial: (server, listener) =>
      new OverlappingAttempts((attempt) => handshake.dial(server, attempt), listener),
  };
}

class OverlappingAttempts implements Attempt {
  readonly #dial: (listener: HandshakeListener) => Attempt;
  readonly #listener: HandshakeListener;
  readonly #attempts: Attempt[] = [];
  #timer: NodeJS.Timeout | undefined;
  #isSettled = false;

  constructor(dial: (listener: HandshakeListener) => Attempt, listener: HandshakeListener) {
    this.#dial = dial;
    this.#listener = listener;
    this.#start();
  }

  get isConnected(): boolean {
    return this.#attempts.some(({ isConnected }) => isConnected);
  }

  fail(...reason: Parameters<Attempt['fail']>): void {
    this.#attempts[0]?.fail(...reason);
  }

  #start(): void {
    const listener = this.#listener;
    const isFirst = this.#attempts.length === 0;
    const attempt = this.#dial({
      hearsStrangers: listener.hearsStrangers === true,
      get survivesBrokenHandshakes() {
        return listener.survivesBrokenHandshakes === true;
      },
      opened: (connection) => {
        if (this.#settle()) listener.opened(connection);
      },
      failed: (failure) => {
        if (isFirst && this.#settle()) listener.failed(failure);
      },
    });
    this.#attempts.push(attempt);
    this.#wait(UNCONNECTED_MS, () => {
      if (!this.isConnected) this.#start();
      else if (listener.survivesBrokenHandshakes) {
        this.#wait(CONNECTED_MS - UNCONNECTED_MS, () => this.#start());
      }
    });
  }

  #wait(ms: number, then: () => void): void {
    if (!this.#isSettled) this.#timer = setTimeout(then, ms).unref();
  }

  /** Abandons the attempts that are still pending. Returns false if the outcome was known before. */
  #settle(): boolean {
    if (this.#isSettled) return false;
    this.#isSettled = true;
    clearTimeout(this.#timer);
    for (const attempt of this.#attempts) attempt.fail('brokenHandshake', 'it is no longer needed');
    return true;
  }
}

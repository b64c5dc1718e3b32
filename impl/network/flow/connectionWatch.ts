/**
 * # Detecting a dead connection
 *
 * A firewall or NAT may forget one connection while new ones work. TCP then retransmits for a quarter of an hour. So
 * clients and servers ping a server that has not responded to their messages, and dial it again if it stays silent. A
 * server that is not reading sends pongs by itself; see `../peers/progressReports.ts`.
 *
 * The watch counts checks instead of time, so a pause of this process is not mistaken for silence. It has no timer while
 * nothing is expected.
 */
import { Probe } from '../../framework/probes.ts';
import type { Timers } from '../../framework/timers.ts';

const SILENT = new Probe('server', 'a silent connection is dialled again');

const CHECK_MS = 500;
/** A ping is sent after this many checks without data in one of the directions. */
const CHECKS_BEFORE_PING = 2;
/** The connection is silent after this many checks without incoming data. */
const CHECKS_BEFORE_SILENT = 5;
/** It counts as dead after this many. */
const CHECKS_BEFORE_DEAD = 9;

/** While it waits for a reply, a peer sends something at least this often, even over a slow link. */
export const PING_TIMEOUT_MS = 2 * (CHECKS_BEFORE_PING + 2) * CHECK_MS;

export interface WatchedConnection {
  /** True if a reply is outstanding, although the server has responded since the request. */
  isWaiting(): boolean;
  /** True if enough was written that the sender should learn whether it has arrived. */
  needsPing?(): boolean;
  /** False while this side has paused reading. */
  isReading?(): boolean;
  ping(): void;
  /** Called at each check while the connection is silent. */
  onSilent(): void;
}

export class ConnectionWatch {
  readonly #timers: Timers;
  readonly #connection: WatchedConnection;
  #cancel: (() => void) | undefined;
  /** True if something was sent since data last arrived. */
  #isUnanswered = false;
  #checksSinceReceived = 0;
  #checksSinceSent = 0;
  #isStopped = false;

  constructor(timers: Timers, connection: WatchedConnection) {
    this.#timers = timers;
    this.#connection = connection;
  }

  get isSilent(): boolean {
    return this.#checksSinceReceived > CHECKS_BEFORE_SILENT;
  }

  get isDead(): boolean {
    return this.#checksSinceReceived > CHECKS_BEFORE_DEAD;
  }

  onSent(): void {
    this.#isUnanswered = true;
    this.#checksSinceSent = 0;
    if (this.#cancel === undefined && !this.#isStopped) this.#schedule();
  }

  onReceived(): void {
    this.#isUnanswered = false;
    this.#checksSinceReceived = 0;
  }

  stop(): void {
    this.#isStopped = true;
    this.#cancel?.();
  }

  #schedule(): void {
    this.#cancel = this.#timers.after(CHECK_MS, () => this.#check());
  }

  #check(): void {
    const connection = this.#connection;
    this.#cancel = undefined;
    if (!this.#isUnanswered && !connection.isWaiting()) return;
    this.#schedule();
    if (connection.isReading?.() === false) return;
    const quietChecks = Math.max(++this.#checksSinceReceived, ++this.#checksSinceSent);
    if (SILENT.hitIf(this.isSilent)) connection.onSilent();
    else if (quietChecks >= CHECKS_BEFORE_PING || connection.needsPing?.()) {
      connection.ping();
      this.onSent();
    }
  }
}

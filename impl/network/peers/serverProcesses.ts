/**
 * # The processes that claim to be one server
 *
 * A hello identifies its process. When a second process connects with a server's key, either the server has restarted
 * and the old connections are dead, or the machine was cloned. Until that is known, the new connection is *muted*: it
 * carries no messages. The first process is sent challenges. If it keeps responding, the second one is a clone.
 *
 * A hello also lists the ids of the server's latest starts; see `impl/storage/peerStarts.ts`. If the last one that this
 * server saw is missing, the process may have outdated data. That is certain if it lists a new start instead
 * (`forked`). Otherwise (`earlier`) the hello may be a delayed one of a dead process, so that process is challenged
 * itself.
 */
import type { HistoryOrder } from '../../storage/peerStarts.ts';
import type { PeerConnection } from '../connection/connection.ts';
import type { Hello } from '../wire/hello.ts';

const CHALLENGE_INTERVAL_MS = 250;

/** A process that has lost its data folder to a successor stops within this time; see `impl/storage/lease.ts`. */
const OVERLAP_MS = 3000;

/** A process is gone when a challenge is unanswered for this long, and nothing has arrived for `silenceMs`. */
const RESPONSE_TIMEOUT_MS = 2000;

/** A live server would have answered the failure detector's probes within this many times `silenceMs`. */
const MAX_SILENCES = 2;

/** Why a process is refused. Both follow the server's name. */
const REVERTED = 'lacks a later start that was seen before, so it was reverted or is an older copy';
const CLONED = 'was started a second time, with a copy of its key, while the first process runs';

interface ProcessOwner {
  /** Tells the process on this connection that it is outdated, and closes the connection. */
  refuseProcess(connection: PeerConnection, reason: string): void;
}

/** A process's claim to be the server. Its *rivals* are the unmuted connections of other processes with that key. */
interface Claim {
  readonly hello: Hello;
  /** When the hello first arrived. */
  readonly since: number;
  /** True if its latest start precedes the last one that this server saw. */
  readonly isEarlier: boolean;
}

export class ServerProcesses {
  readonly #owner: ProcessOwner;
  readonly #silenceMs: number;
  /** The latest hello on each connection, if it identifies its process. */
  readonly #claims = new Map<PeerConnection, Claim>();
  #timer: NodeJS.Timeout | undefined;

  constructor(owner: ProcessOwner, silenceMs: number) {
    this.#owner = owner;
    this.#silenceMs = silenceMs;
  }

  get hellos(): readonly (readonly [PeerConnection, Hello])[] {
    return [...this.#claims].map(([connection, { hello }]) => [connection, hello]);
  }

  /** True if the process on this connection has not yet reported which data it has. */
  isOpening(connection: PeerConnection): boolean {
    return this.#claims.get(connection)?.hello.isOpening === true;
  }

  /** Returns true if the connection may carry messages. Otherwise it is muted, refused or closed. */
  admit(connection: PeerConnection, hello: Hello, order: HistoryOrder): boolean {
    if (hello.process === undefined) return true;
    const previous = this.#claims.get(connection);
    const isRepeat = previous !== undefined && previous.hello.isOpening === hello.isOpening;
    const since = isRepeat ? previous.since : performance.now();
    const claim = { hello, since, isEarlier: order === 'earlier' };
    this.#claims.set(connection, claim);
    if (order === 'forked') {
      this.#refuse(connection, REVERTED);
      return false;
    }
    if (!claim.isEarlier) this.#dropRivals(claim);
    const isDisputed = this.#challengedFor(connection, claim).length > 0;
    if (!isDisputed && !connection.isMuted) return true;
    connection.isMuted = true;
    this.#review();
    return false;
  }

  closed(connection: PeerConnection): void {
    if (this.#claims.delete(connection) && this.#timer !== undefined) this.#review();
  }

  /** Closes rivals that have long been silent, or that have not opened the data folder while this process has. */
  #dropRivals(claim: Claim): void {
    for (const rival of this.#rivalsOf(claim)) {
      const isOutranked = this.isOpening(rival) && claim.hello.isOpening !== true;
      if (isOutranked || rival.flow.quietMs >= MAX_SILENCES * this.#silenceMs) this.#drop(rival);
    }
  }

  #rivalsOf({ hello }: Claim): readonly PeerConnection[] {
    return this.hellos
      .filter(([other, { process }]) => process !== hello.process && other.isOpen && !other.isMuted)
      .map(([other]) => other);
  }

  /** Returns the connections to challenge. If one of them keeps responding, the claiming process is refused. */
  #challengedFor(connection: PeerConnection, claim: Claim): readonly PeerConnection[] {
    return claim.isEarlier ? [connection] : this.#rivalsOf(claim);
  }

  /** Decides on each muted connection, or sends another challenge. */
  #review(): void {
    clearTimeout(this.#timer);
    this.#timer = undefined;
    for (const [connection, claim] of this.#claims) {
      if (connection.isMuted) this.#reviewClaim(connection, claim);
    }
    if (!this.hellos.some(([{ isMuted }]) => isMuted)) return;
    // If the event loop was blocked, read pending responses first.
    const review = (): void => void setImmediate(() => this.#review());
    this.#timer = setTimeout(review, CHALLENGE_INTERVAL_MS).unref();
  }

  #reviewClaim(connection: PeerConnection, claim: Claim): void {
    const challenged = this.#challengedFor(connection, claim);
    const aliveAt = Math.max(claim.since, ...challenged.map(({ flow }) => flow.aliveAt));
    if (aliveAt >= claim.since + OVERLAP_MS && claim.hello.isOpening !== true) {
      this.#refuse(connection, claim.isEarlier ? REVERTED : CLONED);
      return;
    }
    const isOverdue = performance.now() - aliveAt >= RESPONSE_TIMEOUT_MS;
    const isGone = ({ flow }: PeerConnection) => isOverdue && flow.quietMs >= this.#silenceMs;
    // A muted connection has lost messages, so its process is admitted on the next one.
    if (challenged.every(isGone)) for (const each of [...challenged, connection]) this.#drop(each);
    else for (const { flow } of challenged) flow.challenge();
  }

  #refuse(connection: PeerConnection, reason: string): void {
    connection.isMuted = true;
    this.#claims.delete(connection);
    this.#owner.refuseProcess(connection, reason);
  }

  #drop(connection: PeerConnection): void {
    connection.isMuted = true;
    this.#claims.delete(connection);
    connection.destroy();
  }
}

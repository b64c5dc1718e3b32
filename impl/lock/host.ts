/**
 * # The lock host implementation
 *
 * The hosts form a ring, and pass the lock around it. Each transfer raises the *epoch* by one. The holder *grants* the
 * lock by sending its successor an *offer*, a `transfer` message, which the successor answers with `locked`.
 *
 * The host takes one action when a packet is queued or its deadline has passed. At a deadline, the holder grants the
 * lock, and a host with an unanswered offer repeats it.
 *
 * A host with storage logs `held` and `epoch` before they change, and recovers them after a restart. It must not be
 * `compatible`: it cannot know whether its last offer arrived, so it has to repeat it.
 *
 * Follows Impl/Lock/NodeImpl.i.dfy of IronFleet; departs from it in that offers are repeated (unless `compatible`), the
 * lock may be held for a while, and a host does not spin and may be durable.
 */
import type { EndPoint } from '../../spec/framework/environment.ts';
import type { DurableHost, Storage } from '../framework/durable.ts';
import type { Io, WakeReason } from '../framework/io.ts';
import { marshal, parse } from './messages.ts';
import { readRecord, writeRecord } from './record.ts';

export interface LockHostOptions {
  /** The final epoch. Its holder keeps the lock for ever. */
  readonly maxEpoch: number;
  /** How long to wait for an answer before an offer is repeated, in milliseconds. */
  readonly retryPeriod: number;
  /** Grant once and forget, as the original does. */
  readonly compatible: boolean;
  /** How long to keep the lock before granting it, in milliseconds. */
  readonly hold: number;
}

export const DEFAULT_OPTIONS: LockHostOptions = {
  maxEpoch: Number.MAX_SAFE_INTEGER,
  retryPeriod: 200,
  compatible: false,
  hold: 0,
};

/** The observable state of a lock host, which traces record and checkers compare. */
export interface LockState {
  readonly held: boolean;
  readonly epoch: number;
  /** When the host last sent its offer, by its own clock. `undefined` unless it waits for an answer to one. */
  readonly offeredAt: number | undefined;
}

const STARTS_HOLDING = 'I start holding the lock';

export class LockHost implements DurableHost, LockState {
  held: boolean;
  epoch: number;
  offeredAt: number | undefined = undefined;
  readonly counters = {
    /** Packets that could not be parsed. */
    malformed: 0,
  };
  readonly status = {
    actionNames: ['accept', 'answer', 'confirm', 'grant', 'idle', 'ignore', 'offer'],
    counters: this.counters,
  };
  /** The local time at which this host first saw that it holds the lock. */
  #heldSince: number | undefined = undefined;
  readonly #ring: ReadonlySet<EndPoint>;
  readonly #successor: EndPoint;
  readonly #options: LockHostOptions;
  readonly #announce: (line: string) => void;
  readonly #storage: Storage | undefined;
  /** False until a recovered host has announced that it holds the lock. */
  #isAnnounced: boolean;

  /** `announce` receives the status lines that the original prints. */
  constructor(
    me: EndPoint,
    ring: readonly EndPoint[],
    options: LockHostOptions,
    announce: (line: string) => void = () => {},
    storage?: Storage,
  ) {
    const position = ring.indexOf(me);
    this.held = position === 0;
    this.epoch = position === 0 ? 1 : 0;
    this.#ring = new Set(ring);
    this.#successor = ring[(position + 1) % ring.length] ?? me;
    this.#options = options;
    this.#announce = announce;
    this.#storage = storage;
    // A durable host knows whether it holds the lock only after recovery.
    this.#isAnnounced = storage === undefined;
    if (this.held && this.#isAnnounced) announce(STARTS_HOLDING);
  }

  step(io: Io, wake: WakeReason): string {
    if (wake === 'packet') return this.#receive(io);
    if (this.held) return this.#grant(io);
    if (this.offeredAt !== undefined) return this.#offer(io, this.offeredAt);
    return 'idle';
  }

  nextDeadline(): number {
    if (this.held) {
      if (this.epoch >= this.#options.maxEpoch) return Number.POSITIVE_INFINITY;
      if (this.#heldSince === undefined) return Number.NEGATIVE_INFINITY;
      return this.#heldSince + this.#options.hold;
    }
    if (this.offeredAt === undefined) return Number.POSITIVE_INFINITY;
    return this.offeredAt + this.#options.retryPeriod;
  }

  snapshot(): LockState {
    return { held: this.held, epoch: this.epoch, offeredAt: this.offeredAt };
  }

  /** Packets are never logged. The host writes its own records in `#persist`. */
  recordOf(): undefined {}

  restore(chunks: Iterable<Uint8Array>): void {
    for (const chunk of chunks) this.redo(chunk);
  }

  redo(record: Uint8Array): void {
    const { held, epoch } = readRecord(record);
    this.held = held;
    this.epoch = epoch;
  }

  restarted(): void {
    // A host that has granted the lock cannot know whether its offer arrived. The time 0 makes it repeat the offer.
    this.offeredAt = this.held || this.epoch === 0 ? undefined : 0;
  }

  /** Must be called before `held` or `epoch` changes. */
  #persist(held: boolean, epoch: number): void {
    const storage = this.#storage;
    if (storage === undefined) return;
    const record = writeRecord({ held, epoch });
    storage.write([record]);
    // This one record is a complete snapshot.
    if (storage.isLong) storage.save([record].values());
  }

  #grant(io: Io): string {
    if (this.epoch >= this.#options.maxEpoch) return 'idle';
    const now = io.readClock();
    this.#heldSince ??= now;
    if (!this.#isAnnounced) this.#announce(STARTS_HOLDING);
    this.#isAnnounced = true;
    if (Math.abs(now - this.#heldSince) < this.#options.hold) return 'idle';
    this.#persist(false, this.epoch);
    this.#announce(`I grant the lock ${this.epoch}`);
    this.held = false;
    this.#heldSince = undefined;
    this.offeredAt = this.#options.compatible ? undefined : now;
    io.send(this.#successor, marshal({ type: 'transfer', epoch: this.epoch + 1 }));
    return 'grant';
  }

  #offer(io: Io, offeredAt: number): string {
    const now = io.readClock();
    if (Math.abs(now - offeredAt) < this.#options.retryPeriod) return 'idle';
    this.offeredAt = now;
    io.send(this.#successor, marshal({ type: 'transfer', epoch: this.epoch + 1 }));
    return 'offer';
  }

  #receive(io: Io): string {
    const packet = io.receive();
    if (packet === undefined) return 'idle';
    const { src, bytes } = packet;
    const msg = parse(bytes);
    if (msg === undefined) this.counters.malformed++;
    if (msg === undefined) return 'ignore';
    return msg.type === 'transfer'
      ? this.#onTransfer(io, src, msg.epoch)
      : this.#onLocked(src, msg.epoch);
  }

  #onTransfer(io: Io, src: EndPoint, epoch: number): string {
    if (!this.#ring.has(src)) return 'ignore';
    if (!this.held && epoch > this.epoch) {
      this.#persist(true, epoch);
      this.held = true;
      this.epoch = epoch;
      this.offeredAt = undefined;
      this.#isAnnounced = true;
      this.#announce('I hold the lock!');
      io.send(src, marshal({ type: 'locked', epoch }));
      return 'accept';
    }
    if (epoch === this.epoch && !this.#options.compatible) {
      io.send(src, marshal({ type: 'locked', epoch }));
      return 'answer';
    }
    return 'ignore';
  }

  #onLocked(src: EndPoint, epoch: number): string {
    if (src !== this.#successor || this.offeredAt === undefined || epoch !== this.epoch + 1) {
      return 'ignore';
    }
    this.offeredAt = undefined;
    return 'confirm';
  }
}

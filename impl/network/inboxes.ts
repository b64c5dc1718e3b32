/**
 * # Inboxes
 *
 * Received frames wait for the host in one queue for each peer. The peers take turns, however many
 * connections each has, so a peer that floods delays only itself. Frames of one connection stay in
 * order; there is no order between connections, as in any network.
 *
 * The host can stop reading from a peer for a time (*hold* it). Its inboxes then fill up, and after
 * that its connections are no longer read, so TCP slows the peer down. The same happens while a long
 * message of a client goes to other servers, before the host has it.
 *
 * If all inboxes together exceed their limit, those of whole peers are emptied: of clients before
 * servers, and of the peer with the most bytes first.
 */
import type { EndPoint } from '../../spec/framework/environment.ts';
import { Fifo } from '../framework/fifo.ts';
import type { FlowControl, ReceivedPacket } from '../framework/io.ts';
import { isLong } from './longMessage.ts';
import { FRAME_OVERHEAD, type TransportCounters, type TransportLimits } from './transportLimits.ts';

/** The connection that fills an inbox. */
export interface InboxOwner {
  /** The inbox has become empty: there is room again. */
  drained(): void;
  /** All inboxes together hold too much, and those of its peer have been emptied for that. */
  overdrawn(): void;
}

/**
 * What a sender is to the receiver: no server of the service, one of its servers, or the receiver
 * itself. What a host sends itself is bounded where it is sent, and never dropped here.
 */
export type Standing = 'client' | 'server' | 'self';

/** What one connection has waiting. */
export interface Inbox {
  readonly sender: Sender;
  readonly owner: InboxOwner;
  /** What the waiting frames cost. */
  cost: number;
  /** What is held for a frame that has not come whole yet. */
  incomplete: number;
}

/**
 * How many frames of a peer a turn has at most. What a peer has sent at once is answered at once,
 * by one write instead of many: that is most of the cost where many peers have many requests under
 * way. Yet a peer that floods gets no more than any other that does.
 */
const TURN = 16;

/** A message is long if as much of it comes before its end, in bytes. Pieces of others are shorter. */
const LONG_BYTES = 128 * 1024;

/** Between two long messages of a peer that sends several there is less time, in milliseconds. */
const GAP_MS = 500;

/** Between two parts of one there is less, though both peers are busy. */
const SILENT_MS = 5000;

/** A packet that waits, and where it came in. */
interface Frame extends ReceivedPacket {
  readonly inbox: Inbox;
}

/** A peer with all its connections. */
interface Sender {
  readonly src: EndPoint;
  /** That of its newest connection: a client can become a server. */
  standing: Standing;
  readonly frames: Fifo<Frame>;
  /** The inboxes that are not closed. */
  readonly open: Set<Inbox>;
  /** What all its inboxes hold, the closed ones included. */
  held: number;
  /** Whether it is its turn, or it stands in the line of those whose turn will come. */
  inLine: boolean;
  /** For how many reasons its frames are kept from the host: then they do not count as waiting. */
  holds: number;
}

export class Inboxes implements FlowControl {
  /** Called when there is something to receive after there was nothing. */
  onWaiting: () => void = () => {};
  /**
   * Is given each long message of a client. Says whether other servers get it first; calls back when they
   * have it.
   */
  share: (packet: ReceivedPacket, onShared: () => void) => boolean = () => false;
  readonly #limits: TransportLimits;
  readonly #counters: TransportCounters;
  readonly #line = new Fifo<Sender>();
  /** Whose turn it is, and how many of its frames may come before it is the next one's. */
  #turnOf: Sender | undefined;
  #left = 0;
  /** All peers that are connected or hold something. */
  readonly #peers = new Map<EndPoint, Sender>();
  /** Whoever is held, whether connected or not: leaving and coming back does not help. */
  readonly #onHold = new Set<EndPoint>();
  /** The clients that wait for {@link admitClients}; undefined while new ones need not wait. */
  #deferred: Set<Sender> | undefined;
  #waiting = 0;
  /** What all of `#peers` hold. */
  #held = 0;
  /** Until when more of a long message of a server is expected, or another. */
  #longUntil = Number.NEGATIVE_INFINITY;

  constructor(limits: TransportLimits, counters: TransportCounters) {
    this.#limits = limits;
    this.#counters = counters;
  }

  /** How many frames wait to be received, and may be. */
  get waiting(): number {
    return this.#waiting;
  }

  /** Whether another server is sending long messages. */
  get isReceivingLong(): boolean {
    return performance.now() < this.#longUntil;
  }

  open(src: EndPoint, standing: Standing, owner: InboxOwner): Inbox {
    const sender = standing === 'self' ? newSender(src, standing, 0) : this.#peer(src, standing);
    const inbox = { sender, owner, cost: 0, incomplete: 0 };
    sender.open.add(inbox);
    return inbox;
  }

  /** The oldest frame of the peer whose turn it is. */
  receive(): ReceivedPacket | undefined {
    for (let sender = this.#whoseTurn(); sender !== undefined; sender = this.#whoseTurn()) {
      const frame = sender.holds > 0 ? undefined : sender.frames.shift();
      if (frame === undefined) {
        this.#endTurn(); // It has no more, or was held, or its frames were dropped.
        continue;
      }
      this.#left--;
      const { inbox, bytes } = frame;
      const cost = bytes.length + FRAME_OVERHEAD;
      inbox.cost -= cost;
      this.#charge(sender, -cost);
      this.#waiting--;
      if (sender.open.has(inbox)) {
        if (inbox.cost === 0) inbox.owner.drained();
      } else {
        this.#forgetIfGone(sender);
      }
      return frame;
    }
    return undefined;
  }

  #whoseTurn(): Sender | undefined {
    const current = this.#turnOf;
    if (current !== undefined) {
      if (this.#left > 0) return current;
      this.#endTurn();
    }
    this.#turnOf = this.#line.shift();
    this.#left = TURN;
    return this.#turnOf;
  }

  /** Whoever has more to say stands in line again. */
  #endTurn(): void {
    const sender = this.#turnOf;
    this.#turnOf = undefined;
    if (sender === undefined) return;
    sender.inLine = sender.holds === 0 && sender.frames.length > 0;
    if (sender.inLine) this.#line.push(sender);
  }

  isFull(inbox: Inbox): boolean {
    return inbox.cost >= this.#limits.inboxBytes;
  }

  /** Puts `frames` into the inbox, and notes what is held for the one that is not complete. */
  put(inbox: Inbox, frames: readonly Uint8Array[], incomplete: number): void {
    const { sender } = inbox;
    let cost = 0;
    for (const bytes of frames) {
      sender.frames.push({ src: sender.src, bytes, inbox });
      cost += bytes.length + FRAME_OVERHEAD;
    }
    if (sender.standing === 'server') this.#noteLong(inbox.incomplete, incomplete);
    this.#charge(sender, cost + incomplete - inbox.incomplete);
    inbox.cost += cost;
    inbox.incomplete = incomplete;
    this.#counters.framesIn += frames.length;
    const wereWaiting = this.#waiting;
    if (sender.holds === 0) this.#letIn(sender, frames.length);
    if (sender.standing === 'client') this.#shareLong(sender, frames);
    if (this.#held > this.#limits.heldBytes) this.#makeRoom();
    if (wereWaiting === 0 && this.#waiting > 0) this.onWaiting();
  }

  #noteLong(before: number, now: number): void {
    if (now >= LONG_BYTES) this.#longUntil = performance.now() + SILENT_MS;
    else if (before >= LONG_BYTES) this.#longUntil = performance.now() + GAP_MS;
  }

  /** What the receiver sends itself is never held, whoever else claims its name. */
  hold(src: EndPoint): void {
    if (this.#onHold.has(src)) return;
    this.#onHold.add(src);
    const sender = this.#peers.get(src);
    if (sender !== undefined) this.#hold(sender);
  }

  release(src: EndPoint): void {
    if (!this.#onHold.delete(src)) return;
    const sender = this.#peers.get(src);
    if (sender !== undefined) this.#release(sender);
  }

  /** Holds every client that connects from now on, directly or through a relay. */
  deferNewClients(): void {
    this.#deferred ??= new Set();
  }

  admitClients(): void {
    const deferred = this.#deferred ?? [];
    this.#deferred = undefined;
    for (const sender of deferred) this.#release(sender);
  }

  #hold(sender: Sender): void {
    if (++sender.holds === 1) this.#waiting -= sender.frames.length;
  }

  #release(sender: Sender): void {
    if (--sender.holds > 0) return;
    const wereWaiting = this.#waiting;
    this.#letIn(sender, sender.frames.length);
    if (wereWaiting === 0 && this.#waiting > 0) this.onWaiting();
  }

  #shareLong(sender: Sender, frames: readonly Uint8Array[]): void {
    for (const bytes of frames) {
      if (!isLong(bytes)) continue;
      const isShared = this.share({ src: sender.src, bytes }, () => this.#release(sender));
      if (isShared) this.#hold(sender);
    }
  }

  /** Nothing more will come into this inbox. What it holds is still received. */
  close(inbox: Inbox): void {
    this.#charge(inbox.sender, -inbox.incomplete);
    this.#noteLong(inbox.incomplete, 0);
    inbox.incomplete = 0;
    inbox.sender.open.delete(inbox);
    this.#forgetIfGone(inbox.sender);
  }

  /** Without TLS a peer may claim to be the receiver itself; it is a peer all the same. */
  #peer(src: EndPoint, standing: Standing): Sender {
    const known = this.#peers.get(src);
    if (known) {
      known.standing = standing;
      if (standing === 'server' && this.#deferred?.delete(known)) this.#release(known);
      return known;
    }
    const peer = newSender(src, standing, this.#onHold.has(src) ? 1 : 0);
    this.#peers.set(src, peer);
    if (standing === 'client' && this.#deferred?.add(peer)) this.#hold(peer);
    return peer;
  }

  /** So many frames of a peer, which are in its queue, may be received when it has its turn. */
  #letIn(sender: Sender, count: number): void {
    this.#waiting += count;
    if (count === 0 || sender.inLine) return;
    sender.inLine = true;
    this.#line.push(sender);
  }

  #charge(sender: Sender, amount: number): void {
    sender.held += amount;
    if (sender.standing !== 'self') this.#held += amount;
  }

  #forgetIfGone(sender: Sender): void {
    if (sender.open.size > 0 || sender.held > 0) return;
    this.#peers.delete(sender.src);
    this.#deferred?.delete(sender);
  }

  #makeRoom(): void {
    const holders = [...this.#peers.values()].filter(({ held }) => held > 0);
    const rank = ({ standing }: Sender) => (standing === 'client' ? 0 : 1);
    holders.sort((a, b) => rank(a) - rank(b) || b.held - a.held);
    for (const sender of holders) {
      if (this.#held <= this.#limits.heldBytes) return;
      this.#empty(sender);
    }
  }

  #empty(sender: Sender): void {
    this.#counters.droppedQueueFull += sender.frames.length;
    if (sender.holds === 0) this.#waiting -= sender.frames.length;
    sender.frames.clear();
    this.#charge(sender, -sender.held);
    for (const inbox of sender.open) {
      inbox.cost = 0;
      inbox.incomplete = 0;
      inbox.owner.overdrawn();
    }
    this.#forgetIfGone(sender);
  }
}

const newSender = (src: EndPoint, standing: Standing, holds: number): Sender => ({
  src,
  standing,
  frames: new Fifo(),
  open: new Set(),
  held: 0,
  inLine: false,
  holds,
});

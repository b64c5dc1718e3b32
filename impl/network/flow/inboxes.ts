/**
 * # Inboxes
 *
 * Connections `put` received frames into one queue per peer, and the host takes them with `receive`. An *inbox* counts
 * one connection's share of that queue. Peers are served round-robin, however many connections each has, so a peer that
 * floods delays only itself. Frames of one connection stay in order. There is no order between connections.
 *
 * The host can pause a peer (*hold* it). The peer's inboxes then fill up and its connections are no longer read, so TCP
 * slows it down. A client is also held while its long request is *shared*: sent to the other servers before the host
 * receives it (`../peers/shareAhead.ts`).
 *
 * The host is *congested* while it has more requests than it can soon send to other servers. Clients with much queued
 * data are then *throttled*: held, and released one at a time. Other clients pass them, so a short request waits behind
 * a bounded amount of bulk, however many clients write it.
 *
 * The host is *saturated* while it has more requests than it can soon execute. All clients are then *rationed*: held,
 * and afterwards served one frame per turn.
 *
 * A client is also held while its next request waits for its turn in `replyPacer.ts`, or in {@link ClientTurns}.
 *
 * If the inboxes exceed their total limit, peers are evicted and lose all queued frames: clients before servers, and
 * the largest first.
 */

import type { EndPoint } from '../../../spec/framework/environment.ts';
import { isLong } from '../../framework/allocate.ts';
import { Fifo } from '../../framework/fifo.ts';
import type { FlowControl, ReceivedPacket } from '../../framework/io.ts';
import { GAUGES, Limit, Probe } from '../../framework/probes.ts';
import {
  BULK_BYTES,
  FRAME_OVERHEAD,
  HELD_BYTES,
  INBOX_BYTES,
  perClient,
  type TransportCounters,
  type TransportLimits,
} from '../transportLimits.ts';
import type { ReplyPacer } from './replyPacer.ts';

/** The connection that fills an inbox. */
export interface InboxOwner {
  /** The inbox is empty again. */
  drained(): void;
  /** The total limit was exceeded, and this peer's queued frames were dropped. */
  overdrawn(): void;
}

/**
 * A sender's role, from the receiver's point of view. A host's messages to itself are bounded when sent, and never
 * dropped here.
 */
export type PeerRole = 'client' | 'server' | 'self';

/** Memory accounting for one connection. */
export interface Inbox {
  readonly sender: Sender;
  readonly owner: InboxOwner;
  /** Bytes of queued frames, including overhead. */
  cost: number;
  /** Bytes buffered for an incomplete frame. */
  incomplete: number;
}

/**
 * Maximum frames delivered from one peer per turn. A burst of requests is then answered in one write, and writes
 * dominate the cost when many peers have many requests in flight. Flooding peers still get equal shares.
 */
const FRAMES_PER_TURN = new Limit(16, {
  name: 'framesPerTurn',
  scope: 'server',
  small: [1, 2],
  goal: 'an inbox gets a short turn',
});

const THROTTLED = new Probe('replicaServer', 'a client with much data waits for its turn');

const RATIONED = new Probe('overload', 'a client waits because the leader has enough work');

/** Delays the messages of some clients; see `impl/main/rsl/failurePacer.ts` and `impl/store/deadlineHold.ts`. */
export interface ClientTurns {
  noteArrival?(messages: readonly Uint8Array[]): void;
  mustWait(packet: ReceivedPacket): boolean;
  enqueue(client: EndPoint, release: () => void): void;
  readonly isPacing: boolean;
}

interface QueuedFrame extends ReceivedPacket {
  readonly inbox: Inbox;
  /** True once it has been passed to the pacer. */
  isPaced: boolean;
  /** True once it has waited in {@link ClientTurns}. */
  hasWaited: boolean;
}

/** A peer with all its connections. */
interface Sender {
  readonly src: EndPoint;
  /** The role on its newest connection: a client can become a server. */
  role: PeerRole;
  readonly frames: Fifo<QueuedFrame>;
  /** The inboxes that are not closed. */
  readonly open: Set<Inbox>;
  /** Bytes buffered in all its inboxes, including closed ones. */
  bufferedBytes: number;
  /** True if it is the current sender or in the ready queue. */
  inLine: boolean;
  /**
   * Number of active holds: one each for `#onHold`, `#throttled`, `#rationed`, `#deferred`, `isSharing` and the pacer.
   * While it is positive, its frames are not delivered, and do not count as waiting.
   */
  holds: number;
  /** True while one of its messages is being sent ahead. */
  isSharing: boolean;
  /** True if its next frame is delivered regardless of congestion: it has been throttled, or was sent ahead. */
  isAdmitted: boolean;
}

export class Inboxes implements FlowControl {
  /** Called when `waiting` rises above zero. */
  onWaiting: () => void = () => {};
  /**
   * Called for each long client message. Returns true if it is being sent ahead to other servers, and then calls
   * `onShared` once they have it.
   */
  share: (packet: ReceivedPacket, onShared: () => void) => boolean = () => false;
  onLimit: ((text: string) => void) | undefined;
  /** Returns true while the host should not receive a client's next frame, which has this size. */
  isCongested: (nextBytes: number) => boolean = () => false;
  /** The clients that are held because the host is congested, in the order of their next turns. */
  readonly #throttled = new Fifo<Sender>();
  isSaturated: (() => boolean) | undefined;
  /** Called when a client is held because the host is saturated. */
  onSaturated: () => void = () => {};
  /** The clients that are held because the host is saturated, in the order of their next turns. */
  readonly #rationed: Sender[] = [];
  /** True from the release of rationed clients until the host has had a turn without being saturated. */
  #isRationing = false;
  pacer: Pick<ReplyPacer, 'excessOf' | 'enqueue'> | undefined;
  turns: ClientTurns | undefined;
  readonly #limits: TransportLimits;
  readonly #counters: TransportCounters;
  readonly #readyQueue = new Fifo<Sender>();
  #currentSender: Sender | undefined;
  #framesLeft = 0;
  /** All peers that are connected or have queued data. */
  readonly #peers = new Map<EndPoint, Sender>();
  /** Held peers, connected or not, so that reconnecting does not escape a hold. */
  readonly #onHold = new Set<EndPoint>();
  /** The clients that wait for {@link admitClients}; undefined while new ones need not wait. */
  #deferred: Set<Sender> | undefined;
  #waiting = 0;
  /** Bytes buffered for all of `#peers`. */
  #totalBytes = 0;

  constructor(limits: TransportLimits, counters: TransportCounters) {
    this.#limits = limits;
    this.#counters = counters;
    GAUGES.emit(() => ({
      'bytes in inboxes': this.#totalBytes - this.#resumableBytes(),
      'held peers': this.#onHold.size,
      'frames in inboxes': this.#waiting,
      'throttled clients': this.#throttled.length + this.#rationed.length,
    }));
  }

  /** The incomplete messages of servers. They are kept for a while, because a transfer may resume. */
  #resumableBytes(): number {
    return [...this.#peers.values()]
      .flatMap(({ role, open }) => (role === 'server' ? [...open] : []))
      .reduce((sum, { incomplete }) => sum + incomplete, 0);
  }

  /** The limit on the bytes in all inboxes. */
  get maxBytes(): number {
    return this.#limits.heldBytes;
  }

  /** Number of queued frames, excluding those of held peers. */
  get waiting(): number {
    return this.#waiting;
  }

  open(src: EndPoint, role: PeerRole, owner: InboxOwner): Inbox {
    const sender = role === 'self' ? newSender(src, role, 0) : this.#peer(src, role);
    const inbox = { sender, owner, cost: 0, incomplete: 0 };
    sender.open.add(inbox);
    return inbox;
  }

  /** The oldest frame of the peer whose turn it is. */
  receive(): ReceivedPacket | undefined {
    for (let sender = this.#nextSender(); sender !== undefined; sender = this.#nextSender()) {
      if (this.isSaturated !== undefined) this.#ration(sender);
      if (this.#mustThrottle(sender)) {
        this.#hold(sender);
        this.#throttled.push(sender);
      }
      if (sender.role === 'client' && sender.holds === 0) this.#pace(sender);
      const frame = sender.holds > 0 ? undefined : sender.frames.shift();
      if (frame === undefined) {
        this.#endTurn(); // The sender is empty, held or evicted.
        continue;
      }
      this.#framesLeft--;
      sender.isAdmitted = false;
      this.#onRemoved(sender, frame);
      return frame;
    }
    return undefined;
  }

  #onRemoved(sender: Sender, { inbox, bytes }: QueuedFrame): void {
    const cost = bytes.length + FRAME_OVERHEAD;
    inbox.cost -= cost;
    this.#charge(sender, -cost);
    if (sender.holds === 0) this.#waiting--;
    if (sender.open.has(inbox)) {
      if (inbox.cost === 0) inbox.owner.drained();
    } else {
      this.#forgetIfGone(sender);
    }
  }

  #pace(sender: Sender): void {
    const { first } = sender.frames;
    if (first === undefined || first.isPaced) return;
    if (!first.hasWaited && this.turns?.mustWait(first)) {
      first.hasWaited = true;
      this.#hold(sender);
      this.turns.enqueue(sender.src, () => this.#release(sender));
      this.onSaturated();
      return;
    }
    const replyBytes = this.pacer?.excessOf(first);
    if (replyBytes === undefined) return;
    first.isPaced = true;
    this.#hold(sender);
    this.pacer?.enqueue(sender.src, replyBytes, () => this.#release(sender));
  }

  #ration(sender: Sender): void {
    if (sender.role !== 'client' || sender.holds > 0 || sender.frames.length === 0) return;
    if (!RATIONED.hitIf(this.isSaturated?.() === true)) return;
    this.#hold(sender);
    this.#rationed.push(sender);
    this.onSaturated();
  }

  /** Releases all rationed clients, unless the host is saturated. Call it after each turn of the host. */
  admitRationed(): void {
    if ((this.#rationed.length === 0 && !this.#isRationing) || this.isSaturated?.()) return;
    this.#isRationing = this.#rationed.length > 0;
    for (const sender of this.#rationed.splice(0)) this.#release(sender);
  }

  /** True while clients wait because the host is saturated. */
  get isRationing(): boolean {
    return this.#isRationing || this.#rationed.length > 0 || this.turns?.isPacing === true;
  }

  #mustThrottle(sender: Sender): boolean {
    if (sender.bufferedBytes < BULK_BYTES.value || sender.role !== 'client') return false;
    if (sender.isAdmitted || sender.holds > 0 || sender.frames.length === 0) return false;
    const beginsTurn = this.#framesLeft === FRAMES_PER_TURN.value;
    const wouldOvertakeThrottled = beginsTurn && this.#throttled.length > 0;
    return THROTTLED.hitIf(wouldOvertakeThrottled || this.#isCongestedFor(sender));
  }

  #isCongestedFor({ frames }: Sender): boolean {
    return this.isCongested(frames.first?.bytes.length ?? 0);
  }

  /** Gives the first throttled client its turn, unless the host is congested. Call it after each turn of the host. */
  admitThrottled(): void {
    const { first } = this.#throttled;
    if (first === undefined || this.#isCongestedFor(first)) return;
    for (let sender = this.#throttled.shift(); sender; sender = this.#throttled.shift()) {
      sender.isAdmitted = sender.frames.length > 0;
      this.#release(sender);
      if (sender.isAdmitted && sender.holds === 0) return;
    }
  }

  /** True if frames of this peer are queued while it is held. */
  isDelayed(src: EndPoint): boolean {
    const sender = this.#peers.get(src);
    return sender !== undefined && sender.holds > 0 && sender.frames.length > 0;
  }

  /** Drops a peer's oldest frames as long as they satisfy a condition. */
  discardWhile(src: EndPoint, isObsolete: (bytes: Uint8Array) => boolean): void {
    const sender = this.#peers.get(src);
    if (sender === undefined) return;
    const { frames } = sender;
    for (let frame = frames.first; frame && isObsolete(frame.bytes); frame = frames.first) {
      frames.shift();
      this.#onRemoved(sender, frame);
    }
  }

  #nextSender(): Sender | undefined {
    const current = this.#currentSender;
    if (current !== undefined) {
      if (this.#framesLeft > 0) return current;
      FRAMES_PER_TURN.hit();
      this.#endTurn();
    }
    this.#currentSender = this.#readyQueue.shift();
    this.#framesLeft = this.#isRationing ? 1 : FRAMES_PER_TURN.value;
    return this.#currentSender;
  }

  /** Requeues the current sender if it has more deliverable frames. */
  #endTurn(): void {
    const sender = this.#currentSender;
    this.#currentSender = undefined;
    if (sender === undefined) return;
    sender.inLine = sender.holds === 0 && sender.frames.length > 0;
    if (sender.inLine) this.#readyQueue.push(sender);
  }

  isFull(inbox: Inbox): boolean {
    const { inboxBytes } = this.#limits;
    const maxBytes =
      inbox.sender.role === 'client' ? perClient(inboxBytes, this.#limits) : inboxBytes;
    return INBOX_BYTES.hitIf(inbox.cost >= maxBytes);
  }

  /** Queues `frames`, and records the bytes buffered for the connection's incomplete frame. */
  put(inbox: Inbox, frames: readonly Uint8Array[], incomplete: number): void {
    const { sender } = inbox;
    if (sender.role === 'client') this.turns?.noteArrival?.(frames);
    let cost = 0;
    for (const bytes of frames) {
      sender.frames.push({ src: sender.src, bytes, inbox, isPaced: false, hasWaited: false });
      cost += bytes.length + FRAME_OVERHEAD;
    }
    this.#charge(sender, cost + incomplete - inbox.incomplete);
    inbox.cost += cost;
    inbox.incomplete = incomplete;
    this.#counters.framesIn += frames.length;
    const waitingBefore = this.#waiting;
    if (sender.holds === 0) this.#markReady(sender, frames.length);
    if (sender.role === 'client') this.#shareLong(sender, frames);
    if (HELD_BYTES.hitIf(this.#totalBytes > this.#limits.heldBytes)) this.#evictUntilWithinLimit();
    if (waitingBefore === 0 && this.#waiting > 0) this.onWaiting();
  }

  /** Never holds the host's messages to itself, even if a peer claims its end point. */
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
    const waitingBefore = this.#waiting;
    this.#markReady(sender, sender.frames.length);
    if (waitingBefore === 0 && this.#waiting > 0) this.onWaiting();
  }

  /**
   * Sends a client's long message ahead, and holds the client meanwhile. Only one is sent at a time: a second would
   * wait until the host has used the first, which the second's hold prevents. Retries could then hold a client forever.
   */
  #shareLong(sender: Sender, frames: readonly Uint8Array[]): void {
    for (const bytes of frames) {
      if (!isLong(bytes) || sender.isSharing) continue;
      sender.isSharing = this.share({ src: sender.src, bytes }, () => {
        sender.isSharing = false;
        sender.isAdmitted = true;
        this.#release(sender);
      });
      if (sender.isSharing) this.#hold(sender);
    }
  }

  /** Closes an inbox to new frames. Queued frames are still delivered. */
  close(inbox: Inbox): void {
    this.#charge(inbox.sender, -inbox.incomplete);
    inbox.incomplete = 0;
    inbox.sender.open.delete(inbox);
    this.#forgetIfGone(inbox.sender);
  }

  /** Finds or creates a peer. Without TLS one may claim the receiver's end point; it is still treated as a peer. */
  #peer(src: EndPoint, role: PeerRole): Sender {
    const existing = this.#peers.get(src);
    if (existing) {
      existing.role = role;
      if (role === 'server' && this.#deferred?.delete(existing)) this.#release(existing);
      return existing;
    }
    const peer = newSender(src, role, this.#onHold.has(src) ? 1 : 0);
    this.#peers.set(src, peer);
    if (role === 'client' && this.#deferred !== undefined) {
      this.#deferred.add(peer);
      this.#hold(peer);
    }
    return peer;
  }

  /** Makes `count` of a sender's queued frames deliverable, and schedules its turn. */
  #markReady(sender: Sender, count: number): void {
    this.#waiting += count;
    if (count === 0 || sender.inLine) return;
    sender.inLine = true;
    this.#readyQueue.push(sender);
  }

  #charge(sender: Sender, amount: number): void {
    sender.bufferedBytes += amount;
    if (sender.role !== 'self') this.#totalBytes += amount;
  }

  #forgetIfGone(sender: Sender): void {
    if (sender.open.size > 0 || sender.bufferedBytes > 0) return;
    this.#peers.delete(sender.src);
    this.#deferred?.delete(sender);
  }

  #evictUntilWithinLimit(): void {
    this.onLimit?.(
      `Received messages exceed the limit of ${this.#limits.heldBytes} bytes: the largest senders are disconnected`,
    );
    const holders = [...this.#peers.values()].filter(({ bufferedBytes }) => bufferedBytes > 0);
    const rank = ({ role }: Sender) => (role === 'client' ? 0 : 1);
    holders.sort((a, b) => rank(a) - rank(b) || b.bufferedBytes - a.bufferedBytes);
    for (const sender of holders) {
      if (this.#totalBytes <= this.#limits.heldBytes) return;
      this.#evict(sender);
    }
  }

  #evict(sender: Sender): void {
    this.#counters.droppedQueueFull += sender.frames.length;
    if (sender.holds === 0) this.#waiting -= sender.frames.length;
    sender.frames.clear();
    this.#charge(sender, -sender.bufferedBytes);
    for (const inbox of sender.open) {
      inbox.cost = 0;
      inbox.incomplete = 0;
      inbox.owner.overdrawn();
    }
    this.#forgetIfGone(sender);
  }
}

const newSender = (src: EndPoint, role: PeerRole, holds: number): Sender => ({
  src,
  role,
  frames: new Fifo(),
  open: new Set(),
  bufferedBytes: 0,
  inLine: false,
  holds,
  isSharing: false,
  isAdmitted: false,
});

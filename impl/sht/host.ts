/**
 * # The host that runs
 *
 * A host of the hash table, and what makes it act. A message that it has accepted is processed
 * before anything else; otherwise a packet is received, if that is what it was woken for, or else
 * the next piece of a range that is to move is handed on, or what was not acknowledged is sent
 * again. When there is nothing to do it sleeps.
 *
 * With a storage it is durable: it writes down what journal.ts says, and now and then its whole state.
 * After a restart a message that it has accepted is processed at once, which leaves no other record.
 *
 * Follows Impl/SHT/HostModel.i.dfy and Impl/LiveSHT/SchedulerModel.i.dfy of IronFleet; departs from
 * them in that actions have no fixed turns, in that no packet is thrown away because a message is
 * waiting, and in that orders are carried out bit by bit.
 */
import type { EndPoint } from '../../spec/framework/environment.ts';
import type { DurableHost, RecordParts, Storage } from '../framework/durable.ts';
import type { Io, Received, Wake } from '../framework/io.ts';
import { type Configuration, Constants } from './configuration.ts';
import { DelegationMap } from './delegationMap.ts';
import type { HostState, Waiting } from './hostState.ts';
import { type HostSummary, summarize } from './hostState.ts';
import { recordOf, recordOfDelegation, redo, silently } from './journal.ts';
import { type Content, type Key, type Order, type Value, valueBytes } from './messages.ts';
import { delegate, mayDelegate, placeOfNext } from './moving.ts';
import type { Parameters } from './parameters.ts';
import { Peer } from './peer.ts';
import { isStuck, type Processing, processWaiting } from './processing.ts';
import { type Receiving, receive } from './receiving.ts';
import { firstUnacked, hasUnacknowledged, resend } from './resending.ts';
import { ENTRY_BYTES, Table } from './table.ts';
import { PeersAtOnce, restoreWholeState, wholeStateOf } from './wholeState.ts';

/** What a host counts besides its actions, from its start. */
class Counters implements Readonly<Record<string, number>> {
  readonly [name: string]: number;
  /** Packets whose bytes are no message. */
  malformed = 0;
  /** Messages that came before the next of their sender. */
  tooEarly = 0;
  /** Requests that were left to be sent again, as their client leaves too much unacknowledged. */
  notListening = 0;
  /** Writes for which the store had no room. */
  writesRefused = 0;
  /** Messages of those for whom there was no room any more. */
  turnedAway = 0;
  /** Messages sent again. */
  resent = 0;
  keysHandedOn = 0;
  keysAdopted = 0;
  /** How often a client was made to wait because it was sent very much, or much again. */
  clientsHeld = 0;
}

/** Hears how a host serves clients. */
export type Observer = Receiving['observer'] & {
  /** A client was sent values of so many bytes at once; only told of {@link LONG} ones. */
  answeredAtLength?(client: EndPoint, bytes: number): void;
  /** A client is not served, for there is no room to remember anything of it. */
  turnedAway?(client: EndPoint): void;
};

/** What a host is told of its connections with other hosts. */
export type Links = Processing['links'];

/** Every host is connected with every other. */
const ALL_CONNECTED: Links = { isRefused: () => false, isConnected: () => true };

/** How long keys that are to move wait while clients ask, after each piece of them, in milliseconds. */
const PAUSE_MS = 8;

/** So many bytes of values take much longer than all else about an answer. */
export const LONG = 512 * 1024;

export class ShtHost implements DurableHost, HostState {
  readonly constants: Constants;
  observer: Observer;
  readonly links: Links;
  /** Absent where the host forgets all when it stops. */
  readonly storage: Storage | undefined;
  readonly counters = new Counters();
  delegationMap: DelegationMap;
  readonly table = new Table();
  peers = new Map<EndPoint, Peer>();
  forgotten = 0;
  received: Waiting | undefined = undefined;
  orders: readonly Order[] = [];
  numDelegations = 1;
  resentAt = 0;
  noted: ReadonlyMap<EndPoint, number> = new Map();
  readonly declinedOrders = new WeakSet<Uint8Array>();
  /** The peers of the whole state that is being saved. */
  #peersAtOnce: PeersAtOnce | undefined;
  /** When it last looked whether the recipients of its orders are connected, by its clock. */
  #lookedAt = Number.NEGATIVE_INFINITY;
  /** Whether a client was answered since a piece of keys was handed on, and whether the next one waits for that. */
  #hasServed = false;
  #isPausing = false;
  /** When that is over, by its clock; −∞ as long as the clock was not read for that. */
  #resumesAt = Number.NEGATIVE_INFINITY;

  /** Throws a RangeError if `me` is no host. */
  constructor(
    me: EndPoint,
    configuration: Configuration,
    parameters: Parameters,
    observer: Observer = {},
    links = ALL_CONNECTED,
    storage?: Storage,
  ) {
    this.storage = storage;
    this.links = links;
    this.observer = observer;
    this.constants = new Constants(me, configuration, parameters);
    this.delegationMap = DelegationMap.allTo(configuration.hosts[0] ?? me);
  }

  /** A message that was accepted is processed before the next one can be. */
  get isBusy(): boolean {
    return this.received !== undefined && !isStuck(this, this.received);
  }

  /** Clients go first, and keys that are to move after them. */
  get isPatient(): boolean {
    return this.orders.length > 0 && !this.isBusy;
  }

  step(io: Io, wake: Wake): string {
    const action = this.#act(io, wake);
    if (this.storage?.isLong) this.#save(this.storage);
    return action;
  }

  #act(io: Io, wake: Wake): string {
    if (this.received !== undefined && this.isBusy) return processWaiting(this, io, this.received);
    if (wake === 'packet') return receive(this, io);
    const place = this.#placeOfNext;
    if (place !== undefined) {
      if (this.#isPausing) return this.#pause(io.readClock());
      this.storage?.write(recordOfDelegation(place));
      this.#isPausing = this.#hasServed;
      this.#hasServed = false;
      return delegate(this, io, place);
    }
    if (!this.#isHoldingKeys) return resend(this, io);
    this.#lookedAt = io.readClock();
    return 'idle';
  }

  nextDeadline(): number {
    if (this.isBusy) return Number.NEGATIVE_INFINITY;
    if (this.#placeOfNext !== undefined) return this.#resumesAt;
    const { resendPeriod } = this.constants.parameters;
    if (this.#isHoldingKeys) return this.#lookedAt + resendPeriod;
    return hasUnacknowledged(this) ? this.resentAt + resendPeriod : Number.POSITIVE_INFINITY;
  }

  /** Leaves time for clients between one piece of keys and the next. */
  #pause(now: number): string {
    if (this.#resumesAt === Number.NEGATIVE_INFINITY) this.#resumesAt = now + PAUSE_MS;
    else if (now >= this.#resumesAt || now < this.#resumesAt - PAUSE_MS) {
      this.#isPausing = false;
      this.#resumesAt = Number.NEGATIVE_INFINITY;
    }
    return 'idle';
  }

  /**
   * Keys are handed on only while the storage is quiet: then the records are in the order of the steps.
   * This is so after each batch of packets.
   */
  get #placeOfNext(): number | undefined {
    return this.storage?.isQuiet === false ? undefined : placeOfNext(this);
  }

  /** Whether all that is left to do is to wait until the recipient of an order is connected. */
  get #isHoldingKeys(): boolean {
    return this.orders.length > 0 && mayDelegate(this) && !hasUnacknowledged(this);
  }

  #save(storage: Storage): void {
    if (!storage.isQuiet || this.isBusy) return;
    storage.save(wholeStateOf(this), () => {
      this.#peersAtOnce = undefined;
    });
  }

  peersNow(): PeersAtOnce {
    this.#peersAtOnce = new PeersAtOnce(this.peers);
    return this.#peersAtOnce;
  }

  recordOf(packet: Received): RecordParts | undefined {
    return recordOf(this, packet);
  }

  restore(pieces: Iterable<Uint8Array>): void {
    restoreWholeState(this, pieces);
  }

  redo(record: Uint8Array): void {
    const { observer } = this;
    this.observer = {};
    this.#processWaiting();
    redo(this, record);
    this.observer = observer;
  }

  restarted(): void {
    this.#processWaiting();
    this.resentAt = 0;
    this.noted = firstUnacked(this);
    Object.assign(this.counters, new Counters());
  }

  #processWaiting(): void {
    if (this.received !== undefined && this.isBusy) {
      processWaiting(this, silently(undefined), this.received);
    }
  }

  get amounts() {
    const { keys, ranges, peers, unacked } = this.snapshot();
    return {
      keys,
      storeBytes: this.table.bytes,
      ranges,
      peersKnown: peers,
      messagesUnacknowledged: unacked,
    };
  }

  snapshot(): HostSummary {
    return summarize(this, this.constants.hosts);
  }

  isMine(key: Key): boolean {
    return this.delegationMap.ownerOf(key) === this.constants.me;
  }

  /**
   * Whether a key may have this value within the budget of the table. What takes no more than the
   * value before always may.
   */
  hasRoom(key: Key, value: Value | undefined): boolean {
    if (value === undefined) return true;
    const { table, constants } = this;
    const room = constants.parameters.maxStoreBytes - table.bytes;
    if (ENTRY_BYTES + value.length <= room) return true;
    const before = table.get(key);
    return before !== undefined && value.length - before.length <= Math.max(0, room);
  }

  /**
   * Whether other hosts have handed on more than there is room for. They get no acknowledgements
   * then, and so hand on nothing more until there is room again.
   */
  get isBeyondBudget(): boolean {
    const { maxStoreBytes, compatible } = this.constants.parameters;
    return !compatible && this.table.bytes > maxStoreBytes;
  }

  /** What is remembered of a peer, from now on if nothing was; to be asked for before it changes. */
  peerOf(id: EndPoint, known = this.peers.get(id)): Peer {
    if (known) {
      this.#peersAtOnce?.keep(id, known);
      return known;
    }
    const peer = this.stranger(id);
    this.peers.set(id, peer);
    return peer;
  }

  /** What the host would remember of a peer that it does not know. */
  stranger(id: EndPoint): Peer {
    return new Peer(this.constants.hosts.has(id) ? 0 : this.forgotten);
  }

  turnAway(client: EndPoint): void {
    this.counters.turnedAway++;
    this.observer.turnedAway?.(client);
  }

  mayTell(id: EndPoint): boolean {
    const { lastSent } = this.peers.get(id) ?? this.stranger(id);
    return lastSent < this.constants.parameters.maxSeqno;
  }

  tell(io: Io, dst: EndPoint, content: Content): void {
    this.peerOf(dst).tell(io, dst, content);
    if (content.type === 'reply') this.noteLength(dst, valueBytes(content));
  }

  noteLength(client: EndPoint, bytes: number): void {
    this.#hasServed = true;
    if (bytes >= LONG) this.observer.answeredAtLength?.(client, bytes);
  }
}

/**
 * # The moves of a described system's hosts
 *
 * A handler sees only one host and one packet, and a few of those combine into many system states. So host states and
 * packets are interned, and handlers run once for each; after that a step is a lookup. When the cache is full, it is
 * cleared and refilled on demand.
 *
 * A packet that its host collects counts as delivered as soon as it is sent, because a later delivery enables no other
 * step. It is then not part of the host's state. Handlers run with all such packets seen so far, and each move lists
 * the ones that it needs. This reduction is off if packets are delivered in order, or if their loss matters, as it does
 * for liveness.
 */
import { type Action, type Protocol, unchanged } from '../../../protocol/framework/action.ts';
import { TICK, type TimedState } from '../../../protocol/framework/described/discreteTime.ts';
import type { HandlerStep } from '../../../protocol/framework/described/handlerProtocol.ts';
import type {
  HandlerHostState,
  Timeout,
} from '../../../protocol/framework/described/handlerRunner.ts';
import type { Collected } from '../../../protocol/framework/described/handlers.ts';
import { actionOfHandler } from '../../../protocol/framework/described/names.ts';
import type { ChannelGuarantees } from '../../../protocol/framework/described/network.ts';
import { choicesOf, guardOf, stepOf } from '../../../protocol/framework/steps.ts';
import { RESTART } from '../../../refinement/framework/systemRefinement.ts';
import type { HostSnapshot } from '../../../refinement/framework/viewRefinement.ts';
import type { Packet } from '../../../spec/framework/environment.ts';
import { deepFreeze } from '../../../spec/framework/support/deepFreeze.ts';
import type { Fingerprint } from '../../../spec/framework/support/fingerprint.ts';
import type { AnyMessage } from '../../../spec/framework/support/messages.ts';
import type { Verdict } from '../../../spec/framework/verdict.ts';
import {
  findOrderDependence,
  orderViolation,
  type ReorderingCopy,
} from '../engine/elementOrder.ts';
import { IGNORES, OUTSIDE } from '../hosts/hostSteps.ts';
import { Fingerprinter, FingerprintMap, mix } from './fingerprinter.ts';
import { IterationOrders } from './iterationOrders.ts';

/** A state of one host. */
export interface InternedHost extends Fingerprint {
  /** The host's index. */
  readonly place: number;
  readonly value: HandlerHostState;
  /** The part that checks see, and its fingerprint. */
  readonly seen: HostSnapshot<HandlerHostState['state']>;
  readonly seenHi: number;
  readonly seenLo: number;
  /** Cached moves: local ones, and those of one local action by its name, and those on a packet by its id. */
  moves: readonly DescribedMove[] | undefined;
  ofAction: Map<string, readonly DescribedMove[]> | undefined;
  onPacket: Map<number, readonly DescribedMove[]> | undefined;
  /** The number of known collected packets when the moves were cached. */
  collected: number;
}

export interface InternedPacket extends Fingerprint {
  readonly value: Packet<AnyMessage>;
  readonly id: number;
  /** The index of the destination host, or {@link OUTSIDE}. */
  readonly destination: number;
  /**
   * The sort key of packets in flight, which also groups them by destination. Only the first packet of a channel can be
   * delivered.
   */
  readonly channel: number;
  /** True if it stays in the network after delivery, and so can arrive repeatedly. */
  readonly stays: boolean;
  /** True if it counts as delivered as soon as it is sent. */
  readonly isCollected: boolean;
  /** The sequence number of the last expanded state in which it was in flight. */
  lastExpansion: number;
}

/** One step of a host in one state. */
export interface DescribedMove {
  readonly action: string;
  readonly packet: InternedPacket | undefined;
  readonly choice: unknown;
  /** The options that the handler has chosen. */
  readonly chose: readonly unknown[];
  /** The host's timers and delayed actions that this move restarts. */
  readonly timeouts: readonly Timeout[];
  readonly before: InternedHost;
  readonly after: InternedHost;
  readonly sends: readonly InternedPacket[];
  /** The collected packets that must have been sent. */
  readonly needs: readonly InternedPacket[];
  /** A fingerprint of what checks observe besides the hosts' states: time and replies. 0 if there are neither. */
  readonly observedHi: number;
  readonly observedLo: number;
  /** True if the handler has chosen to defer its message or to miss a quorum. Nothing happens then. */
  readonly isBlocked: boolean;
  /** A violation if the move depends on the order of elements. */
  readonly violation: Verdict;
}

export interface MovesOptions {
  readonly channels?: ChannelGuarantees | undefined;
  /** The types of the messages that hosts collect. */
  readonly collects: readonly string[];
  /** Whether a packet that enables no action is still delivered, as fairness requires. */
  readonly separate?: boolean;
  /** Whether a sample of steps is checked not to depend on the order of elements; by default it is. */
  readonly checksOrder?: boolean;
  /** Whether equal values that iterate in different orders are kept apart; by default they are not. */
  readonly keepsOrder?: boolean;
  /** The maximum number of cached host states and moves together. */
  readonly maxRemembered?: number;
}

const MAX_CACHED = 2 ** 19;

/** Running a handler takes about as long as hashing this many values. */
const HANDLER_WORK = 20;

/**
 * The first handler runs are all checked for order dependence. The interval between checks then grows to the maximum.
 */
const ORDER_CHECK_WARM_UP = 1_024;
const MAX_ORDER_CHECK_INTERVAL = 64;

const NONE: readonly never[] = [];
const NOT_COMPUTED = { moves: undefined, ofAction: undefined, onPacket: undefined };
const identity: ReorderingCopy = (value) => value;

export class DescribedMoves {
  readonly prints = new Fingerprinter();
  readonly orders = new IterationOrders(this.prints);
  /** True if a move was found to depend on the order of elements. */
  readsOrder = false;
  /** The number of moves so far, without those that came from the cache. */
  createdMoves = 0;
  /** All packets, indexed by id. */
  readonly packets: InternedPacket[] = [];
  /** The types of the messages that count as delivered as soon as they are sent. */
  readonly collectedTypes: readonly string[];
  /** The packets of those types by host index, keyed by the form that handlers see. */
  readonly #collected: readonly Map<Collected<AnyMessage>, InternedPacket>[];
  readonly #protocol: Protocol<HandlerHostState, AnyMessage>;
  readonly #options: MovesOptions;
  readonly #localActions: readonly Action<HandlerHostState, AnyMessage>[];
  readonly #packetActions: readonly Action<HandlerHostState, AnyMessage>[];
  readonly #hosts = new FingerprintMap<InternedHost>();
  readonly #packets = new FingerprintMap<InternedPacket>();
  /** False for a single host: its state differs in every system state, so caching gains nothing. */
  readonly #usesCache: boolean;
  #moveCount = 0;
  #computations = 0;
  /** Whether moves are made from reordered copies. No behaviour has those orders. */
  #isReordered = false;

  constructor(protocol: Protocol<HandlerHostState, AnyMessage>, options: MovesOptions) {
    this.#protocol = protocol;
    this.#options = options;
    this.#localActions = protocol.actions.filter(({ takes }) => takes === 'nothing');
    this.#packetActions = protocol.actions.filter(({ takes }) => takes === 'packet');
    this.#usesCache = protocol.hosts.length > 1;
    this.collectedTypes = options.separate || options.channels?.isInOrder ? [] : options.collects;
    this.#collected = protocol.hosts.map(() => new Map());
  }

  /** See `Model.work`. */
  get work(): number {
    return this.prints.hashed + HANDLER_WORK * (this.#computations + this.createdMoves);
  }

  /** `before` is the state from which a step leads to this one. */
  internHost(hostIndex: number, value: HandlerHostState, before?: HandlerHostState): InternedHost {
    const { prints: fingerprinter } = this;
    const { me: name, state, error } = value;
    const order = this.#orderOfState(value, before);
    fingerprinter.ofOrdered(value, order + this.#orderOfCollected(value));
    const cached = this.#usesCache ? this.#hosts.get(fingerprinter) : undefined;
    if (cached !== undefined) return cached;
    const { hi, lo } = fingerprinter;
    if (this.#usesCache) fingerprinter.ofOrdered([name, state, error], order);
    const interned = {
      hi,
      lo,
      place: hostIndex,
      value,
      seen: { name, state },
      seenHi: fingerprinter.hi,
      seenLo: fingerprinter.lo,
      moves: undefined,
      ofAction: undefined,
      onPacket: undefined,
      collected: 0,
    };
    return this.#usesCache && !this.#isReordered ? this.#hosts.add(interned) : interned;
  }

  /**
   * Returns a hash of the value's iteration order if orders are distinguished. Otherwise records the order and returns
   * 0.
   */
  orderOf(key: unknown, value: unknown): number {
    if (typeof value !== 'object') return 0;
    if (this.#options.keepsOrder) return this.orders.hash(value);
    if (!this.#isReordered) this.orders.record(key, value);
    return 0;
  }

  #orderOfState({ me, state }: HandlerHostState, before: HandlerHostState | undefined): number {
    if (this.#options.keepsOrder) return this.orders.hash(state);
    for (const field in state) {
      const value = state[field];
      if (typeof value === 'object' && value !== before?.state[field])
        this.orderOf([me, field], value);
    }
    return 0;
  }

  /** `quorum` sorts the collected messages, so only the orders inside of them count. */
  #orderOfCollected({ collected }: HandlerHostState): number {
    if (collected === undefined || !this.#options.keepsOrder) return 0;
    let sum = 0;
    for (const entry of collected) {
      sum = (sum + mix(this.#orderOfMessage(entry.message) + this.prints.of(entry).lo)) | 0;
    }
    return sum;
  }

  /** The fields of a message have no order on the wire. */
  #orderOfMessage(message: AnyMessage): number {
    let sum = 0;
    for (const field in message) {
      if (typeof message[field] !== 'object') continue;
      const order = this.orderOf([message.type, field], message[field]);
      if (order !== 0) sum = (sum + mix(order + this.prints.of(field).lo)) | 0;
    }
    return sum;
  }

  packet(value: Packet<AnyMessage>): InternedPacket {
    const cached = this.#packets.get(this.prints.ofOrdered(value, this.#orderOfMessage(value.msg)));
    if (cached !== undefined) return cached;
    const { hi, lo } = this.prints;
    const { hosts } = this.#protocol;
    const { channels } = this.#options;
    const source = hosts.indexOf(value.src);
    const destination = hosts.indexOf(value.dst);
    const isCollected = this.collectedTypes.includes(value.msg.type) && this.#isAccepted(value);
    const stays = channels === undefined || isCollected || source < 0 || destination < 0;
    const id = this.packets.length;
    deepFreeze(value);
    // This reordered copy will also represent equal packets in their real order.
    if (this.#isReordered && hasObjectFields(value.msg)) this.orders.areMerged = true;
    const channel =
      destination * 2 ** 32 + (!stays && channels.isInOrder ? source : hosts.length + id);
    const packet = {
      hi,
      lo,
      value,
      id,
      destination,
      channel,
      stays,
      isCollected,
      lastExpansion: 0,
    };
    if (isCollected)
      this.#collected[destination]?.set({ from: value.src, message: value.msg }, packet);
    this.packets.push(packet);
    return this.#packets.add(packet);
  }

  /** Hosts do not accept every message from a client. */
  #isAccepted(packet: Packet<AnyMessage>): boolean {
    const { hosts, init } = this.#protocol;
    const action = this.#packetActions.find(
      ({ name }) => name === actionOfHandler(packet.msg.type),
    );
    if (action === undefined || !hosts.includes(packet.dst)) return false;
    return guardOf(action, init(packet.dst), { packet, now: 0 }, undefined) === undefined;
  }

  /**
   * Returns the moves that need no packet. Must be called before {@link movesOnPacket}, as it invalidates the cache.
   */
  localMoves(host: InternedHost): readonly DescribedMove[] {
    const { size } = this.#collected[host.place] as Map<unknown, unknown>;
    if (host.collected !== size) Object.assign(host, { ...NOT_COMPUTED, collected: size });
    if (host.moves !== undefined) return host.moves;
    this.prints.remember(host.value);
    const moves = this.#computeMoves(host, undefined);
    if (this.#usesCache) host.moves = moves;
    return moves;
  }

  /** Returns the local moves of one action, without running the others. There must be no {@link collectedTypes}. */
  movesOfAction(host: InternedHost, action: string): readonly DescribedMove[] {
    const cached = host.ofAction?.get(action);
    if (cached !== undefined) return cached;
    const moves = this.#runActions(identity, host, undefined, this.packets, action);
    this.#moveCount += 1 + moves.length;
    if (!this.#usesCache) return moves;
    host.ofAction ??= new Map();
    host.ofAction.set(action, moves.length === 0 ? NONE : moves);
    return moves;
  }

  movesOnPacket(host: InternedHost, packet: InternedPacket): readonly DescribedMove[] {
    const cached = host.onPacket?.get(packet.id);
    if (cached !== undefined) return cached;
    let moves = this.#computeMoves(host, packet);
    const { separate, channels } = this.#options;
    if (moves.length === 0 && separate && (packet.stays || !channels?.isReliable)) {
      moves = [
        this.#createMove(IGNORES, host, packet, undefined, unchanged(host.value), host.value),
      ];
    }
    if (!this.#usesCache) return moves;
    host.onPacket ??= new Map();
    host.onPacket.set(packet.id, moves);
    return moves;
  }

  /** Creates a step of the environment: a client sends a packet, or the network loses one. */
  externalMove(
    action: string,
    packet: InternedPacket | undefined,
    sends: readonly InternedPacket[],
  ): DescribedMove {
    const host = { place: OUTSIDE } as InternedHost;
    return {
      action,
      packet,
      choice: undefined,
      chose: NONE,
      timeouts: NONE,
      before: host,
      after: host,
      sends,
      needs: NONE,
      observedHi: sends[0]?.hi ?? 0,
      observedLo: sends[0]?.lo ?? 0,
      isBlocked: false,
      violation: undefined,
    };
  }

  /** Returns the host's state as a campaign would hold it, including the packets that it collected from `sent`. */
  withCollected(host: InternedHost, sent: readonly InternedPacket[]): HandlerHostState {
    const all = [...(this.#collected[host.place] ?? [])];
    const entries = sent === this.packets ? all : all.filter(([, packet]) => sent.includes(packet));
    if (entries.length === 0) return host.value;
    return { ...host.value, collected: new Set(entries.map(([entry]) => entry)) };
  }

  /** Returns the choice that selects this move if only the packets in `sent` exist. */
  choiceOf(move: DescribedMove, sent: readonly InternedPacket[]): unknown {
    if (move.needs.length === 0) return move.choice;
    const moves = this.#runActions(identity, move.before, move.packet, sent);
    return moves.find((other) => areEquivalentMoves(other, move))?.choice;
  }

  /** Must only be called between expansions. */
  clearIfFull(): void {
    if (this.#hosts.size + this.#moveCount < (this.#options.maxRemembered ?? MAX_CACHED)) return;
    for (const interned of this.#hosts.clear()) Object.assign(interned, NOT_COMPUTED);
    this.#moveCount = 0;
  }

  #computeMoves(host: InternedHost, packet: InternedPacket | undefined): readonly DescribedMove[] {
    const moves = this.#runActions(identity, host, packet);
    this.#moveCount += 1 + moves.length;
    const interval = Math.min(
      MAX_ORDER_CHECK_INTERVAL,
      1 + Math.floor(this.#computations / ORDER_CHECK_WARM_UP),
    );
    const { checksOrder = true, keepsOrder } = this.#options;
    if (this.#computations++ % interval === 0 && checksOrder && !keepsOrder) {
      this.#isReordered = true;
      this.#checkOrder(moves, host, packet);
      this.#isReordered = false;
    }
    return moves.length === 0 ? NONE : moves;
  }

  /** Appends a move with a violation if one of `moves` depends on the order of elements. */
  #checkOrder(
    moves: DescribedMove[],
    host: InternedHost,
    packet: InternedPacket | undefined,
  ): void {
    const stepsFrom = (copy: ReorderingCopy) =>
      this.#runActions(copy, host, packet).filter(changesSomething);
    const dependence = findOrderDependence(
      moves.filter(changesSomething),
      stepsFrom,
      haveSameResult,
    );
    if (dependence === undefined) return;
    this.readsOrder = true;
    const { step, instead } = dependence;
    const violation = orderViolation(step.action, instead && [resultOf(step), resultOf(instead)]);
    moves.push({ ...step, violation });
  }

  /** Computes the moves from copies of the host and the packet, given the packets in `sent`. `only` selects an action. */
  #runActions(
    copy: ReorderingCopy,
    host: InternedHost,
    packet: InternedPacket | undefined,
    sent = this.packets as readonly InternedPacket[],
    only?: string,
  ): DescribedMove[] {
    const moves: DescribedMove[] = [];
    const base = copy(host.value);
    const { collected } = this.collectedTypes.length > 0 ? this.withCollected(host, sent) : base;
    const state =
      collected === base.collected ? base : ({ ...base, collected } as HandlerHostState);
    const input = { packet: copy(packet?.value), now: 0 };
    for (const action of packet === undefined ? this.#localActions : this.#packetActions) {
      if (only !== undefined && only !== action.name) continue;
      for (const choice of choicesOf(action, state, input)) {
        if (guardOf(action, state, input, choice) !== undefined) continue;
        const step: HandlerStep = stepOf(action, state, input, choice);
        // Such a step matters only for fairness.
        if (step.isBlocked && !this.#options.separate) continue;
        insert(moves, this.#createMove(action.name, host, packet, choice, step, state));
      }
    }
    const { restart, mayRestart } = this.#protocol;
    const includesRestart = packet === undefined && (only ?? RESTART) === RESTART;
    if (includesRestart && restart !== undefined && mayRestart?.(state.me) !== false) {
      moves.push(
        this.#createMove(RESTART, host, undefined, undefined, unchanged(restart(state)), state),
      );
    }
    return moves;
  }

  #withoutCollected(state: HandlerHostState): HandlerHostState {
    if (this.collectedTypes.length === 0) return state;
    const { collected: _, ...base } = state;
    return base;
  }

  #createMove(
    action: string,
    before: InternedHost,
    packet: InternedPacket | undefined,
    choice: unknown,
    step: HandlerStep,
    from: HandlerHostState,
  ): DescribedMove {
    this.createdMoves++;
    const after =
      step.state === from
        ? before
        : this.internHost(before.place, this.#withoutCollected(step.state), from);
    const sends = step.sends.length === 0 ? NONE : step.sends.map((sent) => this.packet(sent));
    const collected = this.#collected[before.place];
    let observedHi = 0;
    let observedLo = 0;
    if (action === TICK || sends.some(isReply)) {
      const observed = [
        (after.value as TimedState).ticks,
        sends.filter(isReply).map(({ id }) => id),
      ];
      ({ hi: observedHi, lo: observedLo } = this.prints.of(observed));
    }
    return {
      action,
      packet,
      choice,
      chose: step.chose ?? NONE,
      timeouts: step.timeouts ?? NONE,
      before,
      after: isSame(after, before) ? before : after,
      sends,
      needs:
        step.used && this.collectedTypes.length > 0
          ? step.used.map((entry) => collected?.get(entry as never) as InternedPacket)
          : NONE,
      observedHi,
      observedLo,
      isBlocked: step.isBlocked === true,
      violation: undefined,
    };
  }
}

const hasObjectFields = (message: AnyMessage): boolean =>
  Object.values(message).some((field) => typeof field === 'object');

const isReply = ({ destination }: InternedPacket): boolean => destination === OUTSIDE;

const isSame = (a: Fingerprint, b: Fingerprint): boolean => a.lo === b.lo && a.hi === b.hi;

/** Keeps equivalent moves that need different packets adjacent, so that the model can skip all but one. */
function insert(moves: DescribedMove[], move: DescribedMove): void {
  const index =
    move.needs.length === 0 ? -1 : moves.findLastIndex((other) => areEquivalentMoves(other, move));
  if (index < 0) moves.push(move);
  else moves.splice(index + 1, 0, move);
}

export const areEquivalentMoves = (a: DescribedMove, b: DescribedMove): boolean =>
  a.action === b.action
  && isSame(a.after, b.after)
  && a.sends.length === b.sends.length
  && a.sends.every((packet, index) => packet === b.sends[index]);

export const changesSomething = ({ before, after, sends }: DescribedMove): boolean =>
  before !== after || sends.length > 0;

/** Packets on different channels may be sent in any order. */
const byChannel = ({ sends }: DescribedMove): string =>
  sends
    .toSorted((a, b) => a.channel - b.channel)
    .map(({ id }) => id)
    .join();

const haveSameResult = (a: DescribedMove, b: DescribedMove): boolean =>
  a.action === b.action && isSame(a.after, b.after) && byChannel(a) === byChannel(b);

const resultOf = ({ after, sends }: DescribedMove) => ({
  state: after.value,
  sends: sends.map(({ value }) => value),
});

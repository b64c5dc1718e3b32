/**
 * # Episodes
 *
 * An episode is one spontaneous step, such as a timeout, a restart, a request or a late packet, and the messages that
 * it causes within a random group of hosts. They are delivered in *waves*: each wave has the packets that the previous
 * one sent. The episode may end before any wave, and all other packets stay delayed. A few episodes thus make the
 * partial elections and partial writes that a deep bug needs, where independent random deliveries would need luck at
 * every step. Some episodes deliver *depth first* instead, so that the smallest quorum replies before the other hosts
 * receive anything.
 *
 * That a host has forgotten something at a restart shows only when messages from before it count again. So some
 * continuations *pursue restarts*. A host crashes between the sending of its messages and their arrival, and recovers.
 * It often takes the next spontaneous step itself. Old packets from or to it arrive as soon as they have an effect
 * again, in whole quorums.
 */
import { TICK } from '../../../protocol/framework/described/discreteTime.ts';
import { actionOfHandler } from '../../../protocol/framework/described/names.ts';
import { RESTART } from '../../../refinement/framework/systemRefinement.ts';
import type { Verdict } from '../../../spec/framework/verdict.ts';
import type { Random } from '../../simulator/random.ts';
import type { DescribedModel, DescribedState } from '../described/describedModel.ts';
import {
  changesSomething,
  type DescribedMove,
  type InternedHost,
  type InternedPacket,
} from '../described/describedMoves.ts';
import { CLIENT_SENDS, OUTSIDE } from '../hosts/hostSteps.ts';

/** A behaviour, from its last move backwards. It keeps no states, which would take much memory. */
export interface Trail {
  readonly move: DescribedMove;
  readonly previous: Trail | undefined;
}

/** A packet that has not arrived. */
export interface DelayedPacket {
  readonly packet: InternedPacket;
  /** The sender's state after it has sent the packet. */
  readonly sender: InternedHost;
  readonly hasSenderRestarted: boolean;
}

/** The end of a behaviour, from which the search can continue. */
export interface Position {
  readonly initial: DescribedState;
  readonly trail: Trail | undefined;
  readonly state: DescribedState;
  /** The number of moves, without those in which time passes. */
  readonly depth: number;
  /** The number of episodes and of crashes within them. */
  readonly episodes: number;
  readonly delayed: readonly DelayedPacket[];
  /** The delayed packet that the last move has received. */
  readonly received: DelayedPacket | undefined;
  /** The number of requests that each client has made. */
  readonly requests: Readonly<Record<string, number>>;
  /** The behaviour up to its last restart, if it has one. */
  readonly lastRestart: Trail | undefined;
}

export const startAt = (initial: DescribedState): Position => ({
  initial,
  trail: undefined,
  state: initial,
  depth: 0,
  episodes: 0,
  delayed: [],
  received: undefined,
  requests: {},
  lastRestart: undefined,
});

const ARRIVES_LATE = 'a packet arrives late';

/** The weights of the kinds of spontaneous steps; 1 for an action. A timer's period plays no part. */
const WEIGHTS: Readonly<Record<string, number>> = {
  [ARRIVES_LATE]: 1.2,
  [RESTART]: 0.5,
  [TICK]: 2,
};

/** Each call of `run` multiplies or divides each weight by up to e to this power, as in swarm testing. */
const WEIGHT_SPREAD = 2;

/** The probability that an episode begins at the same host as the previous one, as when a candidate tries again. */
const STAYS_AT_HOST = 0.4;

/** The probability that a host is in a new group. The host of the spontaneous step always is. */
const JOINS_GROUP = 0.75;
/** The probability that an episode reuses the previous group, if that includes the host of its spontaneous step. */
const KEEPS_GROUP = 0.5;
/** The share of episodes that do not end at random, so that a protocol of many rounds completes them. */
const RUNS_TO_END = 0.3;
const ENDS_BEFORE_WAVE = 0.4;
const IS_DEPTH_FIRST = 0.6;
const ENDS_BEFORE_PACKET = 0.2;
/** The probability of a *follow-up*: a host at once takes an action that its previous step has enabled. */
const FOLLOWS_UP = 0.9;
/** The probability that a late packet is one that has not arrived before. */
const IS_FIRST_DELIVERY = 0.7;
/** The probability that the other delayed packets to its host arrive with it. */
const RELEASES_BACKLOG = 0.4;

/** The probabilities in a continuation that pursues restarts. */
const PURSUIT = {
  /** Before a crash, only one packet of a wave arrives, so that no other host knows what its receiver forgets. */
  informsOneHost: 0.35,
  crashesBeforeWave: 0.55,
  /** The wave stays delayed while the host recovers. Otherwise it arrives, and the host misses the rest of the episode. */
  holdsWave: 0.8,
  crashesOrigin: 0.4,
  revivedPacketsOvertakeWave: 0.7,
  releasesBacklog: 0.4,
  /** The group has the restarted host, and every other one with `joinsItsGroup`. */
  includesRestartedHost: 0.7,
  joinsItsGroup: 0.55,
  runsToEnd: 0.7,
};
/** More such probabilities. A continuation sets each to 0 half of the time, as in swarm testing. */
const TACTICS = { episodeMayCrash: 0.75, beginsWithOldPackets: 0.5, beginsAtRestartedHost: 0.6 };
/** Old packets are those of this many moves before the restart. */
const MAX_OLD_MOVES = 30;

const MAX_WAVES = 12;
const MAX_DEPTH_FIRST_PACKETS = 24;
/** Bounds a wave in which every message causes a broadcast. */
const MAX_WAVE_SIZE = 32;
const MAX_FOLLOW_UPS = 3;
const MAX_DELAYED = 32;
const MAX_TICKS = 32;
const LATE_PACKET_ATTEMPTS = 8;

/** Called after each move that may lead to another situation. */
type OnChange = (position: Position) => void;

export class Episodes {
  position: Position;
  /** Once it is set, the position no longer changes. */
  violation: Verdict;
  steps = 0;
  readonly #model: DescribedModel;
  readonly #random: Random;
  readonly #onChange: OnChange;
  readonly #kinds: readonly string[];
  readonly #indices: readonly number[];
  #weights: number[] = [];
  #group: readonly boolean[] = [];
  #nextWave: InternedPacket[] = [];
  #pursuesRestarts = false;
  #tactics = TACTICS;
  /** The value of `episodes` for the next position. */
  #episodes = 0;

  constructor(model: DescribedModel, random: Random, start: Position, onChange: OnChange) {
    this.position = start;
    this.#model = model;
    this.#random = random;
    this.#onChange = onChange;
    this.#kinds = [...model.spontaneousActions, ARRIVES_LATE];
    this.#indices = start.state.hosts.map((_, index) => index);
  }

  /** Continues from a position with new weights. */
  run(from: Position, episodes: number, pursuesRestarts: boolean): void {
    const random = this.#random;
    this.#pursuesRestarts = pursuesRestarts;
    const orNever = (probability: number) => random.pick([probability, 0]);
    this.#tactics = {
      episodeMayCrash: orNever(TACTICS.episodeMayCrash),
      beginsWithOldPackets: orNever(TACTICS.beginsWithOldPackets),
      beginsAtRestartedHost: orNever(TACTICS.beginsAtRestartedHost),
    };
    this.position = from;
    this.#weights = this.#kinds.map(
      (kind) => (WEIGHTS[kind] ?? 1) * Math.exp(WEIGHT_SPREAD * (2 * random.fraction() - 1)),
    );
    let origin: number | undefined;
    for (let count = 0; count < episodes && this.violation === undefined; count++) {
      const { state } = this.position;
      this.#nextWave = [];
      this.#episodes = this.position.episodes + 1;
      origin = this.#begin(origin);
      if (origin === undefined) return;
      this.#drawGroup(origin);
      if (!pursuesRestarts && random.happens(IS_DEPTH_FIRST)) this.#deliverDepthFirst();
      else this.#deliverWaves(origin, state);
    }
  }

  /** Takes the first step of an episode. Returns the host that has stepped. */
  #begin(previousOrigin: number | undefined): number | undefined {
    const receiver = this.#deliverOldPackets(this.#tactics.beginsWithOldPackets);
    if (receiver !== undefined) return receiver;
    const stays = !this.#pursuesRestarts && this.#random.happens(STAYS_AT_HOST);
    const preferred = stays
      ? previousOrigin
      : this.#pursuedRestart(this.#tactics.beginsAtRestartedHost)?.move.before.place;
    const origin = preferred === undefined ? undefined : this.#takeSpontaneousStep([preferred]);
    return origin ?? this.#takeSpontaneousStep(this.#indices);
  }

  #drawGroup(origin: number): void {
    const random = this.#random;
    if (this.#group[origin] && random.happens(KEEPS_GROUP)) return;
    const restarted = this.#pursuedRestart(PURSUIT.includesRestartedHost)?.move.before.place;
    const joins = restarted === undefined ? JOINS_GROUP : PURSUIT.joinsItsGroup;
    this.#group = this.#indices.map(
      (hostIndex) => hostIndex === origin || hostIndex === restarted || random.happens(joins),
    );
  }

  /** Removes the next wave, and returns its packets to the group in a random order. */
  #takeWave(): readonly InternedPacket[] {
    const packets = this.#nextWave.filter(({ destination }) => this.#group[destination]);
    this.#nextWave = [];
    return this.#random.shuffled(packets).slice(0, MAX_WAVE_SIZE);
  }

  #deliverDepthFirst(): void {
    const runsToEnd = this.#random.happens(RUNS_TO_END);
    const stack: InternedPacket[] = [];
    for (let count = 0; count < MAX_DEPTH_FIRST_PACKETS; count++) {
      stack.push(...this.#takeWave());
      const packet = stack.pop();
      if (packet === undefined || (!runsToEnd && this.#random.happens(ENDS_BEFORE_PACKET))) return;
      this.#deliver(packet);
    }
  }

  /** `start` is the state before the episode. */
  #deliverWaves(origin: number, start: DescribedState): void {
    const random = this.#random;
    let runsToEnd = random.happens(this.#pursuesRestarts ? PURSUIT.runsToEnd : RUNS_TO_END);
    let mayCrash = this.#pursuesRestarts && random.happens(this.#tactics.episodeMayCrash);
    let before = start;
    for (let wave = 0; wave < MAX_WAVES && this.#nextWave.length > 0; wave++) {
      if (mayCrash && random.happens(PURSUIT.crashesBeforeWave) && this.#crashSender(origin)) {
        mayCrash = false;
        runsToEnd = true;
      }
      this.#deliverOldPackets(PURSUIT.revivedPacketsOvertakeWave, before);
      if (!runsToEnd && random.happens(ENDS_BEFORE_WAVE)) return;
      before = this.position.state;
      const size = mayCrash && random.happens(PURSUIT.informsOneHost) ? 1 : MAX_WAVE_SIZE;
      for (const packet of this.#takeWave().slice(0, size)) this.#deliver(packet);
    }
  }

  /** Restarts the episode's origin, or the sender of a packet of the next wave. Returns false if it may not crash. */
  #crashSender(origin: number): boolean {
    const random = this.#random;
    const waveSize = this.#nextWave.length;
    const packet = random.pick(this.#nextWave);
    const sender = this.position.delayed.find((each) => each.packet === packet)?.sender.place;
    const hostIndex = (random.happens(PURSUIT.crashesOrigin) ? undefined : sender) ?? origin;
    const move = this.#pickMove(hostIndex, RESTART);
    if (move === undefined) return false;
    this.#episodes++;
    this.#takeAndFollowUp(move);
    if (random.happens(PURSUIT.holdsWave)) {
      this.#nextWave = this.#nextWave.slice(waveSize);
      this.#group = this.#group.map(() => true);
    } else this.#group = this.#group.with(hostIndex, false);
    return true;
  }

  /** With this probability, returns the last restart, if the continuation pursues it. */
  #pursuedRestart(probability: number): Trail | undefined {
    const { lastRestart } = this.position;
    const isPursued = this.#pursuesRestarts && lastRestart !== undefined;
    return isPursued && this.#random.happens(probability) ? lastRestart : undefined;
  }

  /**
   * May deliver an old packet that changes its receiver, with the others of its type to that host. Returns the host.
   * With `before`, the packet must be *revived*: it had no effect in that state.
   */
  #deliverOldPackets(probability: number, before?: DescribedState): number | undefined {
    const restart = this.#pursuedRestart(probability);
    if (restart === undefined) return undefined;
    const { state } = this.position;
    const old = this.#random
      .shuffled(packetsBefore(restart))
      .filter(
        (packet) =>
          (packet.stays || state.inFlight.all.includes(packet))
          && !this.#isForbiddenDuplicate(packet),
      );
    const first = old.find(
      (packet) =>
        before?.hosts[packet.destination] !== state.hosts[packet.destination]
        && this.#model.changesReceiver(state, packet)
        && !(before && this.#model.changesReceiver(before, packet)),
    );
    if (first === undefined) return undefined;
    const { destination, value } = first;
    const siblings = old.filter(
      (packet) => packet.destination === destination && packet.value.msg.type === value.msg.type,
    );
    for (const packet of new Set([first, ...siblings])) this.#deliver(packet);
    if (before === undefined && this.#random.happens(PURSUIT.releasesBacklog))
      this.#releaseBacklog(destination, this.position.delayed);
    return destination;
  }

  /** Draws kinds of steps by weight until one of these hosts can take one. Returns that host. */
  #takeSpontaneousStep(hosts: readonly number[]): number | undefined {
    const weights = [...this.#weights];
    for (let left = weights.length; left > 0; left--) {
      const index = weightedIndex(weights, this.#random);
      weights[index] = 0;
      const hostIndex = this.#takeKind(this.#kinds[index] as string, hosts);
      if (hostIndex !== undefined) return hostIndex;
    }
    return undefined;
  }

  #takeKind(kind: string, hosts: readonly number[]): number | undefined {
    if (kind === ARRIVES_LATE) return this.#deliverLatePacket(hosts);
    if (kind === CLIENT_SENDS) return this.#sendRequest(hosts);
    if (kind === TICK) return this.#wait(hosts);
    return this.#random.shuffled(hosts).find((hostIndex) => {
      const move = this.#pickMove(hostIndex, kind);
      if (move !== undefined) this.#takeAndFollowUp(move);
      return move !== undefined;
    });
  }

  #pickMove(hostIndex: number, action: string): DescribedMove | undefined {
    const moves = this.#model.movesOfAction(this.position.state, hostIndex, action);
    return moves.length === 0 ? undefined : this.#random.pick(moves.filter(changesSomething));
  }

  /** Lets time pass for all hosts. Short waits are the most likely. */
  #wait(hosts: readonly number[]): number {
    const length = Math.floor(MAX_TICKS ** (this.#random.fraction() ** 2));
    for (let tick = 0; tick < length; tick++) {
      for (const hostIndex of this.#indices) {
        const move = this.#pickMove(hostIndex, TICK);
        if (move !== undefined) this.#take(move);
      }
    }
    if (this.violation === undefined) this.#onChange(this.position);
    return this.#random.pick(hosts);
  }

  /** A client makes its next request, or retries its open one, at a host that reacts to it. */
  #sendRequest(hosts: readonly number[]): number | undefined {
    const random = this.#random;
    const { state, requests } = this.position;
    const client = random.pick(this.#model.clientNames);
    const isOpen = state.memory.value.calls?.open[client] !== undefined;
    const id = (requests[client] ?? 0) + (isOpen ? 0 : 1);
    const moves = this.#model.requestMoves(state, client, {
      id,
      choose: (all) => random.pick(all),
    });
    for (const move of random.shuffled(moves)) {
      const packet = move.sends[0] as InternedPacket;
      if (!hosts.includes(packet.destination)) continue;
      if (!this.#model.movesTowards(state, packet).some(changesSomething)) continue;
      this.position = { ...this.position, requests: { ...requests, [client]: id } };
      this.#take(move);
      this.#nextWave = [];
      this.#deliver(packet);
      return packet.destination;
    }
    return undefined;
  }

  #deliverLatePacket(hosts: readonly number[]): number | undefined {
    const { state, delayed } = this.position;
    for (let attempt = 0; attempt < LATE_PACKET_ATTEMPTS; attempt++) {
      const packet = this.#pickLatePacket();
      if (packet === undefined) return undefined;
      if (!hosts.includes(packet.destination) || this.#isForbiddenDuplicate(packet)) continue;
      const moves = this.#model.movesTowards(state, packet);
      if (!moves.some(({ before, after }) => before !== after || !packet.stays)) continue;
      this.#deliver(packet);
      if (this.#random.happens(RELEASES_BACKLOG)) this.#releaseBacklog(packet.destination, delayed);
      return packet.destination;
    }
    return undefined;
  }

  #releaseBacklog(hostIndex: number, delayed: readonly DelayedPacket[]): void {
    const backlog = delayed.filter(({ packet }) => packet.destination === hostIndex);
    for (const { packet } of this.#random.shuffled(backlog)) this.#deliver(packet);
  }

  /** Prefers a packet that has not arrived yet, and else a recent one. */
  #pickLatePacket(): InternedPacket | undefined {
    const random = this.#random;
    const { state, delayed, depth } = this.position;
    if (delayed.length > 0 && random.happens(IS_FIRST_DELIVERY)) return random.pick(delayed).packet;
    let { trail } = this.position;
    let back = Math.floor((depth + 1) * random.fraction() ** 2);
    while (trail && (back-- > 0 || trail.move.sends.length === 0)) trail = trail.previous;
    const recent = trail && random.pick(trail.move.sends);
    const { all } = state.inFlight;
    if (recent !== undefined && (recent.stays || all.includes(recent))) return recent;
    return random.pick(all);
  }

  #isForbiddenDuplicate(packet: InternedPacket): boolean {
    if (this.#model.mayDuplicate || !packet.stays) return false;
    return !this.position.delayed.some((each) => each.packet === packet);
  }

  /** In an ordered channel, the earlier packets arrive first, or are lost. */
  #deliver(packet: InternedPacket): void {
    while (this.violation === undefined && !this.#isForbiddenDuplicate(packet)) {
      const moves = this.#model.movesTowards(this.position.state, packet);
      if (moves.length === 0) return;
      const move = this.#random.pick(moves);
      if (!packet.stays || changesSomething(move)) this.#takeAndFollowUp(move);
      if (move.packet === packet) return;
    }
  }

  /** A host usually goes on at once with what a step has enabled, unless that has a delay. */
  #takeAndFollowUp(first: DescribedMove): void {
    let move: DescribedMove | undefined = first;
    for (let count = 0; move !== undefined && count <= MAX_FOLLOW_UPS; count++) {
      const before = this.position.state;
      this.#take(move);
      if (move.before === move.after || this.violation !== undefined) return;
      move = this.#followUpOf(move, before);
    }
  }

  #followUpOf(move: DescribedMove, before: DescribedState): DescribedMove | undefined {
    const model = this.#model;
    const hostIndex = move.before.place;
    if (model.eagerActions.length === 0 && move.timeouts.length === 0) return undefined;
    const timers = move.timeouts.filter(({ delay }) => delay === 0);
    const actions = [...model.eagerActions, ...timers.map(({ action }) => actionOfHandler(action))];
    if (actions.length === 0 || !this.#random.happens(FOLLOWS_UP)) return undefined;
    for (const action of this.#random.shuffled(actions)) {
      const next = action === move.action ? undefined : this.#pickMove(hostIndex, action);
      if (next === undefined) continue;
      const isTimer = !model.eagerActions.includes(action);
      // An action that was enabled all along stands for a spontaneous event, such as a timeout.
      if (isTimer || !model.movesOfAction(before, hostIndex, action).some(changesSomething))
        return next;
    }
    return undefined;
  }

  #take(move: DescribedMove): void {
    if (this.violation !== undefined) return;
    const model = this.#model;
    const { initial, trail: previous, state: before, depth, delayed, requests } = this.position;
    const state = model.take(before, move);
    const isTick = move.action === TICK;
    this.steps++;
    this.violation = model.checkStep() ?? model.checkHosts(state);
    for (const packet of move.sends)
      if (packet.destination !== OUTSIDE) this.#nextWave.push(packet);
    const trail = { move, previous };
    this.position = {
      initial,
      trail,
      lastRestart: move.action === RESTART ? trail : this.position.lastRestart,
      state,
      depth: isTick ? depth : depth + 1,
      episodes: this.#episodes,
      delayed: delayedAfter(delayed, move),
      received: move.packet && delayed.find(({ packet }) => packet === move.packet),
      requests,
    };
    const isChanged = move.before !== move.after || state.memory !== before.memory;
    if (isChanged && !isTick && this.violation === undefined) this.#onChange(this.position);
  }
}

/** The packets from or to a host that were sent shortly before its restart. */
function packetsBefore({ move: restart, previous }: Trail): readonly InternedPacket[] {
  const hostIndex = restart.before.place;
  const packets = new Set<InternedPacket>();
  let trail = previous;
  for (let count = 0; trail !== undefined && count < MAX_OLD_MOVES; trail = trail.previous) {
    const { action, before, sends } = trail.move;
    if (action !== TICK) count++;
    for (const packet of sends) {
      if (packet.destination === OUTSIDE) continue;
      if (packet.destination === hostIndex || before.place === hostIndex) packets.add(packet);
    }
  }
  return [...packets];
}

/** Removes the packet that a move has received or lost, and adds those that it has sent to hosts. A restart has neither. */
function delayedAfter(
  before: readonly DelayedPacket[],
  { action, packet: received, after: sender, sends }: DescribedMove,
): readonly DelayedPacket[] {
  if (action === RESTART) {
    return before.map((each) =>
      each.sender.place === sender.place ? { ...each, hasSenderRestarted: true } : each,
    );
  }
  if (received === undefined && sends.length === 0) return before;
  const delayed = before.filter(({ packet }) => packet !== received && !sends.includes(packet));
  for (const packet of sends) {
    if (packet.destination !== OUTSIDE) delayed.push({ packet, sender, hasSenderRestarted: false });
  }
  return delayed.length > MAX_DELAYED ? delayed.slice(-MAX_DELAYED) : delayed;
}

/** At least one weight must be positive. */
function weightedIndex(weights: readonly number[], random: Random): number {
  let rest = random.fraction() * weights.reduce((sum, weight) => sum + weight, 0);
  for (const [index, weight] of weights.entries()) {
    rest -= weight;
    if (rest < 0) return index;
  }
  return weights.findLastIndex((weight) => weight > 0);
}

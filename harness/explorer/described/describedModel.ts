/**
 * # A described system, as a model
 *
 * A state consists of the hosts' states, the packets in flight, and the checker's memory. A lossy network keeps every
 * packet that was ever sent. The other networks remove a packet on delivery; unless they are reliable, losing a packet
 * is a step.
 */

import { UsageError } from '../../../impl/support/usageError.ts';
import { nextTick, TICK } from '../../../protocol/framework/described/discreteTime.ts';
import { IGNORE } from '../../../protocol/framework/described/handlerProtocol.ts';
import type {
  ChoiceIndices,
  HandlerHostState,
} from '../../../protocol/framework/described/handlerRunner.ts';
import type { Chooser, Configuration } from '../../../protocol/framework/described/handlers.ts';
import { actionOfHandler, handlerOfAction } from '../../../protocol/framework/described/names.ts';
import { RESTART } from '../../../refinement/framework/systemRefinement.ts';
import type { ViewGhost, ViewRefinement } from '../../../refinement/framework/viewRefinement.ts';
import { VIEW_CHANGES } from '../../../refinement/framework/viewRefinement.ts';
import { show } from '../../../spec/framework/difference.ts';
import type { Packet } from '../../../spec/framework/environment.ts';
import type { Fingerprint } from '../../../spec/framework/support/fingerprint.ts';
import type { AnyMessage } from '../../../spec/framework/support/messages.ts';
import type { Verdict } from '../../../spec/framework/verdict.ts';
import { displayNames } from '../../record/displayNames.ts';
import { diffFields } from '../../simulator/hosts/stateChange.ts';
import { Interner } from '../../simulator/interner.ts';
import type { HostsView } from '../engine/hostsView.ts';
import type { Behaviour, BehaviourStep, Model, Packing, Visit } from '../engine/model.ts';
import type { SmallSystem } from '../exploration.ts';
import { atBoundary, B3, invariantNames } from '../hosts/boundaryChecks.ts';
import { CLIENT_SENDS, IGNORES, OUTSIDE } from '../hosts/hostSteps.ts';
import { fairnessOfHosts, showMove } from '../hosts/systemModel.ts';
import type { FairnessConditions } from '../liveness/fairness.ts';
import {
  type CheckerMemory,
  DescribedChecks,
  type DescribedGlobalState,
  type DescribedRefinement,
} from './describedChecks.ts';
import {
  areEquivalentMoves,
  type DescribedMove,
  DescribedMoves,
  type InternedHost,
  type InternedPacket,
  type MovesOptions,
} from './describedMoves.ts';
import { mix } from './fingerprinter.ts';

/** The explorer's options that are specific to described systems. */
export interface DescribedOptions extends Pick<MovesOptions, 'channels' | 'collects'> {
  readonly configuration: Configuration<unknown>;
  /** Whether the specification has steps, so that a view that never changes is suspicious. */
  readonly mayViewChange?: boolean;
  /** Returns the steps of a scenario, after which the model starts. There must be one of `initials`. */
  readonly startsAfter?: (
    model: DescribedModel,
    initial: DescribedState,
  ) => Behaviour<DescribedState, DescribedMove>;
  /** True for the deep search, which takes one move at a time instead of visiting all successors. */
  readonly isSampled: boolean;
  /** The kinds of `--faults` that the deep search must leave out: `loss`, `duplication` or both. */
  readonly withoutFaults?: readonly string[];
  /** The actions without a timer or a delay. */
  readonly eagerActions: readonly string[];
  /** Whether hosts collect messages for `quorum`. */
  readonly hasQuorums: boolean;
  /** Clients that make any number of requests, if the system has clients. */
  readonly callers?: {
    readonly names: readonly string[];
    /** `id` counts from the end of the scenario, if there is one. */
    request(name: string, client: Chooser & { readonly id: number }): AnyMessage;
    /** False if the host's role ignores this request. */
    serves(host: string, request: AnyMessage): boolean;
  };
  /** Whether time passes. */
  readonly hasTicks: boolean;
  /** For each initial state, what the hosts choose: the indices of the options, and their values by host. */
  readonly initials: readonly {
    readonly choices: readonly ChoiceIndices[];
    readonly chosen: Readonly<Record<string, readonly unknown[]>>;
  }[];
  /** The initial state of a host that makes these choices. */
  start(me: string, choices: ChoiceIndices): HandlerHostState;
  readonly beginWith: ViewRefinement['beginWith'];
  /** The check that the description's functions are pure. `finish` throws if one is not. */
  readonly purity?:
    | {
        readonly violation: string | undefined;
        readonly gaps: Iterable<string>;
        finish(hasViolation: boolean): void;
      }
    | undefined;
  /** Returns a warning if the packet is suspicious. */
  warningFor(packet: Packet<AnyMessage>): string | undefined;
  readonly constraint?: (
    globalState: DescribedGlobalState,
    packets?: readonly Packet<AnyMessage>[],
  ) => boolean;
}

type Options = DescribedOptions
  & MovesOptions
  & Pick<
    SmallSystem<HandlerHostState, AnyMessage, ViewGhost, unknown>,
    'clients' | 'showSpec' | 'sometimes'
  > & {
    readonly name?: string;
  };

/** The step with which the network loses a packet. */
export const LOSES = 'network loses';

/** The packets that may still arrive, sorted by their channels. */
class InFlight implements Fingerprint {
  readonly all: readonly InternedPacket[];
  readonly hi: number;
  readonly lo: number;

  constructor(all: readonly InternedPacket[]) {
    let hi = 0;
    let lo = 0;
    let queuePosition = 0;
    for (let index = 0; index < all.length; index++) {
      const packet = all[index] as InternedPacket;
      queuePosition = isHeadOfChannel(all, index) ? 0 : queuePosition + 1;
      hi = (hi + (queuePosition === 0 ? packet.hi : mix((packet.hi + queuePosition) | 0))) | 0;
      lo = (lo + (queuePosition === 0 ? packet.lo : mix((packet.lo + queuePosition) | 0))) | 0;
    }
    this.all = all;
    this.hi = hi;
    this.lo = lo;
  }
}

const isHeadOfChannel = (all: readonly InternedPacket[], index: number): boolean =>
  index === 0
  || (all[index - 1] as InternedPacket).channel !== (all[index] as InternedPacket).channel;

export class DescribedState implements Fingerprint {
  readonly hosts: readonly InternedHost[];
  readonly inFlight: InFlight;
  readonly memory: CheckerMemory;
  readonly hi: number;
  readonly lo: number;

  constructor(hosts: readonly InternedHost[], inFlight: InFlight, memory: CheckerMemory) {
    let hi = (inFlight.hi + memory.hi) | 0;
    let lo = (inFlight.lo + memory.lo) | 0;
    for (const host of hosts) {
      hi = (hi + host.hi) | 0;
      lo = (lo + host.lo) | 0;
    }
    this.hosts = hosts;
    this.inFlight = inFlight;
    this.memory = memory;
    this.hi = hi;
    this.lo = lo;
  }

  /** Returns this state without the packets to the hosts with these indices. */
  withoutPacketsTo(hosts: readonly number[]): DescribedState {
    const { all } = this.inFlight;
    const kept = all.filter(({ destination }) => !hosts.includes(destination));
    if (kept.length === all.length) return this;
    return new DescribedState(this.hosts, new InFlight(kept), this.memory);
  }
}

/** Overrides the options if `isSampled` is set. The deep search seldom repeats a move, so the cache is small. */
const SAMPLED = { collects: [], checksOrder: false, keepsOrder: true, maxRemembered: 2 ** 15 };

/** A packet index that means that no packet is removed from the network. */
const NO_REMOVAL = -1;

/** Applying a move takes about as long as hashing this many values. */
const STEP_WORK = 8;

export class DescribedModel implements Model<DescribedState, DescribedMove> {
  readonly name: string;
  readonly actions: readonly string[];
  readonly checks: readonly string[];
  readonly constraint?: (s: DescribedState) => boolean;
  readonly hosts: HostsView<DescribedState, DescribedMove>;
  leadIn: Behaviour<DescribedState, DescribedMove> | undefined;
  readonly #refinement: DescribedRefinement;
  readonly #options: Options;
  readonly #moves: DescribedMoves;
  readonly #checks: DescribedChecks;
  readonly #losses: DescribedMove[] = [];
  readonly #initials = new Map<DescribedState, Options['initials'][number]>();
  /** Numbers the expansions. A packet is in flight in the current state if its `lastExpansion` equals this. */
  #expanded = 0;
  /** The work of expansions, without that of handlers and fingerprints. */
  #work = 0;
  /** The violation, if any, in the step being visited. */
  #violation: Verdict;

  constructor(refinement: DescribedRefinement, options: Options) {
    const { protocol } = refinement;
    const { clients, configuration, constraint } = options;
    this.name = options.name ?? protocol.name;
    this.#refinement = refinement;
    this.#options = options;
    this.#moves = new DescribedMoves(protocol, { ...options, ...(options.isSampled && SAMPLED) });
    const goals = options.sometimes ?? {};
    this.#checks = new DescribedChecks(refinement, configuration, this.#moves, goals);
    this.actions = [
      ...protocol.actions
        .map(({ name }) => name)
        .filter(
          (name) => name !== IGNORE && !this.#moves.collectedTypes.includes(handlerOfAction(name)),
        ),
      ...(protocol.restart ? [RESTART] : []),
      ...(clients ? [CLIENT_SENDS] : []),
    ];
    this.checks = ['B3', 'B4', ...invariantNames(refinement)];
    if (constraint !== undefined) {
      this.constraint = (s) =>
        constraint(
          this.wholeOf(s),
          s.inFlight.all.map(({ value }) => value),
        );
    }
    this.hosts = this.#view();
  }

  initial(): Iterable<DescribedState> {
    const { startsAfter } = this.#options;
    if (startsAfter === undefined) return this.#initialStates();
    const [first] = this.#initialStates();
    this.leadIn ??= startsAfter(this, first as DescribedState);
    const start = this.leadIn.steps.at(-1)?.state ?? this.leadIn.initial;
    if (this.constraint?.(start) === false && this.checkState(start) === undefined)
      throw new UsageError(
        'the scenario ends outside `exploreWhile`, so nothing after it would be explored',
      );
    return [start];
  }

  /** The step in which a client sends a packet. */
  clientStep(
    s: DescribedState,
    packet: Packet<AnyMessage>,
  ): BehaviourStep<DescribedState, DescribedMove> {
    const label = this.#moves.externalMove(CLIENT_SENDS, undefined, [this.#moves.packet(packet)]);
    return { action: CLIENT_SENDS, label, state: this.take(s, label) };
  }

  #initialStates(): Iterable<DescribedState> {
    if (this.#initials.size > 0) return this.#initials.keys();
    const { initials, start, beginWith } = this.#options;
    const { protocol } = this.#refinement;
    const cache = protocol.hosts.map(() => new Map<ChoiceIndices, InternedHost>());
    const hostWith = (choices: ChoiceIndices, index: number): InternedHost => {
      const me = protocol.hosts[index] as string;
      // When a mutant is explored, only `protocol` has the mutation; `start` does not.
      const host =
        cache[index]?.get(choices)
        ?? this.#moves.internHost(
          index,
          initials.length === 1 ? protocol.init(me) : start(me, choices),
        );
      cache[index]?.set(choices, host);
      return host;
    };
    const empty = new InFlight([]);
    for (const initial of initials) {
      const hosts = initial.choices.map(hostWith);
      const memory = this.#checks.internMemory(beginWith(hosts.map(({ seen }) => seen)));
      this.#initials.set(new DescribedState(hosts, empty, memory), initial);
    }
    return this.#initials.keys();
  }

  finish(hasViolation = false): void {
    this.#options.purity?.finish(hasViolation);
  }

  get impurity(): string | undefined {
    return this.#options.purity?.violation;
  }

  get iterationOrder(): 'merged' | 'read' | undefined {
    if (this.#moves.readsOrder) return 'read';
    return this.#moves.orders.areMerged ? 'merged' : undefined;
  }

  get work(): number {
    return this.#work + this.#moves.work;
  }

  get notChecked(): readonly string[] {
    return [...this.#checks.gaps, ...(this.#options.purity?.gaps ?? [])];
  }

  get warnings(): readonly string[] {
    const { warningFor } = this.#options;
    return [...new Set(this.#moves.packets.flatMap(({ value }) => warningFor(value) ?? []))];
  }

  isFault({ action }: DescribedMove): boolean {
    return action === RESTART || action === LOSES;
  }

  /** True if a packet that delivery would remove is still in flight, because its host defers it. */
  hasPendingWork({ inFlight }: DescribedState): boolean {
    return inFlight.all.some(({ stays }) => !stays);
  }

  fingerprint(s: DescribedState): Fingerprint {
    return s;
  }

  /** Merges of states that differ in element order are reported by {@link iterationOrder} instead. */
  isSame(): true {
    return true;
  }

  actionOf({ action }: DescribedMove): string {
    return action;
  }

  wholeOf(s: DescribedState): DescribedGlobalState {
    return this.#checks.globalStateOf(s);
  }

  successors(s: DescribedState, visit: Visit<DescribedState, DescribedMove>): void {
    const moves = this.#moves;
    if (this.impurity !== undefined) this.finish();
    moves.clearIfFull();
    this.#expanded++;
    this.#work += s.inFlight.all.length;
    for (const packet of s.inFlight.all) packet.lastExpansion = this.#expanded;
    // A tick is one step of each host, in order. `isUrgent` means that a tick has begun, and only it may continue.
    const tick = this.#options.hasTicks ? nextTick(this.wholeOf(s).states) : undefined;
    const { all } = s.inFlight;
    let index = 0;
    for (const host of s.hosts) {
      if (tick?.isUrgent && host.place !== tick.place) continue;
      for (const move of this.#enabled(moves.localMoves(host))) {
        if (move.action === RESTART && !this.mayCrash(s, host.place)) continue;
        const isDue = move.action === TICK ? host.place === tick?.place : !tick?.isUrgent;
        if (isDue || tick === undefined) visit(move, this.#applyMove(s, move, NO_REMOVAL));
      }
      if (tick?.isUrgent) return;
      for (
        ;
        index < all.length && (all[index] as InternedPacket).destination <= host.place;
        index++
      ) {
        this.#deliver(s, index, visit);
      }
    }
    for (const move of this.#requestsIn(s)) {
      if (move.sends[0]?.lastExpansion !== this.#expanded)
        visit(move, this.#applyMove(s, move, NO_REMOVAL));
    }
  }

  /** Whether the failure model lets the host with this index crash. */
  mayCrash(s: DescribedState, host: number): boolean {
    const { failureModel } = this.#refinement.protocol;
    if (failureModel === undefined) return true;
    const { states, ghost } = this.wholeOf(s);
    return failureModel.allows(host, states, ghost);
  }

  // Single moves, for a search that takes one of them at a time. The model must have `isSampled`.

  /** The actions that need no packet, including those of clients. */
  get spontaneousActions(): readonly string[] {
    const { actions } = this.#refinement.protocol;
    const receives = actions.filter(({ takes }) => takes === 'packet').map(({ name }) => name);
    return this.actions.filter((action) => !receives.includes(action));
  }

  get mayDuplicate(): boolean {
    return !this.#options.withoutFaults?.includes('duplication');
  }

  /** False if an ordered channel must not lose packets. Elsewhere a packet that has not arrived is only delayed. */
  get maySkipPackets(): boolean {
    const { channels, withoutFaults } = this.#options;
    return !channels?.isInOrder || !(channels.isReliable || withoutFaults?.includes('loss'));
  }

  get eagerActions(): readonly string[] {
    return this.#options.eagerActions;
  }

  get hasQuorums(): boolean {
    return this.#options.hasQuorums;
  }

  get clientNames(): readonly string[] {
    return this.#options.callers?.names ?? [];
  }

  get createdMoves(): number {
    return this.#moves.createdMoves;
  }

  /** How often an invariant of packets has been evaluated in {@link checkState}. */
  get packetChecks(): number {
    return this.#checks.packetChecks;
  }

  /** Returns a host's moves of one action. The caller must take a tick at all hosts in order, with no move between. */
  movesOfAction(s: DescribedState, host: number, action: string): readonly DescribedMove[] {
    if (action === RESTART && !this.mayCrash(s, host)) return [];
    this.#moves.clearIfFull();
    return this.#moves.movesOfAction(s.hosts[host] as InternedHost, action);
  }

  /** The moves that deliver a packet. If others precede it in its channel, those that deliver or lose the first. */
  movesTowards(s: DescribedState, packet: InternedPacket): readonly DescribedMove[] {
    const host = s.hosts[packet.destination];
    if (host === undefined) return [];
    if (packet.stays) return this.#moves.movesOnPacket(host, packet);
    const { all } = s.inFlight;
    const head = all.find(({ channel }) => channel === packet.channel);
    if (head === undefined || !all.includes(packet)) return [];
    const moves = this.#moves.movesOnPacket(host, head);
    const mayLose = this.maySkipPackets && !this.#options.channels?.isReliable;
    return head !== packet && mayLose ? [...moves, this.#lossOf(head)] : moves;
  }

  /** True if the packet would change the state of its host, were it delivered now. */
  changesReceiver(s: DescribedState, packet: InternedPacket): boolean {
    const host = s.hosts[packet.destination];
    if (host === undefined) return false;
    return this.#moves
      .movesOnPacket(host, packet)
      .some(({ after }) => after.seenLo !== host.seenLo);
  }

  /** The moves in which a client sends its open request to a host. If it has none, `client` makes a new one. */
  requestMoves(
    s: DescribedState,
    src: string,
    client: Chooser & { readonly id: number },
  ): readonly DescribedMove[] {
    const { callers } = this.#options;
    if (callers === undefined) return [];
    const moves = this.#moves;
    const msg = s.memory.value.calls?.open[src] ?? callers.request(src, client);
    return this.#refinement.protocol.hosts
      .filter((dst) => callers.serves(dst, msg))
      .map((dst) => moves.externalMove(CLIENT_SENDS, undefined, [moves.packet({ src, dst, msg })]));
  }

  /** Returns the state after one of these moves. {@link checkStep} then has its verdict. */
  take(s: DescribedState, move: DescribedMove): DescribedState {
    const { all } = s.inFlight;
    const { packet, sends } = move;
    this.#expanded++;
    for (const sent of sends) if (all.includes(sent)) sent.lastExpansion = this.#expanded;
    return this.#applyMove(s, move, packet?.stays === false ? all.indexOf(packet) : NO_REMOVAL);
  }

  /** Like {@link checkState}, but without the invariants of the packets in flight. */
  checkHosts(s: DescribedState): Verdict {
    return this.#checks.checkState(s);
  }

  #lossOf(packet: InternedPacket): DescribedMove {
    const loss = this.#losses[packet.id] ?? this.#moves.externalMove(LOSES, packet, []);
    this.#losses[packet.id] = loss;
    return loss;
  }

  /** Visits the steps that deliver or lose the packet at `index`. */
  #deliver(s: DescribedState, index: number, visit: Visit<DescribedState, DescribedMove>): void {
    const { all } = s.inFlight;
    const packet = all[index] as InternedPacket;
    if (packet.destination === OUTSIDE || packet.isCollected) return;
    if (isHeadOfChannel(all, index)) {
      const host = s.hosts[packet.destination] as InternedHost;
      for (const move of this.#enabled(this.#moves.movesOnPacket(host, packet))) {
        const stays = packet.stays || move.isBlocked || move.action === IGNORES;
        visit(move, this.#applyMove(s, move, stays ? NO_REMOVAL : index));
      }
    }
    if (packet.stays || this.#options.channels?.isReliable) return;
    const loss = this.#lossOf(packet);
    visit(loss, this.#applyMove(s, loss, index));
  }

  /**
   * Returns the moves whose required packets have been sent in the current state. Keeps only the first of equivalent
   * moves.
   */
  #enabled(moves: readonly DescribedMove[]): readonly DescribedMove[] {
    if (this.#moves.collectedTypes.length === 0) return moves;
    const enabled: DescribedMove[] = [];
    for (const move of moves) {
      if (!areAllInFlight(move.needs, this.#expanded)) continue;
      const last = enabled.at(-1);
      if (last === undefined || !areEquivalentMoves(last, move) || move.violation)
        enabled.push(move);
    }
    return enabled;
  }

  /** Cached, because the clients' possible requests depend only on the checker's memory of their calls. */
  #requestsIn(s: DescribedState): readonly DescribedMove[] {
    const moves = this.#moves;
    s.memory.requests ??= [...(this.#options.clients?.(this.wholeOf(s)) ?? [])].map((packet) =>
      moves.externalMove(CLIENT_SENDS, undefined, [moves.packet(packet)]),
    );
    return s.memory.requests;
  }

  /** Returns the state after a move that consumes the packet at `removedIndex`. */
  #applyMove(s: DescribedState, move: DescribedMove, removedIndex: number): DescribedState {
    const { before, after, sends } = move;
    const checks = this.#checks;
    this.#work += STEP_WORK;
    const memory = checks.memoryAfter(s, move);
    const hosts = after === before ? s.hosts : withHost(s.hosts, after);
    let packets =
      removedIndex === NO_REMOVAL ? undefined : s.inFlight.all.toSpliced(removedIndex, 1);
    for (const packet of sends) {
      if (packet.stays && (packet.lastExpansion === this.#expanded || packets?.includes(packet)))
        continue;
      packets ??= s.inFlight.all.slice();
      enqueue(packets, packet);
    }
    this.#violation = checks.violation ?? move.violation;
    const isSame = hosts === s.hosts && packets === undefined && memory === s.memory;
    const next = isSame
      ? s
      : new DescribedState(hosts, packets ? new InFlight(packets) : s.inFlight, memory);
    if (checks.checksPackets && sends.length > 0)
      this.#violation ??= checks.checkPackets(next, sends);
    return next;
  }

  /** Must be called while the step is being visited, as the explorer does. */
  checkStep(): Verdict {
    return this.#violation;
  }

  checkState(s: DescribedState): Verdict {
    if (this.#initials.size > 0 && s.inFlight.all.length === 0 && this.#initials.has(s)) {
      const { init, spec } = this.#refinement;
      const violation = atBoundary(B3, init(spec(this.wholeOf(s).ghost)));
      if (violation !== undefined) return violation;
    }
    return (
      this.#checks.checkState(s)
      ?? this.#checks.checkInFlight(s, s.inFlight.all)
      ?? this.#checks.checkPairs(s, s.inFlight.all)
    );
  }

  get unmet(): readonly string[] {
    const { goals, hasViewChanged } = this.#checks;
    return [
      ...goals.unmet,
      ...(this.#options.mayViewChange && !hasViewChanged ? [VIEW_CHANGES] : []),
    ];
  }

  /**
   * Shows the view, if there is one. Without a view, or for a single host, shows the fields that the step changed, or
   * all fields of an initial state. Also shows the hosts' initial choices, and the description's `ghost`.
   */
  showState(s: DescribedState, move?: DescribedMove): string {
    const { showSpec = show } = this.#options;
    const view = showSpec(this.#refinement.spec(this.wholeOf(s).ghost));
    const chosen = Object.entries(this.#initials.get(s)?.chosen ?? {}).map(
      ([host, options]) => `${host} chooses ${options.join(', ')}`,
    );
    // Reports would take a field `a` for the host, so it is shown as `state.a`.
    const rename = displayNames(this.#refinement.protocol.hosts);
    const qualify = (field: string) => (rename(field) === field ? field : `state.${field}`);
    const changed = diffFields(move?.before.value?.state, move?.after.value?.state).map(
      ({ path, to }) => `${qualify(path.slice(1))} ${show(to, MAX_SHOWN)}`,
    );
    const isSingleHost = s.hosts.length === 1;
    const { history } = s.memory;
    const ghost = history === undefined ? [] : [`ghost ${show(history, MAX_STATE_SHOWN)}`];
    if (view !== '' && !isSingleHost) return [...chosen, view, ...ghost].join('; ');
    const states = s.hosts.map(
      ({ seen: { name, state } }) =>
        `${isSingleHost ? '' : `${name} `}${show(state, MAX_STATE_SHOWN)}`,
    );
    const fields = move === undefined ? states : changed;
    return [...chosen, ...fields, ...(view === '' ? [] : [`view ${view}`]), ...ghost].join('; ');
  }

  showLabel(move: DescribedMove): string {
    const { protocol } = this.#refinement;
    const { action, packet, sends } = move;
    if (action === LOSES && packet !== undefined) {
      const { src, dst, msg } = packet.value;
      return `the connection from ${src} to ${dst} breaks, and loses ${protocol.describe(msg)}`;
    }
    const step = showMove(protocol, { ...move, step: { sends: sends.map(({ value }) => value) } });
    const chose = move.chose.map((option) => show(option, MAX_SHOWN));
    return chose.length === 0 ? step : `${step}, chooses ${chose.join(', ')}`;
  }

  /** Extends the fairness of hosts: a reliable network delivers every packet. */
  get fairness(): FairnessConditions<DescribedMove> {
    const { hosts } = this.#refinement.protocol;
    const { weakFairness, asksFor: demands, grants } = fairnessOfHosts(hosts);
    const classOf = ({ before }: DescribedMove, action: string): string =>
      `\`${action}\` of ${hosts[before.place]}`;
    const isReliable = this.#options.channels?.isReliable;
    const withLossyPackets = (move: DescribedMove) => ({
      ...move,
      packet:
        move.action === LOSES || (isReliable && !move.packet?.stays) ? undefined : move.packet,
      sends: isReliable ? move.sends.filter(({ stays }) => stays) : move.sends,
    });
    return {
      weakFairness: (move) =>
        isReliable && move.packet?.stays === false
          ? `channel ${move.packet.channel}`
          : weakFairness?.({ move }) && classOf(move, move.action),
      asksFor: (move) => demands?.({ move: withLossyPackets(move) }) ?? [],
      grants: (move) => grants?.({ move: withLossyPackets(move) }) ?? [],
      restarts: (move) =>
        move.timeouts.map(({ action, delay }) => {
          const [min, max] = typeof delay === 'number' ? [delay, delay] : delay;
          return { class: classOf(move, actionOfHandler(action)), min, max };
        }),
    };
  }

  packing(): Packing<DescribedState> {
    const parts = new Interner<InternedHost | CheckerMemory>();
    const { packets } = this.#moves;
    const count = this.#refinement.protocol.hosts.length;
    return {
      length: count + 1,
      more: ({ inFlight }) => inFlight.all.length,
      pack({ hosts, inFlight, memory }, into, from) {
        let index = from;
        for (const host of hosts) into[index++] = parts.idOf(host);
        into[index++] = parts.idOf(memory);
        for (const { id } of inFlight.all) into[index++] = id;
      },
      unpack(words, from, length) {
        const hosts = [] as InternedHost[];
        const all = [] as InternedPacket[];
        let index = from;
        while (index < from + count) hosts.push(parts.at(words[index++] as number) as InternedHost);
        const memory = parts.at(words[index++] as number) as CheckerMemory;
        while (index < from + length) all.push(packets[words[index++] as number] as InternedPacket);
        return new DescribedState(hosts, new InFlight(all), memory);
      },
    };
  }

  #view(): HostsView<DescribedState, DescribedMove> {
    const refinement = this.#refinement;
    const { hosts } = refinement.protocol;
    return {
      // Behaviour records are untyped.
      protocol: refinement.protocol as never,
      refinement: refinement as never,
      refinementFrom: (s) => ({ ...refinement, begin: () => this.wholeOf(s).ghost }) as never,
      statesOf: (s) => s.hosts.map((host) => this.#moves.withCollected(host, s.inFlight.all)),
      specOf: (s) => refinement.spec(this.wholeOf(s).ghost),
      stepOf: (move, from) => {
        const { action, before, packet } = move;
        const choice = from ? this.#moves.choiceOf(move, from.inFlight.all) : move.choice;
        if (action === LOSES) return undefined;
        const sends = move.sends.map(({ value }) => value);
        const arrived = move.sends.filter(({ isCollected }) => isCollected);
        const who = hosts[before.place] ?? sends[0]?.src ?? '';
        const step = { who, host: before.place, action, packet: packet?.value, choice, sends };
        return {
          ...step,
          chose: move.chose,
          now: undefined,
          arrived: arrived.map(({ value }) => value),
        };
      },
    };
  }
}

/** How many characters of a changed field are shown. */
const MAX_SHOWN = 100;
const MAX_STATE_SHOWN = 400;

function areAllInFlight(packets: readonly InternedPacket[], expansion: number): boolean {
  for (const { lastExpansion } of packets) if (lastExpansion !== expansion) return false;
  return true;
}

function withHost(hosts: readonly InternedHost[], host: InternedHost): readonly InternedHost[] {
  const next = hosts.slice();
  next[host.place] = host;
  return next;
}

/** Puts a packet behind all others of its channel. */
function enqueue(packets: InternedPacket[], packet: InternedPacket): void {
  let index = packets.length;
  for (; index > 0 && (packets[index - 1] as InternedPacket).channel > packet.channel; index--) {
    packets[index] = packets[index - 1] as InternedPacket;
  }
  packets[index] = packet;
}

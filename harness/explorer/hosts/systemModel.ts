/**
 * # The system of a protocol, as a model
 *
 * A state consists of the protocol's hosts, the set of all packets ever sent, and the ghost. Any host may take any
 * action at any time, on any packet that was ever sent to it; time does not advance. A finite protocol has a finite
 * model; any other needs a constraint.
 *
 * Every step must be a step or a stutter of the specification (B3), every packet must agree with it (B4), and every
 * state must satisfy the invariants.
 *
 * This is an optimised version of `harness/dev/testing/models/textbookModel.ts`: parts of states are interned, and results that depend only on
 * parts are cached. A step that changes no host, sends nothing new and preserves the ghost is a self-loop on a state
 * that has been checked. Such steps are only counted, grouped by action and packets sent. So their effect on the ghost
 * must not depend on the received packet, which the ghost cannot read.
 */

import type { Protocol } from '../../../protocol/framework/action.ts';
import {
  type GlobalState,
  RESTART,
  type SystemRefinement,
} from '../../../refinement/framework/systemRefinement.ts';
import { show } from '../../../spec/framework/difference.ts';
import type { Packet } from '../../../spec/framework/environment.ts';
import type { Fingerprint } from '../../../spec/framework/support/fingerprint.ts';
import type { Verdict } from '../../../spec/framework/verdict.ts';
import { GoalTracker } from '../../simulator/goals/goalTracker.ts';
import type { HostsView } from '../engine/hostsView.ts';
import type { Model, Packing, Visit } from '../engine/model.ts';
import type { FairnessConditions } from '../liveness/fairness.ts';
import { invariantNames } from './boundaryChecks.ts';
import type { GhostKind } from './ghostParts.ts';
import { CLIENT_SENDS, HostSteps, type HostStepsOptions, OUTSIDE } from './hostSteps.ts';
import { type InternedPacketSet, type PacketPart, PacketSets } from './packetSets.ts';
import { NO_SYMMETRY, type Symmetry } from './symmetry.ts';
import { compareRenamed, expand, isInSample, rename, withoutChecks } from './symmetryCheck.ts';
import { SystemChecks } from './systemChecks.ts';
import {
  applyTransition,
  globalStateOf,
  hostsOf,
  SystemPacking,
  SystemState,
} from './systemState.ts';
import { type HostMove, type HostPart, Transition, type TransitionRow } from './transition.ts';
import { newPacketsOf, TransitionRowBuilder } from './transitionRowBuilder.ts';

export interface SystemOptions<Message, Spec> {
  /** Defaults to the protocol's name. */
  readonly name?: string;
  /** Packets from outside that may arrive at any time, any number of times. */
  readonly strangers?: readonly Packet<Message>[];
  /** An action that reads the clock may see any of these values. */
  readonly clockReadings?: readonly number[];
  /** Whether each stuttering step is visited separately, as fairness requires. */
  readonly separate?: boolean;
  /** The size at which the caches are cleared, in units of a few hundred bytes. */
  readonly maxRemembered?: number;
  /** Formats the specification's state. */
  readonly showSpec?: (spec: Spec) => string;
}

/** Adds the options that define a particular instance. */
export interface SystemModelOptions<State, Message, Ghost, Spec>
  extends SystemOptions<Message, Spec>,
    HostStepsOptions<State, Message> {
  /** The initial state. Defaults to the protocol's. */
  readonly beginning?: InitialSystemState<State, Message, Ghost>;
  /** Returns the packets that clients may send in a state. */
  readonly clients?:
    | ((globalState: GlobalState<State, Ghost>) => Iterable<Packet<Message>>)
    | undefined;
  /** States for which this is false are checked, but not expanded. */
  readonly constraint?: ((globalState: GlobalState<State, Ghost>) => boolean) | undefined;
  /** Coverage goals: conditions that some state should satisfy. */
  readonly sometimes?:
    | Readonly<Record<string, (globalState: GlobalState<State, Ghost>) => boolean>>
    | undefined;
  /** The maximum number of restarts in a behaviour, over all hosts. Unlimited by default. */
  readonly restarts?: number;
  /** Defaults to `state`. */
  readonly ghost?: GhostKind;
  /** The renamings for symmetry reduction. */
  readonly symmetry?: Symmetry<Message>;
  /** Whether stuttering steps are counted if the ghost is not part of the state. Defaults to true. */
  readonly countsIdle?: boolean;
  /** Expensive invariants are checked in one of this many states. Defaults to 1. */
  readonly sampleEvery?: number;
  /** Formats a state. After a step, showing only the host that moved may be enough. */
  readonly showState?: (
    s: SystemState<State, Message, Ghost>,
    moved?: HostPart<State, Message, Ghost>,
  ) => string;
}

/** A state to start exploring from, in which the system may already have been running. */
export interface InitialSystemState<State, Message, Ghost> {
  readonly states: readonly State[];
  /** The sent packets that may still arrive; all others are lost. */
  readonly packets: readonly Packet<Message>[];
  readonly ghost: Ghost;
}

/** The unit of cache size is one transition, which takes as much memory as this many words of a packet set. */
const WORDS_PER_UNIT = 32;

/** The size of a packet set, including its ghost. */
const UNITS_PER_SET = 16;

export class SystemModel<State, Message, Ghost, Spec>
  implements Model<SystemState<State, Message, Ghost>, Transition<State, Message, Ghost>>
{
  readonly name: string;
  readonly actions: readonly string[];
  readonly checks: readonly string[];
  readonly constraint?: (s: SystemState<State, Message, Ghost>) => boolean;
  readonly hosts: HostsView<SystemState<State, Message, Ghost>, Transition<State, Message, Ghost>>;
  readonly #refinement: SystemRefinement<State, Message, Ghost, Spec>;
  readonly #options: SystemModelOptions<State, Message, Ghost, Spec>;
  readonly #symmetry: Symmetry<Message>;
  readonly #ghostKind: GhostKind;
  readonly #separate: boolean;
  readonly #visitsIdle: boolean;
  readonly #maxCacheUnits: number;
  readonly #checks: SystemChecks<State, Message, Ghost, Spec>;
  readonly #steps: HostSteps<State, Message, Ghost>;
  readonly #sets: PacketSets<Message, Ghost>;
  readonly #rows: TransitionRowBuilder<State, Message, Ghost>;
  readonly #goals: GoalTracker<[globalState: GlobalState<State, Ghost>]>;
  readonly #start: SystemState<State, Message, Ghost>;
  #cacheUnits = 0;
  /** The total number of symmetry images of the checked states. */
  #images = 0;
  #checked = 0;
  /** A copy of this model without checks, for expanding renamed states. */
  #renamedModel: SystemModel<State, Message, Ghost, Spec> | undefined;
  /** The last checked step, which leads to the next state that `checkState` receives. */
  #last: Transition<State, Message, Ghost> | undefined;
  #lastFrom: SystemState<State, Message, Ghost>;

  constructor(
    refinement: SystemRefinement<State, Message, Ghost, Spec>,
    options: SystemModelOptions<State, Message, Ghost, Spec> = {},
  ) {
    const { symmetry = NO_SYMMETRY as Symmetry<Message>, ghost = 'state' } = options;
    const { separate = false, countsIdle = true, constraint, clients } = options;
    this.name = options.name ?? refinement.protocol.name;
    this.hosts = hostsOf(refinement);
    this.#refinement = refinement;
    this.#options = options;
    this.#symmetry = symmetry;
    this.#ghostKind = ghost;
    this.#separate = separate;
    this.#visitsIdle = separate || countsIdle;
    this.#maxCacheUnits = options.maxRemembered ?? 2 ** 21;
    this.#checks = new SystemChecks(refinement, ghost, options.sampleEvery ?? 1);
    this.#goals = new GoalTracker(options.sometimes ?? {});
    const leavesOutIdle = ghost !== 'state' && !this.#visitsIdle;
    this.#steps = new HostSteps(refinement, symmetry, {
      ...options,
      leavesOutIdle,
      ignores: separate,
    });
    this.#sets = new PacketSets(symmetry.size);
    this.#rows = new TransitionRowBuilder(this.#sets, separate);
    const names = this.#steps.actions.filter((name) => name !== RESTART || options.restarts !== 0);
    this.actions = clients ? [...names, CLIENT_SENDS] : names;
    this.checks = ['B3', 'B4', ...invariantNames(refinement)];
    if (constraint !== undefined) this.constraint = (s) => constraint(globalStateOf(s));
    this.#start = this.#createInitialState(
      options.beginning ?? {},
      options.restarts ?? Number.POSITIVE_INFINITY,
    );
    this.#lastFrom = this.#start;
  }

  initial(): [SystemState<State, Message, Ghost>] {
    return [this.#start];
  }

  fingerprint(s: SystemState<State, Message, Ghost>): Fingerprint {
    return s;
  }

  /** Parts of states are interned, and order dependence is detected when their steps are computed. */
  isSame(): true {
    return true;
  }

  actionOf({ move }: Transition<State, Message, Ghost>): string {
    return move.action;
  }

  /** Visits the successors in a deterministic order. */
  successors(
    s: SystemState<State, Message, Ghost>,
    visit: Visit<SystemState<State, Message, Ghost>, Transition<State, Message, Ghost>>,
  ): void {
    const stutters: Transition<State, Message, Ghost>[] = [];
    const times: number[] = [];
    for (const host of s.hosts) {
      if (this.#ghostKind !== 'state') {
        this.#visitMoves(s, host, visit);
        continue;
      }
      const row = this.#row(host, s.sent);
      for (const transition of row.loud) this.#visitEffective(s, transition, visit);
      if (row.idle.length === 0) continue;
      const preservesGhost = row.idleFor === s.ghost || this.#preservesGhost(row, s);
      for (const transition of row.idle) {
        if (!preservesGhost) visit(transition, this.#successor(s, transition), transition.times);
        else if (this.#separate) visit(transition, s);
        else {
          const { kind } = transition.move;
          stutters[kind] = transition;
          times[kind] = (times[kind] ?? 0) + transition.times;
        }
      }
    }
    if (this.#options.clients !== undefined)
      this.#visitClientRequests(s, this.#options.clients, visit);
    stutters.forEach((transition, kind) => {
      visit(transition, s, times[kind]);
    });
    if (this.#sets.cachedCount * UNITS_PER_SET > this.#maxCacheUnits) this.#clearCaches();
    // A ghost that is not part of the state is discarded once the state has been expanded.
    if (this.#ghostKind === 'behaviour' && s !== this.#start) s.ghost = undefined;
  }

  /** Visits a transition that changes its host or sends a new packet. All other transitions are *idle*. */
  #visitEffective(
    s: SystemState<State, Message, Ghost>,
    transition: Transition<State, Message, Ghost>,
    visit: Visit<SystemState<State, Message, Ghost>, Transition<State, Message, Ghost>>,
  ): void {
    if (s.restarts === 0 && transition.move.action === RESTART) return;
    visit(transition, this.#successor(s, transition));
  }

  /**
   * Visits a host's steps if the ghost is not part of the state. A transition's results are then rarely reusable, so
   * creating it each time is cheaper than caching it.
   */
  #visitMoves(
    s: SystemState<State, Message, Ghost>,
    host: HostPart<State, Message, Ghost>,
    visit: Visit<SystemState<State, Message, Ghost>, Transition<State, Message, Ghost>>,
  ): void {
    for (const move of this.#steps.local(host)) this.#visitMove(s, move, visit);
    this.#steps.updatePacketMoves(host, s.sent);
    for (const move of host.onPackets) {
      if (move.packet !== undefined && s.sent.has(move.packet)) this.#visitMove(s, move, visit);
    }
  }

  #visitMove(
    s: SystemState<State, Message, Ghost>,
    move: HostMove<State, Message, Ghost>,
    visit: Visit<SystemState<State, Message, Ghost>, Transition<State, Message, Ghost>>,
  ): void {
    const { sent } = s;
    const fresh = newPacketsOf(move, sent);
    if (move.after !== move.before || fresh.length > 0) {
      const next = this.#sets.extend(sent, fresh);
      this.#visitEffective(s, new Transition(move, sent, next, fresh, 1), visit);
    } else if (this.#visitsIdle) {
      visit(new Transition(move, sent, sent, fresh, 1), s);
    }
  }

  /** Must be called before `checkState` of the step's target, as the explorer does. */
  checkStep(
    s: SystemState<State, Message, Ghost>,
    transition: Transition<State, Message, Ghost>,
  ): Verdict {
    this.#last = transition;
    this.#lastFrom = s;
    return s.ghost === undefined ? transition.move.violation : transition.violation;
  }

  checkState(s: SystemState<State, Message, Ghost>): Verdict {
    if (s === this.#start) this.#images = 0;
    this.#images += this.#symmetry.size === 1 ? 1 : s.countImages();
    if (this.#goals.unmet.length > 0) this.#goals.evaluate(globalStateOf(s));
    const violation =
      s === this.#start || this.#last === undefined
        ? this.#checks.checkInitial(s, this.#packetsOf(s))
        : this.#checks.checkSuccessor(this.#last, this.#lastFrom, s);
    return violation ?? this.#checkSymmetry(s);
  }

  /** For a sample of states, checks that a renamed state has the same successors. */
  #checkSymmetry(s: SystemState<State, Message, Ghost>): Verdict {
    const { size } = this.#symmetry;
    const index = this.#checked++;
    if (size === 1 || !isInSample(index)) return undefined;
    this.#renamedModel ??= new SystemModel(withoutChecks(this.#refinement), {
      ...this.#options,
      checksOrder: false,
    });
    const image = rename(s, this.sent(s), this.#symmetry, 1 + (index % (size - 1)));
    const renamed = this.#renamedModel.#createInitialState(image, s.restarts);
    return compareRenamed(expand(this, s), expand(this.#renamedModel, renamed));
  }

  /** All packets that were sent and may arrive. */
  sent(s: SystemState<State, Message, Ghost>): Packet<Message>[] {
    return this.#packetsOf(s).map(({ value }) => value);
  }

  #packetsOf({ sent }: SystemState<State, Message, Ghost>) {
    return this.#steps.packets.all.filter((packet) => sent.has(packet));
  }

  showState(
    s: SystemState<State, Message, Ghost>,
    transition?: Transition<State, Message, Ghost>,
  ): string {
    const { showState, showSpec = show } = this.#options;
    if (showState !== undefined) return showState(s, transition?.move.after);
    return s.ghost === undefined ? '' : showSpec(this.#refinement.spec(s.ghost.value));
  }

  showLabel({ move }: Transition<State, Message, Ghost>): string {
    return showMove(this.#refinement.protocol, move);
  }

  wholeOf(s: SystemState<State, Message, Ghost>): GlobalState<State, Ghost> {
    return globalStateOf(s);
  }

  get unmet(): readonly string[] {
    return this.#goals.unmet;
  }

  /**
   * The number of states that the checked ones represent. Unknown if the initial state is not symmetric, since not all
   * images are reachable then.
   */
  get standFor(): number | undefined {
    return this.#start.countImages() === 1 ? this.#images : undefined;
  }

  /** Unavailable for a ghost of the kind `behaviour`, which differs from state to state. */
  packing(): Packing<SystemState<State, Message, Ghost>> | undefined {
    return this.#ghostKind === 'behaviour'
      ? undefined
      : new SystemPacking(this.#start.hosts.length, this.#steps.states.all);
  }

  /** The numbers of host states, packets and packet sets that were interned. */
  get parts() {
    const { states, packets } = this.#steps;
    return {
      hostStates: states.all.length,
      packets: packets.all.length,
      packetSets: this.#sets.createdCount,
    };
  }

  get fairness(): FairnessConditions<Transition<State, Message, Ghost>> {
    return fairnessOfHosts(this.#refinement.protocol.hosts);
  }

  #createInitialState(
    initial: Partial<InitialSystemState<State, Message, Ghost>>,
    restarts: number,
  ): SystemState<State, Message, Ghost> {
    const { protocol, hear: observePacket, begin } = this.#refinement;
    const { strangers = [] } = this.#options;
    const { states = protocol.hosts.map((host) => protocol.init(host)) } = initial;
    const { ghost = strangers.reduce(observePacket, begin()), packets = strangers } = initial;
    const parts = packets.map((packet) => this.#steps.packets.intern(packet));
    const sent = this.#sets.extend(this.#sets.empty, [...new Set(parts)]);
    sent.ghost = this.#checks.ghostPart(ghost);
    const hosts = states.map((state, hostIndex) => this.#steps.internState(hostIndex, state));
    return new SystemState(hosts, sent, sent.ghost, restarts);
  }

  #successor(
    s: SystemState<State, Message, Ghost>,
    transition: Transition<State, Message, Ghost>,
  ): SystemState<State, Message, Ghost> {
    if (transition.from !== s.ghost && s.ghost !== undefined) this.#checks.evaluate(transition, s);
    return applyTransition(s, transition);
  }

  /** Visits a step for every packet that a client may send and has not sent yet. */
  #visitClientRequests(
    s: SystemState<State, Message, Ghost>,
    clients: (globalState: GlobalState<State, Ghost>) => Iterable<Packet<Message>>,
    visit: Visit<SystemState<State, Message, Ghost>, Transition<State, Message, Ghost>>,
  ): void {
    for (const packet of clients(globalStateOf(s))) {
      const move = this.#steps.request(packet);
      if (move.sends.every((part) => s.sent.has(part))) continue;
      const sent = this.#sets.extend(s.sent, move.sends);
      const transition = new Transition(move, s.sent, sent, move.sends, 1);
      visit(transition, this.#successor(s, transition));
    }
  }

  /** Returns the host's *row*: its transitions for a set of sent packets. Rows are cached. */
  #row(
    host: HostPart<State, Message, Ghost>,
    sent: InternedPacketSet<Message, Ghost>,
  ): TransitionRow<State, Message, Ghost> {
    let row = host.rows.get(sent.id);
    if (row === undefined) {
      row = this.#rows.build(this.#steps, host, sent);
      host.rows.set(sent.id, row);
      this.#cacheUnits += row.loud.length + row.idle.length + sent.bits.length / WORDS_PER_UNIT;
      if (this.#cacheUnits > this.#maxCacheUnits) this.#clearCaches();
    }
    return row;
  }

  /** True if no idle transition changes the ghost or has a violation. */
  #preservesGhost(
    row: TransitionRow<State, Message, Ghost>,
    s: SystemState<State, Message, Ghost>,
  ): boolean {
    for (const transition of row.idle) {
      if (transition.from !== s.ghost) this.#checks.evaluate(transition, s);
      if (transition.to !== s.ghost || transition.violation !== undefined) return false;
    }
    row.idleFor = s.ghost;
    return true;
  }

  #clearCaches(): void {
    this.#steps.states.clearRows();
    this.#sets.clear();
    this.#cacheUnits = 0;
  }
}

/** The fields of a move that formatting and fairness need. */
interface AnyMove<Message> {
  readonly action: string;
  readonly before: { readonly place: number };
  readonly packet: Pick<PacketPart<Message>, 'id' | 'value'> | undefined;
  readonly sends: readonly Pick<PacketPart<Message>, 'id' | 'destination'>[];
}

/** Formats a move, such as `b promise ← a: 1a(1.0) → a: 1b(1.0)`. A broadcast is shown as sent to `all`. */
export function showMove<Message>(
  { hosts, describe }: Pick<Protocol<unknown, Message>, 'hosts' | 'describe'>,
  {
    packet,
    step,
    before,
    action,
  }: AnyMove<Message> & { readonly step: { readonly sends: readonly Packet<Message>[] } },
): string {
  const received = packet ? [`← ${packet.value.src}: ${describe(packet.value.msg)}`] : [];
  const recipients = new Map<string, string[]>();
  for (const { dst, msg } of step.sends) {
    const text = describe(msg);
    recipients.set(text, [...(recipients.get(text) ?? []), dst]);
  }
  const sent = [...recipients].map(([text, names]) => {
    const all = hosts.length > 1 && hosts.every((host) => names.includes(host));
    return `→ ${all ? 'all' : names.join(' ')}: ${text}`;
  });
  const actor = before.place === OUTSIDE ? [step.sends[0]?.src] : [hosts[before.place], action];
  return [...actor, ...received, ...sent].join(' ');
}

/**
 * Every local action of a host is weakly fair, and a packet that is sent infinitely often is delivered infinitely
 * often. The converse holds too: the network duplicates a packet only finitely often. Clients' packets are exempt,
 * because the explorer sends a request once where a real client would retry until it is answered.
 */
export const fairnessOfHosts = (
  hosts: readonly string[],
): FairnessConditions<{ readonly move: AnyMove<unknown> }> => ({
  weakFairness: ({ move: { packet, action, before } }) =>
    packet === undefined && action !== RESTART && before.place !== OUTSIDE
      ? `${before.place} ${action}`
      : undefined,
  // The key for a packet's delivery is the packet; the key for sending it is its id.
  asksFor: ({ move: { sends, packet } }) => [
    ...sends.filter(({ destination }) => destination >= 0),
    ...(packet !== undefined && hosts.includes(packet.value.src) ? [packet.id] : []),
  ],
  grants: ({ move: { sends, packet } }) => [
    ...(packet === undefined ? [] : [packet]),
    ...sends.map(({ id }) => id),
  ],
});

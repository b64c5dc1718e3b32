/**
 * # What a host can do
 *
 * A host's step depends on its own state and its input, and on nothing else; time stands still, and
 * the clock reads what it is said to read. So each is computed once for each state of a host, and
 * once for each packet that reaches it there.
 */
import {
  type Action,
  type Protocol,
  type Step,
  unchanged,
} from '../../../protocol/framework/action.ts';
import { Persistence } from '../../../protocol/framework/persistence.ts';
import { choicesOf, guardOf, stepOf } from '../../../protocol/framework/steps.ts';
import {
  type InvariantCheck,
  invariantCheck,
} from '../../../refinement/framework/invariantCheck.ts';
import {
  RESTART,
  type SystemRefinement,
  type SystemStep,
} from '../../../refinement/framework/systemRefinement.ts';
import type { Packet } from '../../../spec/framework/environment.ts';
import type { Verdict } from '../../../spec/framework/verdict.ts';
import { type Copy, findOrderDependence, orderRefusal } from './elementOrder.ts';
import { type HostPart, HostParts } from './hostParts.ts';
import { NO_BITS, type PacketPart, PacketParts, type PacketSet, withBit } from './packetSets.ts';
import type { Symmetry } from './symmetry.ts';
import { B3, brokenLaw, under } from './systemLaws.ts';
import { byPacket } from './transition.ts';

/** One step of a host in one state. */
export interface Move<State, Message, Ghost> {
  /** Different for all moves of hosts. */
  readonly id: number;
  readonly action: string;
  /** The action's place among those of the protocol. */
  readonly kind: number;
  readonly packet: PacketPart<Message> | undefined;
  /** What the clock read, if the action reads it. */
  readonly now: number | undefined;
  /** What was chosen, for an action that leaves something open. */
  readonly choice: unknown;
  readonly before: HostPart<State, Message, Ghost>;
  readonly after: HostPart<State, Message, Ghost>;
  /** The packets that it sends, each once. */
  readonly sends: readonly PacketPart<Message>[];
  /** The step: the state after it is the one that is kept, the packets are as the action gave them. */
  readonly step: Step<State, Message>;
  /** What each of those packets is kept as. */
  readonly parts: readonly PacketPart<Message>[];
  /** What a ghost is told of it; made when the first one asks. */
  act: SystemStep<State, Message> | undefined;
  /** What the laws of a step say, or that it depends on the order of elements. */
  readonly refusal: Verdict;
}

/** What the host at a place might do, for an instance to say whether it is part of it. */
export interface PossibleStep<State, Message> {
  readonly place: number;
  readonly action: string;
  readonly state: State;
  readonly packet: Packet<Message> | undefined;
}

export interface HostStepsOptions<State, Message> {
  /** What clocks read; an action that reads the clock may read any of these. */
  readonly clockReadings?: readonly number[];
  /** Whether an instance has a step; without it, it has all. */
  readonly allows?: (step: PossibleStep<State, Message>) => boolean;
  /** Whether steps that change nothing and send nothing are left out; by default they are not. */
  readonly leavesOutIdle?: boolean;
  /**
   * Whether a packet with which a host can do nothing arrives all the same, in a step of its own. Questions of
   * fairness need it: otherwise what is never answered would never arrive.
   */
  readonly ignores?: boolean;
  /** Whether a sample of steps is checked not to depend on the order of elements; by default it is. */
  readonly checksOrder?: boolean;
  /** A state that does whatever the given one does, and stands for it. */
  readonly normal?: (state: State) => State;
}

/** The place of clients and of whoever else is no host. */
export const OUTSIDE = -1;

/** The name under which it is counted that they send a packet. */
export const CLIENT_SENDS = 'client sends';

/** The step with which a host receives a packet and does nothing. */
export const IGNORES = 'ignores';

/** An action that does not read the clock is told anything. */
const NO_READING = [0];

const NOTHING_GIVEN = { packet: undefined, now: undefined, choice: undefined };

export class HostSteps<State, Message, Ghost> {
  /** The names of all actions. */
  readonly actions: readonly string[];
  readonly states: HostParts<State, Message, Ghost>;
  readonly packets: PacketParts<Message>;
  readonly #protocol: Protocol<State, Message>;
  readonly #kinds: ReadonlyMap<string, number>;
  readonly #local: readonly Action<State, Message>[];
  readonly #onPacket: readonly Action<State, Message>[];
  readonly #stepLaws: InvariantCheck<[before: State, after: State]>;
  readonly #restartLaws: InvariantCheck<[before: State, after: State]>;
  readonly #persistence: Persistence<State>;
  readonly #clockReadings: readonly number[];
  readonly #allows: (step: PossibleStep<State, Message>) => boolean;
  readonly #normal: (state: State) => State;
  readonly #checksOrder: boolean;
  readonly #leavesOutIdle: boolean;
  readonly #ignores: boolean;
  #moves = 0;
  #outside: HostPart<State, Message, Ghost> | undefined;

  constructor(
    refinement: Pick<
      SystemRefinement<State, Message, never, never>,
      'protocol' | 'stepInvariants' | 'restartInvariants'
    >,
    symmetry: Symmetry<Message>,
    options: HostStepsOptions<State, Message>,
  ) {
    const { clockReadings = [0], allows = () => true, normal = same } = options;
    const { checksOrder = true, leavesOutIdle = false, ignores = false } = options;
    const { actions, restart, hosts } = refinement.protocol;
    this.actions = [...actions.map(({ name }) => name), ...(restart ? [RESTART] : [])];
    this.#protocol = refinement.protocol;
    const names = [...this.actions, CLIENT_SENDS, IGNORES];
    this.#kinds = new Map(names.map((action, kind) => [action, kind]));
    this.#local = actions.filter(({ takes }) => takes === 'nothing');
    this.#onPacket = actions.filter(({ takes }) => takes === 'packet');
    this.#stepLaws = invariantCheck(refinement.stepInvariants);
    this.#restartLaws = invariantCheck(refinement.restartInvariants ?? {});
    this.#persistence = new Persistence(refinement.protocol);
    this.#clockReadings = clockReadings;
    this.#allows = allows;
    this.#normal = normal;
    this.#checksOrder = checksOrder;
    this.#leavesOutIdle = leavesOutIdle;
    this.#ignores = ignores;
    this.states = new HostParts(symmetry);
    this.packets = new PacketParts(hosts, symmetry);
  }

  /** A host as it is, or as what stands for it. */
  part(place: number, state: State): HostPart<State, Message, Ghost> {
    return this.states.intern(place, this.#normal(state));
  }

  /** What the host can do of its own accord; starting again, if it can, comes last. */
  local(before: HostPart<State, Message, Ghost>): readonly Move<State, Message, Ghost>[] {
    before.local ??= this.#steps(before, this.#local, undefined);
    return before.local;
  }

  /** What the host can do with a packet. */
  onPacket(
    before: HostPart<State, Message, Ghost>,
    packet: PacketPart<Message>,
  ): readonly Move<State, Message, Ghost>[] {
    const steps = this.#steps(before, this.#onPacket, packet);
    if (steps.length > 0 || !this.#ignores) return steps;
    const given = { ...NOTHING_GIVEN, packet };
    return [this.#move(IGNORES, before, before.value, given, unchanged(before.value))];
  }

  /** Sees to it that `onPackets` has whatever the host can do with the packets of a set. */
  hear(before: HostPart<State, Message, Ghost>, sent: PacketSet<Message, Ghost>): void {
    const to = this.packets.setTo[before.place] ?? NO_BITS;
    const moves: Move<State, Message, Ghost>[] = [];
    for (let word = 0; word < to.length; word++) {
      const arrive = (to[word] as number) & (sent.bits[word] ?? 0);
      const unheard = arrive & ~(before.heard[word] ?? 0);
      for (let bit = 0; unheard >>> bit > 0 && bit < 32; bit++) {
        if (((unheard >>> bit) & 1) === 0) continue;
        const packet = this.packets.all[32 * word + bit] as PacketPart<Message>;
        before.heard = withBit(before.heard, packet.id);
        moves.push(...this.onPacket(before, packet));
      }
    }
    if (moves.length > 0) before.onPackets = [...before.onPackets, ...moves].sort(byPacket);
  }

  /** A client sends a packet. */
  request(packet: Packet<Message>): Move<State, Message, Ghost> {
    this.#outside ??= this.states.intern(OUTSIDE, undefined as State);
    const parts = [this.packets.intern(packet)];
    return {
      id: this.#moves++,
      action: CLIENT_SENDS,
      kind: this.actions.length,
      packet: undefined,
      now: undefined,
      choice: undefined,
      before: this.#outside,
      after: this.#outside,
      sends: parts,
      step: { state: this.#outside.value, sends: [packet] },
      parts,
      act: undefined,
      refusal: undefined,
    };
  }

  #steps(
    before: HostPart<State, Message, Ghost>,
    actions: readonly Action<State, Message>[],
    packet: PacketPart<Message> | undefined,
  ): readonly Move<State, Message, Ghost>[] {
    const stepsFrom = (copy: Copy) => this.#stepsFrom(copy, before, actions, packet);
    const steps = this.#checksOrder ? withOrderRefused(before, packet, stepsFrom) : stepsFrom(same);
    return this.#leavesOutIdle ? steps.filter(changesSomething) : steps;
  }

  #stepsFrom(
    copy: Copy,
    before: HostPart<State, Message, Ghost>,
    actions: readonly Action<State, Message>[],
    packet: PacketPart<Message> | undefined,
  ): Move<State, Message, Ghost>[] {
    const moves: Move<State, Message, Ghost>[] = [];
    const { place } = before;
    const state = copy(before.value);
    const received = copy(packet?.value);
    for (const action of actions) {
      if (!this.#allows({ place, action: action.name, state, packet: received })) continue;
      for (const now of action.readsClock ? this.#clockReadings : NO_READING) {
        const given = { packet: received, now };
        // As stepsOf does, without the cost of a generator for each packet that comes up.
        for (const choice of choicesOf(action, state, given)) {
          if (guardOf(action, state, given, choice) !== undefined) continue;
          const step = stepOf(action, state, given, choice);
          const read = action.readsClock ? now : undefined;
          moves.push(this.#move(action.name, before, state, { packet, now: read, choice }, step));
        }
      }
    }
    return packet === undefined ? [...moves, ...this.#restart(before, state)] : moves;
  }

  #restart(before: HostPart<State, Message, Ghost>, state: State): Move<State, Message, Ghost>[] {
    const { place } = before;
    const { restart } = this.#protocol;
    if (restart === undefined) return [];
    if (!this.#allows({ place, action: RESTART, state, packet: undefined })) return [];
    const step = { state: restart(state), sends: [] };
    return [this.#move(RESTART, before, state, NOTHING_GIVEN, step)];
  }

  /** The step from a state, which is that of `before` or a copy of it; laws are not asked of copies. */
  #move(
    action: string,
    before: HostPart<State, Message, Ghost>,
    state: State,
    given: Pick<Move<State, Message, Ghost>, 'packet' | 'now' | 'choice'>,
    { state: next, sends }: Step<State, Message>,
  ): Move<State, Message, Ghost> {
    const unchanged = next === state;
    const lawless = unchanged || state !== before.value;
    const parts = sends.map((sent) => this.packets.intern(sent));
    const after = unchanged ? before : this.part(before.place, next);
    return {
      id: this.#moves++,
      action,
      kind: this.#kinds.get(action) as number,
      ...given,
      before,
      after,
      sends: parts.length > 1 ? [...new Set(parts)] : parts,
      step: { state: after.value, sends },
      parts,
      act: undefined,
      refusal: lawless ? undefined : this.#refuse(action, before.value, next),
    };
  }

  #refuse(action: string, before: State, next: State): Verdict {
    if (action === RESTART) return brokenLaw(this.#restartLaws, before, next);
    return (
      brokenLaw(this.#stepLaws, before, next)
      ?? under(B3, this.#persistence.check(action, before, next))
    );
  }
}

const same = <State>(state: State): State => state;

// Hosts whose steps depend on the order of elements. What a host can do is found out once for each of its states, and
// for each packet that reaches it there. On a sample of those, the same in every run, it is found out again with the
// elements of both in other orders.

/** A step of a host, made of parts that are kept once. */
interface HostStep {
  readonly action: string;
  readonly before: { readonly id: number };
  readonly after: { readonly id: number; readonly value: unknown };
  readonly sends: readonly { readonly value: unknown }[];
  readonly refusal: Verdict;
}

/**
 * The sample has all states whose numbers are small, and one in so many of the others: fewer for the steps on
 * packets, of which there are many from each state.
 */
const ALL_BELOW = 128;
const ONE_IN = 4;
const ONE_IN_ON_PACKET = 32;

/**
 * The steps that a host takes in a state, and one that is refused, if one depends on the order of elements.
 * `stepsFrom` takes them from copies of the state and of the packet.
 */
export function withOrderRefused<Step extends HostStep>(
  { id }: HostStep['before'],
  packet: unknown,
  stepsFrom: (copy: Copy) => readonly Step[],
): readonly Step[] {
  const steps = stepsFrom((value) => value);
  const oneIn = packet === undefined ? ONE_IN : ONE_IN_ON_PACKET;
  if (id >= ALL_BELOW && id % oneIn > 0) return steps;
  const stepsThatCount = (copy: Copy) => stepsFrom(copy).filter(changesSomething);
  const found = findOrderDependence(steps.filter(changesSomething), stepsThatCount, leadToSame);
  if (found === undefined) return steps;
  const { step, instead } = found;
  const results = instead && ([resultOf(step), resultOf(instead)] as const);
  return [...steps, { ...step, refusal: orderRefusal(step.action, results) }];
}

/** Whether a step changes its host or sends anything. */
export const changesSomething = ({
  before,
  after,
  sends,
}: Pick<HostStep, 'before' | 'after' | 'sends'>): boolean => before !== after || sends.length > 0;

const leadToSame = (a: HostStep, b: HostStep): boolean =>
  a.action === b.action
  && a.after === b.after
  && a.sends.length === b.sends.length
  && a.sends.every((packet) => b.sends.includes(packet));

const resultOf = ({ after, sends }: HostStep) => ({
  state: after.value,
  sends: sends.map(({ value }) => value),
});

/**
 * # The steps of a host
 *
 * A host's step depends only on its state and its input; time does not advance, and clocks return the configured
 * readings. So steps are computed once for each host state, and once for each packet that it receives in that state.
 */
import {
  type Action,
  type Protocol,
  type Step,
  unchanged,
} from '../../../protocol/framework/action.ts';
import { PersistenceCheck } from '../../../protocol/framework/persistenceCheck.ts';
import { choicesOf, guardOf, stepOf } from '../../../protocol/framework/steps.ts';
import {
  type InvariantCheck,
  invariantCheck,
} from '../../../refinement/framework/invariantCheck.ts';
import { RESTART, type SystemRefinement } from '../../../refinement/framework/systemRefinement.ts';
import type { Packet } from '../../../spec/framework/environment.ts';
import type { Verdict } from '../../../spec/framework/verdict.ts';
import {
  findOrderDependence,
  orderViolation,
  type ReorderingCopy,
} from '../engine/elementOrder.ts';
import { atBoundary, B3, checkInvariants } from './boundaryChecks.ts';
import { HostParts } from './hostParts.ts';
import {
  type InternedPacketSet,
  NO_BITS,
  type PacketPart,
  PacketParts,
  withBit,
} from './packetSets.ts';
import type { Symmetry } from './symmetry.ts';
import { byPacket, type HostMove, type HostPart } from './transition.ts';

/** A candidate step, which an instance may exclude. */
export interface PossibleStep<State, Message> {
  /** The host's index. */
  readonly place: number;
  readonly action: string;
  readonly state: State;
  readonly packet: Packet<Message> | undefined;
}

export interface HostStepsOptions<State, Message> {
  /** An action that reads the clock may see any of these values. */
  readonly clockReadings?: readonly number[];
  /** Filters the steps. By default all are allowed. */
  readonly allows?: (step: PossibleStep<State, Message>) => boolean;
  /** Whether steps that change nothing and send nothing are left out; by default they are not. */
  readonly leavesOutIdle?: boolean;
  /**
   * Whether a packet that enables no action is still delivered, in a separate step. Fairness needs this: otherwise a
   * packet that is never handled would never arrive.
   */
  readonly ignores?: boolean;
  /** Whether a sample of steps is checked not to depend on the order of elements; by default it is. */
  readonly checksOrder?: boolean;
  /** Maps a state to an equivalent canonical one. */
  readonly normal?: (state: State) => State;
}

/** The host index of clients and other senders that are not hosts. */
export const OUTSIDE = -1;

/** The action name for a packet sent by a client. */
export const CLIENT_SENDS = 'client sends';

/** The step with which a host receives a packet and does nothing. */
export const IGNORES = 'ignores';

/** A dummy reading for actions that do not read the clock. */
const NO_READING = [0];

const NO_INPUT = { packet: undefined, now: undefined, choice: undefined };

export class HostSteps<State, Message, Ghost> {
  /** The names of all actions. */
  readonly actions: readonly string[];
  readonly states: HostParts<State, Message, Ghost>;
  readonly packets: PacketParts<Message>;
  readonly #protocol: Protocol<State, Message>;
  readonly #kinds: ReadonlyMap<string, number>;
  readonly #localActions: readonly Action<State, Message>[];
  readonly #packetActions: readonly Action<State, Message>[];
  readonly #stepInvariants: InvariantCheck<[before: State, after: State]>;
  readonly #restartInvariants: InvariantCheck<[before: State, after: State]>;
  readonly #persistence: PersistenceCheck<State>;
  readonly #clockReadings: readonly number[];
  readonly #allows: (step: PossibleStep<State, Message>) => boolean;
  readonly #normalise: (state: State) => State;
  readonly #checksOrder: boolean;
  readonly #leavesOutIdle: boolean;
  readonly #ignores: boolean;
  #nextMoveId = 0;
  #outside: HostPart<State, Message, Ghost> | undefined;

  constructor(
    refinement: Pick<
      SystemRefinement<State, Message, never, never>,
      'protocol' | 'stepInvariants' | 'restartInvariants'
    >,
    symmetry: Symmetry<Message>,
    options: HostStepsOptions<State, Message>,
  ) {
    const { clockReadings = [0], allows = () => true, normal = identity } = options;
    const { checksOrder = true, leavesOutIdle = false, ignores = false } = options;
    const { actions, restart, hosts } = refinement.protocol;
    this.actions = [...actions.map(({ name }) => name), ...(restart ? [RESTART] : [])];
    this.#protocol = refinement.protocol;
    const names = [...this.actions, CLIENT_SENDS, IGNORES];
    this.#kinds = new Map(names.map((action, kind) => [action, kind]));
    this.#localActions = actions.filter(({ takes }) => takes === 'nothing');
    this.#packetActions = actions.filter(({ takes }) => takes === 'packet');
    this.#stepInvariants = invariantCheck(refinement.stepInvariants);
    this.#restartInvariants = invariantCheck(refinement.restartInvariants ?? {});
    this.#persistence = new PersistenceCheck(refinement.protocol);
    this.#clockReadings = clockReadings;
    this.#allows = allows;
    this.#normalise = normal;
    this.#checksOrder = checksOrder;
    this.#leavesOutIdle = leavesOutIdle;
    this.#ignores = ignores;
    this.states = new HostParts(symmetry);
    this.packets = new PacketParts(hosts, symmetry);
  }

  /** Normalises and interns a host's state. */
  internState(hostIndex: number, state: State): HostPart<State, Message, Ghost> {
    return this.states.intern(hostIndex, this.#normalise(state));
  }

  /** Returns the moves that need no packet. A restart, if possible, is last. */
  local(before: HostPart<State, Message, Ghost>): readonly HostMove<State, Message, Ghost>[] {
    before.local ??= this.#steps(before, this.#localActions, undefined);
    return before.local;
  }

  /** Returns the host's moves on a packet. */
  onPacket(
    before: HostPart<State, Message, Ghost>,
    packet: PacketPart<Message>,
  ): readonly HostMove<State, Message, Ghost>[] {
    const steps = this.#steps(before, this.#packetActions, packet);
    if (steps.length > 0 || !this.#ignores) return steps;
    const input = { ...NO_INPUT, packet };
    return [this.#createMove(IGNORES, before, before.value, input, unchanged(before.value))];
  }

  /** Extends `before.onPackets` to cover all packets in `sent`. */
  updatePacketMoves(
    before: HostPart<State, Message, Ghost>,
    sent: InternedPacketSet<Message, Ghost>,
  ): void {
    const addressed = this.packets.setTo[before.place] ?? NO_BITS;
    const moves: HostMove<State, Message, Ghost>[] = [];
    for (let word = 0; word < addressed.length; word++) {
      const deliverable = (addressed[word] as number) & (sent.bits[word] ?? 0);
      const untried = deliverable & ~(before.heard[word] ?? 0);
      for (let bit = 0; untried >>> bit > 0 && bit < 32; bit++) {
        if (((untried >>> bit) & 1) === 0) continue;
        const packet = this.packets.all[32 * word + bit] as PacketPart<Message>;
        before.heard = withBit(before.heard, packet.id);
        moves.push(...this.onPacket(before, packet));
      }
    }
    if (moves.length > 0) before.onPackets = [...before.onPackets, ...moves].sort(byPacket);
  }

  /** Creates the move in which a client sends a packet. */
  request(packet: Packet<Message>): HostMove<State, Message, Ghost> {
    this.#outside ??= this.states.intern(OUTSIDE, undefined as State);
    const parts = [this.packets.intern(packet)];
    return {
      id: this.#nextMoveId++,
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
      violation: undefined,
    };
  }

  #steps(
    before: HostPart<State, Message, Ghost>,
    actions: readonly Action<State, Message>[],
    packet: PacketPart<Message> | undefined,
  ): readonly HostMove<State, Message, Ghost>[] {
    const stepsFrom = (copy: ReorderingCopy) => this.#stepsFrom(copy, before, actions, packet);
    const steps = this.#checksOrder
      ? stepsWithOrderCheck(before, packet, stepsFrom)
      : stepsFrom(identity);
    return this.#leavesOutIdle ? steps.filter(changesSomething) : steps;
  }

  #stepsFrom(
    copy: ReorderingCopy,
    before: HostPart<State, Message, Ghost>,
    actions: readonly Action<State, Message>[],
    packet: PacketPart<Message> | undefined,
  ): HostMove<State, Message, Ghost>[] {
    const moves: HostMove<State, Message, Ghost>[] = [];
    const { place: hostIndex } = before;
    const state = copy(before.value);
    const received = copy(packet?.value);
    for (const action of actions) {
      if (!this.#allows({ place: hostIndex, action: action.name, state, packet: received }))
        continue;
      for (const now of action.readsClock ? this.#clockReadings : NO_READING) {
        const input = { packet: received, now };
        // Like stepsOf, but without the cost of a generator for each packet.
        for (const choice of choicesOf(action, state, input)) {
          if (guardOf(action, state, input, choice) !== undefined) continue;
          const step = stepOf(action, state, input, choice);
          const reading = action.readsClock ? now : undefined;
          moves.push(
            this.#createMove(action.name, before, state, { packet, now: reading, choice }, step),
          );
        }
      }
    }
    return packet === undefined ? [...moves, ...this.#restart(before, state)] : moves;
  }

  #restart(
    before: HostPart<State, Message, Ghost>,
    state: State,
  ): HostMove<State, Message, Ghost>[] {
    const { place: hostIndex } = before;
    const { restart } = this.#protocol;
    if (restart === undefined) return [];
    if (!this.#allows({ place: hostIndex, action: RESTART, state, packet: undefined })) return [];
    const step = { state: restart(state), sends: [] };
    return [this.#createMove(RESTART, before, state, NO_INPUT, step)];
  }

  /** `state` is the value of `before` or a reordered copy. Invariants are not checked on copies. */
  #createMove(
    action: string,
    before: HostPart<State, Message, Ghost>,
    state: State,
    input: Pick<HostMove<State, Message, Ghost>, 'packet' | 'now' | 'choice'>,
    { state: next, sends }: Step<State, Message>,
  ): HostMove<State, Message, Ghost> {
    const unchanged = next === state;
    const skipsChecks = unchanged || state !== before.value;
    const parts = sends.map((sent) => this.packets.intern(sent));
    const after = unchanged ? before : this.internState(before.place, next);
    return {
      id: this.#nextMoveId++,
      action,
      kind: this.#kinds.get(action) as number,
      ...input,
      before,
      after,
      sends: parts.length > 1 ? [...new Set(parts)] : parts,
      step: { state: after.value, sends },
      parts,
      act: undefined,
      violation: skipsChecks ? undefined : this.#checkStep(action, before.value, next),
    };
  }

  #checkStep(action: string, before: State, next: State): Verdict {
    if (action === RESTART) return checkInvariants(this.#restartInvariants, before, next);
    return (
      checkInvariants(this.#stepInvariants, before, next)
      ?? atBoundary(B3, this.#persistence.check(action, before, next))
    );
  }
}

const identity = <State>(state: State): State => state;

// The check for order dependence. For a deterministic sample of host states, the steps are computed again with the
// elements of the state and the packet reordered.

/** A host's step, made of interned parts. */
interface HostStep {
  readonly action: string;
  readonly before: { readonly id: number };
  readonly after: { readonly id: number; readonly value: unknown };
  readonly sends: readonly { readonly value: unknown }[];
  readonly violation: Verdict;
}

/**
 * The sample has all states with a small id, and the others at an interval. The interval is longer for steps on
 * packets, since each state has many.
 */
const ALWAYS_SAMPLED_IDS = 128;
const SAMPLE_INTERVAL = 4;
const PACKET_SAMPLE_INTERVAL = 32;

/**
 * Returns a host's steps in a state, plus one with a violation if a step depends on the order of elements. `stepsFrom`
 * computes the steps from copies of the state and the packet.
 */
export function stepsWithOrderCheck<Step extends HostStep>(
  { id }: HostStep['before'],
  packet: unknown,
  stepsFrom: (copy: ReorderingCopy) => readonly Step[],
): readonly Step[] {
  const steps = stepsFrom((value) => value);
  const interval = packet === undefined ? SAMPLE_INTERVAL : PACKET_SAMPLE_INTERVAL;
  if (id >= ALWAYS_SAMPLED_IDS && id % interval > 0) return steps;
  const effectiveSteps = (copy: ReorderingCopy) => stepsFrom(copy).filter(changesSomething);
  const dependence = findOrderDependence(
    steps.filter(changesSomething),
    effectiveSteps,
    haveSameResult,
  );
  if (dependence === undefined) return steps;
  const { step, instead } = dependence;
  const results = instead && ([resultOf(step), resultOf(instead)] as const);
  return [...steps, { ...step, violation: orderViolation(step.action, results) }];
}

/** Whether a step changes its host or sends anything. */
export const changesSomething = ({
  before,
  after,
  sends,
}: Pick<HostStep, 'before' | 'after' | 'sends'>): boolean => before !== after || sends.length > 0;

const haveSameResult = (a: HostStep, b: HostStep): boolean =>
  a.action === b.action
  && a.after === b.after
  && a.sends.length === b.sends.length
  && a.sends.every((packet) => b.sends.includes(packet));

const resultOf = ({ after, sends }: HostStep) => ({
  state: after.value,
  sends: sends.map(({ value }) => value),
});

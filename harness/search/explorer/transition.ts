/**
 * # Transitions of a system
 *
 * A transition is a host's move in the context of a set of sent packets. It records which packets are new and, once
 * evaluated, the resulting ghost.
 */
import type { Step } from '../../../protocol/framework/action.ts';
import type { SystemStep } from '../../../refinement/framework/systemRefinement.ts';
import type { Verdict } from '../../../spec/framework/verdict.ts';
import type { GhostPart } from './ghostParts.ts';
import type { HostPart } from './hostParts.ts';
import type { HostMove, HostSteps } from './hostSteps.ts';
import type { InternedPacketSet, PacketPart, PacketSets } from './packetSets.ts';

export class Transition<State, Message, Ghost> {
  readonly move: HostMove<State, Message, Ghost>;
  /** All sent packets after the move; `fresh` has the new ones. */
  readonly sent: InternedPacketSet<Message, Ghost>;
  readonly fresh: readonly PacketPart<Message>[];
  /** How many transitions this stands for; more than one only if they change no host and send nothing new. */
  readonly times: number;
  /** The change to a state's fingerprint, excluding the ghost. */
  readonly hi: number;
  readonly lo: number;
  /** The last evaluation: the ghost `from` led to `to`. `from` is undefined if the result must not be reused. */
  from: GhostPart<Ghost> | undefined = undefined;
  to: GhostPart<Ghost> | undefined = undefined;
  refusal: Verdict;
  /** True if the specification's state changed, or anything else that the invariants of all hosts may read. */
  moved = false;
  /** True if, given that ghost, all invariants hold after the transition in any state. */
  holds = false;

  constructor(
    move: HostMove<State, Message, Ghost>,
    before: InternedPacketSet<Message, Ghost>,
    sent: InternedPacketSet<Message, Ghost>,
    fresh: readonly PacketPart<Message>[],
    times: number,
  ) {
    this.move = move;
    this.sent = sent;
    this.fresh = fresh;
    this.times = times;
    this.refusal = move.refusal;
    this.hi =
      (fingerprintDelta(move.before, move.after, 0) + fingerprintDelta(before, sent, 0)) | 0;
    this.lo =
      (fingerprintDelta(move.before, move.after, 1) + fingerprintDelta(before, sent, 1)) | 0;
  }

  /** Returns the step as passed to the ghost. */
  systemStep(): SystemStep<State, Message> {
    const { move } = this;
    move.act ??= {
      host: move.before.place,
      action: move.action,
      before: move.before.value,
      packet: move.packet?.value,
      now: move.now,
      step: move.step,
    };
    return this.times === 1 ? move.act : new GroupedStep(move.act);
  }

  setResult(
    from: GhostPart<Ghost> | undefined,
    to: GhostPart<Ghost>,
    violation: Verdict,
    moved: boolean,
  ): void {
    this.from = from;
    this.to = to;
    this.refusal = violation;
    this.moved = moved;
    this.holds = false;
  }
}

/** Returns the change in one word of a fingerprint. */
const fingerprintDelta = (
  before: { readonly images: Int32Array },
  after: { readonly images: Int32Array },
  word: number,
): number =>
  before === after ? 0 : ((after.images[word] as number) - (before.images[word] as number)) | 0;

/** Represents several transitions that receive different packets, so reading `packet` throws. */
class GroupedStep<State, Message> implements SystemStep<State, Message> {
  readonly host: number;
  readonly action: string;
  readonly before: State;
  readonly step: Step<State, Message>;

  constructor({ host, action, before, step }: SystemStep<State, Message>) {
    this.host = host;
    this.action = action;
    this.before = before;
    this.step = step;
  }

  get packet(): never {
    throw new Error(
      `the ghost reads which packet ${this.action} received: explore steps separately`,
    );
  }
}

/** The transitions of one host when a given set of packets was sent. */
export interface TransitionRow<State, Message, Ghost> {
  /** The transitions that change the host or send a new packet. */
  readonly loud: readonly Transition<State, Message, Ghost>[];
  /** The other transitions. Without `separate`, those that no check can distinguish are grouped. */
  readonly idle: readonly Transition<State, Message, Ghost>[];
  /** The last ghost that all idle transitions were found to preserve. */
  idleFor: GhostPart<Ghost> | undefined;
}

const NO_PACKETS: readonly never[] = [];

export class TransitionRowBuilder<State, Message, Ghost> {
  readonly #sets: PacketSets<Message, Ghost>;
  readonly #separate: boolean;
  #before: InternedPacketSet<Message, Ghost>;
  #effective: Transition<State, Message, Ghost>[] = [];
  #idle: Transition<State, Message, Ghost>[] = [];

  constructor(sets: PacketSets<Message, Ghost>, separate: boolean) {
    this.#sets = sets;
    this.#separate = separate;
    this.#before = sets.empty;
  }

  /**
   * Builds the host's row for a set of sent packets. If the set extends one whose row is cached, only the added packets
   * need new moves. A move that sent a new packet there may be idle here.
   */
  build(
    steps: HostSteps<State, Message, Ghost>,
    host: HostPart<State, Message, Ghost>,
    sent: InternedPacketSet<Message, Ghost>,
  ): TransitionRow<State, Message, Ghost> {
    this.#before = sent;
    const parentRow = sent.grownFrom && host.rows.get(sent.grownFrom.id);
    if (parentRow === undefined) {
      this.#addAll(steps.local(host));
      for (const packet of steps.packets.to[host.place] ?? []) {
        if (sent.has(packet)) this.#addAll(steps.onPacket(host, packet));
      }
    } else {
      for (const { move, times } of parentRow.loud) this.#add(move, times);
      for (const { move, times } of parentRow.idle) this.#add(move, times);
      for (const packet of sent.added) {
        if (packet.destination === host.place) this.#addAll(steps.onPacket(host, packet));
      }
    }
    return this.#finish();
  }

  #addAll(moves: readonly HostMove<State, Message, Ghost>[]): void {
    for (const move of moves) this.#add(move, 1);
  }

  #add(move: HostMove<State, Message, Ghost>, times: number): void {
    const before = this.#before;
    const fresh = newPacketsOf(move, before);
    if (move.after !== move.before || fresh.length > 0) {
      const sent = this.#sets.extend(before, fresh);
      this.#effective.push(new Transition(move, before, sent, fresh, times));
      return;
    }
    const idle = this.#idle;
    const index = this.#separate ? -1 : idle.findIndex((t) => areEquivalent(t.move, move));
    const existing = idle[index];
    if (existing === undefined) idle.push(new Transition(move, before, before, NO_PACKETS, times));
    else {
      const first = compareMoves(existing.move, move) < 0 ? existing.move : move;
      idle[index] = new Transition(first, before, before, NO_PACKETS, existing.times + times);
    }
  }

  /** Sorts the row, so that its order does not depend on how the packet set was built. */
  #finish(): TransitionRow<State, Message, Ghost> {
    const row = {
      loud: sortTransitions(this.#effective),
      idle: sortTransitions(this.#idle),
      idleFor: undefined,
    };
    this.#effective = [];
    this.#idle = [];
    return row;
  }
}

const sortTransitions = <State, Message, Ghost>(
  transitions: Transition<State, Message, Ghost>[],
): readonly Transition<State, Message, Ghost>[] =>
  transitions.length < 2 ? transitions : transitions.sort((a, b) => compareMoves(a.move, b.move));

/** The packets of a move that are not in a set. */
export function newPacketsOf<State, Message, Ghost>(
  { sends }: HostMove<State, Message, Ghost>,
  before: InternedPacketSet<Message, Ghost>,
): readonly PacketPart<Message>[] {
  let fresh = 0;
  for (const packet of sends) if (!before.has(packet)) fresh++;
  if (fresh === 0) return NO_PACKETS;
  return fresh === sends.length ? sends : sends.filter((packet) => !before.has(packet));
}

/** Steps without a packet come first. */
export const byPacket = <State, Message, Ghost>(
  a: HostMove<State, Message, Ghost>,
  b: HostMove<State, Message, Ghost>,
): number => (a.packet?.order ?? -1) - (b.packet?.order ?? -1);

/** Compares by packet, then by action. */
const compareMoves = <State, Message, Ghost>(
  a: HostMove<State, Message, Ghost>,
  b: HostMove<State, Message, Ghost>,
): number => (a.packet?.id ?? -1) - (b.packet?.id ?? -1) || a.kind - b.kind;

/** True if two idle moves differ only in the packet that they receive, which no check depends on. */
const areEquivalent = <State, Message, Ghost>(
  a: HostMove<State, Message, Ghost>,
  b: HostMove<State, Message, Ghost>,
): boolean =>
  a.action === b.action
  && a.refusal === b.refusal
  && a.parts.length === b.parts.length
  && a.sends.every((packet, index) => packet === b.sends[index]);

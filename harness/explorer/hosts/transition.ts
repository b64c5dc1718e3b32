/**
 * # Transitions of a system
 *
 * A transition is a host's move in the context of a set of sent packets. It records which packets are new and, once
 * evaluated, the resulting ghost. Host states cache their moves and transitions, so the three types refer to each other.
 */
import type { Step } from '../../../protocol/framework/action.ts';
import type { SystemStep } from '../../../refinement/framework/systemRefinement.ts';
import type { Verdict } from '../../../spec/framework/verdict.ts';
import type { GhostPart } from './ghostParts.ts';
import type { InternedPacketSet, PacketPart } from './packetSets.ts';

/** An interned state of one host, with its cached moves. */
export interface HostPart<State, Message, Ghost> {
  readonly value: State;
  /** Unique across all hosts. */
  readonly id: number;
  /** The host's index. */
  readonly place: number;
  /** Its fingerprint under each renaming, as two words each: the sums over its fields. */
  readonly images: Int32Array;
  /** Its moves that need no packet; computed lazily. */
  local: readonly HostMove<State, Message, Ghost>[] | undefined;
  /** Its moves on the packets tried so far, sorted by packet. */
  onPackets: readonly HostMove<State, Message, Ghost>[];
  /** The ids of the packets tried so far, as a bit set. */
  heard: Int32Array;
  /** Its transitions for each set of sent packets, by the set's id. */
  readonly rows: Map<number, TransitionRow<State, Message, Ghost>>;
}

/** One step of a host in one state. */
export interface HostMove<State, Message, Ghost> {
  /** Unique across all hosts. */
  readonly id: number;
  readonly action: string;
  /** The action's index in the protocol. */
  readonly kind: number;
  readonly packet: PacketPart<Message> | undefined;
  /** What the clock read, if the action reads it. */
  readonly now: number | undefined;
  /** The choice made by a nondeterministic action. */
  readonly choice: unknown;
  readonly before: HostPart<State, Message, Ghost>;
  readonly after: HostPart<State, Message, Ghost>;
  /** The packets that it sends, each once. */
  readonly sends: readonly PacketPart<Message>[];
  /** The step, with the interned next state and the packets as the action returned them. */
  readonly step: Step<State, Message>;
  /** The interned form of each packet in `step.sends`. */
  readonly parts: readonly PacketPart<Message>[];
  /** The step as passed to the ghost; created lazily. */
  act: SystemStep<State, Message> | undefined;
  /** A violation of a step invariant, or a dependence on the order of elements. */
  readonly violation: Verdict;
}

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
  violation: Verdict;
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
    this.violation = move.violation;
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
    this.violation = violation;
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

/** Steps without a packet come first. */
export const byPacket = <State, Message, Ghost>(
  a: HostMove<State, Message, Ghost>,
  b: HostMove<State, Message, Ghost>,
): number => (a.packet?.order ?? -1) - (b.packet?.order ?? -1);

/**
 * # Transitions of a system
 *
 * What a move of one host does to the system when a given set of packets was sent: which packets are
 * new, and, once that is settled, where it leads the ghost.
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
  /** The packets after it, and those that are new. */
  readonly sent: InternedPacketSet<Message, Ghost>;
  readonly fresh: readonly PacketPart<Message>[];
  /** How many transitions this stands for; more than one only if they change no host and send nothing new. */
  readonly times: number;
  /** What it adds to the fingerprint of a state, but for the ghost. */
  readonly hi: number;
  readonly lo: number;
  /** The last question about a ghost, and the answer; no question if the answer is not for keeps. */
  from: GhostPart<Ghost> | undefined = undefined;
  to: GhostPart<Ghost> | undefined = undefined;
  refusal: Verdict;
  /** Whether the specification moved, or whatever else invariants of all hosts may depend on. */
  moved = false;
  /** Whether all invariants hold after it wherever it is taken, with that ghost. */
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
    this.hi = (change(move.before, move.after, 0) + change(before, sent, 0)) | 0;
    this.lo = (change(move.before, move.after, 1) + change(before, sent, 1)) | 0;
  }

  /** The step as a ghost is told of it. */
  act(): SystemStep<State, Message> {
    const { move } = this;
    move.act ??= {
      host: move.before.place,
      action: move.action,
      before: move.before.value,
      packet: move.packet?.value,
      now: move.now,
      step: move.step,
    };
    return this.times === 1 ? move.act : new ActOfMany(move.act);
  }

  settle(
    from: GhostPart<Ghost> | undefined,
    to: GhostPart<Ghost>,
    refusal: Verdict,
    moved: boolean,
  ): void {
    this.from = from;
    this.to = to;
    this.refusal = refusal;
    this.moved = moved;
    this.holds = false;
  }
}

/** What one half of a fingerprint changes by. */
const change = (
  before: { readonly images: Int32Array },
  after: { readonly images: Int32Array },
  half: number,
): number =>
  before === after ? 0 : ((after.images[half] as number) - (before.images[half] as number)) | 0;

/** What many transitions are; nobody can say which packet it took, and a ghost must not ask. */
class ActOfMany<State, Message> implements SystemStep<State, Message> {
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
    throw new Error(`the ghost asks which packet ${this.action} took: explore steps separately`);
  }
}

/** The transitions of one host when a given set of packets was sent. */
export interface Row<State, Message, Ghost> {
  /** Those that change a host or send something new. */
  readonly loud: readonly Transition<State, Message, Ghost>[];
  /** The others; unless they are separate, those that nothing that is checked can tell apart are one. */
  readonly idle: readonly Transition<State, Message, Ghost>[];
  /** The ghost that all the idle ones were last found to leave alone. */
  idleFor: GhostPart<Ghost> | undefined;
}

const NOTHING: readonly never[] = [];

/** Makes rows, one after the other. */
export class RowMaker<State, Message, Ghost> {
  readonly #sets: PacketSets<Message, Ghost>;
  readonly #separate: boolean;
  #before: InternedPacketSet<Message, Ghost>;
  #loud: Transition<State, Message, Ghost>[] = [];
  #idle: Transition<State, Message, Ghost>[] = [];

  constructor(sets: PacketSets<Message, Ghost>, separate: boolean) {
    this.#sets = sets;
    this.#separate = separate;
    this.#before = sets.empty;
  }

  /**
   * What a host can do when these packets were sent. A set that has grown from another still delivers what
   * that one did, and only what is new must be looked at. A step that sent something new may have become
   * idle by now.
   */
  find(
    steps: HostSteps<State, Message, Ghost>,
    host: HostPart<State, Message, Ghost>,
    sent: InternedPacketSet<Message, Ghost>,
  ): Row<State, Message, Ghost> {
    this.#before = sent;
    const before = sent.grownFrom && host.rows.get(sent.grownFrom.id);
    if (before === undefined) {
      this.#addAll(steps.local(host));
      for (const packet of steps.packets.to[host.place] ?? []) {
        if (sent.has(packet)) this.#addAll(steps.onPacket(host, packet));
      }
    } else {
      for (const { move, times } of before.loud) this.#add(move, times);
      for (const { move, times } of before.idle) this.#add(move, times);
      for (const packet of sent.added) {
        if (packet.destination === host.place) this.#addAll(steps.onPacket(host, packet));
      }
    }
    return this.#end();
  }

  #addAll(moves: readonly HostMove<State, Message, Ghost>[]): void {
    for (const move of moves) this.#add(move, 1);
  }

  #add(move: HostMove<State, Message, Ghost>, times: number): void {
    const before = this.#before;
    const fresh = freshOf(move, before);
    if (move.after !== move.before || fresh.length > 0) {
      const sent = this.#sets.extend(before, fresh);
      this.#loud.push(new Transition(move, before, sent, fresh, times));
      return;
    }
    const idle = this.#idle;
    const alike = this.#separate ? -1 : idle.findIndex((t) => isAlike(t.move, move));
    const known = idle[alike];
    if (known === undefined) idle.push(new Transition(move, before, before, NOTHING, times));
    else {
      const first = order(known.move, move) < 0 ? known.move : move;
      idle[alike] = new Transition(first, before, before, NOTHING, known.times + times);
    }
  }

  /** The row, in an order that does not depend on how the set came about, to be the same when asked again. */
  #end(): Row<State, Message, Ghost> {
    const row = { loud: inOrder(this.#loud), idle: inOrder(this.#idle), idleFor: undefined };
    this.#loud = [];
    this.#idle = [];
    return row;
  }
}

const inOrder = <State, Message, Ghost>(
  transitions: Transition<State, Message, Ghost>[],
): readonly Transition<State, Message, Ghost>[] =>
  transitions.length < 2 ? transitions : transitions.sort((a, b) => order(a.move, b.move));

/** The packets of a move that are not in a set. */
export function freshOf<State, Message, Ghost>(
  { sends }: HostMove<State, Message, Ghost>,
  before: InternedPacketSet<Message, Ghost>,
): readonly PacketPart<Message>[] {
  let fresh = 0;
  for (const packet of sends) if (!before.has(packet)) fresh++;
  if (fresh === 0) return NOTHING;
  return fresh === sends.length ? sends : sends.filter((packet) => !before.has(packet));
}

/** Steps without a packet come first. */
export const byPacket = <State, Message, Ghost>(
  a: HostMove<State, Message, Ghost>,
  b: HostMove<State, Message, Ghost>,
): number => (a.packet?.order ?? -1) - (b.packet?.order ?? -1);

/** By packet and then by action, so that the order does not depend on how a row came about. */
const order = <State, Message, Ghost>(
  a: HostMove<State, Message, Ghost>,
  b: HostMove<State, Message, Ghost>,
): number => (a.packet?.id ?? -1) - (b.packet?.id ?? -1) || a.kind - b.kind;

/** Whether two idle moves differ in nothing but the packet that they take, which no check depends on. */
const isAlike = <State, Message, Ghost>(
  a: HostMove<State, Message, Ghost>,
  b: HostMove<State, Message, Ghost>,
): boolean =>
  a.action === b.action
  && a.refusal === b.refusal
  && a.parts.length === b.parts.length
  && a.sends.every((packet, index) => packet === b.sends[index]);

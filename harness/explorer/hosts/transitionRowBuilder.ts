/**
 * # Building a host's transitions for a set of sent packets
 *
 * A *row* lists the transitions of one host state, given the packets sent so far. A transition is *effective* (`loud`)
 * if it changes the host or sends a new packet, and *idle* otherwise. Unless `separate` is set, idle transitions that
 * differ only in the received packet are merged into one, whose `times` counts them.
 */
import type { HostSteps } from './hostSteps.ts';
import type { InternedPacketSet, PacketPart, PacketSets } from './packetSets.ts';
import { type HostMove, type HostPart, Transition, type TransitionRow } from './transition.ts';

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
  && a.violation === b.violation
  && a.parts.length === b.parts.length
  && a.sends.every((packet, index) => packet === b.sends[index]);

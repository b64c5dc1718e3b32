/**
 * # Symmetry
 *
 * If a protocol treats some names alike, two states that differ only in those names have the same behaviours up to
 * renaming, and exploring one is enough. A symmetry is a group of such renamings: each maps states to states and steps
 * to steps, and preserves every invariant. The image with the smallest fingerprint represents all images of a state.
 *
 * A renaming is defined by its effect on packets and on the fields of hosts. A field may also move to another host.
 * Fields move individually, because a host may play several independent roles.
 */
import type { Packet } from '../../../spec/framework/environment.ts';

export interface Symmetry<Message> {
  /** The number of renamings. Renaming 0 is the identity. */
  readonly size: number;
  /** Applies a renaming to a field of a host. */
  field(renaming: number, hostIndex: number, name: string, value: unknown): RenamedField;
  /** Applies a renaming to a sent packet. */
  packet(renaming: number, packet: Packet<Message>): Packet<Message>;
}

/** A renamed value, and the index of the host that it moves to. */
export interface RenamedField {
  readonly place: number;
  readonly value: unknown;
}

/** The trivial symmetry, which has only the identity. */
export const NO_SYMMETRY: Symmetry<unknown> = {
  size: 1,
  field: (_renaming, hostIndex, _name, value) => ({ place: hostIndex, value }),
  packet: (_renaming, packet) => packet as Packet<unknown>,
};

/** Returns all permutations, starting with the given order. */
export function permutations<T>(items: readonly T[]): (readonly T[])[] {
  if (items.length <= 1) return [items];
  return items.flatMap((first, index) =>
    permutations(items.toSpliced(index, 1)).map((rest) => [first, ...rest]),
  );
}

/**
 * # Interned packet sets
 *
 * The sent packets are held as a bit set. Steps add to it, and different orders of the same steps produce the same set.
 */
import type { Packet } from '../../../spec/framework/environment.ts';
import { equal } from '../../../spec/framework/equal.ts';
import { Hasher } from '../../../spec/framework/support/fingerprint.ts';
import type { GhostPart } from './ghostParts.ts';
import type { Symmetry } from './symmetry.ts';

/** An interned packet. */
export interface PacketPart<Message> {
  readonly value: Packet<Message>;
  readonly id: number;
  /** A sort key derived from the contents, and so the same in every thread. */
  readonly order: number;
  /** The index of the destination host, or −1 if the destination is not a host. */
  readonly destination: number;
  /** Its fingerprint under each renaming, as two words each. */
  readonly images: Int32Array;
}

/** Interns packets. */
export class PacketParts<Message> {
  readonly all: PacketPart<Message>[] = [];
  /** The packets addressed to each host, by host index. */
  readonly to: readonly PacketPart<Message>[][];
  /** The contents of `to` as bit sets. */
  readonly setTo: Int32Array[];
  readonly #symmetry: Symmetry<Message>;
  readonly #hostIndices: ReadonlyMap<string, number>;
  readonly #buckets = new Map<number, PacketPart<Message>[]>();

  constructor(hosts: readonly string[], symmetry: Symmetry<Message>) {
    this.#symmetry = symmetry;
    this.#hostIndices = new Map(hosts.map((host, hostIndex) => [host, hostIndex]));
    this.to = hosts.map(() => []);
    this.setTo = hosts.map(() => NO_BITS);
  }

  intern(packet: Packet<Message>): PacketPart<Message> {
    const images = this.#images(packet);
    const lo = images[1] as number;
    const bucket = this.#buckets.get(lo);
    const existing = bucket?.find((other) => equal(other.value, packet));
    if (existing !== undefined) return existing;
    const destination = this.#hostIndices.get(packet.dst) ?? -1;
    const order = ((images[0] as number) >>> 0) * 2 ** 20 + (lo >>> 12);
    const part = { value: packet, id: this.all.length, order, destination, images };
    this.all.push(part);
    this.to[destination]?.push(part);
    const others = this.setTo[destination];
    if (others !== undefined) this.setTo[destination] = withBit(others, part.id);
    if (bucket === undefined) this.#buckets.set(lo, [part]);
    else bucket.push(part);
    return part;
  }

  #images(packet: Packet<Message>): Int32Array {
    const { size } = this.#symmetry;
    const images = new Int32Array(2 * size);
    for (let renaming = 0; renaming < size; renaming++) {
      const digest = new Hasher().word(-1).add(this.#symmetry.packet(renaming, packet)).digest();
      images[2 * renaming] = digest.hi;
      images[2 * renaming + 1] = digest.lo;
    }
    return images;
  }
}

export class InternedPacketSet<Message, Ghost> {
  readonly id: number;
  readonly size: number;
  readonly bits: Int32Array;
  /** The sum of its packets' fingerprints under each renaming, as two words each. */
  readonly images: Int32Array;
  /** The set that this one was built from by adding `added`. Reset when the cache is cleared. */
  grownFrom: InternedPacketSet<Message, Ghost> | undefined;
  readonly added: readonly PacketPart<Message>[];
  /** The ghost, if it is a function of the sent packets alone. */
  ghost: GhostPart<Ghost> | undefined = undefined;
  /** The next set with the same low word of the fingerprint. */
  nextInBucket: InternedPacketSet<Message, Ghost> | undefined = undefined;

  constructor(
    id: number,
    bits: Int32Array,
    images: Int32Array,
    grownFrom: InternedPacketSet<Message, Ghost> | undefined,
    added: readonly PacketPart<Message>[],
  ) {
    this.id = id;
    this.size = (grownFrom?.size ?? 0) + added.length;
    this.bits = bits;
    this.images = images;
    this.grownFrom = grownFrom;
    this.added = added;
  }

  has({ id }: PacketPart<Message>): boolean {
    return hasBit(this.bits, id);
  }
}

export const NO_BITS = new Int32Array(0);

const hasBit = (bits: Int32Array, bit: number): boolean =>
  (((bits[bit >> 5] ?? 0) >> (bit & 31)) & 1) === 1;

/** Sets a bit. Mutates and returns `bits` if it is long enough, or else returns a longer copy. */
export function withBit(bits: Int32Array, bit: number): Int32Array {
  const word = bit >> 5;
  let result = bits;
  if (word >= bits.length) {
    result = new Int32Array(word + 1);
    result.set(bits);
  }
  result[word] = (result[word] as number) | (1 << (bit & 31));
  return result;
}

/** Interns packet sets. */
export class PacketSets<Message, Ghost> {
  readonly empty: InternedPacketSet<Message, Ghost>;
  readonly #buckets = new Map<number, InternedPacketSet<Message, Ghost>>();
  #createdCount = 1;
  #createdBeforeClear = 1;

  constructor(renamings: number) {
    this.empty = new InternedPacketSet(
      0,
      new Int32Array(0),
      new Int32Array(2 * renamings),
      undefined,
      [],
    );
  }

  get createdCount(): number {
    return this.#createdCount;
  }

  get cachedCount(): number {
    return this.#createdCount - this.#createdBeforeClear;
  }

  /** Returns the union of `set` and `added`. The added packets must be distinct and not in `set`. */
  extend(
    set: InternedPacketSet<Message, Ghost>,
    added: readonly PacketPart<Message>[],
  ): InternedPacketSet<Message, Ghost> {
    if (added.length === 0) return set;
    let lo = set.images[1] as number;
    for (const packet of added) lo = (lo + (packet.images[1] as number)) | 0;
    const first = this.#buckets.get(lo);
    for (let existing = first; existing !== undefined; existing = existing.nextInBucket) {
      if (isUnion(existing, set, added)) return existing;
    }
    const extended = this.#grow(set, added);
    extended.nextInBucket = first;
    this.#buckets.set(lo, extended);
    return extended;
  }

  #grow(
    set: InternedPacketSet<Message, Ghost>,
    added: readonly PacketPart<Message>[],
  ): InternedPacketSet<Message, Ghost> {
    let words = set.bits.length;
    for (const { id } of added) words = Math.max(words, (id >> 5) + 1);
    const bits = new Int32Array(words);
    bits.set(set.bits);
    for (const { id } of added) bits[id >> 5] = (bits[id >> 5] as number) | (1 << (id & 31));
    const images = set.images.slice();
    for (let index = 0; index < images.length; index++) {
      for (const packet of added) {
        images[index] = ((images[index] as number) + (packet.images[index] as number)) | 0;
      }
    }
    return new InternedPacketSet(this.#createdCount++, bits, images, set, added);
  }

  /** Clears the cache. Sets in use stay valid, but equal ones are created again. */
  clear(): void {
    for (const first of this.#buckets.values()) {
      for (let set: typeof first | undefined = first; set !== undefined;) {
        const next: typeof first | undefined = set.nextInBucket;
        set.nextInBucket = undefined;
        set.grownFrom = undefined;
        set = next;
      }
    }
    this.#buckets.clear();
    this.#createdBeforeClear = this.#createdCount;
  }
}

/** True if `union` consists of exactly the second set and `added`. */
function isUnion<Message, Ghost>(
  union: InternedPacketSet<Message, Ghost>,
  { size, bits }: InternedPacketSet<Message, Ghost>,
  added: readonly PacketPart<Message>[],
): boolean {
  if (union.size !== size + added.length) return false;
  for (const packet of added) if (!union.has(packet)) return false;
  for (let word = 0; word < bits.length; word++) {
    const mask = bits[word] as number;
    if (((union.bits[word] ?? 0) & mask) !== mask) return false;
  }
  return true;
}

/**
 * # Interned host states
 *
 * A host's state is a record, and a step changes only a few of its fields. So field values are interned, and a state is
 * identified by their ids. Looking up a state then hashes only the fields that changed. A *part* is an interned value,
 * and its *images* are its fingerprints under the renamings of `symmetry.ts`.
 */
import { equal } from '../../../spec/framework/equal.ts';
import { kindOf } from '../../../spec/framework/kind.ts';
import { fingerprint, Hasher } from '../../../spec/framework/support/fingerprint.ts';
import { NO_BITS } from './packetSets.ts';
import type { Symmetry } from './symmetry.ts';
import type { HostPart } from './transition.ts';

/** An interned value of one field of one host. */
interface FieldPart {
  readonly value: unknown;
  /** Unique across all fields. */
  readonly id: number;
  /** Its fingerprint under each renaming, as two words each. */
  readonly images: Int32Array;
}

/** A state that is not a record is treated as a record with this one field. */
const SOLE_FIELD = '';

export class HostParts<State, Message, Ghost> {
  readonly #symmetry: Symmetry<Message>;
  readonly #fields = new Map<string, FieldParts>();
  #nextFieldId = 0;
  readonly #byKey = new Map<string, HostPart<State, Message, Ghost>>();
  /** Indexed by id. */
  readonly all: HostPart<State, Message, Ghost>[] = [];

  constructor(symmetry: Symmetry<Message>) {
    this.#symmetry = symmetry;
  }

  /** Clears the caches that depend on packet sets. */
  clearRows(): void {
    for (const { rows } of this.all) rows.clear();
  }

  intern(hostIndex: number, state: State): HostPart<State, Message, Ghost> {
    const isRecord = kindOf(state) === 'record';
    const record = (isRecord ? state : { [SOLE_FIELD]: state }) as Readonly<
      Record<string, unknown>
    >;
    const fields: [string, FieldPart][] = [];
    let key = `${hostIndex}`;
    for (const name of Object.keys(record).sort()) {
      const field = this.#field(hostIndex, name).intern(record[name]);
      fields.push([name, field]);
      key += ` ${field.id}`;
    }
    const existing = this.#byKey.get(key);
    if (existing !== undefined) return existing;
    const values = Object.fromEntries(fields.map(([name, { value }]) => [name, value]));
    const part: HostPart<State, Message, Ghost> = {
      value: (isRecord ? values : values[SOLE_FIELD]) as State,
      id: this.all.length,
      place: hostIndex,
      images: sumImages(
        fields.map(([, { images }]) => images),
        this.#symmetry.size,
      ),
      local: undefined,
      onPackets: [],
      heard: NO_BITS,
      rows: new Map(),
    };
    this.#byKey.set(key, part);
    this.all.push(part);
    return part;
  }

  #field(hostIndex: number, name: string): FieldParts {
    const key = `${hostIndex} ${name}`;
    let field = this.#fields.get(key);
    if (field === undefined) {
      field = new FieldParts((value) => ({
        value,
        id: this.#nextFieldId++,
        images: this.#images(hostIndex, name, value),
      }));
      this.#fields.set(key, field);
    }
    return field;
  }

  #images(hostIndex: number, name: string, value: unknown): Int32Array {
    const { size } = this.#symmetry;
    const images = new Int32Array(2 * size);
    for (let renaming = 0; renaming < size; renaming++) {
      const image = this.#symmetry.field(renaming, hostIndex, name, value);
      const digest = new Hasher().word(image.place).add(name).add(image.value).digest();
      images[2 * renaming] = digest.hi;
      images[2 * renaming + 1] = digest.lo;
    }
    return images;
  }
}

const sumImages = (all: readonly Int32Array[], size: number): Int32Array => {
  const total = new Int32Array(2 * size);
  for (const images of all) {
    for (let index = 0; index < total.length; index++) {
      total[index] = ((total[index] as number) + (images[index] as number)) | 0;
    }
  }
  return total;
};

/** Interns the values of one field. */
class FieldParts {
  readonly #create: (value: unknown) => FieldPart;
  readonly #primitives = new Map<unknown, FieldPart>();
  /** A cache by object identity, which avoids hashing. */
  readonly #objects = new WeakMap<object, FieldPart>();
  readonly #buckets = new Map<number, FieldPart[]>();

  constructor(create: (value: unknown) => FieldPart) {
    this.#create = create;
  }

  intern(value: unknown): FieldPart {
    const isObject = typeof value === 'object' && value !== null;
    const cached = isObject ? this.#objects.get(value) : this.#primitives.get(value);
    if (cached !== undefined) return cached;
    const part = this.#find(value);
    if (isObject) this.#objects.set(value, part);
    else this.#primitives.set(value, part);
    return part;
  }

  #find(value: unknown): FieldPart {
    const { lo } = fingerprint(value);
    const bucket = this.#buckets.get(lo);
    const existing = bucket?.find((other) => equal(other.value, value));
    if (existing !== undefined) return existing;
    const part = this.#create(value);
    if (bucket === undefined) this.#buckets.set(lo, [part]);
    else bucket.push(part);
    return part;
  }
}

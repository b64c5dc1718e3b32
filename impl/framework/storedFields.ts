/**
 * # A host's durable fields
 *
 * After each step of a `RunningHost`, compares its state with a *shadow*, an immutable record of the state on disk, and
 * writes the difference. Each record is one {@link Delta} over all fields, as JSON text. A snapshot is a sequence of
 * such records.
 */
import { tooDeepError } from '../../spec/framework/kind.ts';
import { UsageError } from '../support/usageError.ts';
import {
  applyDelta,
  type Comparison,
  chunkedDeltas,
  compare,
  type Delta,
  replacement,
} from './delta.ts';
import type { Storage } from './durable.ts';
import { fromJson, toJson, UnknownKindError } from './json.ts';
import { recordedValue } from './shadow.ts';

export type StateFields = Readonly<Record<string, unknown>>;

const NO_FIELDS: StateFields = Object.freeze({});

export class StoredFields {
  readonly #names: readonly string[];
  readonly #storage: Storage;
  /** The shadow of each value on disk. A recovered value is its own shadow, because the host gets a copy. */
  #fields = NO_FIELDS;

  constructor(names: readonly string[], storage: Storage) {
    this.#names = names;
    this.#storage = storage;
  }

  /** A deep copy of the stored fields, or `undefined` if none was ever written. */
  get copy(): StateFields | undefined {
    if (this.#fields === NO_FIELDS) return undefined;
    const stored = this.#names.filter((name) => Object.hasOwn(this.#fields, name));
    return Object.fromEntries(
      stored.map((name) => [name, fromJson(toJson(recordedValue(this.#fields[name])))]),
    );
  }

  /** Returns the name of a field whose value in `state` differs from the one on disk, if any. */
  findChangedField(state: StateFields): string | undefined {
    return Object.keys(this.copy ?? NO_FIELDS).find(
      (name) => this.#compare(name, state[name]).delta,
    );
  }

  /** Blocks until the durable fields of `state` are on disk. Throws if the write fails or a field cannot be encoded. */
  write(state: StateFields): void {
    const deltas: [string, Delta][] = [];
    let fields = this.#fields;
    for (const name of this.#names) {
      const { delta, shadow } = this.#compare(name, state[name]);
      if (delta !== undefined) deltas.push([name, delta]);
      if (delta !== undefined || shadow !== fields[name]) fields = { ...fields, [name]: shadow };
    }
    if (deltas.length > 0) this.#storage.write([encodeDelta({ in: deltas })]);
    this.#fields = fields;
    if (deltas.length > 0 && this.#storage.isLong) this.#storage.save(snapshotChunks(fields));
  }

  #compare(name: string, value: unknown): Comparison {
    try {
      return Object.hasOwn(this.#fields, name)
        ? compare(this.#fields[name], value)
        : replacement(value);
    } catch (error) {
      const reason = error instanceof RangeError ? tooDeepError() : (error as Error);
      throw new TypeError(`the durable field \`${name}\` cannot be stored: ${reason.message}`);
    }
  }

  /**
   * Applies a record during recovery. Throws a {@link UsageError} if its kind is unknown, and a RangeError if it does
   * not fit the stored values.
   */
  redo(record: Uint8Array): void {
    let delta: Delta | undefined;
    try {
      delta = JSON.parse(Buffer.from(record).toString()) as Delta;
      this.#fields = applyDelta(this.#fields, delta, false) as StateFields;
    } catch (error) {
      const { message } = error as Error;
      if (error instanceof UnknownKindError) {
        throw new UsageError(
          `The store has a record that this release cannot read: ${message}; start the server with the release that `
            + 'wrote it, or a later one',
        );
      }
      const fields = delta?.in?.map(([name]) => `\`${name}\``).join(', ');
      throw new RangeError(`a record ${fields ? `of ${fields}` : 'is malformed:'} ${message}`);
    }
  }
}

function* snapshotChunks(fields: StateFields): Generator<Uint8Array> {
  for (const [name, shadow] of Object.entries(fields)) {
    for (const delta of chunkedDeltas(recordedValue(shadow)))
      yield encodeDelta({ in: [[name, delta]] });
  }
}

const encodeDelta = (delta: Delta): Uint8Array => Buffer.from(JSON.stringify(delta));

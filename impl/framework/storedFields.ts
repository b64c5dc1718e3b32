/**
 * # A host's durable fields
 *
 * Compares a host's state with the state on disk and writes the difference. Each record is one {@link Delta} over all
 * fields, as JSON text. A snapshot is a sequence of such records.
 */
import { tooDeepError } from '../../spec/framework/kind.ts';
import { UsageError } from '../commandLine/usageError.ts';
import { applyDelta, chunkedDeltas, computeDelta, type Delta } from './delta.ts';
import type { Storage } from './durable.ts';
import { fromJson, toJson, UnknownKindError } from './json.ts';

export type StateFields = Readonly<Record<string, unknown>>;

const NO_FIELDS: StateFields = {};

export class StoredFields {
  readonly #names: readonly string[];
  readonly #storage: Storage;
  /** The values on disk. */
  #fields = NO_FIELDS;
  /** True while a snapshot is being saved. `#fields` must not be mutated then. */
  #isSaving = false;

  constructor(names: readonly string[], storage: Storage) {
    this.#names = names;
    this.#storage = storage;
  }

  /** A deep copy of the stored fields, or `undefined` if none was ever written. */
  get copy(): StateFields | undefined {
    if (this.#fields === NO_FIELDS) return undefined;
    const stored = this.#names.filter((name) => Object.hasOwn(this.#fields, name));
    return Object.fromEntries(stored.map((name) => [name, fromJson(toJson(this.#fields[name]))]));
  }

  /** Returns the name of a field whose value in `state` differs from the one on disk, if any. */
  findChangedField(state: StateFields): string | undefined {
    return Object.keys(this.copy ?? NO_FIELDS).find((name) => this.#deltaOf(name, state[name]));
  }

  /** Blocks until the durable fields of `state` are on disk. Throws if the write fails or a field cannot be encoded. */
  write(state: StateFields): void {
    const deltas: [string, Delta][] = [];
    for (const name of this.#names) {
      const delta = this.#deltaOf(name, state[name]);
      if (delta !== undefined) deltas.push([name, delta]);
    }
    if (deltas.length === 0) return;
    const record = encodeDelta({ in: deltas });
    this.#storage.write([record]);
    // Apply the record as recovery would, so that an encoding bug shows in the next step.
    this.redo(record);
    if (!this.#storage.isLong) return;
    this.#isSaving = true;
    this.#storage.save(snapshotChunks(this.#fields), () => {
      this.#isSaving = false;
    });
  }

  #deltaOf(name: string, value: unknown): Delta | undefined {
    try {
      if (!Object.hasOwn(this.#fields, name)) return { is: toJson(value) };
      return computeDelta(this.#fields[name], value);
    } catch (error) {
      const reason = error instanceof RangeError ? tooDeepError() : (error as Error);
      throw new TypeError(`the durable field \`${name}\` cannot be stored: ${reason.message}`);
    }
  }

  /**
   * Applies a record. Throws a {@link UsageError} if its kind is unknown, and a RangeError if it does not fit the
   * stored values.
   */
  redo(record: Uint8Array): void {
    let delta: Delta | undefined;
    try {
      delta = JSON.parse(Buffer.from(record).toString()) as Delta;
      this.#fields = applyDelta(this.#fields, delta, this.#isSaving) as StateFields;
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
  for (const [name, value] of Object.entries(fields)) {
    for (const delta of chunkedDeltas(value)) yield encodeDelta({ in: [[name, delta]] });
  }
}

const encodeDelta = (delta: Delta): Uint8Array => Buffer.from(JSON.stringify(delta));

/**
 * # The fields of a host's state that are on disk
 *
 * Compares the state of a host with what is on disk, and writes what has changed. Each record is a {@link Delta} of
 * all fields together, as JSON text; a whole state consists of such records, too.
 */
import { tooDeepError } from '../../spec/framework/kind.ts';
import { UsageError } from '../commandLine/usageError.ts';
import { applyDelta, chunkedDeltas, computeDelta, type Delta } from './delta.ts';
import type { Storage } from './durable.ts';
import { fromJson, toJson, UnknownKindError } from './json.ts';

export type Fields = Readonly<Record<string, unknown>>;

const NOTHING: Fields = {};

export class StoredFields {
  readonly #names: readonly string[];
  readonly #storage: Storage;
  /** What is on disk. */
  #fields = NOTHING;
  /** Whether it is being saved as a whole, so that its parts must not change. */
  #isSaving = false;

  constructor(names: readonly string[], storage: Storage) {
    this.#names = names;
    this.#storage = storage;
  }

  /** A copy of all fields; nothing if none were ever written. */
  get copy(): Fields | undefined {
    if (this.#fields === NOTHING) return undefined;
    const stored = this.#names.filter((name) => Object.hasOwn(this.#fields, name));
    return Object.fromEntries(stored.map((name) => [name, fromJson(toJson(this.#fields[name]))]));
  }

  /** The name of a field that differs in this state from what is on disk; nothing if none does. */
  differing(state: Fields): string | undefined {
    return Object.keys(this.copy ?? NOTHING).find((name) => this.#changeOf(name, state[name]));
  }

  /** Returns when the fields of this state are on disk. Throws if that fails, or if one cannot be stored. */
  write(state: Fields): void {
    const inside: [string, Delta][] = [];
    for (const name of this.#names) {
      const change = this.#changeOf(name, state[name]);
      if (change !== undefined) inside.push([name, change]);
    }
    if (inside.length === 0) return;
    const record = written({ in: inside });
    this.#storage.write([record]);
    // As a restart reads it, so that a mistake in writing shows in the next step.
    this.redo(record);
    if (!this.#storage.isLong) return;
    this.#isSaving = true;
    this.#storage.save(piecesOfFields(this.#fields), () => {
      this.#isSaving = false;
    });
  }

  #changeOf(name: string, value: unknown): Delta | undefined {
    try {
      if (!Object.hasOwn(this.#fields, name)) return { is: toJson(value) };
      return computeDelta(this.#fields[name], value);
    } catch (error) {
      const reason = error instanceof RangeError ? tooDeepError() : (error as Error);
      throw new TypeError(`the durable field \`${name}\` cannot be stored: ${reason.message}`);
    }
  }

  /** Takes over a record from disk. Throws a {@link UsageError} if its kind is unknown, and a RangeError if it does not fit. */
  redo(record: Uint8Array): void {
    let change: Delta | undefined;
    try {
      change = JSON.parse(Buffer.from(record).toString()) as Delta;
      this.#fields = applyDelta(this.#fields, change, this.#isSaving) as Fields;
    } catch (error) {
      const { message } = error as Error;
      if (error instanceof UnknownKindError) {
        throw new UsageError(
          `The store has a record that this release cannot read: ${message}; start the server with the release that `
            + 'wrote it, or a later one',
        );
      }
      const fields = change?.in?.map(([name]) => `\`${name}\``).join(', ');
      throw new RangeError(`a record ${fields ? `of ${fields}` : 'is malformed:'} ${message}`);
    }
  }
}

function* piecesOfFields(fields: Fields): Generator<Uint8Array> {
  for (const [name, value] of Object.entries(fields)) {
    for (const change of chunkedDeltas(value)) yield written({ in: [[name, change]] });
  }
}

const written = (change: Delta): Uint8Array => Buffer.from(JSON.stringify(change));

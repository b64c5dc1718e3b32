/**
 * # A state of any size
 *
 * Marks a host's snapshot as plain data of unknown shape, rather than a short summary in JSON. A trace records such a
 * state as deltas; see `delta.ts`. The value is not copied, so it must be recorded before the host's next step.
 */
import { findNonPlainField, toJson } from './json.ts';

export class PlainState {
  readonly value: unknown;

  constructor(value: unknown) {
    this.value = value;
  }

  /** Applies an encoder to the value. If it fails, throws a TypeError that names the field that is not plain data. */
  encode<Result>(encoder: (value: unknown) => Result): Result {
    try {
      return encoder(this.value);
    } catch (error) {
      const field = findNonPlainField(Object(this.value));
      const part = field === undefined ? 'its state' : `the field \`${field}\` of its state`;
      throw new TypeError(`${part}: ${String(error)}`);
    }
  }
}

/** Returns a host's snapshot in full, as JSON. */
export const snapshotJson = (snapshot: unknown): unknown =>
  snapshot instanceof PlainState ? snapshot.encode(toJson) : snapshot;

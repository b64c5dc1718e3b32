/**
 * # Decoding compact traces
 *
 * A trace stores repeated payloads as back-references, and states as changes. This restores the full values. Steps must
 * be decoded in order.
 */
import { applyDelta, type Delta } from '../../impl/framework/delta.ts';
import { fromJson, toJson } from '../../impl/framework/json.ts';
import { PlainState } from '../../impl/framework/plainState.ts';
import { PREFIX_BYTES, RecentPayloads } from '../../impl/trace/payloads.ts';
import { sharingLists } from '../../spec/framework/sharedList.ts';

/** If `again` is set, `bytes` is only a prefix, and the rest is that of the previous payload of `again` bytes. */
interface EncodedPayload {
  readonly bytes: string;
  readonly again?: number | undefined;
}

/** A step has one of these. */
interface EncodedState {
  readonly state?: unknown;
  readonly changes?: object | undefined;
  readonly delta?: Delta | undefined;
}

/** Returns the value of a described system's recorded state. Headers, restarts and older steps have it as JSON. */
export const plainValueOf = (state: unknown): unknown =>
  state instanceof PlainState ? state.value : fromJson(state);

/**
 * Adapts a `toModel` to recorded states. They never change, so it is not called again with the same arguments. Their
 * lists are frozen and cannot be cloned, so if it throws, it gets a plain copy.
 */
export function forRecordedStates<State, Model>(toModel: (state: State, before: Model) => Model) {
  let last: { readonly state: State; readonly before: Model; readonly model: Model } | undefined;
  return (state: State, before: Model): Model => {
    if (last !== undefined && last.state === state && last.before === before) return last.model;
    try {
      last = { state, before, model: toModel(state, before) };
    } catch {
      last = { state, before, model: toModel(fromJson(toJson(state)) as State, before) };
    }
    return last.model;
  };
}

export class DeltaDecoder {
  #payloads = new RecentPayloads<string>();
  #state: unknown;

  /** Call when the server has restarted. References never cross a restart. */
  restart(): void {
    this.#payloads = new RecentPayloads();
    this.#state = undefined;
  }

  /** Returns the full payload in hexadecimal, or `undefined` if the reference cannot be resolved. */
  payload({ bytes, again }: EncodedPayload): string | undefined {
    if (again === undefined) {
      this.#payloads.add(bytes.length / 2, bytes);
      return bytes;
    }
    const previous = this.#payloads.get(again);
    if (previous === undefined || bytes.length !== 2 * PREFIX_BYTES) return undefined;
    return previous.startsWith(bytes) ? previous : bytes + previous.slice(bytes.length);
  }

  /**
   * Returns the full state after a step. It shares its unchanged parts with earlier ones, which stay as they are.
   * Throws if a delta does not fit.
   */
  state({ state, changes, delta }: EncodedState): unknown {
    if (delta !== undefined) this.#state = this.#apply(delta);
    else this.#state = changes === undefined ? state : { ...Object(this.#state), ...changes };
    return this.#state;
  }

  #apply(delta: Delta): PlainState {
    const before = this.#state instanceof PlainState ? this.#state.value : undefined;
    if (Object.keys(delta).length === 0) return new PlainState(before);
    return new PlainState(sharingLists(() => applyDelta(before, delta)));
  }
}

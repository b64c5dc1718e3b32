/**
 * # Decoding compact traces
 *
 * A trace stores repeated payloads as back-references, and states as changes. This restores the full values. Steps must
 * be decoded in order.
 */
import { PREFIX_BYTES, RecentPayloads } from '../../impl/trace/payloads.ts';

/** If `again` is set, `bytes` is only a prefix, and the rest is that of the previous payload of `again` bytes. */
interface EncodedPayload {
  readonly bytes: string;
  readonly again?: number | undefined;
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

  /** Returns the full state after a step. */
  state({ state, changes }: { readonly state?: unknown; readonly changes?: object | undefined }) {
    this.#state = changes === undefined ? state : { ...Object(this.#state), ...changes };
    return this.#state;
  }
}

/**
 * # What a trace does not repeat
 *
 * Gives the whole payloads and states of its steps, which have to come in their order.
 */
import { PREFIX_BYTES, RecentPayloads } from '../../../impl/trace/payloads.ts';

/** A payload as a trace has it: perhaps only its beginning, and its length in bytes. */
interface Written {
  readonly bytes: string;
  readonly again?: number | undefined;
}

export class Expansion {
  #payloads = new RecentPayloads<string>();
  #state: unknown;

  /** The server has started again. Nothing is referred to that came before. */
  restart(): void {
    this.#payloads = new RecentPayloads();
    this.#state = undefined;
  }

  /** The whole payload, in hexadecimal; nothing if the trace does not have it. */
  payload({ bytes, again }: Written): string | undefined {
    if (again === undefined) {
      this.#payloads.add(bytes.length / 2, bytes);
      return bytes;
    }
    const known = this.#payloads.get(again);
    if (known === undefined || bytes.length !== 2 * PREFIX_BYTES) return undefined;
    return known.startsWith(bytes) ? known : bytes + known.slice(bytes.length);
  }

  /** The state after a step. */
  state({ state, changes }: { readonly state?: unknown; readonly changes?: object | undefined }) {
    this.#state = changes === undefined ? state : { ...Object(this.#state), ...changes };
    return this.#state;
  }
}

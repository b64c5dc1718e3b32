/**
 * # Counter service
 *
 * A request of eight zero bytes increments the count; any other request leaves it unchanged. The reply is always the
 * count as eight bytes. It wraps to 0 after 2⁶⁴−1.
 *
 * Follows src/IronRSLCounterServer/Service.cs of IronFleet, except that deserialising an invalid state throws, whereas
 * the original restarts at 0.
 */
import type { Service } from './service.ts';

/** The length of an increment request, of a reply, and of the serialised state. */
const BYTES = 8;

/**
 * A 64-bit counter, the service `IronRSLCounter`. Its client is {@link CounterClient}.
 * @example await defineServer(CounterService);
 */
export class CounterService implements Service {
  /** The service type without `IronRSL`. */
  static readonly serviceName = 'Counter';

  /** The count as two 32-bit halves, because a `number` loses precision at 2⁵³. */
  #high = 0;
  #low = 0;

  /** Returns a counter at 0. */
  static initialize(): CounterService {
    return new CounterService();
  }

  /** Restores a counter. Throws unless the state has eight bytes. */
  static deserialize(state: Uint8Array): CounterService {
    if (state.length !== BYTES) {
      throw new RangeError(`a counter's state has ${BYTES} bytes, not ${state.length}`);
    }
    const counter = new CounterService();
    const view = new DataView(state.buffer, state.byteOffset);
    counter.#high = view.getUint32(0);
    counter.#low = view.getUint32(4);
    return counter;
  }

  /** Returns the count as eight bytes. */
  serialize(): Uint8Array {
    const bytes = new Uint8Array(BYTES);
    const view = new DataView(bytes.buffer);
    view.setUint32(0, this.#high);
    view.setUint32(4, this.#low);
    return bytes;
  }

  /** Increments the count if the request is eight zero bytes, and returns the count. */
  handleRequest(request: Uint8Array): Uint8Array {
    if (isIncrement(request)) {
      this.#low = (this.#low + 1) >>> 0;
      if (this.#low === 0) this.#high = (this.#high + 1) >>> 0;
    }
    return this.serialize();
  }
}

function isIncrement(request: Uint8Array): boolean {
  if (request.length !== BYTES) return false;
  for (let i = 0; i < BYTES; i++) if (request[i] !== 0) return false;
  return true;
}

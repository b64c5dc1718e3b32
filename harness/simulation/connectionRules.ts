/**
 * # What a client library sends over a new connection
 *
 * A host that has come back knows nothing of the old connection, and may run another release. Simulated hosts take every
 * message, and retries make up for what a library leaves out, so its replies do not show these mistakes.
 */
import type { Connections, Sent } from './connections.ts';

export const AT_ONCE =
  'a client library that has waited for a connection sends its requests at once';
export const IN_ORDER = 'over each connection a client library sends requests first in their order';
export const AS_GREETED = 'a client library sends a host only what its latest greeting allows';

/** What a message of a client library asks. */
export interface Asking {
  /** The numbers of its requests. */
  readonly numbers: readonly number[];
  /** What the greeting of the host must say. */
  readonly needs?: 'takesReads' | 'takesAsks' | undefined;
}

export interface Broken {
  readonly rule: string;
  readonly host: number;
}

/** What has been sent over a connection. */
interface Carried {
  readonly connection: number | undefined;
  readonly numbers: Set<number>;
  highest: number;
}

export class ConnectionRules {
  /** The host that must be sent a request in the present step. */
  awaited: number | undefined;
  readonly #connections: Connections;
  readonly #read: (message: Uint8Array) => Asking;
  readonly #carried = new Map<number, Carried>();

  constructor(connections: Connections, read: (message: Uint8Array) => Asking) {
    this.#connections = connections;
    this.#read = read;
  }

  /** Takes what a step has sent; gives the rule that it breaks, if any. */
  check(sent: readonly Sent[]): Broken | undefined {
    for (const { host, message } of sent) {
      const { numbers, needs } = this.#read(message);
      if (needs && !this.#connections.greeting(host)?.[needs]) return { rule: AS_GREETED, host };
      const carried = this.#carriedTo(host);
      for (const number of numbers) {
        if (number < carried.highest && !carried.numbers.has(number))
          return { rule: IN_ORDER, host };
        carried.numbers.add(number);
        carried.highest = Math.max(carried.highest, number);
        if (host === this.awaited) this.awaited = undefined;
      }
    }
    return this.awaited === undefined ? undefined : { rule: AT_ONCE, host: this.awaited };
  }

  #carriedTo(host: number): Carried {
    const connection = this.#connections.connectionWith(host);
    const known = this.#carried.get(host);
    if (known !== undefined && known.connection === connection) return known;
    const carried = { connection, numbers: new Set<number>(), highest: 0 };
    this.#carried.set(host, carried);
    return carried;
  }
}

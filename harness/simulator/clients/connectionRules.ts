/**
 * # Rules for a client library on a new connection
 *
 * A restarted host knows nothing of the old connection, and may run another release. Simulated hosts accept every
 * message, and retries make up for requests that a library omits, so checking replies would not reveal these bugs.
 */
import type { ClientSend, SimulatedConnections } from './connections.ts';

export const SENDS_PROMPTLY =
  'a client library that has waited for a connection sends its requests at once';
export const IN_ORDER = 'over each connection a client library sends requests first in their order';
export const RESPECTS_HELLO = 'a client library sends a host only what its latest greeting allows';

/** Describes the requests in one message from a client library. */
export interface RequestSummary {
  /** Their sequence numbers. */
  readonly numbers: readonly number[];
  /** The capability that the host's hello must announce. */
  readonly needs?: 'takesReads' | 'takesAsks' | undefined;
}

export interface RuleViolation {
  readonly rule: string;
  readonly host: number;
}

/** The request numbers sent over one connection. */
interface SentRequests {
  readonly connection: number | undefined;
  readonly numbers: Set<number>;
  highest: number;
}

export class ConnectionRules {
  /** The host that must be sent a request in the current step. */
  expectedHost: number | undefined;
  readonly #connections: SimulatedConnections;
  readonly #summarise: (message: Uint8Array) => RequestSummary;
  readonly #sentByHost = new Map<number, SentRequests>();

  constructor(
    connections: SimulatedConnections,
    summarise: (message: Uint8Array) => RequestSummary,
  ) {
    this.#connections = connections;
    this.#summarise = summarise;
  }

  /** Records the messages that a step has sent. Returns the first violated rule, if any. */
  check(sent: readonly ClientSend[]): RuleViolation | undefined {
    for (const { host, message } of sent) {
      const { numbers, needs } = this.#summarise(message);
      if (needs && !this.#connections.helloOf(host)?.[needs]) return { rule: RESPECTS_HELLO, host };
      const requests = this.#requestsSentTo(host);
      for (const number of numbers) {
        if (number < requests.highest && !requests.numbers.has(number))
          return { rule: IN_ORDER, host };
        requests.numbers.add(number);
        requests.highest = Math.max(requests.highest, number);
        if (host === this.expectedHost) this.expectedHost = undefined;
      }
    }
    return this.expectedHost === undefined
      ? undefined
      : { rule: SENDS_PROMPTLY, host: this.expectedHost };
  }

  #requestsSentTo(host: number): SentRequests {
    const connection = this.#connections.generationOf(host);
    const existing = this.#sentByHost.get(host);
    if (existing !== undefined && existing.connection === connection) return existing;
    const requests = { connection, numbers: new Set<number>(), highest: 0 };
    this.#sentByHost.set(host, requests);
    return requests;
  }
}

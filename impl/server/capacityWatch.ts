/**
 * # Capacity warnings
 *
 * A store's budget, the disk and the number of clients are all limited. The server warns when one of them is nearly
 * exhausted, and when it has rejected something as a result. Each warning is repeated only after usage has dropped.
 */

import { type ClientLimit, DEFAULT_LIMITS } from '../network/transportLimits.ts';
import { showBytes } from '../support/counts.ts';
import type { Health } from './health.ts';

const MEBIBYTE = 2 ** 20;

/** The share of a budget beyond which a store is nearly full. */
const NEARLY_FULL = 0.9;

/** A server writes a new snapshot next to the previous one, and this much log in the meantime. */
const LOG_BYTES = 64 * MEBIBYTE;

/** A warning is re-armed once usage falls below this fraction of the threshold. */
const RESET_FRACTION = 0.9;

/** The polling interval, and the minimum time before a warning is repeated. */
const POLL_MS = 1_000;
const QUIET_MS = 10 * 60_000;

const NEVER = Number.NEGATIVE_INFINITY;

interface Resource {
  /** The resource is nearly full when `used` exceeds `threshold`. */
  readonly used: number;
  readonly threshold: number;
  /** The number of rejections for lack of capacity since the server started. */
  readonly rejected: number;
  readonly nearlyFullMessage: string;
  readonly fullMessage: string;
}

/** Returns the resources by name. `clientsRejected` counts clients turned away at the connection limit. */
function resourcesOf(
  {
    storeBytes = 0,
    storeBudgetBytes = Number.POSITIVE_INFINITY,
    writesRefused = 0,
    diskBytes = 0,
    diskFreeBytes = Number.POSITIVE_INFINITY,
  }: Health,
  clientsRejected: number,
  { clients, reason = 'close idle clients, or raise maxclients=' }: ClientLimit,
): Readonly<Record<string, Resource>> {
  const usage = `it has ${showBytes(storeBytes)} of its ${showBytes(storeBudgetBytes)} (storebytes=)`;
  const advice = 'have clients delete data, or move it to a service with more';
  return {
    store: {
      used: storeBytes,
      threshold: NEARLY_FULL * storeBudgetBytes,
      rejected: writesRefused,
      nearlyFullMessage: `The store is nearly full: ${usage}. When it is full, it rejects writes: ${advice}`,
      fullMessage: `The store rejects writes that do not fit: ${usage}; ${advice}`,
    },
    disk: {
      used: diskBytes + LOG_BYTES,
      threshold: diskFreeBytes,
      rejected: 0,
      nearlyFullMessage:
        `The disk of data= is nearly full: ${showBytes(diskFreeBytes)} are free, and the data takes `
        + `${showBytes(diskBytes)}. A server that cannot write stops: free some space`,
      fullMessage: '',
    },
    clients: {
      used: 0,
      threshold: 1,
      rejected: clientsRejected,
      nearlyFullMessage: '',
      fullMessage: `This server rejects clients because it has reached its limit of ${clients}: ${reason}`,
    },
  };
}

/** The highest level reported for a resource since usage last dropped: 1 is nearly full, 2 is full. */
interface WarningState {
  level: number;
  /** When each level was last reported. */
  readonly warnedAt: number[];
}

export class CapacityWarner {
  readonly #states = new Map<string, WarningState>();
  readonly #rejected = new Map<string, number>();

  /** The warnings that are due at this time. */
  warnings(
    health: Health,
    clientsRejected: number,
    now: number,
    clientLimit: ClientLimit = DEFAULT_LIMITS,
  ): readonly string[] {
    return Object.entries(resourcesOf(health, clientsRejected, clientLimit)).flatMap(
      ([name, resource]) => {
        const { used, threshold, rejected, nearlyFullMessage, fullMessage } = resource;
        const level = rejected > (this.#rejected.get(name) ?? 0) ? 2 : used > threshold ? 1 : 0;
        this.#rejected.set(name, rejected);
        const state = this.#states.get(name) ?? { level: 0, warnedAt: [NEVER, NEVER, NEVER] };
        this.#states.set(name, state);
        if (level === 0 && used < RESET_FRACTION * threshold) state.level = 0;
        // A recent "full" warning also suppresses "nearly full".
        const last = Math.max(...state.warnedAt.slice(level));
        if (level <= state.level || now - last < QUIET_MS) return [];
        state.level = level;
        state.warnedAt[level] = now;
        return [`WARNING - ${level === 1 ? nearlyFullMessage : fullMessage}`];
      },
    );
  }
}

/** Polls the resources and logs warnings. Returns a function that stops polling. */
export function watchCapacity(
  health: () => Health,
  rejected: { readonly tooManyClients: number },
  warn: (line: string) => void,
  clientLimit?: () => ClientLimit,
): () => void {
  const warner = new CapacityWarner();
  const poll = (): void =>
    warner
      .warnings(health(), rejected.tooManyClients, performance.now(), clientLimit?.())
      .forEach(warn);
  poll();
  const timer = setInterval(poll, POLL_MS).unref();
  return () => clearInterval(timer);
}

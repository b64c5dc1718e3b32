/**
 * # A host's messages to itself
 *
 * They stay in the process, but wait for the flush and for their turn like all others, so that the host cannot observe a
 * difference.
 */
import type { EndPoint } from '../../../spec/framework/environment.ts';
import {
  FRAME_OVERHEAD,
  type TransportCounters,
  type TransportLimits,
} from '../transportLimits.ts';
import type { Inbox, Inboxes } from './inboxes.ts';

export class Loopback {
  readonly #limits: TransportLimits;
  readonly #counters: TransportCounters;
  readonly #inboxes: Inboxes;
  readonly #inbox: Inbox;
  #outbox: Uint8Array[] = [];
  /** Size of the outbox in bytes, including overhead. */
  #cost = 0;

  constructor(
    me: EndPoint,
    limits: TransportLimits,
    counters: TransportCounters,
    inboxes: Inboxes,
  ) {
    this.#limits = limits;
    this.#counters = counters;
    this.#inboxes = inboxes;
    this.#inbox = inboxes.open(me, 'self', { drained() {}, overdrawn() {} });
  }

  /**
   * Queues a message, or drops it if the unreceived bytes have reached the limit. Below the limit any size is accepted.
   */
  send(bytes: Uint8Array): void {
    const queued = this.#cost + this.#inbox.cost;
    if (queued >= this.#limits.loopbackBytes) {
      this.#counters.droppedQueueFull++;
      return;
    }
    this.#outbox.push(bytes);
    this.#cost += bytes.length + FRAME_OVERHEAD;
  }

  flush(): void {
    if (this.#outbox.length === 0) return;
    const messages = this.#outbox;
    this.#outbox = [];
    this.#cost = 0;
    this.#counters.framesOut += messages.length;
    this.#inboxes.put(this.#inbox, messages, 0);
  }
}

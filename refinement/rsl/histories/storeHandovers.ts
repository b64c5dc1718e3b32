/**
 * # Handovers in the history of a store
 *
 * A *waiter* is a client in the queue for a lock's key (`spec/apps/storeQueues.ts`). When the key becomes free, the
 * store *hands it over*: it sets the key to the first waiter's value. No call reports that write. So each waiter adds
 * an unanswered call to the history, which sets the key if it is missing. The search for a linearization then needs no
 * queues, whose possible orders would be too many. `storeLockOrder.ts` checks the order.
 */
import { encodeRequest, type StoreRequest } from '../../../spec/apps/storeMessages.ts';
import type { HistoryCall, TimedCall } from '../../framework/linearizability.ts';
import type { CallPart } from './storeParts.ts';

type Times = Pick<TimedCall, 'client' | 'invoked' | 'completed'>;

export class Handovers {
  readonly #enqueues: (Times & {
    readonly request: StoreRequest & { readonly type: 'enqueue' };
    readonly waiter: string | undefined;
  })[] = [];
  /** By ticket and value, a time before which the waiter got no key: its last `enqueue`, or infinity if it dequeued. */
  readonly #notBefore = new Map<string | undefined, number>();

  add(call: Times, parts: readonly CallPart[]): void {
    for (const { request, reply } of parts) {
      if (request.type !== 'enqueue' && request.type !== 'dequeue') continue;
      if (reply !== undefined && reply.type !== 'ticket') continue;
      const waiter = reply && `${reply.ticket} ${request.value}`;
      if (request.type === 'enqueue') this.#enqueues.push({ ...call, request, waiter });
      const time = request.type === 'enqueue' ? call.invoked : Number.POSITIVE_INFINITY;
      if (waiter !== undefined)
        this.#notBefore.set(waiter, Math.max(time, this.#notBefore.get(waiter) ?? time));
    }
  }

  /** The possible handovers. The key gets the timer of the waiter's last renewal, so earlier renewals add none. */
  calls(): readonly HistoryCall[] {
    return this.#enqueues
      .filter(({ waiter, completed }) => completed >= (this.#notBefore.get(waiter) ?? completed))
      .map(({ client, invoked, request: { key, value, ttl } }) => ({
        client,
        invoked,
        completed: undefined,
        reply: undefined,
        request: encodeRequest({
          type: 'transaction',
          conditions: [{ type: 'missing', key }],
          operations: [
            { type: 'set', key, value },
            { type: 'expire', key, ttl },
          ],
          otherwise: [],
        }),
      }));
  }
}

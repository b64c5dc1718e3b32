/**
 * # The store's locks
 *
 * A key that is held as a lock has a queue of *waiters*, each with a timer. When the key is deleted, it gets the value
 * of the first waiter.
 */

import { MAX_TTL } from '../../../spec/apps/storeMessages.ts';
import { DEFAULT_LIMITS } from '../../../spec/apps/storeState.ts';
import { isSameValue } from '../../apps/fields.ts';
import type { IncomingMessage } from '../../apps/messages.ts';
import { Limit } from '../../framework/probes.ts';
import { INVALID, type Keyspace, NOT_FOUND, STORED } from './keyspace.ts';
import type { REQUESTS, SentReply } from './storeMessages.ts';
import { type QueuedWaiter, waiterBytes } from './storeQueues.ts';
import type { StoredTimer } from './storeTime.ts';

type Request = IncomingMessage<typeof REQUESTS>;

export const MAX_WAITERS = new Limit(DEFAULT_LIMITS.waiters, {
  name: 'waiters',
  scope: 'storeReplies',
  small: [0, 1],
  goal: 'a lock has all the waiters that it may have',
});

/** Adds or renews a waiter. Its *ticket* is the number of its first timer, so tickets are in order of arrival. */
export function enqueue(
  keyspace: Keyspace,
  { key, value, ttl }: Request & { type: 'enqueue' },
): SentReply {
  const { queues, time } = keyspace;
  const { keyBytes, valueBytes, waiters } = keyspace.limits;
  if (key.length > keyBytes || value.length > valueBytes) return INVALID;
  if (ttl < 1 || ttl > MAX_TTL) return INVALID;
  const holder = keyspace.entries.get(key);
  if (holder === undefined || isSameValue(holder, value)) return NOT_FOUND;
  let waiter = queues.find(key, value);
  if (waiter === undefined) {
    waiter = { key, value, ticket: time.timersSet + 1 };
    if (MAX_WAITERS.hitIf(queues.size >= waiters) || !keyspace.entries.reserve(waiterBytes(waiter)))
      return { type: 'full' };
  }
  queues.put(waiter, time.next(ttl));
  return { type: 'ticket', ticket: waiter.ticket };
}

/** Removes a waiter, and returns its timer. */
export function dequeue(keyspace: Keyspace, waiter: QueuedWaiter): StoredTimer {
  keyspace.entries.reserve(-waiterBytes(waiter));
  return keyspace.queues.remove(waiter);
}

/** Hands each deleted key that is still missing to its first waiter. If the write fails, the next one is tried. */
export function handOver(keyspace: Keyspace): void {
  const { queues, freed } = keyspace;
  if (freed.size === 0) return;
  const firsts = [...freed].flatMap((key) => queues.first(key) ?? []);
  freed.clear();
  for (const { key } of firsts.sort((a, b) => a.ticket - b.ticket)) {
    while (keyspace.entries.get(key) === undefined) {
      const waiter = queues.first(key);
      if (waiter === undefined) break;
      const timer = dequeue(keyspace, waiter);
      if (keyspace.write(key, waiter.value, STORED) === STORED) keyspace.setExpiry(key, { timer });
    }
  }
}

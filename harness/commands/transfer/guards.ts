/**
 * # The conditions under which an import writes
 *
 * An import must not change a held lock, even to the same value: a shorter time to live would end it while its holder
 * still relies on it. No condition of the store tests for a lock. So the import reads the key first, and writes only if
 * the key is still missing, still has no time to live, or still has the value that was read. A lock that is acquired in
 * between fails each of these conditions.
 */
import type { Condition, StoreReply, UserRequest } from '../../../impl/apps/storeMessages.ts';
import { MAX_TTL } from '../../../spec/apps/storeMessages.ts';
import { namesHolder } from './lockValues.ts';

export type Send = (request: UserRequest) => Promise<StoreReply>;

export interface Guard {
  readonly condition: Condition;
  /** The key must also be unchanged since this revision. */
  readonly since?: number;
}

/** A longer value is not compared, because it may not fit into one request with the new value. */
const MAX_COMPARED_BYTES = 1024 * 1024;

export const ifMissing = (key: Buffer): Guard => ({ condition: { type: 'missing', key } });

const isPermanent = (key: Buffer): Condition => ({ type: 'outlasts', key, ttl: MAX_TTL + 1 });

/** Returns the lengths of the keys that exist. If the read is denied, none exists, and the write reports the denial. */
export async function readLengths(
  send: Send,
  keys: readonly Buffer[],
): Promise<ReadonlyMap<Buffer, number>> {
  const operations = keys.map((key) => ({ type: 'length', key }) as const);
  const reply = await send({ type: 'transaction', conditions: [], operations, otherwise: [] });
  const lengths = new Map<Buffer, number>();
  for (const [index, each] of reply.type === 'committed' ? reply.replies.entries() : [])
    if (each.type === 'number') lengths.set(keys[index] as Buffer, Number(each.number));
  return lengths;
}

/** Omits the keys that are missing or could not be read. Those may be written only {@link ifMissing}. */
export async function readGuards(
  send: Send,
  keys: readonly Buffer[],
): Promise<ReadonlyMap<Buffer, Guard | 'lock'>> {
  const guards = new Map<Buffer, Guard | 'lock'>();
  if (keys.length === 0) return guards;
  const reads = keys.map((key) => ({
    type: 'transaction' as const,
    conditions: [isPermanent(key)],
    operations: [],
    otherwise: [{ type: 'get' as const, key }],
  }));
  const reply = await send({
    type: 'batch',
    watched: [],
    requests: [{ type: 'status' }, ...reads],
  });
  const [status, ...replies] = reply.type === 'batched' ? reply.replies : [];
  if (status?.type !== 'status') return guards;
  for (const [index, key] of keys.entries()) {
    const each = replies[index];
    if (each?.type !== 'committed') continue;
    const [read] = each.replies;
    if (each.holds) guards.set(key, { condition: isPermanent(key) });
    else if (read?.type === 'found')
      guards.set(key, guardOfExpiring(key, read.value, status.revision));
  }
  return guards;
}

function guardOfExpiring(key: Buffer, value: Buffer, revision: number): Guard | 'lock' {
  if (namesHolder(value)) return 'lock';
  return value.length > MAX_COMPARED_BYTES
    ? { condition: { type: 'exists', key }, since: revision }
    : { condition: { type: 'is', key, value } };
}

/**
 * # The budget of a host's table
 *
 * Tables are kept in memory, and a host that runs out of memory stops, with all its keys. So the size of its table is
 * limited to a budget, `maxStoreBytes`. The size of an entry is the length of its value, and `ENTRY_BYTES` for the
 * key and the memory that is needed to find it.
 *
 * **A full host** rejects values that would exceed the budget. It still serves gets and deletes, and accepts values
 * that are no longer than the key's current one.
 *
 * **Keys from another host** are adopted even beyond the budget. They are already acknowledged or in flight, so no
 * other host serves them. Making them wait for space would block the very deletes that free it. But while a host
 * exceeds its budget, it sends no acknowledgements to other hosts. They may have only a few unacknowledged delegations,
 * so they keep the rest of their keys until there is space. A host therefore exceeds its budget by at most a few
 * delegations from each other host, and moves never block each other. The senders cannot tell which of those it has
 * accepted, so they resend all of them.
 *
 * ## Departures from IronFleet
 *
 * IronFleet has no budget and no rejections. With `compatible` a host does not answer a set that does not fit, and
 * acknowledges everything that it accepts.
 */
import type { OrderedMap } from '../../spec/framework/orderedMap.ts';
import type { Host } from './host.ts';
import type { Key, Value } from './keys.ts';

export const ENTRY_BYTES = 64;

/** The size of an entry; 0 for a key without a value. */
const entryBytes = (value: Value | undefined): number =>
  value === undefined ? 0 : ENTRY_BYTES + value.length;

/** Caches the sizes of tables, so that a set need not scan all entries. */
const SIZE_CACHE = new WeakMap<OrderedMap<Value>, number>();

/** The size of a table. */
export function tableBytes(table: OrderedMap<Value>): number {
  let bytes = SIZE_CACHE.get(table);
  if (bytes === undefined) {
    bytes = 0;
    for (const [, value] of table) bytes += entryBytes(value);
    SIZE_CACHE.set(table, bytes);
  }
  return bytes;
}

/** The table after a key was set to a value, or deleted. */
export function withValue(
  table: OrderedMap<Value>,
  key: Key,
  value: Value | undefined,
): OrderedMap<Value> {
  const after = value === undefined ? table.without(key) : table.with(key, value);
  const growth = entryBytes(value) - entryBytes(table.get(key));
  SIZE_CACHE.set(after, tableBytes(table) + growth);
  return after;
}

/** The table after all entries of a range were replaced. */
export function withRange(
  table: OrderedMap<Value>,
  { low, high }: { readonly low: bigint; readonly high: bigint },
  entries: OrderedMap<Value>,
): OrderedMap<Value> {
  const rest = table.outside(low, high);
  SIZE_CACHE.set(rest, tableBytes(table) - tableBytes(table.within(low, high)));
  const after = rest.merge(entries);
  // Entries outside the range, from a faulty sender, may replace others.
  if (after.size === rest.size + entries.size) {
    SIZE_CACHE.set(after, tableBytes(rest) + tableBytes(entries));
  }
  return after;
}

/** True if the value fits the budget, or is no longer than the key's current one. */
export function fitsBudget(
  { constants, table }: Host,
  key: Key,
  value: Value | undefined,
): boolean {
  const growth = entryBytes(value) - entryBytes(table.get(key));
  return growth <= 0 || tableBytes(table) + growth <= constants.parameters.maxStoreBytes;
}

/** Whether a host exceeds its budget, so that it does not acknowledge delegations. */
export const isOverBudget = ({ constants: { parameters }, table }: Host): boolean =>
  !parameters.compatible && tableBytes(table) > parameters.maxStoreBytes;

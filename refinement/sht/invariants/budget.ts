/**
 * # Budget
 *
 * A host rejects writes that do not fit into its budget. Only delegated keys may exceed the budget, since they exist
 * nowhere else. While a host is over budget, it acknowledges nothing to other hosts, so they keep their remaining keys.
 *
 * ## Departures from IronFleet
 *
 * All of this is new. IronFleet has no budget.
 */
import type { Host } from '../../../protocol/sht/host.ts';
import type { Key, Value } from '../../../protocol/sht/keys.ts';
import type { OrderedMap } from '../../../spec/framework/orderedMap.ts';
import { clause } from '../../../spec/framework/verdict.ts';
import { valueBytes } from '../definitions.ts';
import { waitingAt } from '../keyLocations.ts';
import { everySend, everyStep, type ShtInvariants } from './quantifiers.ts';

/** The size of an entry without its value, in bytes. */
const ENTRY_BYTES = 64;

const sizeOf = (table: OrderedMap<Value>, similar?: OrderedMap<Value>): number =>
  ENTRY_BYTES * table.size + valueBytes(table, similar);

/** True if setting `key` to `value` would grow the table beyond its budget. */
export function isFullFor({ constants, table }: Host, key: Key, value: Value | undefined): boolean {
  const oldSize = table.has(key) ? ENTRY_BYTES + (table.get(key)?.length ?? 0) : 0;
  const growth = (value === undefined ? 0 : ENTRY_BYTES + value.length) - oldSize;
  return growth > 0 && sizeOf(table) + growth > constants.parameters.maxStoreBytes;
}

export const budget: ShtInvariants = {
  /**
   * Only a delegation takes a table beyond its budget. Then the host acknowledges nothing to other
   * hosts.
   */
  S30: [
    everyStep(['constants', 'received', 'table'], (before, after) =>
      clause(
        'only a delegation makes a table exceed its budget',
        sizeOf(after.table, before.table) <= after.constants.parameters.maxStoreBytes
          || sizeOf(after.table) <= sizeOf(before.table)
          || (waitingAt(before) !== undefined && after.received !== before.received),
      ),
    ),
    everySend('ack', (dst, { constants: { parameters }, table }, ghost) =>
      clause(
        'a host that exceeds its budget acknowledges nothing to other hosts',
        parameters.compatible
          || ghost.indexOf(dst) === undefined
          || sizeOf(table) <= parameters.maxStoreBytes,
      ),
    ),
  ],
};

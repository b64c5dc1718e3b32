/** # Tolerates, with a warning, differences from a serial order that correct programs often have */
import { without } from '../databases/rows.ts';
import type { Coroutine } from '../worldThread.ts';
import { searchForeignValue } from './bodies.ts';
import { showEffects, showField, showTable } from './effectsExplanation.ts';
import type { Order, SerialComparer, SerialComparison, Verdict } from './serialComparer.ts';
import type { TableDifference } from './tableMasks.ts';

/** The statuses of a lockout and of a rate limit. */
const THROTTLED: readonly (number | undefined)[] = [423, 429];

const repliesMatch = ({ mismatches }: SerialComparison): boolean => mismatches.length === 0;

export function* compareTolerantly(
  comparer: SerialComparer,
  orders: readonly Order[],
): Coroutine<Verdict> {
  // With `strict` a warning is a failure, so callers accept one only when nothing else explains the outcome.
  const accept = (all: readonly SerialComparison[]) =>
    acceptWithWarnings(comparer, comparer.isStrict ? [] : all);
  let verdict = yield* comparer.compare(orders, (each) => accept([each]));
  if (verdict === 'explained') return verdict;
  const [closest] = verdict;
  // If only generated values or bodies are left to explain, more reruns (twins) may show that they vary by chance.
  const mayBeChance =
    closest !== undefined
    && repliesMatch(closest)
    && closest.tables.every((table) => warningForTable(comparer, table))
    && closest.values.length + closest.bodyFields.length + closest.renamedBodyFields.length > 0;
  if (mayBeChance) verdict = yield* comparer.compareWithFurtherTwins(closest.order, orders);
  return verdict === 'explained' || (yield* accept(verdict)) ? 'explained' : verdict;
}

/** If an order has only tolerated differences, this adds their warnings and returns true. */
export function* acceptWithWarnings(
  comparer: SerialComparer,
  comparisons: readonly SerialComparison[],
): Coroutine<boolean> {
  for (const comparison of comparisons.filter(repliesMatch)) {
    const { tables, values, bodyFields, renamedBodyFields } = comparison;
    if (values.length > 0 || !tables.every((table) => warningForTable(comparer, table))) continue;
    const renamed = showEffects({ tables: [], values: renamedBodyFields });
    const [field] = [...bodyFields.map(showField), ...renamed];
    if (field !== undefined) {
      // A body may mix two states. A value that no mixture explains is a violation, whatever the order.
      if (yield* searchForeignValue(comparer, comparison)) return false;
      comparer.warn(`a concurrent body matches no single serial order in ${field.names}`, [field]);
    }
    for (const table of tables)
      comparer.warn(warningForTable(comparer, table) ?? '', showTable(addedIn(table) ?? table));
    return true;
  }
  return false;
}

/** Leaves the differences that a counterexample shows. */
export const withoutTolerated = (comparer: SerialComparer, all: readonly SerialComparison[]) =>
  all.map((each) => ({
    ...each,
    tables: each.tables.filter((table) => !warningForTable(comparer, table)),
  }));

/** Returns `undefined` if the difference is not tolerated. */
function warningForTable(comparer: SerialComparer, table: TableDifference): string | undefined {
  const { name, kind, onlyRepeats, isShortLived, isAbsentFromSecond } = table;
  if (comparer.pauseDependent.has(name) && mayDependOnPauses(table))
    return `${name} depends on the time between requests, so it was not fully compared`;
  if (kind === 'calls')
    return comparer.kind === 'crash' && onlyRepeats
      ? `${name} was called again after a crash, without an idempotency key`
      : undefined;
  if (isShortLived && (isAbsentFromSecond || comparer.kind === 'crash'))
    return `${name} has a short-lived key that no serial order leaves, such as a stale entry or a lock`;
  if (namesOtherCopy(table, comparer.checker.groups))
    return `${name} names another copy of a program than in a serial order, so it was not fully compared`;
  const throttled = comparer.executed.filter(({ reply }) => THROTTLED.includes(reply?.status));
  if (comparer.kind === 'burst' && hasHigherCount(table, throttled.length))
    return `${name} has a higher count than in a serial order, as if rejected attempts were counted too`;
  if (comparer.executed.length === comparer.concurrent.length) return undefined;
  const rejected = 'a request that was rejected as `retryable`';
  if (isShortLived && !comparer.isStrict) return `${rejected} changed the short-lived key ${name}`;
  return addedIn(table) && `${rejected} added to ${name}`;
}

/** Returns `undefined` if a row was changed or deleted. Each item of a Redis list or set counts as a row. */
function addedIn(table: TableDifference): TableDifference | undefined {
  const itemsOf = (row: unknown): unknown => {
    const { value, ...rest } = Object(row);
    return Array.isArray(value) ? value.map((item) => ({ ...rest, value: [item] })) : row;
  };
  const subtract = (rows: readonly unknown[], others: readonly unknown[]) =>
    without(rows.flatMap(itemsOf), others.flatMap(itemsOf), (row) => table.mask.keyOf(row));
  const extra = subtract(table.extra, table.missing);
  const missing = subtract(table.missing, table.extra);
  return extra.length > 0 && missing.length === 0 ? { ...table, extra, missing } : undefined;
}

/** True for the state of a rate limit or a cache, and for calls that may have been batched. */
export const mayDependOnPauses = (table: TableDifference): boolean =>
  table.isShortLived || (table.kind === 'calls' && table.extra.length < table.missing.length);

const wholeWord = (name: string): RegExp =>
  new RegExp(`(?<![A-Za-z0-9])${name.replaceAll('.', '\\.')}(?![A-Za-z0-9])`, 'g');

/** True if the rows differ only in which copy of a program they name, such as `worker2` for `worker1`. */
export function namesOtherCopy(
  { extra, missing, mask }: TableDifference,
  groups: ReadonlyMap<string, string>,
): boolean {
  const keyOf = (row: unknown): string =>
    [...groups].reduce(
      (key, [copy, group]) => key.replace(wholeWord(copy), group),
      mask.keyOf(row),
    );
  return extra.length === missing.length && without(extra, missing, keyOf).length === 0;
}

/** True if only one integer differs, and is higher by at most `maxExcess`. */
export function hasHigherCount(
  { extra, missing, mask }: TableDifference,
  maxExcess: number,
): boolean {
  if (extra.length !== 1 || missing.length !== 1) return false;
  const [column = '', ...others] = mask.differingKeys(extra[0], missing[0]);
  const excess = Object(extra[0])[column] - Object(missing[0])[column];
  return others.length === 0 && Number.isInteger(excess) && excess > 0 && excess <= maxExcess;
}

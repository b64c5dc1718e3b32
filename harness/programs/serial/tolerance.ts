/** # Tolerates, with a warning, differences from a serial order that correct programs often have */
import { without } from '../databases/rows.ts';
import type { Coroutine } from '../worldThread.ts';
import { searchForeignValue } from './bodies.ts';
import type { ValueDifference } from './renaming.ts';
import type { Order, SerialComparer, SerialComparison, Verdict } from './serialComparer.ts';
import type { TableDifference } from './tableMasks.ts';

export const IGNORE_ADVICE = '(if that is harmless, add it to `requests.ignore`)';

/** The statuses of a lockout and of a rate limit. */
const THROTTLED: readonly (number | undefined)[] = [423, 429];

const repliesMatch = ({ mismatches }: SerialComparison): boolean => mismatches.length === 0;

export function* compareTolerantly(
  comparer: SerialComparer,
  orders: readonly Order[],
): Coroutine<Verdict> {
  let verdict = yield* comparer.compare(orders, (each) => acceptWithWarnings(comparer, [each]));
  if (verdict === 'explained') return verdict;
  const [closest] = verdict;
  // If only generated values or bodies are left to explain, more reruns (twins) may show that they vary by chance.
  const mayBeChance =
    closest !== undefined
    && repliesMatch(closest)
    && closest.tables.every((table) => warningForTable(comparer, table))
    && closest.values.length + closest.bodyFields.length + closest.renamedBodyFields.length > 0;
  if (mayBeChance) verdict = yield* comparer.compareWithFurtherTwins(closest.order, orders);
  if (verdict === 'explained' || (yield* acceptWithWarnings(comparer, verdict))) return 'explained';
  return verdict;
}

/** If an order has only tolerated differences, this adds their warnings and returns true. */
export function* acceptWithWarnings(
  comparer: SerialComparer,
  comparisons: readonly SerialComparison[],
): Coroutine<boolean> {
  for (const comparison of comparisons.filter(repliesMatch)) {
    const warnings = [
      ...comparison.tables.map((table) => warningForTable(comparer, table)),
      ...comparison.values.map((value) => warningForValue(comparer, value)),
    ];
    if (!warnings.every((warning) => warning !== undefined)) continue;
    const field = comparison.bodyFields[0] ?? comparison.renamedBodyFields[0];
    if (field !== undefined) {
      // A body may mix two states. A value that no mixture explains is a violation, whatever the order.
      if (yield* searchForeignValue(comparer, comparison)) return false;
      warnings.push(
        `a concurrent body matches no single serial order in ${field} ${IGNORE_ADVICE}`,
      );
    }
    for (const warning of warnings) comparer.checker.warnings.add(warning);
    return true;
  }
  return false;
}

/** Leaves the differences that a counterexample shows. */
export const withoutTolerated = (comparer: SerialComparer, all: readonly SerialComparison[]) =>
  all.map((each) => ({
    ...each,
    tables: each.tables.filter((table) => !warningForTable(comparer, table)),
    values: each.values.filter((value) => !warningForValue(comparer, value)),
  }));

/** Returns `undefined` if the difference is not tolerated. */
function warningForTable(comparer: SerialComparer, table: TableDifference): string | undefined {
  const { name, kind, onlyRepeats, isShortLived, isAbsentFromSecond } = table;
  if (comparer.pauseDependent.has(name) && mayDependOnPauses(table))
    return `${name} depends on the time between requests, so it was not fully compared ${IGNORE_ADVICE}`;
  if (kind === 'calls')
    return comparer.kind === 'crash' && onlyRepeats
      ? `${name} was called again after a crash, without an idempotency key`
      : undefined;
  if (isShortLived && (isAbsentFromSecond || comparer.kind === 'crash'))
    return `${name} has a short-lived key that no serial order leaves, such as a stale entry or a lock ${IGNORE_ADVICE}`;
  if (namesOtherCopy(table, comparer.checker.groups))
    return `${name} names another copy of a program than in a serial order, so it was not fully compared (if any copy may do the work, add that column to \`requests.ignore\`)`;
  const throttled = comparer.concurrent.filter(({ reply }) => THROTTLED.includes(reply?.status));
  if (comparer.kind === 'burst' && hasHigherCount(table, throttled.length))
    return `${name} has a higher count than in a serial order, as if rejected attempts were counted too`;
  return warningForRejected(comparer, name);
}

function warningForValue(comparer: SerialComparer, { part }: ValueDifference): string | undefined {
  if (part.kind === 'calls' || part.kind === 'replies') return undefined;
  return warningForRejected(comparer, part.mask.path);
}

function warningForRejected(comparer: SerialComparer, table: string): string | undefined {
  const isNoneRejected = comparer.executed.length === comparer.concurrent.length;
  if (isNoneRejected) return undefined;
  return `a request that was rejected as \`retryable\` changed ${table}, or another lost an update there ${IGNORE_ADVICE}`;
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

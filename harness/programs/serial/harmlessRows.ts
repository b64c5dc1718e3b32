/** # Changed rows that no serial order explains, but that correct programs often have */
import { without } from '../databases/rows.ts';
import type { TableDifference } from './outcomes.ts';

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

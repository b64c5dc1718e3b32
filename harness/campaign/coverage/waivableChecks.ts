/**
 * # How often the checks that have waivers applied
 *
 * A *waiver* skips a check under a stated condition. An *occasion* is a moment at which the check is due, and is either
 * applied or waived. A check that is always waived cannot fail. So each has a coverage goal: it must apply once, or on
 * the share of its occasions that its waiver demands.
 */
import type { Occasions } from '../../simulator/waivers.ts';
import type { CampaignOptions } from '../generation/settings.ts';

export interface WaivableCheck {
  applied: number;
  /** How often the check was waived, by the waiver's condition. */
  readonly waived: Record<string, number>;
  /** The check must apply on more than this share of its occasions. Absent if the campaign's options rule it out. */
  minShare?: number | undefined;
}

/** By check. */
export type WaivableChecks = Record<string, WaivableCheck>;

interface Tally {
  waivable?: WaivableChecks;
}

export function waivableOf(
  occasions: readonly Occasions[] = [],
  { settings, ...others }: CampaignOptions,
): WaivableChecks {
  const options: Readonly<Record<string, unknown>> = { ...settings, ...others };
  const entries = occasions.map(({ waiver: { check, minShare = 0 }, applied, waived }) => {
    const waivers = [...waived.keys()];
    const isRuledOut = waivers.some((waiver) => waiver.options?.some((name) => options[name]));
    const counts = Object.fromEntries([...waived].map(([{ when }, count]) => [when, count]));
    return [check, { applied, waived: counts, ...(!isRuledOut && { minShare }) }];
  });
  return Object.fromEntries(entries);
}

export function addWaivable(into: Tally, from: WaivableChecks = {}): void {
  for (const [check, { applied, waived, minShare }] of Object.entries(from)) {
    into.waivable ??= {};
    into.waivable[check] ??= { applied: 0, waived: {} };
    const sum = into.waivable[check];
    sum.applied += applied;
    for (const [when, count] of Object.entries(waived))
      sum.waived[when] = (sum.waived[when] ?? 0) + count;
    if (minShare !== undefined) sum.minShare = Math.max(sum.minShare ?? 0, minShare);
  }
}

/** The share of its occasions on which a check applied. */
export const shareOf = ({ applied, waived }: WaivableCheck): number =>
  applied / Object.values(waived).reduce((sum, count) => sum + count, applied);

/** Rounds down, so that a check which was ever waived does not show as 100 %. */
export const formatShare = (share: number): string => `${Math.floor(100 * share)} %`;

/** The goals of the checks that applied too seldom. */
export const seldomApplied = ({ waivable = {} }: Tally): readonly string[] =>
  Object.entries(waivable).flatMap(([check, counts]) => {
    const { minShare } = counts;
    if (minShare === undefined || shareOf(counts) > minShare) return [];
    const often = minShare > 0 ? ` on over ${formatShare(minShare)} of its occasions` : '';
    return `a check that can be waived applies${often}: ${check}`;
  });

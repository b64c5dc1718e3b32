/**
 * # The order of a campaign's first behaviours
 *
 * Most bugs show in any behaviour that uses the faulty feature. So a campaign generates its first batches together,
 * and begins with the test cases that have the most new features for their cost. It still runs them all.
 */

/** What a test case will use, and about how long it will take, in any unit. */
export interface TestCaseProfile {
  readonly features: ReadonlySet<string>;
  readonly cost: number;
}

/** The number of test cases that are ranked. More would delay the first behaviour. */
export const MAX_RANKED = 150;

/** Each use of a feature multiplies its value by this factor. */
const DECAY = 0.5;

/** The first behaviours run before their code is optimised, so their cost counts squared. */
const COLD_RUNS = 2;

/** Returns the first `count` items in greedy order. Of equal items, the earlier one comes first. */
export function rank<Item>(
  items: readonly Item[],
  profileOf: (item: Item) => TestCaseProfile,
  count: number,
): readonly Item[] {
  const remaining = items.map((item) => ({ item, ...profileOf(item) }));
  const values = new Map<string, number>();
  const ranked: Item[] = [];
  const scoreOf = ({ features, cost }: TestCaseProfile): number => {
    let sum = 0;
    for (const feature of features) sum += values.get(feature) ?? 1;
    return sum / (ranked.length < COLD_RUNS ? cost ** 2 : cost);
  };
  while (ranked.length < count) {
    const scores = remaining.map(scoreOf);
    const [best] = remaining.splice(scores.indexOf(Math.max(...scores)), 1);
    if (best === undefined) break;
    for (const feature of best.features) values.set(feature, DECAY * (values.get(feature) ?? 1));
    ranked.push(best.item);
  }
  return ranked;
}

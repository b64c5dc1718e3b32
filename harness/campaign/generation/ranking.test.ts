import fc from 'fast-check';
import { expect, test } from 'vitest';
import { runBatch } from '../batch.ts';
import { emptyOutcome, endOf } from '../behaviour/outcome.ts';
import { runCampaign } from '../campaign.ts';
import { requestFor } from '../phases/request.ts';
import { rank } from './ranking.ts';

test('new features come first, unless they cost too much', () => {
  const profileOf = (item) => ({ features: new Set(item), cost: item.includes('x') ? 9 : 1 });
  const items = ['a', 'wxyz', 'abc', 'ab', 'de'];
  expect(rank(items, profileOf, 9)).toEqual(['abc', 'de', 'ab', 'wxyz', 'a']);
  expect(rank(items, profileOf, 2)).toEqual(['abc', 'de']);
});

/** Returns the costs of a campaign's behaviours, in the order of their first runs. */
async function costsOf(runs, batch, isRanked) {
  const costs: number[] = [];
  const service = {
    name: 'toy',
    optionErrors: () => [],
    shapes: () =>
      fc.noBias(fc.integer({ min: 1 })).map((config) => ({ config, plan: { seed: 1 } })),
    profileOf: isRanked ? ({ config }) => ({ features: new Set('a'), cost: config }) : undefined,
    behaviours: (config) => ({
      never: [],
      run() {
        costs.push(config);
        return emptyOutcome(endOf(undefined));
      },
    }),
  };
  const runnerFor = () => ({
    atOnce: 1,
    progress: () => ({}),
    close: async () => {},
    run: async (job) => runBatch(service, job),
  });
  await runCampaign({ ...requestFor(service, {}, { seed: 1, runs }), batch }, { runnerFor });
  return [...new Set(costs)];
}

test.each([
  [25, 10, 20],
  [170, 50, 150],
])('of %d behaviours in batches of %d, the first %d are reordered', async (runs, batch, count) => {
  const plain = await costsOf(runs, batch, false);
  const cheapestFirst = plain.slice(0, count).sort((a, b) => a - b);
  expect(plain).toHaveLength(runs);
  expect(await costsOf(runs, batch, true)).toEqual([...cheapestFirst, ...plain.slice(count)]);
});

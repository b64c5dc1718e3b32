import { expect, test } from 'vitest';
import { pooledPercentile } from './stats.ts';

test('a pooled percentile weighs all samples equally, and has the range of the windows', () => {
  const windows = [
    [1, 2],
    [3, 4],
    [5, 60, 70, 80, 90, 100],
  ];
  expect(pooledPercentile(windows, 50)).toMatchObject({ median: 5, min: 1, max: 70 });
});

import { expect, test } from 'vitest';
import { CapacityWarner } from './capacityWatch.ts';

const MiB = 2 ** 20;
const MINUTE = 60_000;

/** Returns the warning, if any, for each sample of a 10 MiB store. */
function warningsFor(
  samples: readonly (readonly [minute: number, mebibytes: number, refused: number])[],
) {
  const warner = new CapacityWarner();
  return samples.map(([minute, mebibytes, writesRefused]) => {
    const health = { storeBytes: mebibytes * MiB, storeBudgetBytes: 10 * MiB, writesRefused };
    const [warning, ...others] = warner.warnings(health, 0, minute * MINUTE);
    expect(others).toEqual([]);
    return /nearly full|rejects writes/.exec(warning ?? '')?.[0];
  });
}

test('warns once that a store is nearly full, and once that it rejects writes', () => {
  expect(
    warningsFor([
      [0, 8.9, 0],
      [0, 9.1, 0],
      [1, 9.5, 0],
      [2, 9.9, 1],
      [3, 9.9, 500],
      [99, 9.9, 501],
    ]),
  ).toEqual([undefined, 'nearly full', undefined, 'rejects writes', undefined, undefined]);
});

test('warns again after usage has dropped, but not within the quiet period', () => {
  expect(
    warningsFor([
      [0, 9.5, 0],
      [1, 1, 0],
      [2, 9.5, 0],
      [11, 9.5, 0],
    ]),
  ).toEqual(['nearly full', undefined, undefined, 'nearly full']);
});

test('a recent warning about rejected writes suppresses the nearly-full warning', () => {
  expect(
    warningsFor([
      [0, 9.9, 1],
      [1, 1, 1],
      [2, 9.9, 2],
      [3, 9.9, 2],
      [11, 9.9, 3],
    ]),
  ).toEqual(['rejects writes', undefined, undefined, undefined, 'rejects writes']);
});

test('warns if the disk cannot hold another snapshot, or if there are too many clients', () => {
  const warner = new CapacityWarner();
  const disk = (diskFreeBytes: number) => ({ diskBytes: 100 * MiB, diskFreeBytes });
  expect(warner.warnings(disk(165 * MiB), 0, 0)).toEqual([]);
  expect(warner.warnings(disk(163 * MiB), 0, 0)).toEqual([
    'WARNING - The disk of data= is nearly full: 163 MiB are free, and the data takes 100 MiB. A server that '
      + 'cannot write stops: free some space',
  ]);
  expect(warner.warnings({}, 1, 0)).toEqual([expect.stringMatching(/rejects clients/)]);
});

import { describe, expect, test } from 'vitest';
import { REPLICAS } from '../../harness/testing/rslReplicas.ts';
import { counter } from '../../spec/apps/counter.ts';
import type { EndPoint } from '../../spec/framework/environment.ts';
import { PARAMETERS } from '../../spec/rsl/parameters.ts';
import {
  bounded,
  COMPATIBLE,
  DEFAULT,
  objections,
  type Parameters,
  remarks,
} from './configuration.ts';
import { constantsOf, rsl } from './rsl.ts';

const named = (count: number): readonly EndPoint[] =>
  Array.from({ length: count }, (_, index) => `replica${index}`);

describe('the presets', () => {
  test('the compatible one has the original’s values', () => {
    expect(COMPATIBLE).toMatchObject({
      maxLogLength: 7,
      maxBatchSize: 32,
      maxBatchBytes: Number.MAX_SAFE_INTEGER,
      maxBatchDelay: 10,
      baselineViewTimeout: 1_000,
      heartbeatPeriod: 100,
      maxCachedReplies: 255,
      maxInteger: Number.MAX_SAFE_INTEGER,
      durable: false,
      compatible: true,
    });
  });

  test('the recommended one may restart, and does what the original does not', () => {
    expect([DEFAULT.durable, DEFAULT.compatible]).toEqual([true, false]);
  });

  test.each([
    ['compatible', COMPATIBLE],
    ['recommended', DEFAULT],
    ['smallest', smallest()],
  ])('nothing is to be said against the %s one', (_, parameters) => {
    expect(objections(REPLICAS, parameters)).toEqual([]);
  });
});

function smallest(): Parameters {
  const least = Object.entries(PARAMETERS).map(([name, { least = 1 }]) => [name, least]);
  return { ...DEFAULT, ...Object.fromEntries(least) };
}

/** What is wrong with what, in words. */
const OBJECTIONS: readonly (readonly [readonly EndPoint[], Partial<Parameters>, string])[] = [
  [[], {}, 'there must be at least one replica'],
  [['a', 'b', 'a'], {}, 'a is a replica twice'],
  ...[0, -1, 1.5, Number.NaN].map(
    (value) =>
      [
        REPLICAS,
        { retryPeriod: value },
        `retryPeriod must be a whole number of at least 1, not ${value}`,
      ] as const,
  ),
  [
    REPLICAS,
    { maxInteger: 2 ** 53 },
    'maxInteger must be a whole number of at least 1, not 9007199254740992',
  ],
  [REPLICAS, { maxBatchDelay: -1 }, 'maxBatchDelay must be a whole number of at least 0, not -1'],
  [REPLICAS, { maxBatchSize: 101 }, 'maxBatchSize must be at most 100, not 101'],
  [
    REPLICAS,
    { ...COMPATIBLE, maxLogLength: 8 },
    "the original's window is at most 7, because its replicas drop promises with more votes",
  ],
  [
    REPLICAS,
    { ...COMPATIBLE, maxBatchBytes: 2 ** 53 - 2 },
    'the original does not count the bytes of a batch',
  ],
  [REPLICAS, { ...COMPATIBLE, durable: true }, 'the original cannot be durable'],
];

describe('against replicas and parameters that make no service', () => {
  test.each(OBJECTIONS)('%j, %j it is said: %s', (replicas, changes, objection) => {
    const parameters = { ...DEFAULT, ...changes };
    expect(objections(replicas, parameters)).toEqual([objection]);
    expect(() => rsl(counter, replicas, parameters)).toThrow(new RangeError(objection));
  });

  test('all is said at once', () => {
    const parameters = { ...DEFAULT, maxLogLength: 0, retryPeriod: -5 };
    expect(objections(['a', 'a', 'b', 'b'], parameters)).toHaveLength(4);
  });
});

describe('of an even number of replicas it is remarked that one fewer is as good', () => {
  test.each([
    [2, 'of 2 replicas no more may fail than of 1: 0'],
    [4, 'of 4 replicas no more may fail than of 3: 1'],
    [6, 'of 6 replicas no more may fail than of 5: 2'],
  ])('%i', (count, remark) => {
    expect(remarks(named(count))).toEqual([remark]);
    expect(objections(named(count), DEFAULT)).toEqual([]);
  });

  test.each([0, 1, 3, 5])('and of %i nothing', (count) => {
    expect(remarks(named(count))).toEqual([]);
  });
});

describe('a replica’s constants', () => {
  test('are of replicas only', () => {
    expect(() => constantsOf(['x'], DEFAULT, 'mallory')).toThrow(RangeError);
  });
});

describe('counting that ends', () => {
  const parameters = { ...DEFAULT, maxInteger: 10 };

  test('no sequence is longer than the greatest integer', () => {
    const ten = named(10);
    expect(bounded(ten, parameters)).toBe(ten);
    expect(bounded(named(12), parameters)).toEqual(ten);
  });
});

import { describe, expect, test } from 'vitest';
import { REPLICAS } from '../../harness/dev/testing/rsl/rslReplicas.ts';
import { counter } from '../../spec/apps/counter.ts';
import type { EndPoint } from '../../spec/framework/environment.ts';
import { PARAMETERS } from '../../spec/rsl/parameters.ts';
import {
  bounded,
  COMPATIBLE,
  configurationErrors,
  configurationWarnings,
  DEFAULT,
  type Parameters,
} from './configuration.ts';
import { constantsOf, rsl } from './rsl.ts';

const replicaNames = (count: number): readonly EndPoint[] =>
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

  test('the recommended one is durable and not compatible', () => {
    expect([DEFAULT.durable, DEFAULT.compatible]).toEqual([true, false]);
  });

  test.each([
    ['compatible', COMPATIBLE],
    ['recommended', DEFAULT],
    ['smallest', smallest()],
  ])('the %s one is valid', (_, parameters) => {
    expect(configurationErrors(REPLICAS, parameters)).toEqual([]);
  });
});

function smallest(): Parameters {
  const min = Object.entries(PARAMETERS).map(([name, { least: min = 1 }]) => [name, min]);
  return { ...DEFAULT, ...Object.fromEntries(min) };
}

/** Replicas, parameter overrides, and the expected error. */
const INVALID_CONFIGURATIONS: readonly (readonly [
  readonly EndPoint[],
  Partial<Parameters>,
  string,
])[] = [
  [[], {}, 'there must be at least one replica'],
  [['a', 'b', 'a'], {}, 'a is listed twice as a replica'],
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

describe('an invalid configuration', () => {
  test.each(INVALID_CONFIGURATIONS)('%j, %j is rejected: %s', (replicas, changes, error) => {
    const parameters = { ...DEFAULT, ...changes };
    expect(configurationErrors(replicas, parameters)).toEqual([error]);
    expect(() => rsl(counter, replicas, parameters)).toThrow(new RangeError(error));
  });

  test('has all its errors reported together', () => {
    const parameters = { ...DEFAULT, maxLogLength: 0, retryPeriod: -5 };
    expect(configurationErrors(['a', 'a', 'b', 'b'], parameters)).toHaveLength(4);
  });
});

describe('the warning about an even number of replicas', () => {
  test.each([
    [2, '2 replicas tolerate no more failures than 1: 0'],
    [4, '4 replicas tolerate no more failures than 3: 1'],
    [6, '6 replicas tolerate no more failures than 5: 2'],
  ])('is shown for %i', (count, warning) => {
    expect(configurationWarnings(replicaNames(count))).toEqual([warning]);
    expect(configurationErrors(replicaNames(count), DEFAULT)).toEqual([]);
  });

  test.each([0, 1, 3, 5])('is not shown for %i', (count) => {
    expect(configurationWarnings(replicaNames(count))).toEqual([]);
  });
});

describe('a replica’s constants', () => {
  test('cannot be created for a non-replica', () => {
    expect(() => constantsOf(['x'], DEFAULT, 'mallory')).toThrow(RangeError);
  });
});

describe('bounded', () => {
  const parameters = { ...DEFAULT, maxInteger: 10 };

  test('truncates a sequence to maxInteger items', () => {
    const ten = replicaNames(10);
    expect(bounded(ten, parameters)).toBe(ten);
    expect(bounded(replicaNames(12), parameters)).toEqual(ten);
  });
});

import { describe, expect, test } from 'vitest';
import { COMPATIBLE, DEFAULT, NO_BUDGET, PARAMETERS } from '../../rsl/parameters.ts';
import { asOptions } from '../../server/sharedOptions.ts';
import { UsageError } from '../../support/usageError.ts';
import { optionsFor, parametersOf, parseServerOptions } from './serverOptions.ts';

test('the default shared options equal those of release 0.2, which allows a rolling upgrade', () => {
  expect(asOptions(DEFAULT, PARAMETERS)).toEqual({
    compatible: false,
    window: 256,
    batch: 100,
    batchbytes: 1_048_576,
    batchdelay: 10,
    viewtimeout: 1_000,
    heartbeat: 100,
    retry: 100,
    cachedreplies: 1_024,
    cachedbytes: 134_217_728,
    storebytes: 268_435_456,
  });
});

test('optionsFor lists the non-default options, and always the budget', () => {
  const reported = {
    ...asOptions(DEFAULT, PARAMETERS),
    window: 8,
    servicefile: 'x',
    members: true,
  };
  expect(optionsFor(reported)).toEqual(['window=8', `storebytes=${DEFAULT.maxStateBytes}`]);
  expect(parametersOf(parseServerOptions(optionsFor(reported)))).toEqual({
    ...DEFAULT,
    maxLogLength: 8,
  });
});

describe('the options of a server', () => {
  test('yield the default parameters if none are given', () => {
    expect(parseServerOptions([])).toEqual({});
    expect(parametersOf({})).toEqual(DEFAULT);
  });

  test('with compatible=true are the original’s parameters', () => {
    expect(parametersOf(parseServerOptions(['compatible=true']))).toEqual(COMPATIBLE);
    expect(parametersOf(parseServerOptions(['compatible=false']))).toEqual(DEFAULT);
  });

  test('with compatible=true allow data=:memory:, and no folder', () => {
    expect(() => parseServerOptions(['compatible=true', 'data=:memory:'])).not.toThrow();
    expect(() => parseServerOptions(['compatible=true', 'data=folder'])).toThrow(UsageError);
  });

  test('each set their parameter', () => {
    const args = ['window=1', 'batch=2', 'batchbytes=3', 'batchdelay=4', 'ViewTimeout=5'];
    const parameters = parametersOf(
      parseServerOptions([
        ...args,
        'heartbeat=6',
        'RETRY=7',
        'cachedreplies=8',
        'cachedbytes=9',
        'storebytes=10MiB',
      ]),
    );
    expect(parameters).toMatchObject({
      maxLogLength: 1,
      maxBatchSize: 2,
      maxBatchBytes: 3,
      maxBatchDelay: 4,
      baselineViewTimeout: 5,
      heartbeatPeriod: 6,
      retryPeriod: 7,
      maxCachedReplies: 8,
      maxCachedBytes: 9,
      maxStateBytes: 10 * 2 ** 20,
      maxInteger: Number.MAX_SAFE_INTEGER,
      compatible: false,
    });
  });

  test('default to the computed budget, or to none in compatible mode', () => {
    expect(parametersOf(parseServerOptions([]), 7).maxStateBytes).toBe(7);
    expect(parametersOf(parseServerOptions(['storebytes=9']), 7).maxStateBytes).toBe(9);
    expect(parametersOf(parseServerOptions(['compatible=true']), 7).maxStateBytes).toBe(NO_BUDGET);
  });

  test('can override parameters in compatible mode, within the limits of the original', () => {
    const args = ['compatible=true', 'window=3', 'batch=100', 'batchdelay=0', 'heartbeat=10'];
    expect(parametersOf(parseServerOptions([...args, 'viewtimeout=100000']))).toMatchObject({
      ...COMPATIBLE,
      maxLogLength: 3,
      maxBatchSize: 100,
      maxBatchDelay: 0,
      heartbeatPeriod: 10,
      baselineViewTimeout: 100_000,
    });
  });

  test.each<[RegExp, ...string[]]>([
    [/window=0 is not valid: window must be a whole number from 1 to/, 'window=0'],
    [/batch=101 is not valid: batch must be a whole number from 1 to 100/, 'batch=101'],
    [/batchbytes must be a whole number/, 'batchbytes=1e3'],
    [/heartbeat must be a whole number from 1/, 'heartbeat=-1'],
    [/safeguard must be true or false/, 'safeguard=no'],
    [/did you mean safeguard=\?/, 'safegard=false'],
    [/window=8 is not possible with compatible=true/, 'window=8', 'compatible=true'],
    [/data= cannot be used with compatible=true/, 'compatible=true', 'data=folder'],
    [/batchbytes= cannot be used with compatible=true/, 'compatible=true', 'batchbytes=9'],
    [/retry= cannot be used with compatible=true/, 'compatible=true', 'retry=9'],
    [/cachedbytes= cannot be used with compatible=true/, 'compatible=true', 'cachedbytes=9'],
    [/storebytes= cannot be used with compatible=true/, 'compatible=true', 'storebytes=9'],
    [/storebytes must be a whole number/, 'storebytes=0'],
  ])('are rejected with %s', (message, ...args) => {
    expect(() => parseServerOptions(args)).toThrow(UsageError);
    expect(() => parseServerOptions(args)).toThrow(message);
  });
});

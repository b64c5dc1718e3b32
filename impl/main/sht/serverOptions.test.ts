import { describe, expect, test } from 'vitest';
import { asOptions } from '../../server/sharedOptions.ts';
import { COMPATIBLE, DEFAULT, PARAMETERS } from '../../sht/parameters.ts';
import { UsageError } from '../../support/usageError.ts';
import { parametersOf, parseServerOptions } from './serverOptions.ts';

test('the shared options match those of release 0.2, so that a rolling upgrade works', () => {
  expect(asOptions(DEFAULT, PARAMETERS)).toEqual({
    compatible: false,
    valuebytes: 1_048_576,
    storebytes: 268_435_456,
    delegationkeys: 1_000,
    delegationbytes: 262_144,
    underway: 4,
    orders: 64,
    ranges: 65_536,
    unacked: 1_024,
    unackedbytes: 8_388_608,
    peers: 1_000_000,
    resend: 1_000,
    resent: 64,
  });
});

describe('server options', () => {
  test('default to the default parameters', () => {
    expect(parseServerOptions([])).toEqual({});
    expect(parametersOf({})).toEqual(DEFAULT);
  });

  test('select the original’s parameters with compatible=true', () => {
    expect(parametersOf(parseServerOptions(['compatible=true']))).toEqual(COMPATIBLE);
    expect(parametersOf(parseServerOptions(['compatible=false']))).toEqual(DEFAULT);
  });

  test('each set the corresponding parameter', () => {
    const parameters = parametersOf(
      parseServerOptions([
        'storebytes=12',
        ...['valuebytes=1', 'DelegationKeys=2', 'delegationbytes=3', 'underway=4', 'orders=5'],
        ...['ranges=6', 'unacked=7', 'unackedbytes=8', 'peers=9', 'resend=10', 'resent=11'],
      ]),
    );
    expect(parameters).toEqual({
      ...DEFAULT,
      maxStoreBytes: 12,
      maxValueBytes: 1,
      maxDelegationKeys: 2,
      maxDelegationBytes: 3,
      maxDelegationsUnderWay: 4,
      maxOrders: 5,
      maxRanges: 6,
      maxUnacked: 7,
      maxUnackedBytes: 8,
      maxPeers: 9,
      resendPeriod: 10,
      maxResent: 11,
    });
  });

  test('use the process’s store budget unless storebytes is set', () => {
    const budgetOf = (...args: string[]) =>
      parametersOf(parseServerOptions(args), 99).maxStoreBytes;
    expect(budgetOf()).toBe(99);
    expect(budgetOf('compatible=true')).toBe(99);
    expect(budgetOf('storebytes=1k')).toBe(1_024);
  });

  test('can be changed in compatible mode, within the original’s limits', () => {
    const args = ['compatible=true', 'valuebytes=100', 'delegationkeys=10', 'resend=50'];
    expect(parametersOf(parseServerOptions(args))).toEqual({
      ...COMPATIBLE,
      maxValueBytes: 100,
      maxDelegationKeys: 10,
      resendPeriod: 50,
    });
  });

  test.each<[RegExp, ...string[]]>([
    [/delegationkeys must be a whole number from 1 to/, 'delegationkeys=0'],
    [/valuebytes must be a whole number from 0 to/, 'valuebytes=67108865'],
    [/resend must be a whole number from 1/, 'resend=-1'],
    [/did you mean unacked=\?/, 'unaked=7'],
    [/valuebytes=1024 is not possible with compatible=true/, 'valuebytes=1024', 'compatible=true'],
    [/delegationkeys=62 is not possible with comp/, 'delegationkeys=62', 'compatible=true'],
    [/underway= cannot be used with compatible=true/, 'compatible=true', 'underway=9'],
    [/delegationbytes= cannot be used with comp/, 'compatible=true', 'delegationbytes=9'],
    [/orders= cannot be used with compatible=true/, 'compatible=true', 'orders=9'],
    [/ranges= cannot be used with compatible=true/, 'compatible=true', 'ranges=9'],
  ])('are rejected with %s', (message, ...args) => {
    expect(() => parseServerOptions(args)).toThrow(UsageError);
    expect(() => parseServerOptions(args)).toThrow(message);
  });
});

import { describe, expect, test } from 'vitest';
import {
  COMPATIBLE,
  configurationErrors,
  DEFAULT,
  isAdministrator,
  type Parameters,
  type ShtConfiguration,
} from './configuration.ts';

const HOSTS = { hosts: ['a', 'b'] };

describe('a service', () => {
  test.each([
    ['the original’s parameters', COMPATIBLE],
    ['the recommended parameters', DEFAULT],
    ['only empty values', { ...DEFAULT, maxValueBytes: 0 }],
    ['limits of one', { ...DEFAULT, maxDelegationKeys: 1, maxOrders: 1, maxUnacked: 1 }],
  ])('may have %s', (_, parameters) => {
    expect(configurationErrors(HOSTS, parameters)).toEqual([]);
  });

  test.each<[string, ShtConfiguration, Partial<Parameters>]>([
    ['there must be at least one host', { hosts: [] }, {}],
    ['a is listed twice as a host', { hosts: ['a', 'b', 'a'] }, {}],
    [
      'maxDelegationKeys must be a whole number of at least 1, not 0',
      HOSTS,
      { maxDelegationKeys: 0 },
    ],
    [
      'maxDelegationBytes must be a whole number of at least 1, not 0.5',
      HOSTS,
      { maxDelegationBytes: 0.5 },
    ],
    [
      'maxDelegationsUnderWay must be a whole number of at least 1, not 0',
      HOSTS,
      { maxDelegationsUnderWay: 0 },
    ],
    ['maxOrders must be a whole number of at least 1, not -1', HOSTS, { maxOrders: -1 }],
    ['maxRanges must be a whole number of at least 1, not NaN', HOSTS, { maxRanges: Number.NaN }],
    ['maxUnacked must be a whole number of at least 1, not 0', HOSTS, { maxUnacked: 0 }],
    ['maxUnackedBytes must be a whole number of at least 1, not 0', HOSTS, { maxUnackedBytes: 0 }],
    [
      'maxPeers must be a whole number of at least 1, not Infinity',
      HOSTS,
      { maxPeers: Number.POSITIVE_INFINITY },
    ],
    ['resendPeriod must be a whole number of at least 1, not 0', HOSTS, { resendPeriod: 0 }],
    ['maxResent must be a whole number of at least 1, not 0', HOSTS, { maxResent: 0 }],
    [
      'maxSeqno must be a whole number of at least 1, not 9007199254740992',
      HOSTS,
      { maxSeqno: 2 ** 53 },
    ],
    ['maxDelegations must be a whole number of at least 1, not 0', HOSTS, { maxDelegations: 0 }],
    ['maxValueBytes must be a whole number of at least 0, not -1', HOSTS, { maxValueBytes: -1 }],
    ['maxPeers must be enough for all 2 hosts, not 1', HOSTS, { maxPeers: 1 }],
    [
      "the original's values have at most 1023 bytes",
      HOSTS,
      { ...COMPATIBLE, maxValueBytes: 1_024 },
    ],
    [
      'the original moves at most 61 keys at a time',
      HOSTS,
      { ...COMPATIBLE, maxDelegationKeys: 62 },
    ],
  ])('is rejected: %s', (because, configuration, parameters) => {
    expect(configurationErrors(configuration, { ...DEFAULT, ...parameters })).toEqual([because]);
  });

  test('allows longer values and larger delegations only outside compatible mode', () => {
    const large = { maxValueBytes: 1_024, maxDelegationKeys: 62 };
    expect(configurationErrors(HOSTS, { ...DEFAULT, ...large })).toEqual([]);
    expect(configurationErrors(HOSTS, { ...COMPATIBLE, ...large })).toHaveLength(2);
  });
});

describe('a configuration', () => {
  test('lists the administrators; without a list, any client may move keys', () => {
    const permissions = (configuration: ShtConfiguration) =>
      ['admin1', 'a', 'x'].map((id) => isAdministrator(configuration, id));
    expect(permissions(HOSTS)).toEqual([true, true, true]);
    expect(permissions({ ...HOSTS, administrators: ['admin1'] })).toEqual([true, false, false]);
    expect(permissions({ ...HOSTS, administrators: [] })).toEqual([false, false, false]);
  });
});

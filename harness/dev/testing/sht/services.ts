/** # Small hash tables, for tests */
import { COMPATIBLE, DEFAULT, type Parameters } from '../../../../protocol/sht/configuration.ts';
import type { ShtConfig } from '../../../services/sht/configuration.ts';

/** Limits so low that behaviours often reach them. */
const SMALL_LIMITS: Partial<Parameters> = {
  maxValueBytes: 5,
  maxDelegationKeys: 3,
  maxUnacked: 6,
  maxUnackedBytes: 16,
  maxPeers: 5,
  resendPeriod: 60,
  maxResent: 2,
};

const SMALL_DEFAULT: Parameters = {
  ...DEFAULT,
  ...SMALL_LIMITS,
  maxDelegationBytes: 8,
  maxDelegationsUnderWay: 2,
  maxOrders: 2,
  maxRanges: 12,
};

const serviceOf = (hosts: number, parameters: Parameters, administrators = false): ShtConfig => ({
  hosts,
  clients: 3,
  keys: 6,
  administrators,
  parameters,
});

export const SERVICES: readonly ShtConfig[] = [
  serviceOf(1, SMALL_DEFAULT),
  serviceOf(2, { ...SMALL_DEFAULT, maxDelegationKeys: 1 }),
  serviceOf(3, SMALL_DEFAULT, true),
  serviceOf(3, { ...COMPATIBLE, ...SMALL_LIMITS }),
  // These two run out of sequence numbers.
  serviceOf(3, { ...SMALL_DEFAULT, maxSeqno: 20, maxDelegations: 12 }),
  serviceOf(2, { ...COMPATIBLE, ...SMALL_LIMITS, maxSeqno: 15, maxDelegations: 15 }),
];

/** # Small replicated services, for tests */
import { DEFAULT, type Parameters } from '../../../../protocol/rsl/configuration.ts';
import type { RslConfig } from '../../../services/rsl/configuration.ts';

/** Small limits, so that short behaviours reach them. */
const SMALL: Parameters = {
  ...DEFAULT,
  maxLogLength: 3,
  maxBatchSize: 2,
  maxBatchBytes: 16,
  maxBatchDelay: 10,
  baselineViewTimeout: 250,
  heartbeatPeriod: 80,
  retryPeriod: 120,
  maxCachedReplies: 2,
  maxCachedBytes: 15,
};

const COMPATIBLE: Partial<Parameters> = {
  maxBatchBytes: Number.MAX_SAFE_INTEGER,
  maxCachedBytes: Number.MAX_SAFE_INTEGER,
  durable: false,
  compatible: true,
};

export const serviceOf = (replicas: number, parameters: Partial<Parameters> = {}): RslConfig => ({
  replicas,
  application: 'counter',
  clients: 3,
  parameters: { ...SMALL, ...parameters },
});

export const SERVICES: readonly RslConfig[] = [
  serviceOf(2, { maxLogLength: 2 }),
  serviceOf(3),
  serviceOf(3, { durable: false, maxLogLength: 2, maxBatchSize: 4, maxBatchBytes: 12 }),
  serviceOf(3, COMPATIBLE),
  serviceOf(5),
];

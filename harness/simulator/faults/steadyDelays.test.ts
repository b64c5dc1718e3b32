import { fc, test } from '@fast-check/vitest';
import { expect } from 'vitest';
import { Random } from '../random.ts';
import { HealedNetwork } from './network.ts';
import { randomSteadyDelays, steadyDelays } from './steadyDelays.ts';

const LIMITS = { maxLinkMs: 40, maxDiskMs: 4 };

test.prop([fc.integer(), fc.integer({ min: 1, max: 7 })])(
  'steady delays stay within the bounds from which deadlines are derived',
  (seed, hosts) => {
    const random = new Random(seed);
    const delays = steadyDelays.parse(randomSteadyDelays(random, hosts, LIMITS));
    const network = new HealedNetwork(random, delays);
    const host = random.below(hosts);
    expect(Math.max(...delays.linkMs.flat())).toBeLessThanOrEqual(LIMITS.maxLinkMs);
    expect(network.latency(host, random.below(hosts))).toBeLessThan(network.bound);
    expect(network.diskLatency(host)).toBeLessThanOrEqual(network.maxDiskMs);
    expect(network.maxDiskMs).toBeLessThanOrEqual(LIMITS.maxDiskMs);
  },
);

test('each link and disk keeps its own delay, and clients have the last entry', () => {
  const linkMs = [
    [1, 20],
    [40, 1],
  ];
  const network = new HealedNetwork(new Random(1), { layout: 'one LAN', linkMs, diskMs: [2, 5] });
  const samplesOf = (sample: () => number) => new Set(Array.from({ length: 100 }, sample));
  expect(samplesOf(() => network.latency(0, 1))).toEqual(new Set([19, 20]));
  expect(samplesOf(() => network.latency(undefined, 0))).toEqual(new Set([37, 38, 39, 40]));
  expect([0, 1, 9].map((host) => network.diskLatency(host))).toEqual([2, 5, 5]);
});

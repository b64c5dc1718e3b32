import { describe, expect, test } from 'vitest';
import { Random } from '../random.ts';
import type { SimPacket } from '../worldEvent.ts';
import { emptyFaultCounts, type FaultPlan, NO_FAULTS } from './faults.ts';
import { FaultyNetwork, LinkCuts } from './network.ts';

const NAMES = ['a', 'b', 'c'];
const packet = (src: string, dst: string): SimPacket<string> => ({ src, dst, msg: 'x', index: 0 });

function networkOf(plan: Partial<FaultPlan>, seed = 1) {
  const faults = emptyFaultCounts();
  const network = new FaultyNetwork<SimPacket<string>>(
    NAMES,
    { ...NO_FAULTS, ...plan },
    new Random(seed),
    faults,
  );
  return { network, faults };
}

/** Measures the share of packets lost on a link. */
function lossRate(network: FaultyNetwork<SimPacket<string>>, src: string, dst: string): number {
  const results = Array.from({ length: 400 }, () => network.transmit(packet(src, dst)));
  return results.filter((copies) => copies.length === 0).length / results.length;
}

describe('the simulated network', () => {
  test('has uneven loss rates, but no link loses everything', () => {
    const shares: number[] = [];
    for (let seed = 0; seed < 10; seed++) {
      const { network } = networkOf({ loss: 0.3 }, seed);
      for (const src of NAMES) {
        for (const dst of NAMES) if (src !== dst) shares.push(lossRate(network, src, dst));
      }
    }
    expect(shares.some((share) => share === 0)).toBe(true);
    expect(shares.some((share) => share > 0.2 && share < 0.4)).toBe(true);
    expect(shares.some((share) => share > 0.8)).toBe(true);
    expect(Math.max(...shares)).toBeLessThan(1);
  });

  test('may delay but never loses a packet that a host sends to itself', () => {
    const { network } = networkOf({ loss: 0.9, straggling: 0.5, latency: 10 });
    expect(lossRate(network, 'b', 'b')).toBe(0);
    network.links.cutOff(1, 1_000);
    expect(network.delivers(packet('b', 'b'), 1, 0)).toBe(true);
    expect(network.delivers(packet('a', 'b'), 1, 0)).toBe(false);
    const latencies = Array.from({ length: 100 }, () => network.transmit(packet('b', 'b'))[0] ?? 0);
    expect(Math.max(...latencies)).toBeGreaterThan(100);
  });

  test('loses packets to and from clients at the planned rate', () => {
    const { network } = networkOf({ loss: 0.3 });
    for (const [src, dst] of [
      ['client1', 'a'],
      ['a', 'client1'],
    ] as const) {
      expect(Math.abs(lossRate(network, src, dst) - 0.3)).toBeLessThan(0.1);
    }
  });

  test('lets a share of the packets through a cut that leaks', () => {
    const { network, faults } = networkOf({});
    network.links.cut(0, 1, 1_000, 0.4);
    const passed = Array.from({ length: 1_000 }, () => network.delivers(packet('a', 'b'), 1, 0));
    const delivered = passed.filter(Boolean).length;
    expect(Math.abs(delivered - 400)).toBeLessThan(80);
    expect(faults['a packet met a cut link']).toBe(1_000 - delivered);
  });
});

test('cutting a link again replaces its leak rate', () => {
  const links = new LinkCuts(2);
  links.cut(0, 1, 10, 0.4);
  links.cut(0, 1, 20);
  expect([links.isCut(0, 1), links.leak(0, 1)]).toEqual([true, 0]);
});

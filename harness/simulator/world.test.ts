import { describe, expect, test } from 'vitest';
import { Clocks } from './faults/clocks.ts';
import { NO_FAULTS } from './faults/faults.ts';
import { LinkCuts } from './faults/network.ts';
import { malformedBytes } from './faults/strangers.ts';
import { Random } from './random.ts';

describe('Random', () => {
  test('is deterministic and uniform', () => {
    const roll = (seed: number) => {
      const random = new Random(seed);
      return Array.from({ length: 6_000 }, () => random.below(6));
    };
    expect(roll(1)).toEqual(roll(1));
    expect(roll(1)).not.toEqual(roll(2));
    for (let face = 0; face < 6; face++) {
      const count = roll(1).filter((value) => value === face).length;
      expect(Math.abs(count - 1_000)).toBeLessThan(150);
    }
  });

  test('happens is never true for probability 0 and always true for 1', () => {
    const random = new Random(3);
    const samples = Array.from({ length: 1_000 }, () => [random.happens(0), random.happens(1)]);
    expect(samples.every(([never, always]) => !never && always)).toBe(true);
  });
});

describe('clocks', () => {
  test('apply skew, drift and jumps', () => {
    const clocks = new Clocks([0, 100], [1, 2]);
    expect([clocks.read(0, 50), clocks.read(1, 50)]).toEqual([50, 200]);
    clocks.jump(1, -30);
    expect(clocks.read(1, 50)).toBe(170);
  });

  test('compute when they reach a reading, but never return a past time', () => {
    const clocks = new Clocks([100], [2]);
    expect(clocks.timeOfReading(0, 200, 0)).toBe(50);
    expect(clocks.read(0, 50)).toBe(200);
    expect(clocks.timeOfReading(0, 200, 70)).toBe(70);
    expect(clocks.timeOfReading(0, Number.NEGATIVE_INFINITY, 7)).toBe(7);
  });

  test('stay within the skew and drift that they are allowed', () => {
    const faults = { ...NO_FAULTS, skew: 10, drift: 0.5 };
    const clocks = Clocks.astray(50, faults, new Random(1));
    for (let host = 0; host < 50; host++) {
      expect(clocks.read(host, 0)).toBeLessThanOrEqual(10);
      const elapsed = clocks.read(host, 1_000) - clocks.read(host, 0);
      expect(elapsed).toBeGreaterThanOrEqual(499);
      expect(elapsed).toBeLessThanOrEqual(1_501);
    }
  });
});

describe('links', () => {
  test('are cut in one direction until the cut expires', () => {
    const links = new LinkCuts(3);
    links.cut(0, 1, 100);
    expect([links.isCut(0, 1), links.isCut(1, 0)]).toEqual([true, false]);
    links.restoreExpired(99);
    expect(links.isCut(0, 1)).toBe(true);
    links.restoreExpired(100);
    expect(links.isCut(0, 1)).toBe(false);
  });

  test('of an isolated host are cut both ways, and others are unaffected', () => {
    const links = new LinkCuts(3);
    links.cutOff(1, 100);
    const cut = [0, 1, 2].flatMap((from) =>
      [0, 1, 2].flatMap((to) => (links.isCut(from, to) ? [`${from}${to}`] : [])),
    );
    expect(cut).toEqual(['01', '10', '12', '21']);
    links.restoreAll();
    expect(links.isCut(0, 1)).toBe(false);
  });
});

test('strangers send truncated, overlong and huge messages, and messages with a bit flipped', () => {
  const random = new Random(1);
  const bytes = new Uint8Array(16).fill(7);
  const sent = Array.from({ length: 500 }, () => malformedBytes(random, [bytes]));
  const bitsFlipped = (other: Uint8Array): number =>
    other.reduce((sum, byte, index) => {
      const difference = (byte ^ (bytes[index] ?? 0)).toString(2);
      return sum + [...difference].filter((bit) => bit === '1').length;
    }, 0);
  expect(sent.some(({ length }) => length < 16)).toBe(true);
  expect(sent.some(({ length }) => length === 17)).toBe(true);
  expect(sent.some(({ length }) => length > 1_000)).toBe(true);
  expect(sent.some((other) => other.length === 16 && bitsFlipped(other) === 1)).toBe(true);
});

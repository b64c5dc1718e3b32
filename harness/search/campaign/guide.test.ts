import { describe, expect, test } from 'vitest';
import { NO_FAULTS } from '../../simulation/faults.ts';
import { Guide } from './guide.ts';
import type { TestCase } from './services.ts';

const shape = (seed: number): TestCase<unknown> => ({
  config: {},
  plan: { seed, steps: 10, faults: NO_FAULTS },
});

describe('what a campaign leaves to the next', () => {
  test('is one behaviour for each cell, those first that reached what few batches did', () => {
    const guide = new Guide(7, []);
    const [common, rare, late] = [shape(1), shape(2), shape(3)];
    guide.learn([{ shape: common, cells: [0] }], true);
    guide.learn([{ shape: rare, cells: [1] }], true);
    guide.learn([{ shape: late, cells: [0] }], true);
    expect(guide.kept).toEqual([rare, common]);
  });

  test('is run once more, and forgotten where it reaches nothing new', () => {
    const kept = Array.from({ length: 70 }, (_, seed) => shape(seed));
    const guide = new Guide(7, kept);
    const [first, second] = [guide.shapesFor(0), guide.shapesFor(1)];
    expect([...first, ...second]).toEqual(kept);
    expect(guide.kept).toEqual(kept);
    const useful = first[3] as TestCase<unknown>;
    guide.learn([{ shape: useful, cells: [1] }], true);
    expect(guide.kept).toEqual([useful, ...second]);
    // Then they are varied, in the same way each time.
    const varied = guide.shapesFor(2);
    expect(varied).toEqual(new Guide(7, kept).shapesFor(2));
    expect(varied.filter(({ plan }) => plan.seed < kept.length)).toEqual([]);
    // A batch that was stopped has not run all of them.
    guide.learn([], false);
    expect(guide.kept).toEqual([useful, ...second]);
  });
});

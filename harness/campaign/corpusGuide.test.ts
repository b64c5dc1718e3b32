import { describe, expect, test } from 'vitest';
import { NO_FAULTS } from '../simulator/faults/faults.ts';
import { CorpusGuide } from './corpusGuide.ts';
import type { TestCase } from './services.ts';

const testCase = (seed: number): TestCase<unknown> => ({
  config: {},
  plan: { seed, steps: 10, faults: NO_FAULTS },
});

describe('a corpus guide', () => {
  test('keeps one test case per cell, with the rarest coverage first', () => {
    const guide = new CorpusGuide(7, []);
    const [common, rare, late] = [testCase(1), testCase(2), testCase(3)];
    guide.recordBatch([{ shape: common, cells: [0] }], true);
    guide.recordBatch([{ shape: rare, cells: [1] }], true);
    guide.recordBatch([{ shape: late, cells: [0] }], true);
    expect(guide.usefulTestCases).toEqual([rare, common]);
  });

  test('reruns saved test cases, and drops those that reach nothing new', () => {
    const corpus = Array.from({ length: 70 }, (_, seed) => testCase(seed));
    const guide = new CorpusGuide(7, corpus);
    const [first, second] = [guide.testCasesFor(0), guide.testCasesFor(1)];
    expect([...first, ...second]).toEqual(corpus);
    expect(guide.usefulTestCases).toEqual(corpus);
    const useful = first[3] as TestCase<unknown>;
    guide.recordBatch([{ shape: useful, cells: [1] }], true);
    expect(guide.usefulTestCases).toEqual([useful, ...second]);
    // Later batches vary them deterministically.
    const varied = guide.testCasesFor(2);
    expect(varied).toEqual(new CorpusGuide(7, corpus).testCasesFor(2));
    expect(varied.filter(({ plan }) => plan.seed < corpus.length)).toEqual([]);
    // A batch that was stopped has not run all of them.
    guide.recordBatch([], false);
    expect(guide.usefulTestCases).toEqual([useful, ...second]);
  });
});

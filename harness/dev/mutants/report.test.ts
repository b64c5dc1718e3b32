import { describe, expect, test } from 'vitest';
import type { MutantResult } from './mutantRunner.ts';
import { formatCauses, formatLengths, formatSummary, formatTables, summaries } from './report.ts';

const result = (
  name: string,
  seconds: number,
  changes: Partial<MutantResult> = {},
): MutantResult => ({
  mutant: { service: 'rsl', name, caughtBy: 'B3', clauses: ['R7'], patches: [] },
  violation: { boundary: 'B3', clause: 'R7: it was proposed' },
  steps: 1_234,
  seconds,
  length: 9,
  shortest: undefined,
  complaint: undefined,
  ...changes,
});

const SURVIVOR = result('does no harm', 60, {
  mutant: {
    ...result('does no harm', 0).mutant,
    survives: { class: 'equivalent', reason: 'no visible effect' },
  },
  violation: undefined,
  length: undefined,
});

const RESULTS: readonly MutantResult[] = [
  result('quick', 1),
  result('slow', 8),
  result('slower', 10, { violation: { boundary: 'B4', clause: 'it was requested' } }),
  result('slowest', 20, { complaint: 'is killed by B3, not B4' }),
  SURVIVOR,
];

describe('the mutation report', () => {
  test('has a row for each mutant and marks unexpected outcomes', () => {
    const text = formatTables(RESULTS);
    for (const { mutant } of RESULTS) expect(text).toContain(mutant.name);
    expect(text.match(/✗/g)).toHaveLength(1);
    expect(text).toContain('1,234');
    expect(text).toContain('no visible effect');
  });

  test('has a titled table for each service and level', () => {
    const [first] = RESULTS.map((each) => ({ ...each, mutant: { ...each.mutant, level: 'impl' } }));
    const text = formatTables([...RESULTS, ...([first] as MutantResult[])]);
    expect(text.match(/^Mutants of .*$/gm)).toEqual([
      'Mutants of rsl',
      'Mutants of rsl, level impl',
    ]);
  });

  test('reports shrunk lengths, also relative to the explorer', () => {
    const all = [1, 2, 3, 4, 5, 6, 7, 8, 9, 50].map((length) => result('x', 1, { length }));
    expect(formatLengths([...all, SURVIVOR])).toEqual([
      'shrunk to events: median 5.5, 90th percentile 9',
    ]);
    const [one] = all.map((each) => ({ ...each, length: 3, shortest: 2 }));
    expect(formatLengths([one] as MutantResult[])).toContain(
      "times the explorer's shortest: median 1.5, of 1",
    );
  });

  test('reports how often the cause includes the bug, and lists the exceptions', () => {
    const withCause = (name: string, steps: number, holdsBug: boolean) => ({
      ...result(name, 1),
      led: { steps, holdsBug },
    });
    const all = [withCause('a', 20, true), withCause('b', 21, true), withCause('c', 3, false)];
    expect(formatCauses([...all, SURVIVOR])).toEqual([
      'the reported cause includes the bug, in at most 20 steps: 1 of 3',
      '  in 21 steps: rsl, "b"',
      '  not in 3 steps: rsl, "c"',
    ]);
    expect(formatCauses([SURVIVOR])).toEqual([]);
  });

  test('summarises each service: kills by boundary and time to kill', () => {
    const lock = result('lock mutant', 3);
    const others = [{ ...lock, mutant: { ...lock.mutant, service: 'lock' } }];
    expect(summaries([...RESULTS, ...others])).toEqual([
      {
        service: 'rsl',
        mutants: 5,
        killed: { B3: 3, B4: 1 },
        survivors: ['does no harm (equivalent)'],
        seconds: { median: 9, worst: 20, of: 'slowest' },
      },
      {
        service: 'lock',
        mutants: 1,
        killed: { B3: 1 },
        survivors: [],
        seconds: { median: 3, worst: 3, of: 'lock mutant' },
      },
    ]);
  });

  test('formats a summary', () => {
    const [summary] = summaries(RESULTS);
    expect(summary && formatSummary(summary)).toBe(
      [
        'rsl: 5 mutants, killed by B3 (protocol refines specification) 3, B4 (packets match specification) 1',
        '  seconds until killed: median 9.0, worst 20.0 (slowest)',
        '  survives as expected: does no harm (equivalent)',
      ].join('\n'),
    );
  });

  test('has no timing if no mutant was killed', () => {
    expect(summaries([SURVIVOR])[0]?.seconds).toBeUndefined();
  });
});

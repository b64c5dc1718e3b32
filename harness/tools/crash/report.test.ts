import { expect, test } from 'vitest';
import { crashGaps, formatCrashReport } from './report.ts';

const PASSED = { cycles: 5, kills: 7, allAtOnce: 1, calls: 9, steps: 99, restarts: 7, gaps: [] };
const UNDECIDED = { text: 'in check-history, the search gave up', remedy: 'Try again' };

test.each([
  ['no client used the service', { missingLoad: 'Export `request`' }, PASSED, false],
  ['the test was interrupted', {}, PASSED, true],
  ['no crash was checked', {}, { ...PASSED, cycles: 0 }, false],
  [UNDECIDED.text, {}, { ...PASSED, gaps: [UNDECIDED] }, false],
])('a crash test is NOT GREEN if %s', (text, service, report, isInterrupted) => {
  const gaps = crashGaps(service, report, isInterrupted);
  const format = (strict) => formatCrashReport({ name: 'poll' }, 1, { ...report, gaps }, strict);
  expect(format(true)).toContain(`\nNOT GREEN: ${text}`);
  expect(format(true)).not.toMatch(/^GREEN/m);
  expect(format(false)).toContain(`\nNote: ${text}`);
});

import { expect, test } from 'vitest';
import { reportIn } from './check.ts';

const REPORT = { verdict: 'vacuous', gaps: [{ text: 'no step was checked' }] };

test.for(['', 'loaded\n', '{"level":30,"msg":"loaded"}\n', '{ votes: 1 }\n'])(
  'a report is found among the log lines %j',
  (log) => {
    expect(reportIn(`${log}${JSON.stringify(REPORT)}\n${log}`)).toEqual(REPORT);
    expect(reportIn(log)).toBeUndefined();
  },
);

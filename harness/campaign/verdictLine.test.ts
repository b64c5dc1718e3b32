import { expect, test } from 'vitest';
import { failureVerdictLine } from './verdictLine.ts';

const MESSAGE = 'B3 (protocol refines specification): violation at step 5, a thanks';

test.each([
  [
    'B3',
    'impl',
    'the specification allows the step: the token moves',
    'B3 (protocol refines specification): step 5 violates "the token moves"',
  ],
  [
    'B3',
    'protocol',
    'R7: votes agree',
    'B3 (protocol refines specification): step 5 violates R7 "votes agree"',
  ],
  [
    'B3',
    'program',
    'stock: not negative',
    'B3 (program refines specification): step 5 violates "stock: not negative"',
  ],
  [
    'B1',
    'impl',
    'a step ends: it did not return',
    'B1 (implementation refines protocol): step 5 does not terminate',
  ],
  [
    'runtime',
    'program',
    'api does not exit',
    'runtime (process rules): step 5 violates "api does not exit"',
  ],
  [
    'liveness',
    'impl',
    'it is done',
    'liveness (progress under fairness): a fair behaviour violates "it is done"',
  ],
  ['determinism', 'impl', 'runs agree', 'determinism: a second run violates "runs agree"'],
] as const)('formats a violation at %s, level %s: %s', (boundary, level, clause, expected) => {
  const refusal = { boundary, clause, message: MESSAGE };
  expect(failureVerdictLine({ level, refusal })).toBe(`REFUSED at ${expected}`);
});

test('reads the step from a failure file of an earlier release', () => {
  const message = 'B4 (packets to specification) refuses step 0, a hour';
  const refusal = { boundary: 'B4', clause: 'no hour is early', message };
  expect(failureVerdictLine({ level: 'impl', refusal })).toContain('step 0 violates');
});

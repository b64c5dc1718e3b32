/** @module-tag deep */
import { describe, expect, test } from 'vitest';
import { verdictOf } from '../../testing/corpus/backend.ts';
import { FALSE_ALARMS } from '../../testing/corpus/falseAlarms.ts';
import { RACES } from '../../testing/corpus/races.ts';

describe.for(Object.entries({ ...RACES, ...FALSE_ALARMS }))('%s', ([name, backend]) => {
  test('the correct form is green', async () => {
    const verdict = await verdictOf(backend, 'correct');
    expect(verdict).toMatch(/^green: /);
    expect(verdict).not.toMatch(/never succeeded|was never sent/);
  });

  if (name in RACES)
    test(`the racy form ${backend.warning ? 'gets a warning' : 'is refused'}`, async () => {
      // A program that crashes or hangs is refused too, but not by comparison with a serial order.
      expect(await verdictOf(backend, 'racy')).toMatch(
        backend.warning ?? /^refused: .*✗.*\bserial\b/s,
      );
    });
});

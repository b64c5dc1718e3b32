import { expect, test } from 'vitest';
import { ROOT } from '../../dev/testing/pages.ts';
import { Random } from '../../simulator/random.ts';
import { callsOf, idOf } from './calls.ts';
import { comparisonPrograms } from './campaign.ts';

test.for([
  [{}, /needs an earlier release; .* pass --earlier/],
  [{ earlier: 'nowhere' }, /^nowhere has no release .* pass --earlier/],
  [{ earlier: ROOT, later: 'nowhere' }, /^nowhere has no release .* pass --later/],
  [{ earlier: ROOT, faults: 'cut' }, /^--faults does not apply/],
])('rejects the settings %o', ([settings, message]) => {
  expect(comparisonPrograms.validateOptions({ settings })).toEqual([
    expect.stringMatching(message),
  ]);
});

test('generated scenarios are valid, and their calls have distinct identifiers', () => {
  for (let seed = 1; seed <= 50; seed++) {
    const options = { settings: { earlier: ROOT, mixed: true } };
    const scenario = comparisonPrograms.generateScenario(new Random(seed), undefined, options);
    const ids = comparisonPrograms.schema.parse(scenario).calls.flatMap(callsOf).map(idOf);
    expect(new Set(ids).size).toBe(ids.length);
  }
});

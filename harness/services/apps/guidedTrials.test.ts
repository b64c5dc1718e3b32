import { expect, test, vi } from 'vitest';
import { Store } from '../../../impl/apps/store.ts';
import { Random } from '../../simulation/random.ts';
import { checkAlone } from './guidedTrials.ts';

const SEQUENCES = 40;

/** The goals that no sequence meets. */
function missed(name: Parameters<typeof checkAlone>[0], sequences: number): readonly string[] {
  const all = Array.from({ length: sequences }, (_, seed) => checkAlone(name, new Random(seed)));
  return Object.keys(all[0] ?? {}).filter((goal) => !all.some((met) => met[goal]));
}

test('a few sequences meet each branch and limit of the key-value store', () => {
  expect(missed('kv', SEQUENCES)).toEqual([]);
});

test('one sequence names the branches and limits that it has not met', () => {
  expect(missed('store', 1)).toEqual(
    expect.arrayContaining([
      expect.stringContaining('in a batch is answered with'),
      expect.stringContaining('a request is at the limit'),
    ]),
  );
});

test('a refusal tells only the events that it needs', ({ onTestFinished }) => {
  const reads = vi.spyOn(Store.prototype, 'reads').mockReturnValue(false);
  onTestFinished(() => reads.mockRestore());
  expect(() => missed('store', SEQUENCES)).toThrow(
    /both agree on which requests only read.*\n {4}from [^\n]*\n {4}then +\{type: [^\n]*$/s,
  );
});

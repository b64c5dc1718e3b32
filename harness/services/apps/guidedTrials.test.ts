import { expect, test, vi } from 'vitest';
import { StoreStateMachine } from '../../../impl/store/machine/store.ts';
import { Random } from '../../simulator/random.ts';
import { runWithLimits } from '../../simulator/smallLimits.ts';
import { checkApplication, checkFillAndDrain } from './guidedTrials.ts';

const SEQUENCES = 40;

/** The goals that no sequence meets. */
function missedGoals(
  name: Parameters<typeof checkApplication>[0],
  sequences: number,
): readonly string[] {
  const results = Array.from({ length: sequences }, (_, seed) =>
    checkApplication(name, new Random(seed)),
  );
  return Object.keys(results[0] ?? {}).filter((goal) => !results.some((met) => met[goal]));
}

test('a few sequences cover every branch and limit of the key-value store', () => {
  expect(missedGoals('kv', SEQUENCES)).toEqual([]);
});

test('a single sequence reports the branches and limits that it missed', () => {
  expect(missedGoals('store', 1)).toEqual(
    expect.arrayContaining([
      expect.stringContaining('in a batch is answered with'),
      expect.stringContaining('a request is at the limit'),
    ]),
  );
});

test('a counterexample is shrunk to the necessary events', ({ onTestFinished }) => {
  const reads = vi.spyOn(StoreStateMachine.prototype, 'reads').mockReturnValue(false);
  onTestFinished(() => reads.mockRestore());
  expect(() => missedGoals('store', SEQUENCES)).toThrow(
    /both agree on which requests only read.*\n {4}from [^\n]*\n {4}then +\{type: [^\n]*$/s,
  );
});

test('a few sequences that fill and drain a store merge its pages and blocks', () => {
  const goals: string[] = [];
  for (let seed = 0; seed < 4; seed++)
    runWithLimits(
      {},
      () => checkFillAndDrain('store', new Random(seed)),
      ({ goal }) => goals.push(goal),
    );
  expect(goals).toContain('two pages of entries are merged');
  expect(goals).toContain('two blocks of ordered keys are merged');
});

test('a checksum that depends on the past of a store is refused', ({ onTestFinished }) => {
  const checksum = vi
    .spyOn(StoreStateMachine.prototype, 'checksumInSteps')
    .mockImplementation(function* (this: StoreStateMachine) {
      yield;
      return this.operationsExecuted;
    });
  onTestFinished(() => checksum.mockRestore());
  expect(() => checkFillAndDrain('store', new Random(1))).toThrow('has the same checksum');
});

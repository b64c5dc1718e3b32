import { expect, test } from 'vitest';
import { runBatch } from '../../campaign/batch.ts';
import { HOST_FAULTS } from '../../campaign/generation/faultSetting.ts';
import { serviceNamed } from '../../dev/testing/builtIn.ts';
import { NO_FAULTS } from '../../simulator/faults/faults.ts';
import { watchLockGoals } from './goals.ts';

const MADE_GOOD = 'a lost transfer was made good';
const CONFIG = { hosts: 3, retryPeriod: 10, compatible: false, hold: 0, maxEpoch: 100 };

test.for(['impl', 'protocol'])('at the level %s, only a loss is made good', (level) => {
  const isMetWith = (faults: string): boolean => {
    const options = { steps: 100, settings: { faults } };
    const { tally } = runBatch(serviceNamed('lock', level), { options, seed: 1, runs: 20 });
    return tally.sometimes[MADE_GOOD] > 0;
  };
  expect(['none', ...Object.keys(HOST_FAULTS)].filter(isMetWith)).toEqual(['loss']);
});

test.for([
  ['grant lose offer accept', true],
  ['grant lose offer lose offer accept', true],
  ['grant offer accept', false],
  ['grant offer lose accept', false],
  ['grant offer lose offer accept', false],
  ['grant lose offer', false],
])('"%s" makes a lost transfer good: %s', ([events, isMet]) => {
  const watcher = watchLockGoals(CONFIG);
  const before = { constants: { me: 'b', ring: ['a', 'b', 'c'] }, epoch: 1 };
  for (const action of events.split(' ')) {
    if (action === 'lose') watcher.onLoss({ type: 'transfer', epoch: 2 });
    else watcher.step({ action, before, step: { state: { epoch: 2 } } });
  }
  expect(watcher.sometimes()[MADE_GOOD]).toBe(isMet);
});

test.for([
  [3, false],
  [4, true],
])('with the last epoch %i, the lock goes around three hosts: %s', ([maxEpoch, isMet]) => {
  const behaviours = serviceNamed('lock').behaviours({ ...CONFIG, maxEpoch });
  const { sometimes } = behaviours.run({ seed: 1, steps: 100, faults: NO_FAULTS });
  expect(sometimes['the lock went around the whole ring']).toBe(isMet);
});

import { expect, test } from 'vitest';
import { behavioursOf } from '../../campaign/behaviour/behaviour.ts';
import { expectShrinks } from '../../dev/testing/checkers/simulationSuite.ts';
import { NO_FAULTS } from '../../simulator/faults/faults.ts';
import { lockHosts } from './hosts.ts';

const CONFIG = { hosts: 3, retryPeriod: 200, compatible: false, hold: 100, maxEpoch: 1_000 };
const PLAN = { seed: 1, steps: 30, faults: NO_FAULTS };

const holdingFor = (hold: number) => ({
  ...lockHosts(CONFIG),
  createHost: lockHosts({ ...CONFIG, hold }).createHost,
});

test('a host may wait on purpose, and the check changes no step', () => {
  const service = holdingFor(CONFIG.hold);
  const { violation, seen } = behavioursOf(service).run(PLAN);
  expect(violation).toBeUndefined();
  expect(seen).toEqual(behavioursOf({ ...service, observeHealed: () => [] }).run(PLAN).seen);
});

test('only fairness refuses a host that waits twice as long, and the violation shrinks and replays', () => {
  const service = holdingFor(2 * CONFIG.hold);
  expect(behavioursOf({ ...service, observeHealed: () => [] }).run(PLAN).liveness).toBe('kept');
  const behaviours = behavioursOf(service);
  const { violation, schedule } = behaviours.run(PLAN, { schedule: true });
  expect(violation?.clause).toMatch(
    /^a holder grants the lock: [abc]: grant is enabled and not taken from \d+ to \d+ ms after healing; the bound is 150 ms$/,
  );
  expect.assert(violation !== undefined && schedule !== undefined);
  expectShrinks({ behaviours, schedule, violation }, 2);
});

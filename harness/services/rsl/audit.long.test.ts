import { afterEach, describe, expect, test, vi } from 'vitest';
import { Journal } from '../../../impl/rsl/journal.ts';
import { BackPressure } from '../../../impl/rsl/pendingRequests.ts';
import { Replica } from '../../../impl/rsl/replica.ts';
import { DEFAULT } from '../../../protocol/rsl/configuration.ts';
import { runBatch } from '../../campaign/batch.ts';
import { anyService } from '../../campaign/services.ts';
import { NO_FAULTS } from '../../simulator/faults/faults.ts';
import { IDLE } from '../../simulator/idle.ts';
import { rslHostCampaign } from './campaign.ts';

const CONFIG = {
  replicas: 3,
  clients: 2,
  application: 'kv',
  parameters: { ...DEFAULT, durable: true, maxLogLength: 4 },
  audit: 'beforeWrite',
  quietPhases: 1,
};
const PLAN = { seed: 1, steps: 200, faults: NO_FAULTS };

afterEach(() => vi.restoreAllMocks());

test('each audit reads at every replica, and a behaviour with a quiet phase replays', () => {
  const behaviours = rslHostCampaign.behaviours(CONFIG);
  const outcome = behaviours.run(PLAN, { schedule: true, digest: true, transcript: true });
  expect(outcome).toMatchObject({ violation: undefined, liveness: 'kept' });
  expect(outcome.schedule.events.filter((event) => 'heal' in event)).toHaveLength(2);
  const readers = outcome.transcript.filter(({ action }) => action === 'answerReads');
  expect(new Set(readers.map(({ host }) => host)).size).toBe(3);
  expect(behaviours.replay(outcome.schedule, { digest: true }).digest).toBe(outcome.digest);
});

test('a leak is refused in the quiet phase, and its schedule reproduces that', () => {
  vi.spyOn(BackPressure.prototype, 'onRemoved').mockImplementation(() => {});
  const behaviours = rslHostCampaign.behaviours({ ...CONFIG, replicas: 1 });
  const { violation, schedule } = behaviours.run(PLAN, { schedule: true });
  expect(violation.clause).toContain(IDLE);
  expect(violation.message).toMatch(/a0's [\d,]+ pending bytes/);
  expect(schedule.events.some((event) => 'heal' in event)).toBe(false);
  expect(behaviours.replay(schedule).violation.clause).toBe(violation.clause);
});

test('a missing record is refused without a crash or a snapshot', () => {
  vi.spyOn(Journal.prototype, 'write').mockImplementation(() => {});
  const config = { ...CONFIG, disks: { snapshotAfterBytes: 1e9 } };
  const { violation, checked } = rslHostCampaign.behaviours(config).run(PLAN);
  expect(violation.boundary).toBe('B5');
  expect(`${violation.message} ${violation.details}`).toContain('a copy of its disk');
  expect(checked.B5).toBe(0);
});

describe('a leader without the state, whose successor has been removed', () => {
  const config = {
    replicas: 6,
    founders: 3,
    clients: 2,
    application: 'counter',
    parameters: { ...DEFAULT, durable: true, maxLogLength: 2, maxCatchUpBytes: 0 },
    disks: { chunkBytes: 4_096, latencyFactors: [0.2, 0.2, 0.2, 0.2, 3, 0.2] },
    audit: 'beforeWrite',
  };
  const faults = {
    ...NO_FAULTS,
    loss: 0.048,
    straggling: 0.099,
    partition: 0.0025,
    pause: 0.031,
    skew: 10,
    drift: 0.182,
    jump: 0.0025,
    restartAfterSending: 0.006,
  };
  const run = () => rslHostCampaign.behaviours(config).run({ seed: 159, steps: 1_000, faults });

  test('fetches the state', () => {
    expect(run()).toMatchObject({ violation: undefined, liveness: 'kept' });
  });

  test('is refused if it keeps handing over', { tags: 'deep' }, () => {
    const { step } = Replica.prototype;
    vi.spyOn(Replica.prototype, 'step').mockImplementation(function (...args) {
      this.election.yieldedAt = undefined;
      return step.apply(this, args);
    });
    expect(run().violation.message).toContain('the view has changed over 200 times');
  });
});

test('a campaign counts the behaviours that waive a check', () => {
  const options = { compatible: true, hosts: 1, steps: 20, settings: { maxInteger: 5 } };
  const { tally } = runBatch(anyService(rslHostCampaign), { options, seed: 1, runs: 2 });
  expect(tally.waived).toEqual({
    'linearizability, if a request may be executed twice': 2,
    'progress, if ballots and operations are bounded': 2,
  });
  expect(tally.waivable.progress).toEqual({
    applied: 0,
    waived: { 'ballots and operations are bounded': 2 },
  });
});

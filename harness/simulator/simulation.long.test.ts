// @module-tag deep
import { fc, test } from '@fast-check/vitest';
import { describe, expect } from 'vitest';
import { behavioursOf, protocolBehavioursOf } from '../campaign/behaviour/behaviour.ts';
import type { BehaviourOutcome } from '../campaign/behaviour/outcome.ts';
import { faultPlans } from '../campaign/generation/plans.ts';
import {
  PING_PROTOCOL_WITHOUT_RESTART,
  pingService,
} from '../dev/testing/checkers/pingProtocol.ts';
import { type LockConfig, lockHosts } from '../services/lock/hosts.ts';
import { type FaultPlan, NO_FAULTS } from './faults/faults.ts';
import { everyHostTakes } from './liveness.ts';

const CONFIG: LockConfig = {
  hosts: 3,
  retryPeriod: 50,
  compatible: false,
  hold: 0,
  maxEpoch: Number.MAX_SAFE_INTEGER,
};

const run = (
  faults: Partial<FaultPlan>,
  seed = 1,
  config: Partial<LockConfig> = {},
): BehaviourOutcome =>
  behavioursOf(lockHosts({ ...CONFIG, ...config })).run(
    { seed, steps: 2_000, faults: { ...NO_FAULTS, ...faults } },
    { digest: true },
  );

/** Long enough for a busy machine. */
const TIMEOUT_MS = 180_000;

describe('the simulator', () => {
  test.prop([faultPlans, fc.integer()], { numRuns: 15 })(
    'produces exactly the same behaviour from the same plan',
    (faults, seed) => {
      expect(run(faults, seed).digest).toBe(run(faults, seed).digest);
    },
    TIMEOUT_MS,
  );

  test('produces different behaviours from different seeds', () => {
    const digests = Array.from({ length: 20 }, (_, seed) => run({ loss: 0.1 }, seed).digest);
    expect(new Set(digests).size).toBe(20);
  });

  test('injects no faults unless planned, so that the lock is simply passed on', () => {
    const { faults, seen, violation } = run({ latency: 0 });
    expect(violation).toBeUndefined();
    expect(Object.values(faults).filter((count) => count > 0)).toEqual([]);
    expect(seen.specSteps).toBeGreaterThan(600);
    expect(seen.actions).toMatchObject({ offer: 0, answer: 0 });
  });

  test.each<[keyof BehaviourOutcome['faults'], Partial<FaultPlan>]>([
    ['a packet was lost', { loss: 0.3 }],
    ['a packet was repeated', { duplication: 0.3 }],
    ['a packet overtook another', { duplication: 0.3, latency: 100 }],
    ['a packet was late', { straggling: 0.3 }],
    ['a link was cut one way', { partition: 0.3 }],
    ['a host was cut off', { partition: 0.3 }],
    ['a packet met a cut link', { partition: 0.3 }],
    ['a host paused', { pause: 0.3 }],
    ['a clock was set forward', { jump: 0.3 }],
    ['a clock was set back', { jump: 0.3 }],
    ['a stranger sent malformed bytes', { stranger: 0.5 }],
    ['a stranger repeated a host', { stranger: 0.5 }],
    ['a stranger sent something huge', { stranger: 0.5 }],
  ])('injects a planned fault: %s', (fault, faults) => {
    const outcome = run(faults);
    expect(outcome.violation).toBeUndefined();
    expect(outcome.faults[fault]).toBeGreaterThan(0);
  });

  test.each<[keyof BehaviourOutcome['faults'], Partial<FaultPlan>]>([
    ['a stranger lied', { stranger: 0.5 }],
    ['a host was started again', { restart: 0.5 }],
    ['a host stopped right after it had sent', { restartAfterSending: 0.1 }],
    ['a packet met a host that was down', { restart: 0.5, latency: 100, duplication: 0.5 }],
  ])('injects a planned fault at the protocol level: %s', (fault, faults) => {
    const behaviours = protocolBehavioursOf(pingService());
    const plan = { seed: 1, steps: 300, faults: { ...NO_FAULTS, ...faults } };
    const outcome = behaviours.run(plan);
    expect(outcome.violation).toBeUndefined();
    expect(outcome.faults[fault]).toBeGreaterThan(0);
    expect(behaviours.never).not.toContain(fault);
  });

  test('aims faults at recoveries', () => {
    const plan = { seed: 1, steps: 300, faults: { ...NO_FAULTS, restart: 0.1, stranger: 0.5 } };
    const { faults } = protocolBehavioursOf({ ...pingService(), followUpRate: 1 }).run(plan);
    expect(faults['a host was cut off']).toBeGreaterThan(0);
  });

  test('aims faults at hand-overs, and at no other step', () => {
    const plan = { seed: 1, steps: 300, faults: NO_FAULTS };
    const service = pingService();
    const cutsAfter = (handOvers: readonly string[]) =>
      protocolBehavioursOf({ ...service, handOvers, followUpRate: 1 }).run(plan).faults[
        'a host was cut off'
      ];
    expect(cutsAfter([])).toBe(0);
    expect(cutsAfter(service.refinement.protocol.actions.map(({ name }) => name))).toBeGreaterThan(
      0,
    );
  });

  test('injects crashes after sending deterministically', () => {
    const behaviours = protocolBehavioursOf(pingService());
    const faults = { ...NO_FAULTS, restartAfterSending: 0.1 };
    const digestOf = (seed: number) =>
      behaviours.run({ seed, steps: 300, faults }, { digest: true }).digest;
    expect(digestOf(1)).toBe(digestOf(1));
    expect(digestOf(1)).not.toBe(digestOf(2));
  });

  test('never restarts a host whose protocol has no restart', () => {
    const behaviours = protocolBehavioursOf(pingService(PING_PROTOCOL_WITHOUT_RESTART));
    const plan = { seed: 1, steps: 300, faults: { ...NO_FAULTS, restart: 0.9, stranger: 0.5 } };
    const { faults } = behaviours.run(plan);
    expect(faults['a host was started again']).toBe(0);
    expect(behaviours.never).toContain('a host was started again');
  });

  test('terminates if the service becomes idle', () => {
    const { violation, seen } = run({}, 1, { maxEpoch: 1 });
    expect(violation).toBeUndefined();
    expect(seen.specSteps).toBe(0);
  });

  test.prop([faultPlans, fc.integer(), fc.integer({ min: 1, max: 7 })])(
    'lets every host make progress after healing, whatever happened before',
    (faults, seed, hosts) => {
      expect(run(faults, seed, { hosts }).violation).toBeUndefined();
    },
    TIMEOUT_MS,
  );

  test('finds that the original is not live: one lost transfer stops it for ever', () => {
    const service = lockHosts({ ...CONFIG, compatible: true });
    const { hosts } = service.refinement.protocol;
    const liveness = everyHostTakes('accept', hosts, () => 10_000);
    const withLiveness = { ...service, expect: () => liveness };
    const plan = { seed: 1, steps: 100, faults: { ...NO_FAULTS, loss: 0.5 } };
    const { violation } = behavioursOf(withLiveness).run(plan);
    expect(violation?.boundary).toBe('liveness');
  });
});

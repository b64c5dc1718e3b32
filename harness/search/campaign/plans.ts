/**
 * # Plans at random
 *
 * Draws what the adversary may do. Every kind of fault is absent in some behaviours, for a bug may
 * need a calm network, and frequent in others.
 */
import fc from 'fast-check';
import { eachRate, type FaultPlan } from '../../simulation/faults.ts';
import type { Plan } from '../../simulation/plan.ts';
import type { Arbitrary } from './arbitrary.ts';

const rate = (max: number): fc.Arbitrary<number> =>
  fc.oneof(
    { weight: 1, arbitrary: fc.constant(0) },
    { weight: 2, arbitrary: fc.integer({ min: 0, max: 100 }).map((share) => (share * max) / 100) },
  );

const faultPlansWith = (isMild: boolean): fc.Arbitrary<FaultPlan> => {
  const rates = eachRate(({ most, mild = most }) => rate(isMild ? mild : most));
  const { loss, duplication, straggling, partition, pause, ...later } = rates;
  // The order decides what a seed draws.
  return fc.record({
    loss,
    duplication,
    latency: fc.constantFrom(1, 5, 20, 100),
    straggling,
    partition,
    pause,
    skew: fc.constantFrom(0, 10, 100_000),
    ...later,
  });
};

export const faultPlans: Arbitrary<FaultPlan> = faultPlansWith(false);

const plansWith = (faults: Arbitrary<FaultPlan>, steps: fc.Arbitrary<number>): fc.Arbitrary<Plan> =>
  fc.record({ seed: fc.noShrink(fc.integer()), steps, faults });

const upTo = (maxSteps: number): fc.Arbitrary<number> =>
  fc.integer({ min: Math.min(10, maxSteps), max: maxSteps });

export const plans = (maxSteps: number): Arbitrary<Plan> => plansWith(faultPlans, upTo(maxSteps));

/** For services in which many messages must come through before anything comes of it. */
export const longPlans = (maxSteps: number): Arbitrary<Plan> =>
  plansWith(faultPlansWith(true), fc.oneof(upTo(maxSteps), fc.constant(maxSteps)));

/** How many steps of chaos a behaviour has at most, unless the user says otherwise. */
export const DEFAULT_STEPS = 1_000;

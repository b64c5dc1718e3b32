/**
 * # Tests shared by all simulation campaigns
 *
 * Checks determinism, replay from a schedule, and liveness. Also has helpers to find a counterexample and shrink it.
 */
import fc from 'fast-check';
import { expect, test } from 'vitest';
import type { BoundaryViolation } from '../../../refinement/framework/violation.ts';
import type { Behaviours } from '../../search/campaign/behaviour/behaviour.ts';
import type { Schedule } from '../../search/campaign/behaviour/schedule.ts';
import { shrink } from '../../search/campaign/counterexamples/shrink.ts';
import type {
  CampaignOptions,
  CampaignSettings,
} from '../../search/campaign/generation/settings.ts';
import type { CampaignService } from '../../search/campaign/services.ts';

interface SuiteOptions<Config> {
  readonly runs: number;
  readonly steps: number;
  /** The number of behaviours sampled for the liveness test. */
  readonly livenessRuns: number;
  /** True if progress is guaranteed in this configuration. */
  expectsProgress(config: Config): boolean;
}

export function testSimulation<Config, ServiceSettings extends CampaignSettings>(
  campaign: CampaignService<Config, ServiceSettings>,
  { runs, steps, livenessRuns, expectsProgress }: SuiteOptions<Config>,
): void {
  const sample = (seed: number, numRuns: number, compatible?: boolean) =>
    fc
      .sample(campaign.shapes({ steps, compatible }), { seed, numRuns })
      .map(({ config, plan }) => ({ config, plan, behaviours: campaign.behaviours(config) }));

  test('the same plan produces a byte-identical behaviour', () => {
    const testCases = sample(1, runs);
    const digests = testCases.map(
      ({ behaviours, plan }) => behaviours.run(plan, { digest: true }).digest,
    );
    expect(
      testCases.map(({ behaviours, plan }) => behaviours.run(plan, { digest: true }).digest),
    ).toEqual(digests);
    expect(new Set(digests).size).toBe(runs);
  });

  test('a schedule replays its behaviour after a JSON round trip', () => {
    for (const { behaviours, plan } of sample(2, runs)) {
      const original = behaviours.run(plan, { schedule: true, story: true });
      const replayed = behaviours.replay(jsonRoundTrip(original.schedule), {
        schedule: true,
        story: true,
      });
      expect(replayed.refusal).toBeUndefined();
      expect(replayed.story).toEqual(original.story);
      expect(replayed.schedule).toEqual(original.schedule);
      // A replay does not pause for trial recoveries where the faults ended.
      const { trialRecoveries } = replayed.seen;
      expect(replayed.seen).toEqual({ ...original.seen, trialRecoveries });
    }
  });

  test.each([[true], [false]])(
    'makes progress once the network heals (compatible: %s)',
    (compatible) => {
      const testCases = sample(5, livenessRuns, compatible).filter(({ config }) =>
        expectsProgress(config),
      );
      expect(testCases.length).toBeGreaterThan(livenessRuns / 3);
      for (const { behaviours, plan } of testCases) {
        const { refusal, promise } = behaviours.run(plan);
        expect({ refusal, promise }).toEqual({ refusal: undefined, promise: 'kept' });
      }
    },
  );
}

const jsonRoundTrip = (schedule: Schedule | undefined): Schedule =>
  JSON.parse(JSON.stringify(schedule));

interface Counterexample {
  readonly behaviours: Behaviours;
  readonly schedule: Schedule;
  readonly refusal: BoundaryViolation;
}

/** Returns the first behaviour in which the mutated hosts cause a violation. */
export function firstCounterexample<Config, ServiceSettings extends CampaignSettings>(
  campaign: CampaignService<Config, ServiceSettings>,
  options: CampaignOptions<ServiceSettings>,
  mutate: (config: Config) => Behaviours | undefined,
  seed = 4,
): Counterexample {
  for (const { config, plan } of fc.sample(campaign.shapes(options), { seed, numRuns: 300 })) {
    const behaviours = mutate(config);
    const { refusal: violation, schedule } = behaviours?.run(plan, { schedule: true }) ?? {};
    if (behaviours && violation && schedule) return { behaviours, schedule, refusal: violation };
  }
  throw new Error('no violation was found');
}

/** Expects a counterexample to shrink to fewer than `eventLimit` events that violate the same invariant. */
export function expectShrinks(
  { behaviours, schedule, refusal: violation }: Counterexample,
  eventLimit: number,
): void {
  const shrunk = shrink(behaviours, schedule, violation);
  const invariantOf = (each: BoundaryViolation | undefined) => each?.clause.split(': ')[0];
  expect(invariantOf(shrunk.outcome.refusal)).toBe(invariantOf(violation));
  expect(shrunk.schedule.events.length).toBeLessThan(eventLimit);
  const replayed = behaviours.replay(jsonRoundTrip(shrunk.schedule)).refusal;
  expect(replayed?.message).toBe(shrunk.outcome.refusal?.message);
}

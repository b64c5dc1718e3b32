/**
 * # Small limits in campaigns of hosts
 *
 * Behaviours are too short to reach the limits of the hosts' data structures, so some lower those limits (*knobs*).
 * They report as coverage goals which *probes*, marked rare states of the implementation, they hit.
 */
import type { ProbeScope } from '../../impl/framework/probes.ts';
import { z } from '../../impl/zod.ts';
import { Random } from '../simulator/random.ts';
import {
  knobsIn,
  probeGoalsIn,
  randomLimit,
  randomLimits,
  runWithLimits,
  type SmallLimits,
  smallLimits,
} from '../simulator/smallLimits.ts';
import type { Behaviours } from './behaviour/behaviour.ts';
import type { BehaviourOutcome } from './behaviour/outcome.ts';
import { fixesNothing } from './generation/settings.ts';
import type { AnyCampaignService } from './services.ts';

/** The share of behaviours with many small limits, and the share of the others that have a single one. */
const MANY_SHARE = 0.6;
const SINGLE_SHARE = 0.6;

/** Shrinking removes a limit by making it `undefined`. */
const limitedConfig = z.looseObject({
  limits: z.record(z.string(), smallLimits.valueType.optional()).optional(),
});

interface SmallLimitOptions {
  /** Their limits are lowered, and their probes are coverage goals. */
  readonly scopes: readonly ProbeScope[];
  /** Their limits are lowered too, but only few behaviours can reach them. */
  readonly further?: readonly ProbeScope[];
  /** Excludes configurations whose checks assume the standard limits. */
  mayLower?(config: Readonly<Record<string, unknown>>): boolean;
}

export function withSmallLimits(
  service: AnyCampaignService,
  { scopes, further = [], mayLower = () => true }: SmallLimitOptions,
): AnyCampaignService {
  const choices = knobsIn([...scopes, ...further]);
  const goals = probeGoalsIn(scopes);
  return {
    ...service,
    never: (options) => [
      ...(service.never?.(options) ?? []),
      ...(fixesNothing(options) ? [] : goals),
    ],
    shapes: (options) =>
      service.shapes(options).map((testCase) => {
        const config = limitedConfig.parse(testCase.config);
        // The behaviour itself draws from the plain seed.
        const random = new Random(~testCase.plan.seed);
        const hasMany = random.happens(MANY_SHARE);
        if (!mayLower(config) || !(hasMany || random.happens(SINGLE_SHARE))) return testCase;
        const limits = hasMany ? randomLimits(random, choices) : randomLimit(random, choices);
        return { ...testCase, config: { ...config, limits: { ...limits, ...config.limits } } };
      }),
    behaviours(config) {
      const { limits, ...rest } = limitedConfig.parse(config);
      const behaviours = service.behaviours(rest);
      return limits ? lowered(behaviours, limits, goals) : behaviours;
    },
  };
}

function lowered(
  behaviours: Behaviours,
  limits: Partial<SmallLimits>,
  goals: readonly string[],
): Behaviours {
  const listening =
    <Args extends unknown[]>(run: (...args: Args) => BehaviourOutcome) =>
    (...args: Args): BehaviourOutcome => {
      const hit = new Set<string>();
      const outcome = runWithLimits(
        limits,
        () => run(...args),
        ({ goal }) => hit.add(goal),
      );
      const met = Object.fromEntries(goals.map((goal) => [goal, hit.has(goal)]));
      return { ...outcome, sometimes: { ...outcome.sometimes, ...met } };
    };
  const { run, replay, drive, changed, beside } = behaviours;
  return {
    ...behaviours,
    run: listening(run),
    replay: listening(replay),
    ...(drive && { drive: listening(drive) }),
    ...(changed && { changed: (change) => lowered(changed(change), limits, goals) }),
    ...(beside && { beside: (steps) => lowered(beside(steps), limits, goals) }),
  };
}

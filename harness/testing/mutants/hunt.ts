/**
 * # Hunting a mutant
 *
 * Runs behaviours of a service, whose source has been changed or not, until one is refused or the
 * time is over. How long that takes is what is measured; cutting down what was found comes after
 * it, and does not go on for ever.
 */
import fc from 'fast-check';
import { ALLOWED } from '../../../refinement/framework/systemMonitor.ts';
import type { BoundaryViolation } from '../../../refinement/framework/violation.ts';
import type { BehaviourRunOptions, Behaviours } from '../../search/campaign/behaviour.ts';
import { unlessStopped } from '../../search/campaign/search.ts';
import type { CampaignOptions, TestCase } from '../../search/campaign/services.ts';
import { shrinkAll, timeLimit } from '../../search/campaign/shrink.ts';
import type { Refused, TestDriver } from './mutant.ts';

export interface HuntRequest {
  /** Behaviours are drawn as for these options of a campaign, or for one of several. */
  readonly options: CampaignOptions | readonly CampaignOptions[];
  readonly seed: number;
  /** How long the mutant may live, in seconds. */
  readonly limit: number;
  /** How many behaviours to run at most. */
  readonly runs?: number;
  /** The number of a behaviour that is tried before all others, because it was refused in an earlier hunt. */
  readonly first?: number | undefined;
  /** How long to go on cutting down what was found, in seconds. */
  readonly shrinking: number;
  /** Called with what is left of the refused behaviour, when it has been cut down. */
  readonly onShrunk?: (shrunk: Pick<ShrunkBehaviour, 'config' | 'schedule'>) => void;
}

export interface KillResult {
  /** Why the mutant is refused; nothing if it is not. */
  readonly refusal: Refused | undefined;
  /** The number of the refused behaviour among those of the seed, from 0. */
  readonly behaviour?: number;
  /** Steps that were checked, and how long that took. */
  readonly steps: number;
  readonly seconds: number;
  /** How many events of the behaviour are left; nothing if it was not cut down. */
  readonly length: number | undefined;
}

type ShrunkBehaviour = ReturnType<typeof shrinkAll>;

/** Shapes drawn at a time. */
const BATCH = 10;

/** One behaviour in so many is run twice, as in a campaign. */
const REPEAT = 16;

const seconds = (): number => performance.now() / 1_000;

export function hunt(service: TestDriver, request: HuntRequest): KillResult {
  const { limit, runs = Number.POSITIVE_INFINITY } = request;
  const began = seconds();
  // A single behaviour can take many times as long as the limit.
  const signal = timeLimit(limit);
  let steps = 0;
  let ran = 0;
  for (const [behaviour, shape] of shapesFor(service, request)) {
    if (seconds() - began >= limit || ran++ >= runs) break;
    const found = unlessStopped(() => refusalOf(service.behaviours(shape.config), shape, signal));
    if (found === undefined) break;
    steps += found.steps;
    const { refusal, anyState } = found;
    if (refusal === undefined) continue;
    const taken = seconds() - began;
    const length = anyState ? 1 : lengthOf(service, shape, request);
    return { refusal, behaviour, steps, seconds: taken, length };
  }
  return { refusal: undefined, steps, seconds: seconds() - began, length: undefined };
}

/** The behaviours of a seed with their numbers, without end. */
function* shapesFor(
  service: TestDriver,
  { options, seed, first }: HuntRequest,
): Generator<readonly [number, TestCase<unknown>]> {
  const kinds = [options].flat().map((each) => service.shapes(each));
  const shapes = kinds.length === 1 ? (kinds[0] as (typeof kinds)[number]) : fc.oneof(...kinds);
  const batch = (at: number) => fc.sample(shapes, { seed: seed + at, numRuns: BATCH });
  if (first !== undefined) {
    yield [first, batch(Math.floor(first / BATCH))[first % BATCH] as TestCase<unknown>];
  }
  for (let at = 0; ; at++) {
    for (const [place, shape] of batch(at).entries()) yield [at * BATCH + place, shape];
  }
}

/** What a behaviour of this shape is refused for, if it is. */
function refusalOf(
  behaviours: Behaviours,
  { plan }: TestCase<unknown>,
  signal: BehaviourRunOptions['signal'],
) {
  const twice = (plan.seed >>> 0) % REPEAT === 0;
  const { refusal, seen, digest, anyState } = behaviours.run(plan, { digest: twice, signal });
  const { steps } = seen;
  if (refusal !== undefined) return { steps, refusal: reasonOf(refusal), anyState };
  if (!twice || behaviours.run(plan, { digest: true }).digest === digest) {
    return { steps, refusal: undefined, anyState };
  }
  const clause = 'the same seed leads to the same behaviour';
  return { steps, refusal: { boundary: 'determinism' as const, clause }, anyState };
}

/** Mutants name the specification where it refuses them, even if an invariant is shown before it. */
const reasonOf = ({ boundary, clause, others }: BoundaryViolation) => ({
  boundary,
  clause: others.find((other) => other.startsWith(ALLOWED)) ?? clause,
});

/** How many events remain when a refused behaviour has been cut down for so many seconds. */
function lengthOf(
  service: TestDriver,
  shape: TestCase<unknown>,
  { shrinking, onShrunk }: HuntRequest,
): number | undefined {
  if (shrinking === 0) return undefined;
  const { config, plan } = shape;
  const { refusal, schedule } = service.behaviours(config).run(plan, { schedule: true });
  if (refusal === undefined || schedule === undefined) return undefined;
  const shrunk = shrinkAll(service, shape, schedule, refusal, timeLimit(shrinking));
  onShrunk?.(shrunk);
  return shrunk.schedule.events.length;
}

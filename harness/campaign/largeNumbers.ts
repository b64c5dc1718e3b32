/**
 * # Behaviours that bring a user's implementation to large numbers
 *
 * A few batches end with two long behaviours: one that starts without faults, in which logs grow, and one with many
 * faults, in which terms grow. Each counter that they show then gets a short behaviour with leaps. See
 * `harness/simulator/faults/counters.ts` and `harness/simulator/faults/leaps.ts`.
 */
import fc from 'fast-check';
import { showCount } from '../../impl/support/counts.ts';
import { type Counter, counterName } from '../simulator/faults/counters.ts';
import { RATES } from '../simulator/faults/faults.ts';
import { MAX_LIMIT } from '../simulator/faults/leaps.ts';
import type { Plan } from '../simulator/faults/plan.ts';
import { Random } from '../simulator/random.ts';
import type { CampaignTally } from './coverage/coverage.ts';
import { runTestCase, type SearchRequest, type TestCaseResult, unlessStopped } from './search.ts';
import type { AnyCampaignService, TestCase } from './services.ts';

const CALM_STEPS = 8_000;
const FAULTY_STEPS = 10_000;
/** The steps with faults that follow when the numbers are large. */
const FINAL_STEPS = 300;

/** The faultiest of this many test cases is used. */
const CANDIDATES = 30;
/** The fastest counters of a long behaviour are raised first. No further one is, after this many steps. */
const MAX_LEAP_STEPS = 10_000;

/** They accompany the first deep search of a campaign, and then one in this many. */
const PERIOD = 10;

/** Runs the behaviours that are due before the deep search of this number. The caller may stop after a failure. */
export function* searchLargeNumbers(
  service: AnyCampaignService,
  request: SearchRequest,
  deepSearch: number | undefined,
): Generator<TestCaseResult> {
  const { options, seed } = request;
  if (deepSearch === undefined || deepSearch % PERIOD !== 0) return;
  if (service.level !== 'impl' || options.steps !== undefined || request.signal?.aborted) return;
  const [faultiest] = fc
    .sample(service.shapes(options), { seed, numRuns: CANDIDATES })
    .sort((a, b) => faultiness(b) - faultiness(a));
  if (faultiest === undefined) return;
  // Forged numbers would hide the counters.
  const faults = { ...faultiest.plan.faults, stranger: 0 };
  const random = new Random(seed);
  const run = (counting: NonNullable<Plan['counting']>) => {
    const plan = { seed: random.below(2 ** 31), steps: FINAL_STEPS, faults, counting };
    const testCase = { config: faultiest.config, plan };
    return unlessStopped(() => runTestCase(service, testCase, request, undefined, false));
  };
  const finished = new Set<string>();
  let leapSteps = 0;
  /** A behaviour may end by chance. If it has passed a limit, the next continues from there. */
  function* runLeaps(counter: Counter, isCalm: boolean, isCopied: boolean) {
    if (leapSteps >= MAX_LEAP_STEPS) return;
    const name = counterName(counter.field);
    for (let leaps: Counter | undefined = counter; leaps && !finished.has(name); ) {
      const result = run({ isCalm, leaps, ...(isCopied && { isCopied }) });
      if (result === undefined) return;
      yield result;
      leapSteps += result.outcome.seen.steps;
      [leaps] = result.outcome.counters ?? [];
      if (result.failed || (leaps?.reached ?? 0) > MAX_LIMIT) finished.add(name);
    }
  }
  for (const isCalm of [true, false]) {
    const long = run({ isCalm, maxSteps: isCalm ? CALM_STEPS : FAULTY_STEPS });
    if (long === undefined) return;
    yield long;
    const counters = (long.outcome.counters ?? [])
      .filter((each) => each.isSentToHosts)
      .sort((a, b) => a.stepsPerIncrement - b.stepsPerIncrement);
    leapSteps = 0;
    for (const counter of counters) yield* runLeaps(counter, isCalm, false);
    // Without faults, a counter that other hosts only copy grows steadily.
    if (isCalm) for (const counter of counters) yield* runLeaps(counter, isCalm, true);
  }
}

/** The sum of the rates that make leaders change, each as a share of its maximum. */
const faultiness = ({ plan: { faults } }: TestCase<unknown>): number =>
  (['loss', 'partition', 'pause', 'restart'] as const).reduce(
    (sum, rate) => sum + faults[rate] / RATES[rate].most,
    0,
  );

/** Raises the tally's maxima to these values, by the names of the counters. */
export function addLargest(tally: CampaignTally, values: CampaignTally['largest']): void {
  if (values === undefined) return;
  const largest = new Map(Object.entries(tally.largest ?? {}));
  for (const [name, value] of Object.entries(values))
    largest.set(name, Math.max(value, largest.get(name) ?? 0));
  tally.largest = Object.fromEntries(largest);
}

const MAX_SHOWN = 5;

/** The sentence for the verdict, if long behaviours have run. */
export function formatLargest({ largest }: CampaignTally): readonly string[] {
  if (largest === undefined) return [];
  const counters = Object.entries(largest)
    .sort(([, a], [, b]) => b - a)
    .slice(0, MAX_SHOWN)
    .map(([name, value]) => `\`${name}\` ${showCount(value)}`);
  return counters.length === 0
    ? ['Long behaviours showed no growing counter in any message.']
    : [`The implementation's largest counters: ${counters.join(', ')}.`];
}

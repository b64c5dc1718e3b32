/**
 * # The worker entry point for generated mutants
 *
 * It is loaded from the instrumented build. A mutant cannot change a behaviour that never reaches it. So all behaviours
 * first run unmutated, and each mutant then runs only in those that reach it.
 */
import fc from 'fast-check';
import type { BehaviourOutcome } from '../../search/campaign/behaviour/behaviourRun.ts';
import type { TestCase } from '../../search/campaign/services.ts';
import type { Level } from '../../simulation/simulatedLevel.ts';
import { campaignAt } from '../../system/system.ts';
import { mutantsReachedBy, withMutant } from './activeMutant.ts';
import { systemNamed } from './list.ts';

/** The first `count` behaviours that a campaign generates from a seed. */
export interface BehaviourSample {
  readonly service: string;
  readonly level: Level;
  readonly seed: number;
  readonly count: number;
}

export interface GeneratedMutantJob {
  readonly sample: BehaviourSample;
  /** If absent, all behaviours run unmutated to measure coverage. */
  readonly trial?: {
    readonly mutant: number;
    /** The indices of the behaviours to run. */
    readonly behaviours: readonly number[];
    /** A short behaviour that runs unmutated afterwards, and must pass. */
    readonly control: number;
  };
}

export interface MutantCoverage {
  /** The behaviours that reach each mutant, shortest first. */
  readonly byMutant: ReadonlyMap<number, readonly number[]>;
  /** The shortest of all behaviours. */
  readonly shortest: number;
}

/** The step budget for one mutant at one level. */
const MAX_STEPS = 10_000;

/** Cached across jobs, because generating test cases takes longer than a typical trial. */
const testCaseCache = new Map<string, readonly TestCase<unknown>[]>();

/** With `trial`, returns why the mutant was killed, or `undefined` if it survived. Without it, returns the coverage. */
export async function runJob({
  sample,
  trial,
}: GeneratedMutantJob): Promise<string | undefined | MutantCoverage> {
  const { system } = await systemNamed(sample.service);
  const service = campaignAt(system, sample.level);
  const key = JSON.stringify(sample);
  const testCases =
    testCaseCache.get(key)
    ?? fc.sample(service.shapes({}), { seed: sample.seed, numRuns: sample.count });
  testCaseCache.set(key, testCases);
  const run: Run = (index) => {
    const { config, plan } = testCases[index] as TestCase<unknown>;
    return service.behaviours(config).run(plan);
  };
  if (trial === undefined) return measureCoverage(run, testCases.length);
  const violation = tryToKill(run, trial.mutant, trial.behaviours);
  // Corrupt shared state would make all later mutants appear killed. Throwing makes them run in a new thread.
  if (run(trial.control).refusal !== undefined) {
    throw new Error('the mutant has changed a value that all behaviours share');
  }
  return violation;
}

/** Runs one of the sampled behaviours. */
type Run = (index: number) => BehaviourOutcome;

function measureCoverage(run: Run, count: number): MutantCoverage {
  const runs = Array.from({ length: count }, (_, index) => {
    let steps = 0;
    const mutants = mutantsReachedBy(() => {
      steps = run(index).seen.steps;
    });
    return { index, steps, mutants };
  }).sort((a, b) => a.steps - b.steps);
  const byMutant = new Map<number, number[]>();
  for (const { index, mutants } of runs) {
    for (const mutant of mutants) {
      const indices = byMutant.get(mutant);
      if (indices === undefined) byMutant.set(mutant, [index]);
      else indices.push(index);
    }
  }
  return { byMutant, shortest: runs[0]?.index ?? 0 };
}

function tryToKill(run: Run, mutant: number, behaviours: readonly number[]): string | undefined {
  try {
    let steps = 0;
    for (const index of behaviours) {
      if (steps >= MAX_STEPS) break;
      const { refusal: violation, seen } = withMutant(mutant, () => run(index));
      if (violation !== undefined) return `${violation.boundary}, ${violation.clause}`;
      steps += seen.steps;
    }
  } catch (error) {
    // A mutant that crashes a checker also counts as killed.
    return String(error);
  }
  return undefined;
}

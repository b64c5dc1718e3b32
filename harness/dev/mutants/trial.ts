/**
 * # The worker entry point that tries to kill one mutant
 *
 * It is loaded from a build that already contains the mutant's patches.
 */
import { campaignAt } from '../../models/system.ts';
import { type CauseShown, causeShownIn } from './causeShown.ts';
import { runVacuityCheck } from './disabledChecks.ts';
import { type KillOptions, type KillResult, killMutant } from './killMutant.ts';
import { systemNamed } from './list.ts';
import type { Mutant, TestDriver } from './mutant.ts';
import { testDriverOf } from './testDrivers.ts';

export interface MutantJob extends Omit<KillOptions, 'options' | 'onShrunk'> {
  /** `change` is omitted because functions cannot be sent to a thread. */
  readonly mutant: Omit<Mutant, 'change'>;
  /** The URL of the unpatched `list.js`. If set, the reported cause of the violation is checked. */
  readonly unpatched?: string | undefined;
}

export interface MutantOutcome extends KillResult {
  /**
   * The length of the explorer's shortest counterexample. `undefined` if the behaviour was not shrunk, the bug is
   * outside the explored levels, or the explorer finds none.
   */
  readonly shortest: number | undefined;
  /** The check of the reported cause. `undefined` if not requested, or if the behaviour was not shrunk. */
  readonly led?: CauseShown | undefined;
}

/** An expected survivor runs a fixed number of behaviours, so that its result is the same on every machine. */
const SURVIVOR_LIMITS = { runs: 8 };

/** The levels that the explorer explores. */
const EXPLORED = /^(spec|protocol|refinement)\//;

export async function runJob({ mutant, unpatched, ...job }: MutantJob): Promise<MutantOutcome> {
  const { service, level, patches } = mutant;
  const options = [mutant.options ?? {}].flat();
  const { system, registry } = await systemNamed(service);
  const change = registry?.mutants.find(
    (each) => each.name === mutant.name && each.level === level,
  )?.change;
  if (mutant.caughtBy === 'coverage') {
    const result = runVacuityCheck(campaignAt(system, level), {
      options: options[0] ?? {},
      ...job,
    });
    return { ...result, shortest: undefined };
  }
  const testDriver = testDriverOf({ ...mutant, ...(change && { change }) }, system, registry);
  const unpatchedDriver =
    unpatched === undefined ? undefined : await loadUnpatchedDriver(unpatched, mutant);
  let cause: CauseShown | undefined;
  const onShrunk: KillOptions['onShrunk'] = ({ config, schedule }) => {
    const behaviours = testDriver.behaviours(config);
    const protocol = unpatchedDriver?.behaviours(config).protocol;
    if (behaviours.protocol === undefined || protocol === undefined) return;
    const { record } = behaviours.replay(schedule, { record: true });
    if (record === undefined || record.steps.length === 0) return;
    cause = causeShownIn(record, behaviours.protocol, protocol, behaviours.refinement);
  };
  const result = killMutant(testDriver, {
    options,
    ...job,
    ...(mutant.survives && SURVIVOR_LIMITS),
    onShrunk,
  });
  const isCompared =
    result.length !== undefined && (patches?.some(({ file }) => EXPLORED.test(file)) ?? true);
  return {
    ...result,
    shortest: isCompared ? registry?.shortestCounterexample?.(change) : undefined,
    led: cause,
  };
}

/** Loads the mutant's test driver from the unpatched build. */
async function loadUnpatchedDriver(list: string, mutant: MutantJob['mutant']): Promise<TestDriver> {
  const unpatched: typeof import('./list.ts') = await import(list);
  const { system, registry } = await unpatched.systemNamed(mutant.service);
  return testDriverOf(mutant, system, registry);
}

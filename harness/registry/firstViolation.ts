/**
 * # The first violation
 *
 * Finds a counterexample programmatically:
 *
 *     const record = await firstViolation('harness/examples/paxos.ts', { wrong: 'lowest-vote' });
 */

import type { CampaignSettings } from '../campaign/generation/settings.ts';
import { settingsBySize } from '../explorer/exploration.ts';
import { type ExploreInstanceOptions, exploreInstance } from '../explorer/exploreInstance.ts';
import { exploreUntilViolation } from '../explorer/exploreUntilViolation.ts';
import { counterexampleRecord, findingsOf } from '../explorer/results/findings.ts';
import type { BehaviourRecord } from '../record/record.ts';
import { loadExploration } from './load.ts';

/**
 * Explores a system in this thread. Returns a shortest counterexample, or `undefined` if there is no violation.
 * `nameOrPath` and the settings are those of `ironfleet explore`.
 */
export async function firstViolation(
  nameOrPath: string,
  settings: CampaignSettings = {},
  options: ExploreInstanceOptions = {},
): Promise<BehaviourRecord | undefined> {
  const { name, exploration } = await loadExploration(nameOrPath);
  const { maxStates = Number.POSITIVE_INFINITY } = options;
  const found = exploreUntilViolation(
    settingsBySize(exploration, settings).flatMap((sized) => exploration.instances(sized)),
    maxStates,
    (instance, limit) =>
      findingsOf(name, exploreInstance(instance, { ...options, maxStates: limit })),
  );
  return found.flatMap((each) => counterexampleRecord(each) ?? [])[0];
}

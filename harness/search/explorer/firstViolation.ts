/**
 * # The first violation
 *
 * Finds a counterexample programmatically:
 *
 *     const record = await firstViolation('harness/examples/paxos.ts', { wrong: 'lowest-vote' });
 */

import type { BehaviourRecord } from '../../evidence/record/record.ts';
import { loadExploration } from '../../system/load.ts';
import type { CampaignSettings } from '../campaign/settings.ts';
import type { SearchBound } from './breadthFirst.ts';
import type { ExploredInstance } from './exploration.ts';
import {
  type ExploreInstanceOptions,
  exploreInstance,
  hasCounterexample,
} from './exploreInstance.ts';
import { counterexampleRecord, findingsOf, type InstanceFindings } from './findings.ts';

/** How many states of each instance are explored before any is explored in full. */
const SHALLOW_PASS_STATES = 5_000;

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
    exploration.instances(settings),
    maxStates,
    (instance, limit) =>
      findingsOf(name, exploreInstance(instance, { ...options, maxStates: limit })),
  );
  return found.flatMap((each) => counterexampleRecord(each) ?? [])[0];
}

/**
 * Explores instances in turn. Returns only the findings of the first with a violation, or else all findings. Suspect
 * instances come first, then a shallow pass over all, since counterexamples tend to be short. Stops early if
 * `exploreOne` returns `undefined`.
 */
export function exploreUntilViolation(
  instances: readonly ExploredInstance[],
  maxStates: number,
  exploreOne: (instance: ExploredInstance, maxStates: number) => InstanceFindings | undefined,
): readonly InstanceFindings[] {
  const results = new Map<
    ExploredInstance,
    { readonly found: InstanceFindings; readonly limit: number }
  >();
  const findings = () => [...results.values()].map(({ found }) => found);
  const rounds = [
    [instances.filter(({ isSuspect }) => isSuspect), maxStates],
    [instances, Math.min(SHALLOW_PASS_STATES, maxStates)],
    [instances, maxStates],
  ] as const;
  for (const [round, limit] of rounds) {
    for (const instance of round) {
      const previous = results.get(instance);
      if (previous && (previous.limit >= limit || !wasStoppedBy('maxStates', previous.found)))
        continue;
      const found = exploreOne(instance, limit);
      if (found === undefined) return findings();
      if (hasCounterexample(found.figures)) return [found];
      results.set(instance, { found, limit });
      if (wasStoppedBy('signal', found)) return findings();
    }
  }
  return findings();
}

const wasStoppedBy = (kind: SearchBound['bound'], { figures }: InstanceFindings): boolean =>
  figures.found.bounds.some(({ bound }) => bound === kind);

/**
 * # The first refusal
 *
 * What a program needs to show how a system goes wrong:
 *
 *     const record = await firstRefusal('harness/examples/paxos.ts', { wrong: 'lowest-vote' });
 */

import type { BehaviourRecord } from '../../evidence/record/record.ts';
import { loadExploration } from '../../system/load.ts';
import type { CampaignSettings } from '../campaign/settings.ts';
import type { Bound } from './breadthFirst.ts';
import type { ExploredInstance } from './exploration.ts';
import { exploreInstance, type InstanceOptions, isRefused } from './explored.ts';
import { type Findings, findingsOf, recordIn } from './findings.ts';

/** How many states of each instance are explored before any is explored as a whole. */
const FIRST_STATES = 5_000;

/**
 * Explores a system in this thread until something is refused, and gives a shortest behaviour that leads
 * there; nothing if all is as it should be. `nameOrPath` and the settings are those of `ironfleet explore`.
 */
export async function firstRefusal(
  nameOrPath: string,
  settings: CampaignSettings = {},
  options: InstanceOptions = {},
): Promise<BehaviourRecord | undefined> {
  const { name, exploration } = await loadExploration(nameOrPath);
  const { maxStates = Number.POSITIVE_INFINITY } = options;
  const found = untilRefused(exploration.instances(settings), maxStates, (instance, most) =>
    findingsOf(name, exploreInstance(instance, { ...options, maxStates: most })),
  );
  return found.flatMap((each) => recordIn(each) ?? [])[0];
}

/**
 * Explores instances one after another until one is refused, and gives only that one; or all, if none is.
 * After those that are suspect it looks a little way into each, for what goes wrong mostly does so soon. It ends early
 * where `exploreOne` gives nothing.
 */
export function untilRefused(
  instances: readonly ExploredInstance[],
  maxStates: number,
  exploreOne: (instance: ExploredInstance, maxStates: number) => Findings | undefined,
): readonly Findings[] {
  const all = new Map<ExploredInstance, { readonly found: Findings; readonly most: number }>();
  const findings = () => [...all.values()].map(({ found }) => found);
  const rounds = [
    [instances.filter(({ isSuspect }) => isSuspect), maxStates],
    [instances, Math.min(FIRST_STATES, maxStates)],
    [instances, maxStates],
  ] as const;
  for (const [round, most] of rounds) {
    for (const instance of round) {
      const before = all.get(instance);
      if (before && (before.most >= most || !isCutBy('maxStates', before.found))) continue;
      const found = exploreOne(instance, most);
      if (found === undefined) return findings();
      if (isRefused(found.figures)) return [found];
      all.set(instance, { found, most });
      if (isCutBy('signal', found)) return findings();
    }
  }
  return findings();
}

const isCutBy = (cut: Bound['bound'], { figures }: Findings): boolean =>
  figures.found.bounds.some(({ bound }) => bound === cut);

/** # Exploring the instances of a system until one has a violation */
import type { SearchBound } from './engine/breadthFirst.ts';
import type { ExploredInstance } from './exploration.ts';
import { hasCounterexample } from './exploreInstance.ts';
import type { InstanceFindings } from './results/findings.ts';

/** How many states of each instance are explored before any is explored in full. */
const SHALLOW_PASS_STATES = 5_000;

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

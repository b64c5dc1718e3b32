/**
 * # The pairs of probe and fault that a campaign has tried
 *
 * A *probe* marks a rare state in a program's code. A fault is *aimed* if it is injected when a probe is hit.
 */
import { type AimCounts, addCounts } from './coverage.ts';

export function addAimCounts(into: AimCounts, from: AimCounts): AimCounts {
  for (const [probe, byKind] of Object.entries(from)) {
    into[probe] ??= {};
    addCounts(into[probe], byKind);
  }
  return into;
}

export function summariseAims(counts: AimCounts) {
  const rows = Object.values(counts);
  return {
    probes: rows.length,
    kinds: new Set(rows.flatMap(Object.keys)).size,
    tried: rows.flatMap(Object.values).filter((count) => count > 0).length,
  };
}

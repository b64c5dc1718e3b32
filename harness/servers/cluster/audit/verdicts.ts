/** # How a script reports a violation or a waiver to the checker */
import type { Shell } from '../../../programs/world/shell.ts';
import { OCCASION, type Occasion, type WaiverName } from '../waivers.ts';

/** Counts an occasion of the waiver's check. Returns `isWaived`. */
export function waivesIf(shell: Shell, name: WaiverName, isWaived: boolean): boolean {
  const value: Occasion = { name, isWaived };
  shell.addOutput({ type: 'observed', name: OCCASION, value });
  return isWaived;
}

/** Reports a violation of `clause` if there are problems. */
export function failIfAny(shell: Shell, clause: string, problems: readonly string[]): void {
  if (problems.length > 0) shell.addOutput({ type: 'violation', clause, detail: problems });
}

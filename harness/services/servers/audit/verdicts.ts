/** # How a script reports a violation or a waiver to the checker */
import type { Shell } from '../../../programs/world/shell.ts';
import { WAIVED, type WaiverName } from '../waivers.ts';

export const waive = (shell: Shell, value: WaiverName): void =>
  shell.addOutput({ type: 'observed', name: WAIVED, value });

/** Reports a violation of `clause` if there are problems. */
export function refuseIfAny(shell: Shell, clause: string, problems: readonly string[]): void {
  if (problems.length > 0) shell.addOutput({ type: 'refused', clause, detail: problems });
}

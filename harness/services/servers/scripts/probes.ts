/** # What instrumented modules call, as `import.meta.probes`; see `../instrumentation.ts` */
import type { Shell } from '../../../programs/world/shell.ts';
import type { SmallLimits } from '../limits.ts';
import { createTwinProbes } from '../twins/probes.ts';
import { createTransferProbes } from './transferProbes.ts';

export function createProbes(limits: SmallLimits, shell: Shell) {
  const reached = new Set<string>();
  const { isObserved, ...twins } = createTwinProbes(shell);
  return {
    limits,
    reach(name: string, isReached: boolean): void {
      if (!isReached || !isObserved() || !(name in limits) || reached.has(name)) return;
      reached.add(name);
      shell.addOutput({ type: 'note', text: `reaches the limit ${name} of ${limits[name]}` });
    },
    mark(event: string): void {
      if (isObserved()) shell.mark(event);
    },
    ...twins,
    transfer: createTransferProbes(shell),
  };
}

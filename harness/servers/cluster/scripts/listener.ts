/** # The listener of each process: limits have their standard values, but passwords are hashed cheaply */
import type { ProbeListener } from '../../../../impl/framework/probes.ts';

export const createListener = (): ProbeListener => ({
  valueFor: ({ scope, small, standard }) => (scope === 'cost' ? Math.min(...small) : standard),
  onProbe() {},
  onTap() {},
});

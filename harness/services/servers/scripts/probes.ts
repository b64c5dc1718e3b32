/** # What instrumented modules call, as `import.meta.probes`; see `../instrumentation.ts` */
import type { Service, ServiceClass } from '../../../../impl/apps/service.ts';
import type { Shell } from '../../../programs/world/shell.ts';
import type { SmallLimits } from '../limits.ts';
import { Twin } from './twin.ts';

export function createProbes(limits: SmallLimits, shell: Shell) {
  const reached = new Set<string>();
  const twin = new Twin((output) => shell.addOutput(output));
  return {
    limits,
    reach(name: string, isReached: boolean): void {
      if (!isReached || !(name in limits) || reached.has(name)) return;
      reached.add(name);
      shell.addOutput({ type: 'note', text: `reaches the limit ${name} of ${limits[name]}` });
    },
    mark: (event: string): void => shell.mark(event),
    execute: (service: ServiceClass, app: Service, request: Uint8Array): Uint8Array =>
      twin.execute(service, app, request),
  };
}

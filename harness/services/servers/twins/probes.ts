/** # The probes that compare a server's host with its copies, and with other replicas */
import type { Service, ServiceClass } from '../../../../impl/apps/service.ts';
import type { Replica } from '../../../../impl/rsl/replica.ts';
import type { PacedHost } from '../../../../impl/sht/pacedHost.ts';
import type { Shell } from '../../../programs/world/shell.ts';
import { reportStates } from './agreement.ts';
import { attachTwin, type TwinContext } from './hostTwin.ts';
import { type ReplicaCode, replicaPart } from './replicaPart.ts';
import { Twin } from './serviceTwin.ts';
import { type ShtCode, shtPart } from './shtPart.ts';

export function createTwinProbes(shell: Shell) {
  let isObserved = true;
  const context: TwinContext = {
    report: (output) => shell.addOutput(output),
    unobserved(run) {
      isObserved = false;
      try {
        return run();
      } finally {
        isObserved = true;
      }
    },
  };
  const twin = new Twin(context.report);
  /** Modules add their exports when they load. */
  const code = { rsl: {} as ReplicaCode, sht: {} as ShtCode };
  return {
    code,
    isObserved: (): boolean => isObserved,
    execute: (service: ServiceClass, app: Service, request: Uint8Array): Uint8Array =>
      isObserved ? twin.execute(service, app, request) : app.handleRequest(request),
    createReplica(service: string, ...args: ConstructorParameters<typeof Replica>): Replica {
      const replica = new code.rsl.Replica(...args);
      // Only a durable host is ever rebuilt.
      if (replica.journal) attachTwin(replica, replicaPart(code.rsl, replica, args), context);
      reportStates(replica, service, context);
      return replica;
    },
    createShtHost(...args: ConstructorParameters<typeof PacedHost>): PacedHost {
      const host = new code.sht.PacedHost(...args);
      if (host.storage) attachTwin(host, shtPart(code.sht, host, args), context);
      return host;
    },
  };
}

/** # A replica whose workload is simulated. A server measures it; see `impl/main/rsl/workload.ts`. */
import { Replica } from '../../../impl/rsl/replica.ts';
import { SimulatedFlow } from '../../simulator/hosts/simulatedFlow.ts';

/** Its batches appear slow at times. Votes on those go to all replicas instead of the leader, so both routes occur. */
export function simulatedReplica(...args: ConstructorParameters<typeof Replica>): Replica {
  const replica = new Replica(...args);
  const { flow, policy } = replica;
  if (flow instanceof SimulatedFlow) policy.isSlow = () => flow.isWorkSlow;
  return replica;
}

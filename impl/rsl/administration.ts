/** # Operator requests to a replica */
import { snapshotOf } from '../apps/snapshots.ts';
import type { Administration } from '../framework/administration.ts';
import { distrustReason } from './distrust.ts';
import { type ElectionContext, isLeading } from './election.ts';
import type { ExecutorContext } from './executor.ts';
import { transferObstacle } from './failover.ts';

export const administrationOf = (r: ElectionContext & ExecutorContext): Administration => ({
  transferLeadership(successor) {
    const index = r.membership.indices.get(successor) ?? -1;
    const obstacle = transferObstacle(r, index);
    if (obstacle === undefined) r.election.successor = index;
    return obstacle;
  },
  backupObstacle: () => distrustReason(r),
  backup: () => ({
    operation: r.executor.operationsComplete,
    leads: isLeading(r),
    chunks: snapshotOf(r.executor.app),
  }),
});

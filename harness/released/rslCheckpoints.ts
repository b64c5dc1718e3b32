/** # The released checkpoint step of a replica, which blocks until its record is on disk */
import type { SnapshotContext } from '../../impl/rsl/snapshot.ts';

export function takeCheckpoint({ journal, executor }: SnapshotContext): string {
  const { operationsComplete, maxBallotReflected } = executor;
  journal?.writeCheckpoint(operationsComplete, maxBallotReflected);
  executor.checkpoint = operationsComplete;
  return 'takeCheckpoint';
}

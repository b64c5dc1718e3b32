/**
 * # Writing in the background
 *
 * A step that changes durable state completes only when the change is on disk. A packet can wait for that while the
 * replica does other work, but a spontaneous step blocks it. With a slow disk, `takeCheckpoint` and `truncateLog` would
 * block most of the time.
 *
 * So each has a variant in two steps. The first changes nothing durable, and sends a packet to the replica itself. The
 * second receives that packet, and makes the change. A crash in between loses the packet, and nothing else.
 *
 * ## Departures from IronFleet
 *
 * IronFleet's replicas have no disk.
 */
import type { EndPoint } from '../../spec/framework/environment.ts';
import { clause } from '../../spec/framework/verdict.ts';
import { type AcceptorContext, latestCheckpoint, mayTruncate, withLogFrom } from './acceptor.ts';
import { type CheckpointContext, executedStateOf, mayTakeCheckpoint } from './executor.ts';
import type { MembershipContext } from './membership.ts';
import { send } from './messages.ts';
import { fromReplica } from './receiving.ts';
import type { RoleAction, RoleReceiver } from './role.ts';

const isSelf = ({ constants }: MembershipContext, src: EndPoint): boolean => src === constants.me;

/** Fixes the state for the next checkpoint. If one is pending already, only its packet is sent again. */
export const beginCheckpoint: RoleAction<CheckpointContext> = {
  name: 'beginCheckpoint',
  takes: 'nothing',
  readsClock: false,
  optional: true,
  guard: (r) => mayTakeCheckpoint(r),
  step: (r) => {
    const pendingCheckpoint = r.pendingCheckpoint ?? executedStateOf(r.executor);
    const operation = pendingCheckpoint.operationsComplete;
    return {
      state: { ...r, pendingCheckpoint },
      sends: [send(r.constants, r.constants.me, { type: 'checkpoint', operation })],
    };
  },
};

/** The pending state is on disk, and becomes the checkpoint. */
export const completeCheckpoint: RoleReceiver<CheckpointContext> = fromReplica('checkpoint', {
  name: 'completeCheckpoint',
  isTaken: isSelf,
  persists: true,
  guard: ({ pendingCheckpoint }, { operation }) =>
    clause('this checkpoint is pending', pendingCheckpoint?.operationsComplete === operation),
  step: (r) => ({
    state: {
      ...r,
      executor: { ...r.executor, checkpoint: r.pendingCheckpoint },
      pendingCheckpoint: undefined,
    },
    sends: [],
  }),
});

/** Fixes the operation at which the log is to be truncated. */
export const beginTruncation: RoleAction<AcceptorContext> = {
  name: 'beginTruncation',
  takes: 'nothing',
  readsClock: false,
  optional: true,
  guard: (r) => mayTruncate(r),
  step: (r) => ({
    state: r,
    sends: [
      send(r.constants, r.constants.me, { type: 'truncate', operation: latestCheckpoint(r) }),
    ],
  }),
};

/** The new truncation point is on disk, so the votes before it are dropped. */
export const completeTruncation: RoleReceiver<AcceptorContext> = fromReplica('truncate', {
  name: 'completeTruncation',
  isTaken: isSelf,
  persists: true,
  guard: ({ acceptor }, { operation }) =>
    clause('the log begins before this operation', acceptor.logTruncationPoint < operation),
  step: (r, { operation }) => ({
    state: { ...r, acceptor: withLogFrom(r.acceptor, operation) },
    sends: [],
  }),
});

/**
 * # Checkpoints and log truncation
 *
 * A replica reports only checkpoints that no restart undoes (R17). An operation becomes `truncatable` once a quorum of its voters
 * has reported it or a later one, and no log is truncated beyond that (R15). A vote truncates a log, too, so no proposal is more
 * than a window ahead.
 */
import type { Executor } from '../../../protocol/rsl/executor.ts';
import type { Message, Operation } from '../../../protocol/rsl/messages.ts';
import type { Replica } from '../../../protocol/rsl/replica.ts';
import { added, has, ifDefined, ifType, implies, keeps } from '../../framework/proof/facts.ts';
import type { AbstractProtocol, Annotations, Link } from '../../framework/proof/layeredProof.ts';
import {
  type Checkpoint,
  type History,
  isQuorum,
  isReplicaIndex,
  type Proposal,
  senderOf,
} from './history.ts';

/** The first operation that a replica would execute again after a crash. */
const durableProgress = ({ checkpoint, operationsComplete }: Executor): Operation =>
  checkpoint?.operationsComplete ?? operationsComplete;

const isReported = (h: History, replica: number, operation: Operation): boolean =>
  implies(operation !== 0, () => has(h.checkpoints, { replica, operation }));

const isOfState = (h: History, { operation }: Checkpoint): boolean =>
  h.executions.some(({ state }) => state.operation === operation);

export const hasCheckpointFrom = (h: History, replica: number, operation: Operation): boolean =>
  h.checkpoints.some(
    (checkpoint) => checkpoint.replica === replica && operation <= checkpoint.operation,
  );

const isCheckpointOfQuorum = (h: History, operation: Operation): boolean =>
  h.checkpoints.some((checkpoint) => checkpoint.operation === operation)
  && isQuorum(h, operation, (voter) => hasCheckpointFrom(h, voter, operation));

/** Nothing is claimed of compatible replicas, whose windows may differ. */
const mayTruncateAt = (h: History, point: Operation): boolean =>
  implies(!h.setting.parameters.compatible, point <= h.truncatable);

const isInWindow = (h: History, { operation }: Proposal): boolean =>
  mayTruncateAt(h, operation - h.setting.parameters.maxLogLength + 1);

export const truncation: AbstractProtocol<History>
  & Omit<Link<History, Replica, Message>, 'record'>
  & Annotations<History> = {
  rules: {
    'no checkpoint is withdrawn': (h, next) => keeps(h.checkpoints, next.checkpoints),
    'a replica reports only its own checkpoints': (h, next, me) =>
      added(h.checkpoints, next.checkpoints).every(
        (checkpoint) =>
          checkpoint.replica === h.setting.replicas.indexOf(me) && isOfState(h, checkpoint),
      ),
    'a replica truncates at a checkpoint that a quorum has reached (R15)': (h, next) =>
      h.truncatable === next.truncatable
      || (h.truncatable < next.truncatable && isCheckpointOfQuorum(next, next.truncatable)),
    'a proposal is within the window': (h, next) =>
      added(h.proposals, next.proposals).every((proposal) => isInWindow(h, proposal)),
  },

  lemmas: {
    'a proposal is within the window': (h) =>
      h.truncatable >= 0 && h.proposals.every((proposal) => isInWindow(h, proposal)),
  },

  invariants: {
    'a checkpoint is a state of a replica': (h) =>
      h.checkpoints.every(
        (checkpoint) => isReplicaIndex(h, checkpoint.replica) && isOfState(h, checkpoint),
      ),
    'a quorum has checkpoints after all truncated operations (R15)': (h) =>
      implies(h.truncatable !== 0, () => isCheckpointOfQuorum(h, h.truncatable)),
  },

  hostInvariants: {
    'a replica keeps every checkpoint that it has reported (R17)': (h, { constants, executor }) =>
      h.checkpoints.every(({ replica, operation }) =>
        implies(replica === constants.index, () => operation <= durableProgress(executor)),
      ),
    'the pending checkpoint is not behind the saved one': (
      _,
      { pendingCheckpoint: pending, executor: { checkpoint } },
    ) =>
      ifDefined(
        pending,
        (pending) =>
          checkpoint !== undefined && checkpoint.operationsComplete <= pending.operationsComplete,
      ),
    'the acceptor knows only checkpoints that were reported (R17)': (h, { acceptor }) =>
      acceptor.lastCheckpointed.every((operation, replica) => isReported(h, replica, operation)),
    'the log is truncated only where a quorum has checkpoints (R15)': (h, { acceptor }) =>
      mayTruncateAt(h, acceptor.logTruncationPoint),
  },

  packetInvariants: {
    'a heartbeat reports a checkpoint of its sender (R17)': (h, packet) =>
      ifType(packet.msg, 'heartbeat', (msg) => isReported(h, senderOf(h, packet), msg.checkpoint)),
    'a packet truncates only where a quorum has checkpoints (R15)': (h, { msg }) =>
      ifType(msg, '1b', (msg) => mayTruncateAt(h, msg.logTruncationPoint))
      && ifType(msg, 'truncate', (msg) => mayTruncateAt(h, msg.operation)),
  },

  uses: {
    'within the window': [],
    'a checkpoint is a state': [],
    'after all truncated operations': [],
  },
};

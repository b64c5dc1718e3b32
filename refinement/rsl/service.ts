/**
 * # The replicas refine the replicated service
 *
 * The abstraction function: an operation is *chosen* when a majority of replicas has voted for the same batch in the same
 * ballot, as their messages tell. The service has executed the batches of all operations from 0 up to the first that is
 * not chosen, in their order. So an operation takes effect when the last vote that it needs is sent, not when a replica
 * executes it.
 *
 * A reply to a read need not be in the log. It must be right in a state that the service has had since the read was
 * first sent.
 *
 * A request is skipped if its client is remembered with the same or a higher sequence number. So the service refines
 * the stronger specification, `nextAtMostOnce`.
 *
 * ## Departures from IronFleet
 *
 * Follows `Protocol/RSL/RefinementProof/{Refinement,DistributedSystem}.i.dfy`. There, and with `compatible`, every
 * request of a chosen batch takes effect.
 */

import type { MembershipOptions, Parameters } from '../../protocol/rsl/configuration.ts';
import type { Message, Operation } from '../../protocol/rsl/messages.ts';
import type { Replica } from '../../protocol/rsl/replica.ts';
import { rsl } from '../../protocol/rsl/rsl.ts';
import type { Application } from '../../spec/apps/application.ts';
import type { EndPoint, Packet } from '../../spec/framework/environment.ts';
import type { Verdict } from '../../spec/framework/verdict.ts';
import * as service from '../../spec/replication/service.ts';
import { onlyRow } from '../framework/onlyRow.ts';
import type { SystemRefinement } from '../framework/systemRefinement.ts';
import { withSharedStates } from '../replication/sharedStates.ts';
import { Ghost } from './ghost.ts';
import { invariants } from './invariants.ts';

/**
 * B4 for one packet: a reply is in the log or answers a read, and the requests that just took effect were sent by
 * their clients.
 */
export function corresponds({ src, dst, msg }: Packet<Message>, ghost: Ghost): Verdict {
  const { state } = ghost.history;
  const { application } = ghost.setting;
  if (msg.type === 'reply') {
    // Replies to administrators are not part of the service.
    if (ghost.history.hasAnswered(dst, msg.seqno, msg.reply)) return undefined;
    const position = ghost.history.positionOf(dst, msg.seqno, msg.reply);
    const reads = position === undefined ? ghost.readsOf(dst, msg.seqno) : [];
    if (reads.length > 0)
      return service.readIsCurrent({ src, dst, msg }, state, reads, application);
    const executed = onlyRow(state.executed, position);
    return service.replyWasExecuted({ src, dst, msg }, { ...state, executed });
  }
  if (!VOTES.has(msg.type)) return undefined;
  const { executed } = state;
  for (let position = ghost.executedBefore; position < executed.length; position++) {
    const refusal = wasRequested(executed.at(position) as service.ExecutedRequest, ghost);
    if (refusal !== undefined) return refusal;
  }
  return undefined;
}

/** With these an operation may be chosen. */
const VOTES: ReadonlySet<Message['type']> = new Set(['2a', '2b', 'accepted']);

/** The first operation that a replica may still refer to, also if it starts again. */
const firstNeeded = ({ acceptor, executor, learner }: Replica): Operation =>
  Math.min(
    acceptor.logTruncationPoint,
    executor.operationsComplete,
    executor.checkpoint?.operationsComplete ?? executor.operationsComplete,
    ...learner.tallies.keys(),
  );

/** B4 for one row of the log: its client has sent the request. */
function wasRequested(row: service.ExecutedRequest, ghost: Ghost): Verdict {
  const asked = ghost.requestFor(row);
  return service.requestWasSent(row, asked === undefined ? [] : [asked], ghost.history.state);
}

/**
 * All checks of replicas that run an application. Throws a RangeError with the reason if the replicas or the
 * parameters are not valid.
 */
export function rslRefinement(
  executed: Application,
  replicas: readonly EndPoint[],
  parameters: Parameters,
  members?: MembershipOptions,
): SystemRefinement<Replica, Message, Ghost, service.State> {
  const application = withSharedStates(executed);
  const servers = new Set(replicas);
  // Administrators are remembered like clients, and take the place of some.
  const sessions = parameters.maxCachedReplies - (members?.administrators.length ?? 0);
  return {
    protocol: rsl(application, replicas, parameters, members),
    begin: () => new Ghost({ application, replicas, parameters, members }),
    copy: (ghost) => ghost.copy(),
    act: (ghost, act) => {
      ghost.act(act);
      return ghost;
    },
    ...(!parameters.compatible && {
      forget: (ghost: Ghost, all: readonly Replica[]) =>
        ghost.forget(Math.min(...all.map(firstNeeded))),
    }),
    hear: (ghost, packet) => {
      ghost.record(packet);
      return ghost;
    },
    spec: (ghost) => ghost.history.state,
    init: (s) => service.init(s, application, servers),
    next: parameters.compatible
      ? (s, t) => service.next(s, t, application)
      : (s, t) => service.nextAtMostOnce(s, t, application, sessions),
    correspondence: corresponds,
    ...invariants,
  };
}

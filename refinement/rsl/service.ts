/**
 * # The replicas refine the replicated service
 *
 * The abstraction function: an operation is *chosen* when a majority of replicas has sent votes for the same batch in
 * the same ballot. The service has executed the batches of all operations from 0 up to the first that is not chosen, in
 * order. So an operation takes effect when the last vote that it needs is sent, not when a replica executes it.
 *
 * The proof has a second refinement mapping, `proof/abstraction.ts`, in which it takes effect at its first execution.
 * Refinement requires only that some mapping exists, so either is enough.
 *
 * A request is skipped if its client is remembered with the same or a higher sequence number, or if it may be
 * forgotten. So the service refines the stronger specification, `nextAtMostOnce`.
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
import { RslGhost } from './ghost.ts';
import { invariants } from './invariants.ts';
import { sessionsOf } from './statement.ts';

/** The ghost state decides for itself whether a command is valid. The proof leaves that to the protocol. */
export const COMMAND_RESULT = 'a change of members is accepted if and only if it is valid';

/**
 * B4 for one packet: the specification's `correspondence` and `readsAreCurrent`, restricted to what the last step has
 * added. `refinement/correspondence.long.test.ts` compares the two forms.
 */
export function corresponds({ src, dst, msg }: Packet<Message>, ghost: RslGhost): Verdict {
  const { state } = ghost.history;
  const { application } = ghost.setting;
  if (msg.type === 'reply') {
    // A reply must be the result of a membership command, a row of the log, or else the answer to a read.
    if (ghost.history.hasRepliedToAdministrator(dst, msg.seqno, msg.reply)) return undefined;
    const position = ghost.history.positionOf(dst, msg.seqno, msg.reply);
    const reads = position === undefined ? ghost.readsOf(dst, msg.seqno) : [];
    if (reads.length > 0)
      return service.readIsCurrent({ src, dst, msg }, state, reads, application);
    const executed = onlyRow(state.executed, position);
    const violation = service.replyWasExecuted({ src, dst, msg }, { ...state, executed });
    // A wrong reply to a command is a violation either way. This only reports a more precise reason.
    const isCommand = (row: service.ExecutedRequest): boolean =>
      row.client === dst && row.seqno === msg.seqno;
    if (violation === undefined || ghost.history.commands.findLast(isCommand) === undefined)
      return violation;
    return { ...violation, because: [{ failed: COMMAND_RESULT }] };
  }
  // A vote may get operations chosen. The rows that this step has added to the log must have been requested.
  if (!VOTE_TYPES.has(msg.type)) return undefined;
  const { executed } = state;
  for (let position = ghost.executedBefore; position < executed.length; position++) {
    const violation = wasRequested(executed.at(position) as service.ExecutedRequest, ghost);
    if (violation !== undefined) return violation;
  }
  return undefined;
}

/** The message types that can complete a quorum. A `2a` may count as its sender's vote: see `RslGhost.voteIn`. */
const VOTE_TYPES: ReadonlySet<Message['type']> = new Set(['2a', '2b', 'accepted']);

/** The first operation that a replica may still refer to, even after a restart. */
const firstNeeded = ({ acceptor, executor, learner }: Replica): Operation =>
  Math.min(
    acceptor.logTruncationPoint,
    executor.operationsComplete,
    executor.checkpoint?.operationsComplete ?? executor.operationsComplete,
    ...learner.tallies.keys(),
  );

/** B4 for one row of the log: its client has sent the request. */
function wasRequested(row: service.ExecutedRequest, ghost: RslGhost): Verdict {
  const packet = ghost.requestFor(row);
  return service.requestWasSent(row, packet === undefined ? [] : [packet], ghost.history.state);
}

/**
 * All checks of replicas that run an application. Throws a RangeError with the reason if the replicas or the
 * parameters are not valid.
 */
export function rslRefinement(
  baseApplication: Application,
  replicas: readonly EndPoint[],
  parameters: Parameters,
  members?: MembershipOptions,
): SystemRefinement<Replica, Message, RslGhost, service.State> {
  const application = withSharedStates(baseApplication);
  const servers = new Set(replicas);
  const sessions = sessionsOf({ parameters, ...(members && { members }) });
  return {
    protocol: rsl(application, replicas, parameters, members),
    begin: () => new RslGhost({ application, replicas, parameters, members }),
    copy: (ghost) => ghost.copy(),
    act: (ghost, step) => {
      ghost.onStep(step);
      return ghost;
    },
    ...(!parameters.compatible && {
      forget: (ghost: RslGhost, states: readonly Replica[]) =>
        ghost.forget(Math.min(...states.map(firstNeeded))),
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

/**
 * # Requests of clients
 *
 * A client may send its request to any replica. Each replica remembers the request until it is executed, to notice a
 * leader that makes no progress. The leader also queues it, to propose it.
 *
 * **Why a repeated request gets the cached reply.** A client without a reply sends its request again, since it cannot
 * know whether the request or the reply was lost. If the request is already executed, executing it again could change
 * the state twice. So the replica answers from its reply cache. If the cache may have evicted the request, the replica
 * answers that it has forgotten, and the client never learns whether the request was executed.
 *
 * ## Departures from IronFleet
 *
 * Follows `LReplicaNextProcessRequest` of `Protocol/RSL/Replica.i.dfy`. Here replicas also forward requests to each
 * other. With `compatible`, as there, a replica may queue an executed request again, which is then executed again.
 */
import { MAX_REQUEST_BYTES } from '../../spec/apps/application.ts';
import type { EndPoint } from '../../spec/framework/environment.ts';
import { clause } from '../../spec/framework/verdict.ts';
import type { Step } from '../framework/action.ts';
import { addPending, type Election } from './election.ts';
import type { Executor } from './executor.ts';
import { type Message, type Request, send } from './messages.ts';
import { type ProposerContext, queueRequest } from './proposerState.ts';
import { fromAnyone, fromReplica } from './receiving.ts';
import { isForgotten, isSettled } from './replyCache.ts';
import type { RoleReceiver } from './role.ts';

/** The part of a replica that handles requests. */
export interface RequestContext extends ProposerContext {
  readonly election: Election;
  readonly executor: Executor;
}

/** Whether no replica will execute this request from now on. */
const isOver = (executor: Executor, client: EndPoint, seqno: number): boolean =>
  isSettled(executor.replyCache, client, seqno) || isForgotten(executor, client, seqno);

/**
 * Answers an executed request with the client's latest reply, whose sequence number identifies its request. Refuses a
 * forgotten one.
 */
export const answerFromCache: RoleReceiver<RequestContext> = fromAnyone('request', {
  name: 'answerFromCache',
  guard: ({ executor }, { seqno, request }, client) =>
    clause('the request is not too long', request.length <= MAX_REQUEST_BYTES)
    ?? clause('the request is already executed', isOver(executor, client, seqno)),
  step: (r, { seqno }, client) => {
    if (isForgotten(r.executor, client, seqno)) {
      const rejection = { type: 'forgotten', seqno: r.executor.forgotten } as const;
      return { state: r, sends: [send(r.constants, client, rejection)] };
    }
    const latest = r.executor.replyCache.get(client);
    if (latest === undefined) throw new TypeError('the guard requires a cached reply');
    return { state: r, sends: [send(r.constants, client, { type: 'reply', ...latest })] };
  },
});

/** Remembers a client's request, and queues it if this replica leads. */
export const receiveRequest: RoleReceiver<RequestContext> = fromAnyone('request', {
  name: 'receiveRequest',
  guard: (r, { seqno, request }, client) =>
    clause('the request is not too long', request.length <= MAX_REQUEST_BYTES)
    ?? clause(
      'the request is not yet executed, or may be executed again',
      !isOver(r.executor, client, seqno) || mayExecuteAgain(r),
    ),
  step: (r, { seqno, request }, client) => enqueueRequest(r, { client, seqno, request }),
});

/** IronFleet's replicas may execute a request more than once. */
const mayExecuteAgain = ({ constants }: RequestContext): boolean => constants.parameters.compatible;

/**
 * Receives a request that another replica has forwarded: see `election.ts`. A forgotten one is proposed too, and then
 * skipped. Otherwise its sender would wait for it for ever.
 */
export const receivePassed: RoleReceiver<RequestContext> = fromReplica('passedRequest', {
  name: 'receivePassed',
  guard: ({ executor }, { request: { client, seqno } }) =>
    clause('the request is not yet executed', !isSettled(executor.replyCache, client, seqno)),
  step: (r, { request }) => enqueueRequest(r, request),
});

/** Remembers a request, and queues it if this replica leads. */
export function enqueueRequest<R extends RequestContext>(r: R, request: Request): Step<R, Message> {
  const election = addPending(r.election, r.constants, request);
  const proposer = queueRequest(r.proposer, request);
  if (election === r.election && proposer === r.proposer) return { state: r, sends: [] };
  return { state: { ...r, election, proposer }, sends: [] };
}

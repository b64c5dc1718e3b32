/**
 * # Client requests
 *
 * A request is *settled* once it, or a later request of the same client, has been executed. A settled request is
 * answered from the reply cache, and one that the cache may have forgotten is refused. Any other is recorded as pending, and queued for proposal if this replica leads.
 *
 * Follows Impl/RSL/ReplicaModel.i.dfy of IronFleet. Compatible mode keeps its rule for answering from the cache.
 */
import type { EndPoint } from '../../spec/framework/environment.ts';
import { allocate, keepOnly } from '../framework/allocate.ts';
import type { Io } from '../framework/io.ts';
import { Probe } from '../framework/probes.ts';
import type { Request } from './batch.ts';
import type { Election } from './election.ts';
import type { Executor } from './executor.ts';
import { type Message, marshal } from './messages.ts';
import { REQUEST_COST } from './pendingRequests.ts';
import type { Proposer } from './proposer.ts';
import type { RoleContext } from './roleContext.ts';

/** The part of a replica that handles client requests. */
export interface RequestContext extends RoleContext {
  readonly executor: Executor;
  readonly election: Election;
  readonly proposer: Proposer;
  readonly counters: { answeredFromCache: number };
  readonly observer: {
    requestReceived?(client: EndPoint, seqno: number): void;
    cachedReplySent?(client: EndPoint, seqno: number): void;
  };
}

const FORGOTTEN_REFUSED = new Probe('replicaRare', 'a request is refused as forgotten');

/** The original answers from its cache only if a request is less than this far behind the client's latest. */
const ORIGINAL_CACHE_WINDOW = 10;

/** `latest` is the sequence number of the client's cached reply. */
const shouldAnswerFromCache = (seqno: number, latest: number, compatible: boolean): boolean =>
  latest >= seqno && (!compatible || seqno > latest - ORIGINAL_CACHE_WINDOW);

export function handleRequest(
  r: RequestContext,
  io: Io,
  client: EndPoint,
  { seqno, request }: Message & { type: 'request' },
): string {
  r.observer.requestReceived?.(client, seqno);
  if (FORGOTTEN_REFUSED.hitIf(r.executor.replyCache.mayHaveForgotten(client, seqno))) {
    io.send(client, marshal({ type: 'forgotten', seqno: r.executor.forgotten }));
    return 'answerFromCache';
  }
  const latest = r.executor.replyCache.get(client);
  if (
    latest !== undefined
    && shouldAnswerFromCache(seqno, latest.seqno, r.constants.parameters.compatible)
  ) {
    io.send(client, latest.message);
    r.counters.answeredFromCache++;
    r.observer.cachedReplySent?.(client, latest.seqno);
    return 'answerFromCache';
  }
  r.election.waiting.reclaim(client, seqno);
  enqueueRequest(r, { client, seqno, request });
  return 'receiveRequest';
}

/** Handles a request that another replica has forwarded. That replica answers the client's retries. */
export function handleForwardedRequest(r: RequestContext, request: Request): string {
  const { client, seqno } = request;
  if ((r.executor.replyCache.get(client)?.seqno ?? -1) >= seqno) return 'ignore';
  enqueueRequest(r, request);
  return 'receivePassed';
}

export function enqueueRequest(r: RequestContext, { client, seqno, request }: Request): void {
  const pending = { client, seqno, request: retainBytes(request) };
  r.election.waiting.add(pending, r.executor.app.estimateReply?.(request));
  r.proposer.queueRequest(pending);
}

/**
 * Returns the request's bytes in a form that can be retained until execution. A view of a much larger buffer is copied,
 * because it would pin memory that is not charged to any client.
 */
export function retainBytes(request: Uint8Array): Uint8Array {
  if (request.buffer.byteLength <= 4 * (request.length + REQUEST_COST)) {
    keepOnly(request);
    return request;
  }
  const copy = allocate(request.length);
  copy.set(request);
  return copy;
}

/**
 * # Requests of clients
 *
 * A request that is settled is answered from the reply cache; any other is remembered, and queued
 * if this replica leads.
 *
 * Follows Impl/RSL/ReplicaModel.i.dfy of IronFleet, whose rule for what to answer from the cache is
 * kept where compatible.
 */
import type { EndPoint } from '../../spec/framework/environment.ts';
import { allocate, keepOnly } from '../framework/allocate.ts';
import type { Io } from '../framework/io.ts';
import type { Request } from './batch.ts';
import type { Election } from './election.ts';
import type { Executor } from './executor.ts';
import type { Message } from './messages.ts';
import type { Proposer } from './proposer.ts';
import type { Knowing } from './role.ts';
import { REQUEST_COST } from './waiting.ts';

/** What is seen of a replica when it hears clients. */
export interface Serving extends Knowing {
  readonly executor: Executor;
  readonly election: Election;
  readonly proposer: Proposer;
  readonly counters: { answeredFromCache: number };
  readonly observer: {
    requestReceived?(client: EndPoint, seqno: number): void;
    cachedReplySent?(client: EndPoint, seqno: number): void;
  };
}

/** How far behind a client's latest request the original answers an older one from its cache. */
const ORIGINAL_REACH = 10;

/** Whether to answer with the client's latest reply, that to request `latest`. */
const isAnswered = (seqno: number, latest: number, compatible: boolean): boolean =>
  latest >= seqno && (!compatible || seqno > latest - ORIGINAL_REACH);

export function hearRequest(
  r: Serving,
  io: Io,
  client: EndPoint,
  { seqno, request }: Message & { type: 'request' },
): string {
  r.observer.requestReceived?.(client, seqno);
  const latest = r.executor.replyCache.get(client);
  if (latest !== undefined && isAnswered(seqno, latest.seqno, r.constants.parameters.compatible)) {
    io.send(client, latest.message);
    r.counters.answeredFromCache++;
    r.observer.cachedReplySent?.(client, latest.seqno);
    return 'answerFromCache';
  }
  keepRequest(r, { client, seqno, request });
  return 'receiveRequest';
}

/** Another replica has passed a request on; that one also answers it. */
export function hearPassed(r: Serving, request: Request): string {
  const { client, seqno } = request;
  if ((r.executor.replyCache.get(client)?.seqno ?? -1) >= seqno) return 'ignore';
  keepRequest(r, request);
  return 'receivePassed';
}

export function keepRequest(r: Serving, { client, seqno, request }: Request): void {
  const asked = { client, seqno, request: worthKeeping(request) };
  r.election.waiting.add(asked);
  r.proposer.queueRequest(asked);
}

/**
 * A request as it may be kept until it is executed. It may have come with a lot that is not kept
 * otherwise, and which counts for no client's load.
 */
export function worthKeeping(request: Uint8Array): Uint8Array {
  if (request.buffer.byteLength <= 4 * (request.length + REQUEST_COST)) {
    keepOnly(request);
    return request;
  }
  const copy = allocate(request.length);
  copy.set(request);
  return copy;
}

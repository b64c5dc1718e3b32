/**
 * # The hash table
 *
 * A set of servers keeps one table and looks to its clients like a single table. Its keys are 64-bit integers; each has
 * a value or none. A client sends a server a request to get or set a key; a set without a value deletes the key. At one
 * instant the request *takes effect*. After that the server may reply: a get is answered with the value in the table, a
 * set with the value set or just with `done`.
 *
 * The servers divide the keys among themselves and move them at any time. None of that is visible here.
 *
 *     Init        ≜  map = ∅ ∧ executed = ⟨⟩
 *     Get(k)      ≜  map′ = map
 *     Set(k, v)   ≜  map′ = map with k ↦ v, or without k if v is absent
 *     Execute(r)  ≜  (r = Get(k) ∨ r = Set(k, v)) ∧ reply = map′[k] ∧ executed′ = executed ∘ ⟨r with its reply⟩
 *     Next        ≜  ∃ n ≥ 1, r₁ … rₙ : Execute(r₁) · … · Execute(rₙ), as one step
 *
 * **Why this is linearizability.** The log is a total order of the requests, and each reply is the one that a single
 * table returns in that order. The correspondence ties the log to the network: the log has only requests that their
 * clients have sent to that server, and servers send only replies that are in the log.
 *
 * **At most once.** A client numbers its messages to a server, and a server its messages to a client. In the log
 * these numbers rise. So a copy of a request never takes effect, and no request has two different replies.
 *
 * **What is not guaranteed.**
 *
 * - Progress: a server may reject a request, for example if its table is full. Then the request never takes
 *   effect.
 * - That the requests of one client to different servers take effect in the order in which it sent them, unless it
 *   waits for each reply.
 *
 * ## Departures from IronFleet
 *
 * Follows `Services/SHT/{AbstractService,HT}.s.dfy`, which has a set of requests and a set of replies without a
 * connection between them. Here the log has each request together with its reply, client and server, and no request
 * takes effect twice.
 */
import type { Bytes } from '../framework/bytes.ts';
import type { EndPoint, Packet } from '../framework/environment.ts';
import { equal } from '../framework/equal.ts';
import type { Log } from '../framework/log.ts';
import type { OrderedMap } from '../framework/orderedMap.ts';
import { clause, exists, forAll, type Verdict } from '../framework/verdict.ts';

/** An unsigned 64-bit integer. */
export type Key = bigint;
export type Value = Bytes;

/** Gets or sets a key. Setting it to `undefined` deletes it. */
export type Request =
  | { readonly type: 'get'; readonly key: Key }
  | { readonly type: 'set'; readonly key: Key; readonly value: Value | undefined };

/** A request that took effect, with its reply. */
export interface ExecutedRequest {
  readonly client: EndPoint;
  readonly server: EndPoint;
  /** The request's number among the client's messages to this server. */
  readonly seqno: number;
  readonly request: Request;
  readonly reply: Value | undefined;
  /** The reply's number among the server's messages to this client. */
  readonly replySeqno: number;
}

export interface State {
  readonly servers: ReadonlySet<EndPoint>;
  readonly map: OrderedMap<Value>;
  /** Every request that has taken effect, oldest first. */
  readonly executed: Log<ExecutedRequest>;
}

/** Initially the table is empty, and no request has taken effect. */
export const init = (s: State, servers: ReadonlySet<EndPoint>): Verdict =>
  clause('the servers are the configured ones', equal(s.servers, servers))
  ?? clause('the table is empty', s.map.size === 0)
  ?? clause('nothing has been executed', s.executed.length === 0);

/** The only step: one request takes effect, or several, one after the other. */
export const next = (s: State, t: State): Verdict =>
  clause('the servers never change', equal(s.servers, t.servers))
  ?? clause('what was executed is never rewritten', s.executed.isPrefixOf(t.executed, equal))
  ?? clause('a request takes effect', t.executed.length > s.executed.length)
  ?? requestsAreExecuted(s, t);

/** Executing the new requests in order on the table of `s` produces their replies and the table of `t`. */
function requestsAreExecuted({ servers, map: before, executed }: State, t: State): Verdict {
  let map = before;
  for (let index = executed.length; index < t.executed.length; index++) {
    const { server, request, reply } = t.executed.at(index) as ExecutedRequest;
    map = tableAfter(map, request);
    const violation =
      clause('the request is served by a server', servers.has(server))
      ?? clause('the reply is the value that the key then has', reply === map.get(request.key))
      ?? seqnosIncrease(t.executed, index);
    if (violation) return violation;
  }
  return clause('only sets change the table, each only its key', t.map.equals(map));
}

function tableAfter(map: State['map'], request: Request): State['map'] {
  if (request.type === 'get') return map;
  const { key, value } = request;
  return value === undefined ? map.without(key) : map.with(key, value);
}

/** Between the same client and server, each request and each reply has a higher number than the one before. */
function seqnosIncrease(executed: Log<ExecutedRequest>, index: number): Verdict {
  const { client, server, seqno, replySeqno } = executed.at(index) as ExecutedRequest;
  for (let earlier = index - 1; earlier >= 0; earlier--) {
    const last = executed.at(earlier) as ExecutedRequest;
    if (last.client !== client || last.server !== server) continue;
    return (
      clause('a request takes effect once', last.seqno < seqno)
      ?? clause('each reply has a number of its own', last.replySeqno < replySeqno)
    );
  }
  return undefined;
}

/** A client's message to a server. */
export interface RequestMessage {
  readonly type: 'request';
  readonly seqno: number;
  readonly request: Request;
}

/** A server's reply to a request of the client that took effect. */
export interface ReplyMessage {
  readonly type: 'reply';
  readonly seqno: number;
  readonly key: Key;
  readonly value: Value | undefined;
}

/** A server's reply to a set that took effect, without the key and the value, which the client has. */
export interface DoneMessage {
  readonly type: 'done';
  readonly seqno: number;
}

type Reply = ReplyMessage | DoneMessage;

/**
 * Every reply that a server sent is in the log, as its reply to that client; and every request in
 * the log was sent to that server by its client.
 */
export function correspondence(sent: Iterable<Packet<RequestMessage | Reply>>, s: State): Verdict {
  const packets = [...sent];
  const requests = packets.filter(isRequest);
  return (
    forAll(packets.filter(isReply), (packet) => replyWasExecuted(packet, s))
    ?? forAll(s.executed, (row) => requestWasSent(row, requests))
  );
}

/** The correspondence of one reply. It restricts only what servers send. */
export const replyWasExecuted = (packet: Packet<Reply>, s: State): Verdict =>
  s.servers.has(packet.src)
    ? clause(
        'what a server replies was executed',
        exists(s.executed, (row) => isReplyTo(row, packet)),
      )
    : undefined;

/** The correspondence of one request in the log. */
export const requestWasSent = (
  row: ExecutedRequest,
  sent: Iterable<Packet<RequestMessage>>,
): Verdict =>
  clause(
    'what was executed was sent by its client to that server',
    exists(
      sent,
      ({ src, dst, msg }) =>
        src === row.client
        && dst === row.server
        && msg.seqno === row.seqno
        && equal(msg.request, row.request),
    ),
  );

const isReplyTo = (row: ExecutedRequest, { src, dst, msg }: Packet<Reply>): boolean =>
  row.server === src
  && row.client === dst
  && row.replySeqno === msg.seqno
  && (msg.type === 'done'
    ? row.request.type === 'set'
    : row.request.key === msg.key && row.reply === msg.value);

const isRequest = (packet: Packet<RequestMessage | Reply>): packet is Packet<RequestMessage> =>
  packet.msg.type === 'request';

const isReply = (packet: Packet<RequestMessage | Reply>): packet is Packet<Reply> =>
  packet.msg.type === 'reply' || packet.msg.type === 'done';

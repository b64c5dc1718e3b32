/**
 * # The replicated service
 *
 * A set of servers runs one application and looks to its clients like a single machine that never fails. A client
 * sends a request to a server. At one instant the request *takes effect*: the application handles it and moves to its
 * next state. After that a server may send the application's reply to the client. The state of the service is the
 * application's state and a log of all requests that have taken effect, each with its reply.
 *
 *     Init        ≜  app = initial ∧ executed = ⟨⟩
 *     Execute(r)  ≜  |r.request| ≤ 128 MiB
 *                    ∧ app′ = handle(app, r.request).state
 *                    ∧ executed′ = executed ∘ ⟨r with handle(app, r.request).reply⟩
 *     Next        ≜  ∃ n ≥ 0, r₁ … rₙ : Execute(r₁) · … · Execute(rₙ), as one step
 *
 * **Why this is linearizability.** The log is a total order of the requests, and each reply is the one that a single
 * machine returns when it handles them in that order. The correspondence ties the log to the network: the log has only
 * requests that clients have sent, and servers send only replies that are in the log. So each request with a reply
 * took effect at one instant between its sending and its reply. If a client has a reply and another request is sent
 * after that, the log has them in this order, whichever clients and servers they belong to.
 *
 * **At most once.** The network duplicates packets, and a client that gets no reply sends its request again. `next`
 * allows each copy to take effect, with a reply of its own. Replicas satisfy a stronger relation, `nextAtMostOnce`:
 * the *tracked* sequence numbers of a client rise throughout the log. So no such request takes effect twice, however
 * late a copy arrives. The price: a request that is overtaken by a later one of its client never takes effect.
 *
 * Tracked numbers begin at 2⁵². IronFleet's clients count from 0, and never skip a number. With bounded
 * memory, replicas cannot distinguish the first request of such a client from an old copy. So its numbers rise only while it
 * is one of the *sessions*: the clients whose requests took effect last. With 100 sessions, an old copy counts as new
 * once requests of 100 other clients have taken effect.
 *
 * **Reads.** A client may mark a request as read-only. Then a server may answer it without a log entry:
 *
 *     Read(r)     ≜  handle(app, r.request).state = app
 *                    ∧ reply = handle(app, r.request).reply, for app at one instant between the sending and the reply
 *                    ∧ UNCHANGED ⟨app, executed⟩
 *
 * At that instant the log has everything that had taken effect when the read was sent, so reads are linearizable, too.
 * One state cannot show this, so it is a relation of its own, `readsAreCurrent`, which must hold besides
 * `correspondence`.
 *
 * **Commands.** An administrator may send a command that adds or removes servers. The application never sees it, so it
 * is not in the log, and this specification does not say what its reply is. `servers` has every server that may ever be
 * a member. Each administrator takes up one session.
 *
 * **What is not guaranteed.**
 *
 * - Progress: a service that never executes anything is safe.
 * - That the requests of one client take effect in the order in which it sent them, unless it waits for each reply.
 *
 * Linearizability is defined by Herlihy and Wing, "Linearizability: A Correctness Condition for Concurrent Objects"
 * (1990). Sessions are the client table of Liskov and Cowling, "Viewstamped Replication Revisited" (2012), with a
 * limited size.
 *
 * ## Departures from IronFleet
 *
 * Follows `Services/RSL/AbstractService.s.dfy`, which has two sets instead of the log: the requests executed and the
 * replies given. It has no `nextAtMostOnce`, which replicas with `compatible` do not satisfy either, no reads and no
 * commands.
 */
import { type Application, type AppState, MAX_REQUEST_BYTES } from '../apps/application.ts';
import type { Bytes } from '../framework/bytes.ts';
import type { EndPoint, Packet } from '../framework/environment.ts';
import { equal } from '../framework/equal.ts';
import type { Log } from '../framework/log.ts';
import { clause, exists, forAll, type Verdict } from '../framework/verdict.ts';
import { isTracked } from './seqnos.ts';

/** A client's request. The client chooses the sequence number. */
export interface Request {
  readonly client: EndPoint;
  readonly seqno: number;
  readonly request: Bytes;
}

/** A request that took effect, with the application's reply. */
export interface ExecutedRequest extends Request {
  readonly reply: Bytes;
}

export interface State {
  readonly servers: ReadonlySet<EndPoint>;
  readonly app: AppState;
  /** Every request that has taken effect, oldest first. */
  readonly executed: Log<ExecutedRequest>;
}

/** Initially the application is in its initial state, and no request has taken effect. */
export const init = (s: State, application: Application, servers: ReadonlySet<EndPoint>): Verdict =>
  clause('the servers are the configured ones', equal(s.servers, servers))
  ?? clause('the application is in its initial state', equal(s.app, application.initial))
  ?? clause('nothing has been executed', s.executed.length === 0);

/** The only step: a batch of requests takes effect, in order. The batch may be empty. */
export const next = (s: State, t: State, application: Application): Verdict =>
  clause('the servers never change', equal(s.servers, t.servers))
  ?? clause('what was executed is never rewritten', s.executed.isPrefixOf(t.executed, equal))
  ?? batchIsExecuted(s, t, application);

/** Running the application from `s` on the new requests produces their replies and the state of `t`. */
function batchIsExecuted(s: State, t: State, application: Application): Verdict {
  let app = s.app;
  for (let index = s.executed.length; index < t.executed.length; index++) {
    const { request, reply } = t.executed.at(index) as ExecutedRequest;
    const tooLong = clause('no request exceeds 128 MiB', request.length <= MAX_REQUEST_BYTES);
    if (tooLong) return tooLong;
    const handled = application.handle(app, request);
    const wrongReply = clause('the application gives this reply', handled.reply === reply);
    if (wrongReply) return wrongReply;
    app = handled.state;
  }
  return clause('the batch leads to the new application state', equal(app, t.app));
}

/** The stronger next-state relation: a request takes effect at most once. `sessions` limits that for untracked ones. */
export const nextAtMostOnce = (
  s: State,
  t: State,
  application: Application,
  sessions: number,
): Verdict =>
  next(s, t, application) ?? trackedSeqnosIncrease(s, t) ?? seqnosIncrease(s, t, sessions);

function trackedSeqnosIncrease(s: State, t: State): Verdict {
  for (let index = s.executed.length; index < t.executed.length; index++) {
    const { seqno } = t.executed.at(index) as ExecutedRequest;
    const last = isTracked(seqno) ? lastTrackedOfSameClient(t.executed, index) : undefined;
    const violation = clause(
      'tracked sequence numbers of a client rise',
      last === undefined || last.seqno < seqno,
    );
    if (violation) return violation;
  }
  return undefined;
}

function lastTrackedOfSameClient(
  executed: Log<ExecutedRequest>,
  index: number,
): ExecutedRequest | undefined {
  const client = executed.at(index)?.client;
  for (let earlier = index - 1; earlier >= 0; earlier--) {
    const row = executed.at(earlier) as ExecutedRequest;
    if (row.client === client && isTracked(row.seqno)) return row;
  }
  return undefined;
}

function seqnosIncrease(s: State, t: State, sessions: number): Verdict {
  for (let index = s.executed.length; index < t.executed.length; index++) {
    const last = lastOfSameClient(t.executed, index, sessions);
    const violation = clause(
      'sequence numbers of a remembered client rise',
      last === undefined || last.seqno < (t.executed.at(index) as ExecutedRequest).seqno,
    );
    if (violation) return violation;
  }
  return undefined;
}

/**
 * Returns the same client's last request before `index`, or `undefined` if the client is forgotten because requests of
 * `sessions` other clients have taken effect in between.
 */
function lastOfSameClient(
  executed: Log<ExecutedRequest>,
  index: number,
  sessions: number,
): ExecutedRequest | undefined {
  const client = executed.at(index)?.client;
  const others = new Set<EndPoint>();
  for (let earlier = index - 1; earlier >= 0 && others.size < sessions; earlier--) {
    const row = executed.at(earlier) as ExecutedRequest;
    if (row.client === client) return row;
    others.add(row.client);
  }
  return undefined;
}

/** A client's message to a server. The client is the packet's source. */
export interface RequestMessage {
  readonly type: 'request';
  readonly seqno: number;
  readonly request: Bytes;
  /** Set if the client marks the request as read-only. */
  readonly isRead?: true;
}

/** A server's reply to the client's request with this sequence number. */
export interface ReplyMessage {
  readonly type: 'reply';
  readonly seqno: number;
  readonly reply: ReplyOrLength;
}

/**
 * A reply as a client receives it: its bytes, or only its length. A server may send just the length if the reply is too
 * long for a message, or if the client retries and the server no longer has the reply. In both cases the client learns
 * that its request took effect.
 */
export type ReplyOrLength = Bytes | number;

/** True if `received` is this reply or its length. */
export const matchesReply = (received: ReplyOrLength, reply: Bytes): boolean =>
  typeof received === 'number' ? received === reply.length : received === reply;

/**
 * Every reply that a server sent is in the log, as the reply to a request of that client; and every request in the log
 * was sent to a server by its client. There are two exceptions: replies to the `commands` that have taken effect, and
 * replies to reads, which `readsAreCurrent` restricts.
 */
export function correspondence(
  sent: Iterable<Packet<RequestMessage | ReplyMessage>>,
  s: State,
  commands: readonly ExecutedRequest[] = [],
): Verdict {
  const packets = [...sent];
  const requests = packets.filter(isRequest);
  const replies = applicationReplies(packets, commands);
  const repliesToWrites = replies.filter((reply) => !isReplyToRead(reply, requests, s));
  return (
    forAll(repliesToWrites, (reply) => replyWasExecuted(reply, s))
    ?? forAll(s.executed, (row) => requestWasSent(row, requests, s))
  );
}

/** Every reply to a read is in the log, or is right in a state that the application has had since the read was sent. */
export function readsAreCurrent(
  sent: Iterable<Packet<RequestMessage | ReplyMessage>>,
  s: State,
  commands: readonly ExecutedRequest[],
  reads: readonly Read[],
  application: Application,
): Verdict {
  const packets = [...sent];
  const requests = packets.filter(isRequest);
  const unlogged = applicationReplies(packets, commands)
    .filter((reply) => isReplyToRead(reply, requests, s))
    .filter((reply) => !exists(s.executed, (row) => isReplyTo(row, reply)));
  return forAll(unlogged, (reply) => readIsCurrent(reply, s, reads, application));
}

/** The correspondence of one reply. It restricts only what servers send. */
export const replyWasExecuted = (packet: Packet<ReplyMessage>, s: State): Verdict =>
  s.servers.has(packet.src)
    ? clause(
        'what a server replies was executed',
        exists(s.executed, (row) => isReplyTo(row, packet)),
      )
    : undefined;

/** A request that a client has sent to a server as a read, and the application's states since it was first sent. */
export interface Read extends Request {
  readonly states: Iterable<AppState>;
}

/** The correspondence of one reply to a read. */
export const readIsCurrent = (
  { src, dst, msg }: Packet<ReplyMessage>,
  s: State,
  reads: Iterable<Read>,
  application: Application,
): Verdict =>
  s.servers.has(src)
    ? clause(
        'a reply to a read is right in a state since the read was sent',
        exists(
          reads,
          ({ client, seqno, request, states }) =>
            client === dst
            && seqno === msg.seqno
            && exists(states, (app) => {
              const { state, reply } = application.handle(app, request);
              return matchesReply(msg.reply, reply) && equal(state, app);
            }),
        ),
      )
    : undefined;

/** The correspondence of one request in the log. */
export const requestWasSent = (
  row: ExecutedRequest,
  sent: Iterable<Packet<RequestMessage>>,
  s: State,
): Verdict =>
  clause(
    'what was executed was sent by its client to a server',
    exists(
      sent,
      ({ src, dst, msg }) =>
        src === row.client
        && s.servers.has(dst)
        && msg.seqno === row.seqno
        && msg.request === row.request,
    ),
  );

/** All replies but those to commands. */
const applicationReplies = (
  packets: readonly Packet<RequestMessage | ReplyMessage>[],
  commands: readonly ExecutedRequest[],
): readonly Packet<ReplyMessage>[] =>
  packets.filter(isReply).filter((reply) => !exists(commands, (row) => isReplyTo(row, reply)));

const isReplyToRead = (
  reply: Packet<ReplyMessage>,
  requests: readonly Packet<RequestMessage>[],
  s: State,
): boolean =>
  exists(
    requests,
    ({ src, dst, msg }) =>
      msg.isRead === true
      && src === reply.dst
      && s.servers.has(dst)
      && msg.seqno === reply.msg.seqno,
  );

const isReplyTo = (row: ExecutedRequest, { dst, msg }: Packet<ReplyMessage>): boolean =>
  row.client === dst && row.seqno === msg.seqno && matchesReply(msg.reply, row.reply);

const isRequest = (
  packet: Packet<RequestMessage | ReplyMessage>,
): packet is Packet<RequestMessage> => packet.msg.type === 'request';

const isReply = (packet: Packet<RequestMessage | ReplyMessage>): packet is Packet<ReplyMessage> =>
  packet.msg.type === 'reply';

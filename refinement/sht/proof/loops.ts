/**
 * # Loop invariants
 *
 * The prover needs an invariant for each loop of `protocol/sht` whose result matters. `delegationMap.ts` and
 * `unackedBytes.ts` have the others. Each key of `loops` names a function. Its invariant gets that function's
 * variables, in which `h` is a host, then the elements `seen` in finished iterations, and then the proof's history.
 *
 * Most of this file is about `serve` in `protocol/sht/batchedRequests.ts`, which executes a client's batch of requests
 * and appends an answer for each to the client's `unacked` list. The *log* is `history.executions`, with a *row* for
 * each request that took effect. `execution.ts` has the *rules* that new rows must follow.
 */
import type { Host } from '../../../protocol/sht/host.ts';
import type { Content, Message, Request, SingleMessage } from '../../../protocol/sht/messages.ts';
import type { Peer } from '../../../protocol/sht/singleDelivery.ts';
import type { EndPoint, Packet } from '../../../spec/framework/environment.ts';
import { identical, ifDefined, implies } from '../../framework/proof/facts.ts';
import type { Contract } from '../../framework/proof/layeredProof.ts';
import { hasNoGaps, lastSent, peerOf, singlesIn } from '../definitions.ts';
import { replyIn } from '../statement.ts';
import { ofType } from '../vocabulary.ts';
import { haveRightReplies, leadTo, mayExecute } from './execution.ts';
import type { History } from './history.ts';
import { isLogged } from './link.ts';
import { type Batch, executionsOfBatch } from './record.ts';
import { miscountedBytes } from './unackedBytes.ts';

interface Eviction {
  readonly h: Host;
  readonly highest: number;
}

interface Serving extends Batch {
  /** The host before the step. */
  readonly h: Host;
  /** The host after it has evicted other clients, if that was needed to admit the client `src`. */
  readonly admitted: Host;
  /** The host after the requests so far. */
  readonly state: Host;
  readonly src: EndPoint;
  /** The client's delivery state before the first request. */
  readonly peer: Peer;
}

type Packets = readonly Packet<Message>[];
type Answers = readonly SingleMessage[];

/** The variables of `packAnswers`. `first` is the index of the first answer that is not in `packets` yet. */
interface Packing {
  readonly src: EndPoint;
  readonly dst: EndPoint;
  readonly answers: Answers;
  readonly packets: Packets;
  readonly first: number;
}

/** Each request so far was accepted and has one answer (S17). The other peers are as they were. */
function hasServed({ state, admitted, src, peer }: Serving, count: number): boolean {
  const now = state.peers.get(src);
  return (
    state.received === undefined
    && now !== undefined
    && now.acked === peer.acked
    && now.accepted === peer.accepted + count
    && now.unacked.length === peer.unacked.length + count
    && hasNoGaps(now)
    && miscountedBytes(now) === miscountedBytes(peer)
    && [...admitted.peers].every(([id]) => state.peers.has(id))
    && [...state.peers].every(([id, each]) =>
      implies(id !== src, () => identical(each, admitted.peers.get(id))),
    )
  );
}

/** A `reply` must answer a request for the same key, and a `done` must answer a set. Other answers fit any request. */
function fits(answer: Content, request: Request | undefined): boolean {
  const reply = ofType(answer, 'reply');
  if (reply !== undefined) return request !== undefined && request.key === reply.key;
  return implies(answer.type === 'done', request?.type === 'set');
}

/** The requests so far were executed as the rules say, on the host's own table. */
function hasExecuted(variables: Serving, history: History): boolean {
  const { h: before, state, src, peer, seqno, requests } = variables;
  const { me } = before.constants;
  const { unacked } = peerOf(state, src);
  const rows = executionsOfBatch(history, before, state, src, { seqno, requests });
  return (
    rows.every((row) => mayExecute(history, me, row))
    && haveRightReplies(rows, before.table)
    // This time is after all rows: a row's time is the clock plus the index of its answer in `unacked`.
    && leadTo(rows, history.clock + unacked.length, before.table, state.table)
    && unacked.every((answer) =>
      // Earlier answers are in the log. The nth new one answers request `peer.accepted + n`; `requests[0]` has `seqno`.
      answer.seqno <= lastSent(peer)
        ? isLogged(history, me, src, answer)
        : fits(answer.content, requests[peer.accepted + answer.seqno - lastSent(peer) - seqno]),
    )
  );
}

/** True unless the message is a reply that `answers` does not have under the same sequence number. */
function isAmong(answers: Answers, { seqno, content }: SingleMessage): boolean {
  const reply = replyIn(content);
  return ifDefined(reply, (reply) =>
    answers.some((answer) => answer.seqno === seqno && identical(replyIn(answer.content), reply)),
  );
}

/** Whether packets have only the replies among these answers, each under its own number. */
const arePacked = (packets: Packets, src: EndPoint, dst: EndPoint, answers: Answers): boolean =>
  packets.every(
    (packet) =>
      packet.src === src
      && packet.dst === dst
      && packet.msg.type === 'answer'
      && singlesIn(packet).every((msg) => isAmong(answers, msg)),
  );

export const packingContract: Contract = {
  requires: (_src: EndPoint, _dst: EndPoint, answers: Answers) =>
    answers.every(({ seqno }, index) => seqno - index === answers[0]?.seqno),
  ensures: arePacked,
};

export const loops = {
  'serve.step': (variables: Serving, seen: readonly unknown[], history: History) =>
    hasServed(variables, seen.length) && hasExecuted(variables, history),

  /** No client so far has used a number above `highest`. */
  evictClients: ({ h, highest }: Eviction, seen: readonly (readonly [EndPoint, Peer])[]) =>
    highest >= h.forgotten
    && seen.every(([id, peer]) =>
      implies(
        !h.constants.hosts.includes(id),
        () => highest >= peer.accepted && highest >= lastSent(peer),
      ),
    ),

  /** `keys` counts the entries so far. It follows that a chunk has at least its first key. */
  firstChunk: ({ keys }: { readonly keys: number }, seen: readonly unknown[]) =>
    keys === seen.length,

  packAnswers: ({ packets, src, dst, answers, first }: Packing) =>
    (first === 0 || (first > 0 && first < answers.length)) && arePacked(packets, src, dst, answers),
};

/**
 * # Batched requests
 *
 * Executes the requests of one `ask` message in order and answers them in one message, all in a single step. They have
 * consecutive sequence numbers from `seqno` on, and `arrived` acknowledges the host's answers. A request that was
 * accepted earlier is not executed again; its answer is resent.
 */
import type { EndPoint } from '../../spec/framework/environment.ts';
import type { Io } from '../framework/io.ts';
import { type ForgettingHost, forgetClients } from './forgetting.ts';
import { type BatchMessage, type Content, marshal, type Request, valueBytes } from './messages.ts';
import { REPORT_MISSING } from './parameters.ts';
import type { Peer } from './peer.ts';
import { executeRequest, type ProcessingHost } from './processing.ts';
import { canAdmit, isWindowOpen } from './senders.ts';

/** The part of a host that is needed to serve a client. */
export interface ServingHost extends ForgettingHost, ProcessingHost {
  readonly peers: ForgettingHost['peers'];
  readonly counters: ProcessingHost['counters'] & {
    tooEarly: number;
    notListening: number;
    resent: number;
  };
  readonly observer: {
    /** Called when a client has repeated a request and its unacknowledged answers were resent. */
    answeredAgain?(client: EndPoint, peer: Peer): void;
    /** Called when a client that may have been forgotten was sent `beginAfter`. */
    toldBeginning?(client: EndPoint, seqno: number): void;
  };
  peerOf(id: EndPoint, knownPeer?: Peer): Peer;
  /** Returns the initial state of an unknown peer, without storing it. For a client it starts after `forgotten`. */
  stranger(id: EndPoint): Peer;
  turnAway(client: EndPoint): void;
  /** Records that a client was sent `bytes` bytes of values in one step. */
  noteLength(client: EndPoint, bytes: number): void;
}

/** The maximum total size of the values in an `answer` message. A single value may exceed it. */
const MAX_ANSWER_BYTES = 256 * 1024;

/** Returns the name of the action. The batch is ignored while an accepted message waits to be processed. */
export function handleBatch(h: ServingHost, io: Io, src: EndPoint, batch: BatchMessage): string {
  if (h.received !== undefined) return 'ignore';
  const { seqno, arrived, requests } = batch;
  const knownPeer = h.peers.get(src);
  const sender = knownPeer ?? h.stranger(src);
  const next = sender.accepted + 1;
  // An unknown client that does not start at the expected number may have been forgotten; see `forgetting.ts`.
  if (knownPeer === undefined && next > 1 && seqno !== next) {
    io.send(src, marshal({ type: 'beginAfter', seqno, last: h.forgotten }));
    h.observer.toldBeginning?.(src, seqno);
    return 'sendBeginAfter';
  }
  if (seqno > next) h.counters.tooEarly++;
  // Ignore a batch that leaves a gap, or that ends before the last accepted request.
  if (seqno > next || seqno + requests.length < next) return 'ignore';
  if (!canAdmit(h, src, knownPeer) && !forgetClients(h)) {
    h.turnAway(src);
    return 'ignore';
  }
  if (knownPeer === undefined) h.peers.set(src, sender);
  const peer = h.peerOf(src, sender);
  if (arrived > peer.acked && arrived <= peer.lastSent) peer.acknowledge(arrived);
  if (seqno < next) {
    h.counters.resent += peer.resend(io, src, h.constants.parameters.maxResent);
    h.observer.answeredAgain?.(src, peer);
  }
  const unserved = seqno < next ? requests.slice(next - seqno) : requests;
  serve(h, io, src, peer, unserved, arrived === REPORT_MISSING);
  return 'serve';
}

/** Executes requests until the client's window of unacknowledged answers is full. Answers in one message if it fits. */
function serve(
  h: ServingHost,
  io: Io,
  dst: EndPoint,
  peer: Peer,
  requests: readonly Request[],
  reportsMissing: boolean,
): void {
  if (requests.length > 1) h.table.prefetch(requests);
  const { maxSeqno } = h.constants.parameters;
  const bytesBefore = peer.unackedBytes;
  let contents: Content[] = [];
  let bytes = 0;
  for (const request of requests) {
    if (!isWindowOpen(h, dst, peer)) {
      h.counters.notListening++;
      break;
    }
    if (peer.lastSent >= maxSeqno) break;
    peer.accepted++;
    const content = executeRequest(h, request, reportsMissing);
    bytes += valueBytes(content);
    if (bytes > MAX_ANSWER_BYTES && contents.length > 0) {
      sendAnswers(io, dst, peer, contents);
      contents = [];
      bytes = valueBytes(content);
    }
    peer.enqueue(dst, content);
    contents.push(content);
  }
  if (contents.length > 0) sendAnswers(io, dst, peer, contents);
  h.noteLength(dst, peer.unackedBytes - bytesBefore);
}

/** Sends `contents`, which are the newest entries of the client's unacknowledged queue. */
const sendAnswers = (io: Io, dst: EndPoint, peer: Peer, contents: readonly Content[]): void =>
  io.send(dst, marshal({ type: 'answer', seqno: peer.lastSent - contents.length + 1, contents }));

/**
 * # The history recorder of the hash table
 *
 * Records calls from packets (B7). A get or set is invoked when it is first sent to a host, and completes when the host
 * first sends its answer, even if that is lost. A call that is redirected or rejected did not take effect; its retry at
 * another host is a new call. An unanswered call may have taken effect once, at any time after its invocation.
 *
 * Answers do not identify their requests. But a host accepts a client's requests in sequence, without gaps, and answers
 * them in that order, so an answer belongs to the first request that it matches. Only requests that never get an answer
 * can be skipped: accepted shard commands, meaningless messages, and some more in compatible mode. If a client uses one
 * sequence number for two different requests, it is unknown which was accepted, and all later answers from that host to
 * that client are ambiguous. The same holds after an answer that fits both a set that may have been dropped and a later
 * request. A host that has forgotten a client continues after a number that it announces.
 */

import type { Content } from '../../../protocol/sht/messages.ts';
import { ofBytes, toBytes } from '../../../refinement/framework/byteStrings.ts';
import {
  type CallHistory,
  type CallModel,
  HistoryViolation,
} from '../../../refinement/framework/linearizability.ts';
import { HashTableCalls } from '../../../refinement/sht/histories/hashTable.ts';
import { readContent, readMessage, writeContent } from '../../../refinement/sht/wire.ts';
import type { Bytes } from '../../../spec/framework/bytes.ts';
import type { EndPoint, Packet } from '../../../spec/framework/environment.ts';
import { HistoryRecorder } from '../../simulator/clients/historyRecorder.ts';
import type { ReportedCalls } from '../../simulator/clients/reportedCalls.ts';
import { mayAnswer } from './client.ts';
import { SHT_WAIVERS } from './waivers.ts';

interface RecordedCall {
  readonly invoked: number;
  readonly bytes: Uint8Array;
  readonly content: Content;
  readonly request: Bytes;
  /** Different requests that were sent with the same sequence number. */
  readonly conflicting: Bytes[];
  answer: { readonly completed: number; readonly reply: Bytes } | undefined;
}

/** The messages exchanged between one client and one host. */
class Session {
  readonly calls = new Map<number, RecordedCall>();
  /** The first sequence number that may still be answered. */
  next = 1;
  /** The first sequence number that was used for conflicting requests. */
  ambiguousFrom = Number.POSITIVE_INFINITY;
  /** The host's replies by sequence number, and the number up to which they have no gaps. */
  readonly replies = new Map<number, Uint8Array>();
  lastReply = 0;

  /** Skips to the numbers after `last`. Earlier requests stay unanswered. */
  beginAfter(last: number): void {
    this.lastReply = last;
    this.next = last + 1;
    this.ambiguousFrom = Number.POSITIVE_INFINITY;
    for (const [seqno, { conflicting }] of this.calls) {
      if (seqno > last && conflicting.length > 0)
        this.ambiguousFrom = Math.min(this.ambiguousFrom, seqno);
    }
  }
}

/** A single message starts with three words: its tag, its sequence number, and the length of the destination. */
const WORD_BYTES = 8;
const TAG_OFFSET = WORD_BYTES - 1;
const SINGLE = 0;
const BEGIN_AFTER = 4;
const ANSWER = 6;

const isSingle = (bytes: Uint8Array): boolean => bytes[TAG_OFFSET] === SINGLE;
function wordAt(bytes: Uint8Array, offset: number): number {
  let word = 0;
  for (let index = offset; index < offset + WORD_BYTES; index++)
    word = word * 256 + (bytes[index] as number);
  return word;
}
const seqnoOf = (bytes: Uint8Array): number => wordAt(bytes, WORD_BYTES);
const contentBytesOf = (bytes: Uint8Array): Uint8Array =>
  bytes.subarray(3 * WORD_BYTES + wordAt(bytes, 2 * WORD_BYTES));

/** The replies in a message from a host to a client, with their sequence numbers. */
function repliesIn(bytes: Uint8Array): readonly (readonly [seqno: number, reply: Uint8Array])[] {
  if (isSingle(bytes)) return [[seqnoOf(bytes), contentBytesOf(bytes)]];
  if (bytes[TAG_OFFSET] !== ANSWER) return [];
  const msg = readMessage(bytes, false);
  if (msg.type !== 'answer') return [];
  return msg.contents.map((content, index) => [msg.seqno + index, writeContent(content, false)]);
}

export class ShtHistoryRecorder extends HistoryRecorder {
  readonly #compatible: boolean;
  readonly #safeValueBytes: number;
  /** Keyed by client, then by host. */
  readonly #sessions = new Map<EndPoint, Map<EndPoint, Session>>();
  /** Each host with each number that it has announced in a `beginAfter`. */
  readonly #announced = new Set<string>();

  /** A compatible host may drop a set whose value is longer than `safeValueBytes`. By default it may drop any. */
  constructor(compatible: boolean, reported?: ReportedCalls, safeValueBytes = -1) {
    super(reported);
    this.#safeValueBytes = safeValueBytes;
    this.#compatible = compatible;
  }

  asked({ src, dst, msg: bytes }: Packet<Uint8Array>): void {
    if (this.reported.programs.has(src) || this.#isKnown(src, dst, bytes)) return;
    const msg = readMessage(bytes, this.#compatible);
    const session = this.#sessionOf(src, dst);
    if (msg.type === 'single') {
      this.#recordRequest(session, msg.seqno, msg.content, toBytes(contentBytesOf(bytes)), bytes);
    }
    if (msg.type !== 'ask') return;
    for (const [index, content] of msg.requests.entries()) {
      const request = toBytes(writeContent(content, false));
      this.#recordRequest(session, msg.seqno + index, content, request, bytes);
    }
  }

  /** Records a request. `bytes` is the packet that carried it. */
  #recordRequest(
    session: Session,
    seqno: number,
    content: Content,
    request: Bytes,
    bytes: Uint8Array,
  ): void {
    // An answered sequence number is not accepted again, and 0 is never valid.
    if (seqno < session.next) return;
    const call = session.calls.get(seqno);
    if (call === undefined) {
      const invoked = this.reported.tick();
      const call = { invoked, bytes, content, request, conflicting: [], answer: undefined };
      session.calls.set(seqno, call);
    } else if (call.request !== request && !call.conflicting.includes(request)) {
      call.conflicting.push(request);
      session.ambiguousFrom = Math.min(session.ambiguousFrom, seqno);
    }
  }

  answered({ src, dst, msg: bytes }: Packet<Uint8Array>): void {
    if (bytes[TAG_OFFSET] === BEGIN_AFTER)
      this.#announced.add(`${src} ${wordAt(bytes, 2 * WORD_BYTES)}`);
    if (this.reported.programs.has(dst)) return;
    const session = this.#sessionOf(dst, src);
    const { replies } = session;
    for (const [seqno, reply] of repliesIn(bytes)) {
      const last = seqno - 1;
      const wasForgotten = last > session.lastReply && this.#announced.has(`${src} ${last}`);
      if (wasForgotten) session.beginAfter(last);
      const first = replies.get(seqno);
      if (first === undefined) replies.set(seqno, reply);
      else if (!bytesEqual(first, reply)) {
        this.#throwViolation(src, dst, 'a repeated reply is the same as the first');
      }
    }
    // There may be gaps: an answer produced just before a crash is sent only after the restart.
    for (;;) {
      const reply = replies.get(session.lastReply + 1);
      if (reply === undefined) return;
      session.lastReply++;
      const answer = readContent(reply, this.#compatible);
      if (answer === undefined) this.#throwViolation(src, dst, 'an answer means something');
      else this.#matchAnswer(session, answer, reply, { src, dst });
    }
  }

  protected createModel(): CallModel {
    return new HashTableCalls();
  }

  protected addTo(history: CallHistory): void {
    const unanswered = { completed: undefined, reply: undefined };
    for (const [client, sessions] of this.#sessions) {
      for (const { calls } of sessions.values()) {
        for (const { invoked, request, conflicting, content, answer } of calls.values()) {
          const { completed, reply } = answer ?? unanswered;
          if (isCall(content)) history.add({ client, invoked, request, completed, reply });
          for (const other of conflicting) {
            if (!isCall(readContent(ofBytes(other), this.#compatible))) continue;
            history.add({ client, invoked, request: other, ...unanswered });
          }
        }
      }
    }
  }

  /** True if this same buffer has been recorded before. */
  #isKnown(client: EndPoint, host: EndPoint, bytes: Uint8Array): boolean {
    if (bytes.length < 3 * WORD_BYTES) return false;
    const { calls } = this.#sessionOf(client, host);
    return calls.get(seqnoOf(bytes))?.bytes === bytes;
  }

  #sessionOf(client: EndPoint, host: EndPoint): Session {
    let sessions = this.#sessions.get(client);
    if (sessions === undefined) {
      sessions = new Map();
      this.#sessions.set(client, sessions);
    }
    let session = sessions.get(host);
    if (session === undefined) {
      session = new Session();
      sessions.set(host, session);
    }
    return session;
  }

  /** Finds the request that an answer belongs to, and completes its call. */
  #matchAnswer(
    session: Session,
    answer: Content,
    reply: Uint8Array,
    { src, dst }: { readonly src: EndPoint; readonly dst: EndPoint },
  ): void {
    const { calls, ambiguousFrom } = session;
    for (let seqno = session.next; seqno < ambiguousFrom; seqno++) {
      const call = calls.get(seqno);
      if (call === undefined) {
        this.#throwViolation(src, dst, 'every reply answers a request');
        return;
      }
      if (this.#isAnswer(answer, call.content)) {
        if (this.#mayAnswerLater(session, seqno, answer)) {
          session.ambiguousFrom = seqno;
          break;
        }
        call.answer = { completed: this.reported.tick(), reply: toBytes(reply) };
        session.next = seqno + 1;
        this.waived.count(SHT_WAIVERS.ambiguousReply, false);
        return;
      }
      if (!this.#mayGoUnanswered(call.content)) {
        this.#throwViolation(src, dst, 'requests are answered in the order of their numbers');
      }
    }
    this.waived.count(SHT_WAIVERS.ambiguousReply, true);
  }

  /** True if the host may have dropped the request with this number, and `answer` fits a later one too. */
  #mayAnswerLater({ calls }: Session, seqno: number, answer: Content): boolean {
    const request = calls.get(seqno)?.content;
    if (!this.#compatible || request?.type !== 'set') return false;
    if (request.value === undefined || request.value.length <= this.#safeValueBytes) return false;
    return [...calls].some(
      ([later, { content, conflicting }]) =>
        later > seqno && (conflicting.length > 0 || mayAnswer(answer, content)),
    );
  }

  /** True if `answer` belongs to `request`, the oldest request that is still open. */
  #isAnswer(answer: Content, request: Content): boolean {
    if (this.#compatible) return mayAnswer(answer, request);
    // With another key or value it is a wrong answer to this request, not the answer to a later one.
    const isCallAnswer = answer.type === 'reply' || answer.type === 'redirect';
    return (isCallAnswer && isCall(request)) || mayAnswer(answer, request);
  }

  /** True if a host may accept the request and never answer it. */
  #mayGoUnanswered({ type }: Content): boolean {
    if (this.#compatible) return true;
    return type !== 'get' && type !== 'set' && type !== 'statusRequest';
  }

  #throwViolation(host: EndPoint, client: EndPoint, failed: string): void {
    const location = { host, step: this.reported.now, action: `answers ${client}` };
    throw new HistoryViolation(location, { failed }, []);
  }
}

const bytesEqual = (a: Uint8Array | undefined, b: Uint8Array): boolean =>
  a !== undefined && a.length === b.length && Buffer.compare(a, b) === 0;

const isCall = (content: Content | undefined): boolean =>
  content?.type === 'get' || content?.type === 'set';

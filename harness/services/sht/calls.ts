/**
 * # The history of the hash table
 *
 * Records calls from packets (B7): each get and set that is sent to some host, from when it is first
 * sent, and its answer, from when the host first sends it. A call that ends in a redirect or a refusal
 * did not take effect; one that goes on elsewhere is another call. Answers that are lost count as
 * well. A call without an answer may have taken effect once, at any time after it was made.
 *
 * Answers do not say what they answer. But a host takes the requests of a client by their numbers,
 * without gaps, and answers them in this order: so the first request that may have this answer has
 * it. Before it there can only be what is not answered at all: orders that are obeyed, what makes no
 * sense, and with the original some more. If a client uses a number for two different requests,
 * it is unknown which of them was taken, and so is all that this client then hears from this host.
 */

import type { Content } from '../../../protocol/sht/messages.ts';
import { ofBytes, toBytes } from '../../../refinement/framework/byteStrings.ts';
import type { CallHistory, CallModel } from '../../../refinement/framework/linearizability.ts';
import { HistoryViolation } from '../../../refinement/framework/violation.ts';
import { HashTableCalls } from '../../../refinement/sht/histories/hashTable.ts';
import { readContent, readMessage, writeContent } from '../../../refinement/sht/wire.ts';
import type { Bytes } from '../../../spec/framework/bytes.ts';
import type { EndPoint, Packet } from '../../../spec/framework/environment.ts';
import { HistoryRecorder } from '../../simulation/historyRecorder.ts';
import type { ReportedCalls } from '../../simulation/reportedCalls.ts';
import { mayAnswer } from './client.ts';

interface Call {
  readonly invoked: number;
  readonly bytes: Uint8Array;
  readonly content: Content;
  readonly request: Bytes;
  /** Other requests under the same number. */
  readonly others: Bytes[];
  answer: { readonly completed: number; readonly reply: Bytes } | undefined;
}

/** What one client and one host have said to each other. */
class Conversation {
  readonly calls = new Map<number, Call>();
  /** The first number that may still be answered. */
  next = 1;
  /** From which number on it is unknown what was taken. */
  unclearFrom = Number.POSITIVE_INFINITY;
  /** What the host has said, by its numbers, and up to where there are no gaps. */
  readonly said = new Map<number, Uint8Array>();
  heard = 0;
}

/** Bytes of a message: its case, its number, and the length of the name that comes then. */
const WORD = 8;
const CASE = WORD - 1;
const SINGLE = 0;
const ANSWER = 6;

const isSingle = (bytes: Uint8Array): boolean => bytes[CASE] === SINGLE;
function wordAt(bytes: Uint8Array, at: number): number {
  let word = 0;
  for (let place = at; place < at + WORD; place++) word = word * 256 + (bytes[place] as number);
  return word;
}
const seqnoOf = (bytes: Uint8Array): number => wordAt(bytes, WORD);
/** The bytes of what a single message carries. */
const carriedBy = (bytes: Uint8Array): Uint8Array =>
  bytes.subarray(3 * WORD + wordAt(bytes, 2 * WORD));

/** The contents that a host sends to a client, by their numbers. */
function repliesIn(bytes: Uint8Array): readonly (readonly [seqno: number, reply: Uint8Array])[] {
  if (isSingle(bytes)) return [[seqnoOf(bytes), carriedBy(bytes)]];
  if (bytes[CASE] !== ANSWER) return [];
  const msg = readMessage(bytes, false);
  if (msg.type !== 'answer') return [];
  return msg.contents.map((content, place) => [msg.seqno + place, writeContent(content, false)]);
}

export class ShtHistoryRecorder extends HistoryRecorder {
  readonly #compatible: boolean;
  /** By the names of a client and a host. */
  readonly #conversations = new Map<EndPoint, Map<EndPoint, Conversation>>();

  constructor(compatible: boolean, reported?: ReportedCalls) {
    super(reported);
    this.#compatible = compatible;
  }

  asked({ src, dst, msg: bytes }: Packet<Uint8Array>): void {
    if (this.reported.programs.has(src) || this.#isKnown(src, dst, bytes)) return;
    const msg = readMessage(bytes, this.#compatible);
    const conversation = this.#between(src, dst);
    if (msg.type === 'single') {
      this.#note(conversation, msg.seqno, msg.content, toBytes(carriedBy(bytes)), bytes);
    }
    if (msg.type !== 'ask') return;
    for (const [place, content] of msg.requests.entries()) {
      const request = toBytes(writeContent(content, false));
      this.#note(conversation, msg.seqno + place, content, request, bytes);
    }
  }

  /** A request is sent, in these bytes. */
  #note(
    conversation: Conversation,
    seqno: number,
    content: Content,
    request: Bytes,
    bytes: Uint8Array,
  ): void {
    // What was answered before is not taken again, and nothing has the number 0.
    if (seqno < conversation.next) return;
    const call = conversation.calls.get(seqno);
    if (call === undefined) {
      const invoked = this.reported.tick();
      const call = { invoked, bytes, content, request, others: [], answer: undefined };
      conversation.calls.set(seqno, call);
    } else if (call.request !== request && !call.others.includes(request)) {
      call.others.push(request);
      conversation.unclearFrom = Math.min(conversation.unclearFrom, seqno);
    }
  }

  answered({ src, dst, msg: bytes }: Packet<Uint8Array>): void {
    if (this.reported.programs.has(dst)) return;
    const conversation = this.#between(dst, src);
    const { said } = conversation;
    for (const [seqno, reply] of repliesIn(bytes)) {
      const first = said.get(seqno);
      if (first === undefined) said.set(seqno, reply);
      else if (!isSame(first, reply)) {
        this.#refuse(src, dst, 'a repeated reply is the same as the first');
      }
    }
    // A host that stops may have given an answer that is sent only when it has started again.
    for (;;) {
      const reply = said.get(conversation.heard + 1);
      if (reply === undefined) return;
      conversation.heard++;
      const answer = readContent(reply, this.#compatible);
      if (answer === undefined) this.#refuse(src, dst, 'an answer means something');
      else this.#take(conversation, answer, reply, { src, dst });
    }
  }

  protected createModel(): CallModel {
    return new HashTableCalls();
  }

  protected addTo(history: CallHistory): void {
    const unanswered = { completed: undefined, reply: undefined };
    for (const [client, conversations] of this.#conversations) {
      for (const { calls } of conversations.values()) {
        for (const { invoked, request, others, content, answer } of calls.values()) {
          const { completed, reply } = answer ?? unanswered;
          if (isCall(content)) history.add({ client, invoked, request, completed, reply });
          for (const other of others) {
            if (!isCall(readContent(ofBytes(other), this.#compatible))) continue;
            history.add({ client, invoked, request: other, ...unanswered });
          }
        }
      }
    }
  }

  /** Whether these very bytes have been seen before. */
  #isKnown(client: EndPoint, host: EndPoint, bytes: Uint8Array): boolean {
    if (bytes.length < 3 * WORD) return false;
    const { calls } = this.#between(client, host);
    return calls.get(seqnoOf(bytes))?.bytes === bytes;
  }

  #between(client: EndPoint, host: EndPoint): Conversation {
    let conversations = this.#conversations.get(client);
    if (conversations === undefined) {
      conversations = new Map();
      this.#conversations.set(client, conversations);
    }
    let conversation = conversations.get(host);
    if (conversation === undefined) {
      conversation = new Conversation();
      conversations.set(host, conversation);
    }
    return conversation;
  }

  /** Finds what is answered. */
  #take(
    conversation: Conversation,
    answer: Content,
    reply: Uint8Array,
    { src, dst }: { readonly src: EndPoint; readonly dst: EndPoint },
  ): void {
    const { calls, unclearFrom } = conversation;
    for (let seqno = conversation.next; seqno < unclearFrom; seqno++) {
      const call = calls.get(seqno);
      if (call === undefined) {
        this.#refuse(src, dst, 'every reply answers a request');
        return;
      }
      if (this.#isAnswer(answer, call.content)) {
        call.answer = { completed: this.reported.tick(), reply: toBytes(reply) };
        conversation.next = seqno + 1;
        return;
      }
      if (!this.#mayBeSilent(call.content)) {
        this.#refuse(src, dst, 'requests are answered in the order of their numbers');
      }
    }
  }

  /** Whether this is the answer to a request that is answered before all later ones. */
  #isAnswer(answer: Content, asked: Content): boolean {
    if (this.#compatible) return mayAnswer(answer, asked);
    // If it is about another key, or another value, it is a wrong answer, but no other's.
    const isSaid = answer.type === 'reply' || answer.type === 'redirect';
    return (isSaid && isCall(asked)) || mayAnswer(answer, asked);
  }

  /** Whether a request may have been taken and is never answered. */
  #mayBeSilent({ type }: Content): boolean {
    if (this.#compatible) return true;
    return type !== 'get' && type !== 'set' && type !== 'statusRequest';
  }

  #refuse(host: EndPoint, client: EndPoint, failed: string): void {
    const place = { host, step: this.reported.now, action: `answers ${client}` };
    throw new HistoryViolation(place, { failed }, []);
  }
}

const isSame = (a: Uint8Array | undefined, b: Uint8Array): boolean =>
  a !== undefined && a.length === b.length && Buffer.compare(a, b) === 0;

const isCall = (content: Content | undefined): boolean =>
  content?.type === 'get' || content?.type === 'set';

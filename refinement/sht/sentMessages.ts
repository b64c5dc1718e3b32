/**
 * # The single messages sent so far
 *
 * By sender, destination and sequence number. The set only grows. What an `ask` or an `answer` carries counts as if each
 * part had been sent in a message of its own.
 */
import type { Content, Message, SingleMessage } from '../../protocol/sht/messages.ts';
import type { EndPoint, Packet } from '../../spec/framework/environment.ts';
import { equal } from '../../spec/framework/equal.ts';

/** The messages of each number; nearly always one. */
type ByNumber = Map<number, readonly SingleMessage[]>;

const NOTHING: readonly never[] = [];

/** The single messages that a packet has, or that its parts would be. */
export function singlesIn({ dst, msg }: Packet<Message>): readonly SingleMessage[] {
  if (msg.type === 'single') return [msg];
  if (msg.type !== 'ask' && msg.type !== 'answer') return NOTHING;
  const contents: readonly Content[] = msg.type === 'ask' ? msg.requests : msg.contents;
  return contents.map((content, place) => ({
    type: 'single',
    seqno: msg.seqno + place,
    dst,
    content,
  }));
}

export class SentMessages {
  #messages = new Map<EndPoint, Map<EndPoint, ByNumber>>();
  /**
   * Once it shares its maps with a copy: those that it has made since, and may change. The explorer makes a copy for
   * each step, and most steps send nothing new.
   */
  #own: Set<object> | undefined;

  copy(): SentMessages {
    const copy = new SentMessages();
    copy.#messages = this.#messages;
    copy.#own = new Set();
    this.#own = new Set();
    return copy;
  }

  /** Records what a packet has. */
  add(packet: Packet<Message>): void {
    const { src, dst } = packet;
    for (const msg of singlesIn(packet)) {
      const known = this.withNumber(src, dst, msg.seqno);
      if (!includes(known, msg)) this.#between(src, dst).set(msg.seqno, [...known, msg]);
    }
  }

  /** All messages with a number from one end point to another, the oldest first. */
  withNumber(src: EndPoint, dst: EndPoint, seqno: number): readonly SingleMessage[] {
    return this.#messages.get(src)?.get(dst)?.get(seqno) ?? NOTHING;
  }

  has(src: EndPoint, dst: EndPoint, msg: SingleMessage): boolean {
    return includes(this.withNumber(src, dst, msg.seqno), msg);
  }

  /** The messages from one end point to another, to be changed. */
  #between(src: EndPoint, dst: EndPoint): ByNumber {
    this.#messages = this.#changeable(this.#messages);
    const sent = this.#changeable(this.#messages.get(src));
    const byNumber = this.#changeable(sent.get(dst));
    this.#messages.set(src, sent.set(dst, byNumber));
    return byNumber;
  }

  #changeable<Key, Value>(map: Map<Key, Value> | undefined): Map<Key, Value> {
    if (map !== undefined && this.#own?.has(map) !== false) return map;
    const made = new Map(map);
    this.#own?.add(made);
    return made;
  }
}

function includes(messages: readonly SingleMessage[], msg: SingleMessage): boolean {
  for (const known of messages) if (known === msg || equal(known, msg)) return true;
  return false;
}

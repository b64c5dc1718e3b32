/**
 * # The single messages sent so far
 *
 * Indexed by sender, destination and sequence number. The set only grows. Each item of a batch counts as a separate
 * message.
 */
import type { Message, SingleMessage } from '../../protocol/sht/messages.ts';
import type { EndPoint, Packet } from '../../spec/framework/environment.ts';
import { equal } from '../../spec/framework/equal.ts';
import { singlesIn } from './definitions.ts';

/** Messages by sequence number. There is nearly always just one. */
type BySeqno = Map<number, readonly SingleMessage[]>;

const EMPTY: readonly never[] = [];

export class SentMessages {
  #messages = new Map<EndPoint, Map<EndPoint, BySeqno>>();
  /**
   * Copy-on-write: the maps created since the last `copy()`, which may be mutated. Undefined if nothing is shared. The
   * explorer makes a copy for each step, and few steps send anything new.
   */
  #unshared: Set<object> | undefined;

  copy(): SentMessages {
    const copy = new SentMessages();
    copy.#messages = this.#messages;
    copy.#unshared = new Set();
    this.#unshared = new Set();
    return copy;
  }

  /** Records the messages in a packet. */
  add(packet: Packet<Message>): void {
    const { src, dst } = packet;
    for (const msg of singlesIn(packet)) {
      const known = this.withSeqno(src, dst, msg.seqno);
      if (!includes(known, msg)) this.#between(src, dst).set(msg.seqno, [...known, msg]);
    }
  }

  /** Returns all messages from `src` to `dst` with this sequence number, oldest first. */
  withSeqno(src: EndPoint, dst: EndPoint, seqno: number): readonly SingleMessage[] {
    return this.#messages.get(src)?.get(dst)?.get(seqno) ?? EMPTY;
  }

  has(src: EndPoint, dst: EndPoint, msg: SingleMessage): boolean {
    return includes(this.withSeqno(src, dst, msg.seqno), msg);
  }

  /** Returns a writable map of the messages from `src` to `dst`. */
  #between(src: EndPoint, dst: EndPoint): BySeqno {
    this.#messages = this.#writable(this.#messages);
    const sent = this.#writable(this.#messages.get(src));
    const bySeqno = this.#writable(sent.get(dst));
    this.#messages.set(src, sent.set(dst, bySeqno));
    return bySeqno;
  }

  #writable<Key, Value>(map: Map<Key, Value> | undefined): Map<Key, Value> {
    if (map !== undefined && this.#unshared?.has(map) !== false) return map;
    const clone = new Map(map);
    this.#unshared?.add(clone);
    return clone;
  }
}

function includes(messages: readonly SingleMessage[], msg: SingleMessage): boolean {
  for (const known of messages) if (known === msg || equal(known, msg)) return true;
  return false;
}

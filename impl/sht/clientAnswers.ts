/**
 * # The unacknowledged answers to all clients of a host
 *
 * A host keeps each answer until its client acknowledges it. This class sums their sizes. When the sum, plus a cost for
 * each client, exceeds a budget, the host forgets its clients; see `forgetting.ts`.
 *
 * A data folder of release 0.5.0 or earlier may hold more answers than fit into memory. No client may be forgotten
 * while its log is replayed, but replay depends only on the number and the lengths of the answers. So recovery replaces
 * the excess by *placeholders*, shared dummy answers of the same length, and the host then forgets its clients.
 */
import { CLIENT_COST } from '../../spec/sht/parameters.ts';
import { type SingleMessage, valueBytes } from './messages.ts';

/** No answer has this number, so a client would drop a placeholder as a duplicate. */
const PLACEHOLDER_SEQNO = 0;

export class ClientAnswers {
  bytes = 0;
  /** How many of the answers are placeholders. */
  placeholders = 0;
  /** Beyond this size, new answers are replaced. Finite only during recovery. */
  maxKeptBytes = Number.POSITIVE_INFINITY;
  readonly #placeholderByLength = new Map<number, SingleMessage>();

  /** Returns the message to keep. */
  add(answer: SingleMessage): SingleMessage {
    const length = valueBytes(answer.content);
    this.bytes += CLIENT_COST.answer + length;
    if (this.bytes <= this.maxKeptBytes) return answer;
    this.placeholders++;
    const placeholder = this.#placeholderByLength.get(length) ?? placeholderOf(length);
    this.#placeholderByLength.set(length, placeholder);
    return placeholder;
  }

  /** Removes the first `count` of `answers`, whose values have `bytes` in total. */
  remove(answers: readonly SingleMessage[], count: number, bytes: number): void {
    this.bytes -= count * CLIENT_COST.answer + bytes;
    for (let index = 0; this.placeholders > 0 && index < count; index++) {
      if (answers[index]?.seqno === PLACEHOLDER_SEQNO) this.placeholders--;
    }
  }

  clear(): void {
    this.bytes = 0;
    this.placeholders = 0;
    this.#placeholderByLength.clear();
  }
}

/** The value takes almost no memory: V8 keeps a repeated string as a small tree until its characters are read. */
const placeholderOf = (length: number): SingleMessage => ({
  type: 'single',
  seqno: PLACEHOLDER_SEQNO,
  dst: '',
  content: { type: 'reply', key: 0n, value: '?'.repeat(length) },
});

/**
 * # A session's sequence numbers
 *
 * A session gives its requests consecutive *numbers* from 0. On the wire, each has a *sequence number* instead. Servers
 * reject sequence numbers that they may have forgotten, so these must skip ahead as other clients come and go; see
 * `impl/rsl/replyCache.ts`. Only unsent requests skip: under a second sequence number, a request could be executed
 * twice.
 */

/** The request `number` has the sequence number `seqno`. Both count up together until the next range. */
interface Range {
  readonly number: number;
  readonly seqno: number;
}

export class Seqnos {
  /** In ascending order. */
  readonly #ranges: Range[] = [{ number: 0, seqno: 0 }];
  /** No request with this number or a higher one has been sent. */
  #firstUnsent = 0;

  /** Returns the sequence number of a request that is sent for the first time. It never changes afterwards. */
  assign(number: number): number {
    this.#firstUnsent = number + 1;
    return this.seqnoOf(number);
  }

  /** Raises all unsent requests to this sequence number. No request below the number `oldest` is in flight. */
  skipTo(seqno: number, oldest: number): void {
    const number = this.#firstUnsent;
    if (seqno <= this.seqnoOf(number)) return;
    const ranges = this.#ranges;
    if (ranges.at(-1)?.number === number) ranges.pop();
    ranges.push({ number, seqno });
    while ((ranges[1]?.number ?? Infinity) <= oldest) ranges.shift();
  }

  seqnoOf(number: number): number {
    const range = this.#ranges.findLast((each) => each.number <= number);
    return range === undefined ? 0 : range.seqno + (number - range.number);
  }

  /** Returns the lowest request number whose sequence number is at least `seqno`, among the ranges that are kept. */
  firstFrom(seqno: number): number {
    let number = Infinity;
    for (let index = this.#ranges.length - 1; index >= 0; index--) {
      const range = this.#ranges[index] as Range;
      if (range.seqno <= seqno) return Math.min(number, range.number + (seqno - range.seqno));
      number = range.number;
    }
    return number;
  }

  /** Returns the request number for a sequence number, or −1 if that was skipped or is no longer known. */
  numberOf(seqno: number): number {
    const number = this.firstFrom(seqno);
    return this.seqnoOf(number) === seqno ? number : -1;
  }
}

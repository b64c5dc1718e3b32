/** # The serial orders of calls that overlap */

export interface Interval {
  readonly began: number;
  /** Infinite for a call without a response, which may take effect at any later time. */
  readonly ended: number;
}

export const overlap = (a: Interval, b: Interval): boolean =>
  a.began < b.ended && b.began < a.ended;

/** Each order in which no call follows one that began after its end. The first is that of the ends, the likeliest. */
export function serialOrders<Call extends Interval>(calls: readonly Call[]): readonly Call[][] {
  if (calls.length === 0) return [[]];
  return calls
    .filter(({ began }) => calls.every(({ ended }) => ended >= began))
    .sort((a, b) => a.ended - b.ended || a.began - b.began)
    .flatMap((first) =>
      serialOrders(calls.filter((call) => call !== first)).map((rest) => [first, ...rest]),
    );
}

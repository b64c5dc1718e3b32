/** # The serial orders of calls that overlap */

export interface StepInterval {
  readonly startStep: number;
  /** Infinite for a call without a response, which may take effect at any later time. */
  readonly endStep: number;
}

export const overlap = (a: StepInterval, b: StepInterval): boolean =>
  a.startStep < b.endStep && b.startStep < a.endStep;

/**
 * Returns every order that respects real time: no call follows one that started after it ended. The first is the order
 * of completion, which is the likeliest to match.
 */
export function serialOrders<Call extends StepInterval>(calls: readonly Call[]): readonly Call[][] {
  if (calls.length === 0) return [[]];
  return calls
    .filter(({ startStep }) => calls.every(({ endStep }) => endStep >= startStep))
    .sort((a, b) => a.endStep - b.endStep || a.startStep - b.startStep)
    .flatMap((first) =>
      serialOrders(calls.filter((call) => call !== first)).map((rest) => [first, ...rest]),
    );
}

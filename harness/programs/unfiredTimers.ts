/** # Names the repeating timers whose work `requests` have not checked */
import { MAX_SETTLE_MS } from './serial/checkRequests.ts';
import type { ProgramStep, UnfiredTimer } from './worldMessages.ts';

/** The time that is left for a timer's work. */
const WORK_MS = 1_000;

/** Rounds up to one significant digit, so that a period with jitter gives few different warnings. */
function settleFor(periodMs: number): number {
  const ms = periodMs + WORK_MS;
  const unit = 10 ** (String(ms).length - 1);
  return Math.ceil(ms / unit) * unit;
}

export const unfiredTimersIn = (steps: readonly ProgramStep[]): readonly UnfiredTimer[] =>
  steps
    .flatMap(({ output }) => output)
    .flatMap((each) => (each.type === 'contents' ? (each.recorded?.timers ?? []) : []));

export function formatUnfired({ line, periodMs }: UnfiredTimer): string {
  const settle = settleFor(periodMs);
  const need =
    settle > MAX_SETTLE_MS
      ? 'a shorter period, since `settle` is at most ten minutes'
      : `\`settle: ${settle}\` in \`requests\``;
  const advice = `it needs ${need}; if that work is unrelated, add '${line}' to \`ignore\``;
  return `the timer at ${line} never fired after the requests, so its work was not checked (${advice})`;
}

/**
 * # The timers that are pending when the outcome is read
 *
 * The *outcome* of `requests` (responses, stored data and calls) includes the work of such timers, so `review.ts`
 * reruns some behaviours a minute longer. A timer of the user's that still never fires is reported as a coverage gap.
 */
import { type AddCount, errorKey, type FunctionCounts } from '../../campaign/coverage/gaps.ts';
import type { RecordedTimer } from '../worldMessages.ts';
import { MAX_SETTLE_MS } from './checkRequests.ts';
import { formatIgnore } from './effectsExplanation.ts';
import { matcherOf } from './outcomeMasks.ts';
import { settleOf } from './requestPlan.ts';
import type { RequestsDescription } from './requests.ts';

/** Long enough for a job that runs each minute. */
export const TIMER_WAIT_MS = 61_000;
/** The time that is left for a timer's work. */
const WORK_MS = 1_000;

/** Only entries of `ignore` with a colon apply to timers. Otherwise a table `worker` would hide `worker.js:11`. */
export const isIgnored = ({ name }: RecordedTimer, { ignore = [] }: RequestsDescription): boolean =>
  matcherOf(ignore.filter((each) => each.includes(':')))(name);

export const isDueSoon = ({ isPending, periodMs }: RecordedTimer): boolean =>
  isPending && periodMs <= TIMER_WAIT_MS;

/** The `settle` to suggest for a timer: its period plus `WORK_MS`, rounded up to one significant digit. */
function settleFor(periodMs: number): number {
  const ms = Math.ceil(periodMs + WORK_MS);
  const unit = 10 ** (String(ms).length - 1);
  return Math.ceil(ms / unit) * unit;
}

const formatOffer = (name: string, { ignore = [] }: RequestsDescription): string =>
  `if its work is unrelated, add to \`requests\`: ${formatIgnore([...ignore, name])}`;

function formatAdvice({ name, periodMs }: RecordedTimer, requests: RequestsDescription): string {
  const settle = settleFor(periodMs);
  const need =
    settle > MAX_SETTLE_MS
      ? 'a shorter period, since `settle` is at most ten minutes'
      : `\`settle: ${settle}\` in \`requests\``;
  return `it needs ${need}; ${formatOffer(name, requests)}`;
}

/** Reports a gap unless a scheduler's job has run. Its period is unknown, so function coverage decides that. */
function countJob(
  { name, job }: RecordedTimer,
  requests: RequestsDescription,
  functions: FunctionCounts,
  count: AddCount,
): void {
  const isJob = (key: string): boolean =>
    job?.functionName ? key.endsWith(` ${job.functionName}`) : key.startsWith(`${name}:`);
  const gap = `the job that is scheduled at ${name} never ran, so its work was not checked`;
  for (const [key, runs] of Object.entries(functions)) {
    if (!isJob(key)) continue;
    count('expected', gap, runs);
    count(
      'errors',
      errorKey(gap, `it needs to run each minute; ${formatOffer(name, requests)}`),
      1,
    );
  }
}

export function countTimers(
  timers: readonly RecordedTimer[],
  requests: RequestsDescription,
  functions: FunctionCounts,
  count: AddCount,
): void {
  for (const timer of timers) {
    const { name, isPending, isOfUser, periodMs, job } = timer;
    if (job && !isIgnored(timer, requests)) {
      countJob(timer, requests, functions, count);
      continue;
    }
    if (periodMs <= settleOf(requests) && isPending && !job) continue;
    // One line may set both fast and slow timers. They get separate gaps, so that a fast one cannot close the other.
    const isSlow = periodMs > TIMER_WAIT_MS;
    const gap = `the ${isSlow ? 'slow ' : ''}timer at ${name} never fired after the requests, so its work was not checked`;
    if (isIgnored(timer, requests)) {
      if (isPending) count('uncompared', errorKey('ignored', `the timer at ${name}`), 1);
    } else if (isOfUser) {
      count('expected', gap, !isPending);
      if (isPending) count('errors', errorKey(gap, formatAdvice(timer, requests)), 1);
    } else if (isPending && isSlow)
      count('uncompared', errorKey('slow timers of packages', name), 1);
  }
}

/**
 * # Finds the line of `requests` that accepts a difference
 *
 * The report of a race suggests entries for `requests.ignore` and `requests.retryable` with which it would pass. One
 * difference may hide another, so the comparison is repeated with those entries, and each further difference is shown.
 */
import type { Coroutine } from '../worldThread.ts';
import { formatIgnore } from './effectsExplanation.ts';
import { showDifferences } from './orderExplanation.ts';
import type { RequestsDescription } from './requests.ts';
import { checkSerial, type Finding } from './serialCheck.ts';
import type { SerialComparer, SerialComparison } from './serialComparer.ts';

/** Servers with optimistic or advisory locks send these to the loser of a race, on purpose. */
const CONFLICTS = [409, 412, 423, 429, 503];

/** The status or error of a request that may have been rejected because of another one. */
function conflictIn({ kind }: SerialComparer, { order, mismatches }: SerialComparison) {
  if (kind === 'crash') return undefined;
  const [conflict] = mismatches.flatMap((index) => {
    const { status = 0, rejection } = order[index]?.reply ?? {};
    const isConflict = CONFLICTS.includes(status) || (kind === 'burst' && status >= 400);
    return rejection ?? (isConflict ? status : []);
  });
  return conflict;
}

export function* formatAcceptance(comparer: SerialComparer, first: Finding): Coroutine<string[]> {
  const { requests } = comparer;
  const ignore = new Set(requests.ignore);
  const retryable = new Set(requests.retryable);
  const further: string[] = [];
  for (let finding: Finding | undefined = first; finding !== undefined;) {
    const [closest] = finding.comparisons;
    const conflict = closest && conflictIn(comparer, closest);
    const sizeBefore = ignore.size + retryable.size;
    if (conflict !== undefined) retryable.add(conflict);
    else {
      const shown = closest ? showDifferences(closest) : finding.others;
      for (const name of shown.flatMap(({ names }) => names)) ignore.add(name);
      if (finding !== first) further.push(...shown.map(({ text }) => `  ${text}`));
    }
    // No entry accepts this difference, as when a serial run has crashed. So there is nothing to suggest.
    if (ignore.size + retryable.size === sizeBefore) return [];
    const accepting = { ...requests, ignore: [...ignore], retryable: [...retryable] };
    finding = yield* checkSerial(comparer.with(accepting));
  }
  const offer = formatOffer(requests, [...ignore], [...retryable]);
  return further.length > 0 ? ['Apart from that:', ...further, offer] : [offer];
}

/** The lists include the description's own entries, so that the user can paste them over the old ones. */
function formatOffer(
  requests: RequestsDescription,
  ignore: readonly string[],
  retryable: readonly (number | string)[],
): string {
  const conflicts = retryable.filter((each) => !requests.retryable?.includes(each));
  const format = (all: typeof retryable) => all.map((each) => JSON.stringify(each)).join(', ');
  const conditions: string[] = [];
  const options: string[] = [];
  if (conflicts.length > 0) {
    conditions.push(`${format(conflicts)} means "nothing was done, try again"`);
    options.push(`retryable: [${format(retryable)}]`);
  }
  if (ignore.some((name) => !requests.ignore?.includes(name))) {
    conditions.push('the difference is harmless');
    options.push(formatIgnore(ignore));
  }
  return `If ${conditions.join(' and ')}, add to \`requests\`: ${options.join(', ')}`;
}

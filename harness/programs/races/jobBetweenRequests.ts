/**
 * # What a serial run with a job between its requests can show
 *
 * A job that handles the work of two requests at once may race with itself, in the serial runs too. So `review.ts` also
 * compares with serial runs whose requests are a minute apart, and get one run of the job each. That minute changes
 * correct programs as well:
 *
 * | Program                                   | With a minute between its requests | Left out                  |
 * | ----------------------------------------- | ---------------------------------- | ------------------------- |
 * | has a heartbeat, or expires old rows      | rows have other ages               | what keeps changing       |
 * | sends one digest for all new events       | there are more rows or calls       | those, and all responses  |
 * | drops duplicates that come within seconds | the second request does more       | everything                |
 */
import { isDeepStrictEqual } from 'node:util';
import type { Coroutine } from '../worldThread.ts';
import { responseNameOf } from './replyMasks.ts';
import type { RequestChecker } from './requestChecker.ts';
import type { SerialComparer } from './serialComparer.ts';

/** The names in `ignore` of all parts of an outcome. */
export const partsOf = (checker: RequestChecker): readonly string[] => [
  ...(checker.effects?.tables ?? []).map(({ name }) => name),
  ...(checker.effects?.messageCounts?.keys() ?? []),
  ...responsesOf(checker),
];

const responsesOf = (checker: RequestChecker): readonly string[] =>
  checker.exchanges('concurrent', 'after').map(responseNameOf);

const contentsOf = (checker: RequestChecker, part: string) => [
  checker.effects?.tables.filter(({ name, kind }) => name === part && kind !== 'expiring keys'),
  checker
    .exchanges('after')
    .filter((each) => responseNameOf(each) === part)
    .map(({ reply }) => reply?.compared),
];

/** The lasting parts that differ between two readings of one behaviour. */
export const changedParts = (earlier: RequestChecker, later: RequestChecker): readonly string[] =>
  [...new Set([...partsOf(earlier), ...partsOf(later)])].filter(
    (part) => !isDeepStrictEqual(contentsOf(earlier, part), contentsOf(later, part)),
  );

/** Returns those of `parts` that a correct program leaves the same, however far apart its requests are. */
export function* comparableParts(
  comparer: SerialComparer,
  parts: readonly string[],
): Coroutine<readonly string[]> {
  const { checker, executed, masks, timing } = comparer;
  if (parts.length === 0) return [];
  const close = yield* comparer.run(executed, { ...timing, gapMs: 0 });
  const apart = yield* comparer.run(executed);
  if (!isDeepStrictEqual(close.requestWork, apart.requestWork)) return [];
  const batched = masks.tables
    .differences(close, apart)
    .filter(({ name, extra, missing }) => parts.includes(name) && missing.length > extra.length)
    .map(({ name }) => name);
  const leftOut = batched.length > 0 ? [...batched, ...responsesOf(checker)] : [];
  return parts.filter((part) => !leftOut.includes(part));
}

/**
 * # Commits in the history of a store
 *
 * A *commit* is all changes of one request; see `spec/apps/storeChanges.ts`. These checks compare the commits that
 * watchers got with each other, and with the calls that made their changes, as far as `storeRevisions.ts` knows those.
 */
import type { Commit } from '../../../spec/apps/storeMessages.ts';
import { firstIndex } from '../../framework/firstIndex.ts';
import type { CallConflict, TimedCall } from '../../framework/linearizability.ts';

/** The `first` or `last` revision of a commit, if the store has forgotten it or the watch does not yield it. */
export const UNKNOWN_REVISION = 0;

export type WatchedCommit = Commit & { readonly call: TimedCall };

/** A change with its cause. Handovers are left out, since they are part of any commit that frees a key. */
export interface CausedChange {
  readonly revision: number;
  readonly cause: TimedCall | 'tick';
}

type Conflict = Omit<CallConflict, 'about'>;

const AGREEMENT = 'all clients agree on the revisions of a commit';

/** `changes` are in order of revision. `countOf` returns how many changes a call has certainly made. */
export function checkCommits(
  all: readonly WatchedCommit[],
  changes: readonly CausedChange[],
  countOf: (call: TimedCall) => number,
): Conflict | undefined {
  const commits = all.filter(({ last }) => last !== UNKNOWN_REVISION);
  commits.sort((a, b) => a.last - b.last || startOf(a) - startOf(b));
  const byCause = Map.groupBy(changes, ({ cause }) => cause);
  const indexAfter = (revision: number): number =>
    firstIndex(changes.length, (index) => Number(changes[index]?.revision) > revision);
  let previous: WatchedCommit | undefined;
  for (const commit of commits) {
    const { call, first, last } = commit;
    const start = startOf(commit);
    const isComplete = first !== UNKNOWN_REVISION;
    if (commit.changes.some(({ revision }) => revision < start || revision > last))
      return { clause: 'a commit has only changes within its revisions', calls: [call] };
    if (previous?.last === last) {
      if (isComplete && first > startOf(previous))
        return { clause: AGREEMENT, calls: [previous.call, call] };
    } else if (previous !== undefined && start <= previous.last)
      return { clause: AGREEMENT, calls: [previous.call, call] };
    else previous = commit;

    const inside = changes.slice(indexAfter(start - 1), indexAfter(last));
    const causes = [...new Set(inside.map(({ cause }) => cause))];
    const writers = causes.filter((cause) => cause !== 'tick');
    const calls = [...writers.slice(0, 2), call];
    if (causes.length > 1) return { clause: 'a commit has the changes of one request', calls };
    const [writer] = writers;
    if (writer === undefined) continue;
    const own = byCause.get(writer) ?? [];
    const isSplit =
      Number(own.at(-1)?.revision) > last
      || (isComplete && (Number(own[0]?.revision) < first || countOf(writer) > last - first + 1));
    if (isSplit) return { clause: 'a commit has all changes of its request', calls };
  }
  return undefined;
}

/** The lowest revision that is known to be in a commit. */
const startOf = ({ first, last, changes }: Commit): number =>
  first === UNKNOWN_REVISION ? (changes[0]?.revision ?? last) : first;

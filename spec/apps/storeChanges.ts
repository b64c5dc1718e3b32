/**
 * # Changes of the store
 *
 * Each change of a value has a *revision*: 1 for the first, and one more for each that follows. An operation that writes
 * is a change even if the value stays the same. A new time to live is none.
 *
 * The state keeps the latest changes, within a budget. A read gives those after a revision, or says that some are
 * forgotten. To watch is to repeat this read, each time from the revision of the reply before. All replicas have the same
 * changes under the same revisions. So a watcher gets each change once and in order, whichever replicas it asks, and
 * however far they lag.
 *
 * A service that is restored from a backup must not repeat the revisions that the lost service gave after that backup. Its
 * servers therefore serve no client before this request is in the log:
 *
 *     bumpRevision(backup, r)   the revision is r now, and all changes up to r are forgotten; once for each backup
 *
 * So a watcher of the lost service gets `forgotten`, and a batch that watches one of its revisions fails.
 */
import { withEntry } from '../framework/arrivalMap.ts';
import type { Bytes } from '../framework/bytes.ts';
import { ENTRY_BYTES } from './keyValue.ts';
import type { Change, StoreReply } from './storeMessages.ts';

export interface Changes {
  /** That of the latest change. */
  readonly revision: number;
  /** The latest ones, by their revisions in decimal. */
  readonly kept: ReadonlyMap<string, Change>;
  readonly bytes: number;
}

export const NO_CHANGES: Changes = { revision: 0, kept: new Map(), bytes: 0 };

/** In bytes, but for `rangeEntries`. */
export interface ChangeLimits {
  /** The budget of the changes that are kept. */
  readonly changesBytes: number;
  /** A longer value is not kept with its change. */
  readonly changedValueBytes: number;
  /** How many changes a reply has, and of how many bytes; the first may have more. */
  readonly rangeEntries: number;
  readonly rangeBytes: number;
}

/** What happens to a key: it gets a value, or loses it in one of two ways. */
export type Effect = { readonly value: Bytes } | 'deleted' | 'expired';

export function withChange(
  changes: Changes,
  key: Bytes,
  effect: Effect,
  limits: ChangeLimits,
): Changes {
  const revision = changes.revision + 1;
  const change: Change =
    typeof effect === 'string'
      ? { type: effect, revision, key }
      : effect.value.length > limits.changedValueBytes
        ? { type: 'setLong', revision, key }
        : { type: 'set', revision, key, value: effect.value };
  return keeping(changes, change, limits);
}

/** Keeps the next change, and forgets the oldest ones as far as the budget demands. */
export function keeping(before: Changes, change: Change, limits: ChangeLimits): Changes {
  let kept = withEntry(before.kept, `${change.revision}`, change);
  let bytes = before.bytes + bytesOf(change);
  while (bytes > limits.changesBytes) {
    const oldest = `${change.revision - kept.size + 1}`;
    bytes -= bytesOf(kept.get(oldest) as Change);
    kept = withEntry(kept, oldest, undefined);
  }
  return { revision: change.revision, kept, bytes };
}

const bytesOf = (change: Change): number =>
  ENTRY_BYTES + change.key.length + (change.type === 'set' ? change.value.length : 0);

/** The revision of the latest change that is no longer kept. */
export const forgottenOf = ({ revision, kept }: Changes): number => revision - kept.size;

/** The changes after a revision, in order. They must not be forgotten. */
export const changesAfter = ({ revision, kept }: Changes, since: number): readonly Change[] =>
  Array.from({ length: revision - since }, (_, at) => kept.get(`${since + 1 + at}`) as Change);

/** The changes after a revision of the keys with a prefix, as many as a reply may have. */
export function readChanges(
  changes: Changes,
  { prefix, since }: { readonly prefix: Bytes; readonly since: number },
  limits: ChangeLimits,
): StoreReply {
  if (since < forgottenOf(changes)) return { type: 'forgotten', revision: forgottenOf(changes) };
  const taken: Change[] = [];
  let bytes = 0;
  for (const change of changesAfter(changes, since).filter(({ key }) => key.startsWith(prefix))) {
    bytes += bytesOf(change);
    if (taken.length >= limits.rangeEntries || (taken.length > 0 && bytes > limits.rangeBytes)) {
      return { type: 'changed', revision: change.revision - 1, changes: taken };
    }
    taken.push(change);
  }
  // A replica that lags may not have come to `since` yet.
  return { type: 'changed', revision: Math.max(since, changes.revision), changes: taken };
}

/** Whether a key is known to have had no change after a revision. */
export const isUnchanged = (changes: Changes, key: Bytes, since: number): boolean =>
  since >= forgottenOf(changes) && changesAfter(changes, since).every((each) => each.key !== key);

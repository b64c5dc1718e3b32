/**
 * # Changes of the store
 *
 * Each change of a value has a *revision*, numbered consecutively from 1. A write is a change even if the value stays
 * the same. Setting a time to live is not a change.
 *
 * The state retains the latest changes, within a budget. A `changes` request returns the changes after a revision, or
 * `forgotten` if some have been discarded. A watcher repeats this request, each time from the revision of the previous
 * reply. All replicas have the same changes under the same revisions. So a watcher gets each change once and in order,
 * whichever replicas it reads from, and however far they lag.
 *
 * A *commit* is all changes of one request, such as a transaction, a batch or a tick, and of the handovers that it causes.
 * Each part of an `each` is a request. The store has had a state at the last revision of each commit, and at no other. A
 * `commits` request groups the changes by commit, and gives the revisions of each. A reply may end within a commit, so a
 * watcher has all of it only once a reply has reached its last revision.
 *
 * **Guarantee.** A copy of some keys that applies whole commits, in order, has only states that the store has had.
 *
 * A service that is restored from a backup must not reuse revisions that the lost service issued after that backup. Its
 * servers therefore serve no client before this request is in the log:
 *
 *     bumpRevision(backup, r)   the revision is r now, and all changes up to r are forgotten; once for each backup
 *
 * So a watcher of the lost service gets `forgotten`, and a batch that watches one of its revisions fails. An import
 * from another store begins with the same request.
 */

import type { Bytes } from '../framework/bytes.ts';
import { withEntry } from '../framework/insertionOrderMap.ts';
import { ENTRY_BYTES } from './keyValue.ts';
import type { ChangeMessage, Commit, StoreReply } from './storeMessages.ts';

/** `isLater` is set if the change belongs to the same commit as the previous one. */
export type KeptChange = ChangeMessage & { readonly isLater?: true };

export interface ChangeLog {
  /** The revision of the latest change. */
  readonly revision: number;
  /** The revision at the end of the last request. Between requests, it equals `revision`. */
  readonly committed: number;
  /** The retained changes, keyed by revision in decimal. */
  readonly kept: ReadonlyMap<string, KeptChange>;
  readonly bytes: number;
}

/** A log that continues after this revision. */
export const noChangesAt = (revision: number): ChangeLog => ({
  revision,
  committed: revision,
  kept: new Map(),
  bytes: 0,
});

export const NO_CHANGES: ChangeLog = noChangesAt(0);

/** In bytes, except for `rangeEntries`. */
export interface ChangeLimits {
  /** The budget for retained changes. */
  readonly changesBytes: number;
  /** Longer values are omitted from their change. */
  readonly changedValueBytes: number;
  /** The maximum number and total size of the changes in a reply. The first change may exceed the size. */
  readonly rangeEntries: number;
  readonly rangeBytes: number;
}

/** The effect of a change on its key. */
export type KeyEffect = { readonly value: Bytes } | 'deleted' | 'expired';

export function changeOf(
  revision: number,
  key: Bytes,
  effect: KeyEffect,
  limits: ChangeLimits,
): ChangeMessage {
  if (typeof effect === 'string') return { type: effect, revision, key };
  return effect.value.length > limits.changedValueBytes
    ? { type: 'setLong', revision, key }
    : { type: 'set', revision, key, value: effect.value };
}

/** Appends a change, and discards the oldest ones until the log fits its budget. */
export function appendChange(
  before: ChangeLog,
  change: KeptChange,
  limits: ChangeLimits,
): ChangeLog {
  let kept = withEntry(before.kept, `${change.revision}`, change);
  let bytes = before.bytes + changeBytes(change);
  while (bytes > limits.changesBytes) {
    const oldest = `${change.revision - kept.size + 1}`;
    bytes -= changeBytes(kept.get(oldest) as ChangeMessage);
    kept = withEntry(kept, oldest, undefined);
  }
  return { ...before, revision: change.revision, kept, bytes };
}

const changeBytes = (change: ChangeMessage): number =>
  ENTRY_BYTES + change.key.length + (change.type === 'set' ? change.value.length : 0);

/** The revision of the latest change that is no longer kept. */
export const lastForgottenRevision = ({ revision, kept }: ChangeLog): number =>
  revision - kept.size;

/** The changes after a revision, in order. They must not be forgotten. */
export const changesAfter = ({ revision, kept }: ChangeLog, since: number): readonly KeptChange[] =>
  Array.from(
    { length: revision - since },
    (_, index) => kept.get(`${since + 1 + index}`) as ChangeMessage,
  );

/** The changes after revision `since` to keys with `prefix`, or with `isKey` to that key. */
interface Selection {
  readonly prefix: Bytes;
  readonly isKey?: boolean;
  readonly since: number;
}

/** Lists the selected changes, up to the reply limits. */
export function readChanges(
  changes: ChangeLog,
  { prefix, isKey, since }: Selection,
  limits: ChangeLimits,
): StoreReply & { readonly type: 'changed' | 'forgotten' } {
  const matches = ({ key }: ChangeMessage) => (isKey ? key === prefix : key.startsWith(prefix));
  if (since < lastForgottenRevision(changes))
    return { type: 'forgotten', revision: lastForgottenRevision(changes) };
  const page: ChangeMessage[] = [];
  let bytes = 0;
  for (const change of changesAfter(changes, since).filter(matches)) {
    bytes += changeBytes(change);
    if (page.length >= limits.rangeEntries || (page.length > 0 && bytes > limits.rangeBytes)) {
      return { type: 'changed', revision: change.revision - 1, changes: page };
    }
    page.push(change);
  }
  // A lagging replica may not have reached `since` yet.
  return { type: 'changed', revision: Math.max(since, changes.revision), changes: page };
}

/** Lists the same changes by commit. Those up to the revision `base` are from a version that recorded no commits. */
export function readCommits(
  changes: ChangeLog,
  selection: Selection,
  base: number,
  limits: ChangeLimits,
): StoreReply {
  if (selection.since < base)
    return { type: 'forgotten', revision: Math.max(base, lastForgottenRevision(changes)) };
  const reply = readChanges(changes, selection, limits);
  if (reply.type === 'forgotten') return reply;
  const commits: Commit[] = [];
  for (const change of reply.changes) {
    const isInLast = change.revision <= (commits.at(-1)?.last ?? 0);
    const commit = isInLast ? (commits.pop() as Commit) : commitAt(changes, change.revision);
    commits.push({ ...commit, changes: [...commit.changes, change] });
  }
  return { type: 'commits', revision: reply.revision, commits };
}

/** The commit of a retained revision, without its changes. */
function commitAt({ kept }: ChangeLog, revision: number): Commit {
  let first = revision;
  let last = revision;
  while (kept.get(`${first}`)?.isLater) first--;
  while (kept.get(`${last + 1}`)?.isLater) last++;
  return { type: 'commit', first: kept.has(`${first}`) ? first : 0, last, changes: [] };
}

/** True if the key is known to be unchanged after revision `since`. */
export const isUnchanged = (changes: ChangeLog, key: Bytes, since: number): boolean =>
  since >= lastForgottenRevision(changes)
  && changesAfter(changes, since).every((each) => each.key !== key);

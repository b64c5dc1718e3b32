/**
 * # Revisions of keys
 *
 * Each key has the revision of its last change; see `storeChanges.ts`. These operations and this condition use it:
 *
 *     read(k)          the value of k, and its revision
 *     revisionOf(k)    the revision of k, and how often its time to live was set or removed since
 *     revision(k, r)   holds if k exists and has the revision r
 *
 * A time to live is no change, so renewing a lock or a session wakes no watcher. But a batch can require that a key is
 * `untouched`: that it has the same revision, and the same count of timer changes. That is the `WATCH` of Redis.
 *
 * Earlier versions of the store kept no revisions of keys. Their keys get the *base*: the store's revision at the
 * upgrade. It is not below that of their last change, and is below that of any later one.
 *
 * **Guarantee.** If two requests see a key with the same revision, no request between them has changed it.
 */

import type { Bytes } from '../framework/bytes.ts';
import { withEntry } from '../framework/insertionOrderMap.ts';
import { OPERATIONS } from './storeMessages.ts';

/** The first version of the store that has revisions of keys, and records where a transaction's changes end. */
export const REVISIONS_VERSION = OPERATIONS.read.since;

export interface Stamp {
  readonly revision: number;
  /** How often the time to live was set or removed by requests after that of the last change. */
  readonly timerChanges: number;
}

export interface KeyRevisions {
  readonly base: number;
  /** Has only keys that exist, and were written since the upgrade. */
  readonly stamps: ReadonlyMap<Bytes, Stamp>;
}

export const NO_REVISIONS: KeyRevisions = { base: 0, stamps: new Map() };

/** The key must exist. */
export const stampOf = ({ base, stamps }: KeyRevisions, key: Bytes): Stamp =>
  stamps.get(key) ?? { revision: base, timerChanges: 0 };

export const withStamp = (
  revisions: KeyRevisions,
  key: Bytes,
  stamp: Stamp | undefined,
): KeyRevisions =>
  stamp === revisions.stamps.get(key)
    ? revisions
    : { ...revisions, stamps: withEntry(revisions.stamps, key, stamp) };

/** `committed` is the store's revision before the current request. If that has changed the key, nothing need be counted. */
export function withTimerChange(
  revisions: KeyRevisions,
  key: Bytes,
  committed: number,
): KeyRevisions {
  const { revision, timerChanges } = stampOf(revisions, key);
  if (revision > committed) return revisions;
  return withStamp(revisions, key, { revision, timerChanges: timerChanges + 1 });
}

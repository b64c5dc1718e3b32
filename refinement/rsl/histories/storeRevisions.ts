/**
 * # Revisions in the history of a store
 *
 * The store numbers its changes consecutively; a change's number is its *revision*. A *watcher* is a client that polls
 * for changes. This module checks that all revisions in a history are consistent. Four kinds of replies reveal them:
 *
 * - A `changes` or `commits` reply lists all changes of some keys in a span of revisions. The server may lag, so the reply shows
 *   only that these revisions had been reached when it arrived.
 * - A `status` reply has the revision at some time during its call. In a batch it also numbers the batch's own changes.
 * - A successful batch shows that its watched keys were unchanged since a revision. The holder of a lock assumes
 *   exactly that about the lock's key and its token, so those assumptions are recorded as such calls.
 * - A *sighting* shows the revision of a key's last change; see `storeKeyRevisions.ts`. But a key of older data has the
 *   *base*, the revision of the upgrade. No key has a lower one, so only the lowest revision that is seen can be it.
 *
 * The checks are necessary conditions, and need no search. They are strongest if each value is written once.
 */

import type {
  ChangeMessage,
  OperationReply,
  StoreOperation,
} from '../../../spec/apps/storeMessages.ts';
import { DEFAULT_LIMITS } from '../../../spec/apps/storeState.ts';
import type { Bytes } from '../../../spec/framework/bytes.ts';
import { firstIndex } from '../../framework/firstIndex.ts';
import type { CallConflict, TimedCall } from '../../framework/linearizability.ts';
import { checkCommits, type WatchedCommit } from './storeCommits.ts';
import { KeyRevisionChecker, LATEST_REVISION } from './storeKeyRevisions.ts';
import type { LockCall } from './storeLockOrder.ts';
import type { TokenRange } from './storeLocks.ts';
import {
  type CallPart,
  changesOf,
  changesValue,
  isSelected,
  type KeySelection,
  operationsOf,
} from './storeParts.ts';

/** A key and the change to it, encoded as one string. */
type Effect = string;

interface KeyEffect {
  readonly call: TimedCall;
  readonly key: Bytes;
  readonly effect: Effect;
}

/** For the deletion of a prefix, `key` is the prefix. Only that may make more than one change. */
interface Write extends KeyEffect {
  readonly changes: number;
}

/** A change whose revision is known; `call` is the first call that reported it. */
interface NumberedWrite extends KeyEffect {
  readonly revision: number;
}

/** All changes of some keys, after `since` and up to `until`. */
interface Span extends KeySelection {
  readonly call: TimedCall;
  readonly since: number;
  readonly until: number;
  readonly revisions: readonly number[];
}

/** The revision was at most `before` when the call was invoked, and at least `after` when it completed. */
interface Bounds {
  readonly call: TimedCall;
  readonly before: number;
  readonly after: number;
  /** The call that reported the revision of a write. */
  readonly reportedBy?: TimedCall;
}

/** The interval in which a key expired, and the client that saw it. */
type Expiry = Pick<TimedCall, 'client' | 'invoked' | 'completed'> & { readonly key: Bytes };

const NEVER = Number.POSITIVE_INFINITY;

export class RevisionChecker {
  /** Acknowledged writes, and unanswered ones that may have taken effect. */
  readonly #writes: Write[] = [];
  readonly #known = new Map<number, NumberedWrite>();
  readonly #spans: Span[] = [];
  readonly #bounds: Bounds[] = [];
  readonly #unchanged: { call: TimedCall; key: Bytes; since: number; clause: string }[] = [];
  readonly #keys = new KeyRevisionChecker();
  readonly #commits: WatchedCommit[] = [];
  /** The store had revisions of keys by this time. */
  #upgradedBy = NEVER;
  /** The revision at which a watcher saw each effect last. */
  readonly #watched = new Map<Effect, number>();
  #violation: CallConflict | undefined;
  /** Changes omit longer values. */
  readonly #valueBytes: number;

  constructor(valueBytes: number = DEFAULT_LIMITS.changedValueBytes) {
    this.#valueBytes = valueBytes;
  }

  add(call: TimedCall, parts: readonly CallPart[]): void {
    const writes: Write[] = [];
    let before: number | undefined;
    for (const part of parts) {
      const { request, reply } = part;
      for (const [operation, result] of operationsOf(part))
        if (changesValue(operation, result))
          writes.push({ call, ...writeOf(operation, result, this.#valueBytes) });
      // The reported revision includes the writes so far in this call, so subtract them to get the one before it.
      if (reply?.type === 'status') before = reply.revision - countChanges(writes);
      if (request.type === 'batch')
        for (const each of request.watched)
          if (each.type === 'unchanged') this.#unchanged.push({ call, ...each, clause: UNCHANGED });
      if ('since' in request && (reply?.type === 'changed' || reply?.type === 'commits')) {
        const changes = changesOf(part);
        const revisions = changes.map(({ revision }) => revision);
        this.#addSpan({ ...request, call, until: reply.revision, revisions }, changes);
      }
      if (reply?.type === 'commits') {
        this.#upgradedBy = Math.min(this.#upgradedBy, call.completed);
        for (const commit of reply.commits) this.#commits.push({ ...commit, call });
      }
    }
    for (const write of writes) this.#writes.push(write);
    this.#addSightings(call, parts);
    if (before === undefined) return;
    this.#bounds.push({ call, before, after: before + countChanges(writes) });
    let revision = before;
    for (const write of writes) {
      revision += write.changes;
      if (!isOfPrefix(write)) this.#recordChange({ ...write, revision });
    }
  }

  #addSightings(call: TimedCall, parts: readonly CallPart[]): void {
    const sightings = this.#keys.add(call, parts);
    if (sightings.length === 0) return;
    this.#upgradedBy = Math.min(this.#upgradedBy, call.completed);
    let before = NEVER;
    let after = 0;
    for (const { key, revision, isOwn } of sightings) {
      this.#unchanged.push({ call, key, since: revision, clause: LATEST_REVISION });
      if (isOwn) before = Math.min(before, revision - 1);
      after = Math.max(after, revision);
    }
    this.#bounds.push({ call, before, after });
  }

  /** Records the change that each sighting shows, unless its revision may be the base. */
  #recordSightings(): void {
    const { sightings } = this.#keys;
    const lowest = sightings.reduce((min, { revision }) => Math.min(min, revision), NEVER);
    const oldKeys = new Set(
      this.#writes.filter(({ call }) => call.invoked <= this.#upgradedBy).map(({ key }) => key),
    );
    for (const { call, key, revision, value, isOwn } of sightings) {
      if (revision === lowest && oldKeys.has(key) && !isOwn) continue;
      const effect = value === undefined ? anyValue(key) : setTo(key, value, this.#valueBytes);
      this.#recordChange({ call, key, revision, effect });
    }
  }

  #addSpan(span: Span, changes: readonly ChangeMessage[]): void {
    const { call, prefix, isKey, since, until } = span;
    const isInOrder = changes.every(
      ({ key, revision }, index) =>
        isSelected(span, key) && revision > (changes[index - 1]?.revision ?? since),
    );
    if (!isInOrder || until < (changes.at(-1)?.revision ?? since))
      this.#reportViolation('a watcher gets each change of its keys once, and in order', call);
    if (prefix === '' && !isKey && changes.length !== until - since)
      this.#reportViolation(NO_GAPS, call);
    for (const change of changes) {
      const { key, revision } = change;
      const effect = effectIn(change, this.#valueBytes);
      this.#recordChange({ call, key, revision, effect });
      this.#watched.set(effect, revision);
    }
    this.#spans.push(span);
    if (until > since) this.#bounds.push({ call, before: NEVER, after: until });
  }

  #recordChange(change: NumberedWrite): void {
    const other = this.#known.get(change.revision);
    if (other !== undefined && !mayBeSame(other, change))
      this.#reportViolation(
        'all clients agree on the change that a revision is',
        other.call,
        change.call,
      );
    const isBetter =
      other === undefined
      || (other.effect === change.effect
        ? change.call.completed < other.call.completed
        : hasAnyValue(other));
    if (isBetter) this.#known.set(change.revision, change);
  }

  #reportViolation(clauseName: string, ...calls: readonly (TimedCall | undefined)[]): void {
    const shown = calls.filter((call) => call !== undefined);
    this.#violation ??= { clause: clauseName, about: 'the revisions', calls: shown };
  }

  /** Returns the first violation, or else the expiries that watchers saw. `handovers` are among the calls that were added. */
  check(handovers: ReadonlySet<TimedCall>): CallConflict | readonly Expiry[] {
    if (this.#bounds.length === 0) return this.#violation ?? [];
    this.#recordSightings();
    const known = [...this.#known.values()].sort((a, b) => a.revision - b.revision);
    const writers = this.#findWriters(known, new RevisionTimeline(this.#bounds));
    const bounds = [...this.#bounds, ...writers];
    const timeline = new RevisionTimeline(bounds);
    this.#checkSpans(known);
    for (const { call, before, reportedBy } of bounds) {
      const earlier = timeline.lowerBoundAt(call.invoked);
      if (earlier !== undefined && earlier.after > before)
        this.#reportViolation(
          'revisions grow in real time',
          earlier.reportedBy,
          earlier.call,
          reportedBy,
          call,
        );
    }
    this.#checkWrites(known, timeline);
    this.#checkUnchanged(known, timeline);
    const expired = known.filter(({ key, effect }) => effect === `expired ${key}`);
    const conflict =
      this.#keys.check((revision) => timeline.reachedBy(revision))
      ?? this.#checkCommits(
        writers.filter(({ call }) => !handovers.has(call)),
        expired,
      );
    if (conflict !== undefined) this.#reportViolation(conflict.clause, ...conflict.calls);
    const start = this.#writes.reduce((time, { call }) => Math.min(time, call.invoked), NEVER);
    return (
      this.#violation
      ?? expired.map(({ call: { client }, key, revision }) => {
        const completed = timeline.reachedBy(revision);
        const invoked = timeline.notReachedUntil(revision) ?? Math.min(start, completed);
        return { client, key, invoked, completed };
      })
    );
  }

  #checkCommits(writers: readonly Bounds[], expired: readonly NumberedWrite[]) {
    if (this.#commits.length === 0) return undefined;
    const changes = [
      ...writers.map(({ call, after }) => ({ revision: after, cause: call })),
      ...expired.map(({ revision }) => ({ revision, cause: 'tick' as const })),
    ].sort((a, b) => a.revision - b.revision);
    const acknowledged = this.#writes.filter(({ call }) => call.completed < NEVER);
    const byCall = Map.groupBy(acknowledged, ({ call }) => call);
    return checkCommits(this.#commits, changes, (call) => countChanges(byCall.get(call) ?? []));
  }

  /** The possible tokens of a call that acquired a lock, according to watchers and to the calls before and after it. */
  tokenRange({ invoked, completed }: TimedCall, { key, written }: LockCall): TokenRange {
    const watched =
      written === undefined ? undefined : this.#watched.get(setTo(key, written, this.#valueBytes));
    if (watched !== undefined) return { min: watched, max: watched };
    const timeline = new RevisionTimeline(this.#bounds);
    const min = (timeline.lowerBoundAt(invoked)?.after ?? 0) + Number(written !== undefined);
    return { min, max: timeline.upperBoundAt(completed)?.before ?? NEVER };
  }

  /** Checks that each change has a separate write. If only one write matches, the change happened during that call. */
  #findWriters(known: readonly NumberedWrite[], timeline: RevisionTimeline): readonly Bounds[] {
    const writes = this.#writes.toSorted((a, b) => a.call.invoked - b.call.invoked);
    const byEffect = Map.groupBy(writes, ({ effect }) => effect);
    const counts = new Map<Effect, number>();
    const prefixes = [...new Set(writes.filter(isOfPrefix).map(({ key }) => key))];
    return known.flatMap(({ call, key, effect, revision }) => {
      if (effect === `expired ${key}` || effect === anyValue(key)) return [];
      const time = timeline.reachedBy(revision);
      const kinds =
        effect === `deleted ${key}`
          ? [effect, ...prefixes.filter((prefix) => key.startsWith(prefix)).map(deletedPrefix)]
          : [effect, anyValue(key)];
      let candidates = 0;
      let writer: TimedCall | undefined;
      for (const all of kinds.map((kind) => byEffect.get(kind) ?? [])) {
        const invokedInTime = countWhile(all, (write) => write.call.invoked <= time);
        if (invokedInTime > 0) {
          candidates = candidates + invokedInTime;
          writer = all[0]?.call;
        }
      }
      const count = (counts.get(effect) ?? 0) + 1;
      counts.set(effect, count);
      if (count > candidates)
        this.#reportViolation('each change is that of another write', writer, call);
      if (candidates > 1 || writer === undefined) return [];
      return [{ call: writer, before: revision - 1, after: revision, reportedBy: call }];
    });
  }

  #checkSpans(known: readonly NumberedWrite[]): void {
    for (const span of this.#spans) {
      const { call, since, until } = span;
      const seen = new Set(span.revisions);
      const missed = changesBetween(known, since, until).find(
        ({ key, revision }) => isSelected(span, key) && !seen.has(revision),
      );
      if (missed !== undefined) this.#reportViolation(NO_GAPS, missed.call, call);
    }
  }

  /** Checks that an acknowledged write is among the changes, if all its possible revisions were watched. */
  #checkWrites(known: readonly NumberedWrite[], timeline: RevisionTimeline): void {
    const watched = mergeSpans(this.#spans);
    const byEffect = Map.groupBy(known, ({ effect }) => effect);
    const deletions = known.filter(({ key, effect }) => effect === `deleted ${key}`);
    for (const write of this.#writes) {
      const { call, key, effect } = write;
      // Without an earlier revision the store may still have had version 1, which counts no changes.
      const earlier = timeline.lowerBoundAt(call.invoked);
      const later = timeline.upperBoundAt(call.completed);
      if (earlier === undefined || later === undefined || effect === anyValue(key)) continue;
      const changes = isOfPrefix(write)
        ? changesBetween(deletions, earlier.after, later.before).filter((each) =>
            each.key.startsWith(key),
          )
        : (byEffect.get(effect) ?? []);
      const [from, to] = indicesBetween(changes, earlier.after, later.before);
      if (to - from >= write.changes) continue;
      const covers = (span: Span): boolean =>
        isSelected(span, key)
        && !(span.isKey && isOfPrefix(write))
        && span.since <= earlier.after
        && later.before <= span.until;
      if (!watched.some(covers)) continue;
      const last = this.#spans.find((span) => covers({ ...span, since: 0 }))?.call;
      this.#reportViolation(
        'watchers get every acknowledged write',
        earlier.call,
        call,
        later.call,
        last,
      );
    }
  }

  #checkUnchanged(known: readonly NumberedWrite[], timeline: RevisionTimeline): void {
    const byKey = Map.groupBy(known, ({ key }) => key);
    for (const { call, key, since, clause } of this.#unchanged) {
      const changes = byKey.get(key) ?? [];
      const next = changes[countWhile(changes, ({ revision }) => revision <= since)];
      if (next !== undefined && timeline.reachedBy(next.revision) < call.invoked)
        this.#reportViolation(clause, next.call, call);
    }
  }
}

const NO_GAPS = 'a watcher misses no change';
const UNCHANGED =
  'a lock is held, and a watched batch is executed, only while its key is unchanged';

/** Lower and upper bounds on the revision over time. */
class RevisionTimeline {
  /** Sorted by completion time, with the running maximum of `after`. */
  readonly #completed: readonly Bounds[];
  readonly #highest: Bounds[] = [];
  /** Sorted by invocation time, latest first, with the running minimum of `before`. */
  readonly #invoked: readonly Bounds[];
  readonly #lowest: Bounds[] = [];

  constructor(bounds: readonly Bounds[]) {
    const answered = bounds.filter(({ call }) => call.completed < NEVER);
    this.#completed = answered.sort((a, b) => a.call.completed - b.call.completed);
    for (const bound of this.#completed) {
      const best = this.#highest.at(-1) ?? bound;
      this.#highest.push(bound.after > best.after ? bound : best);
    }
    this.#invoked = bounds.toSorted((a, b) => b.call.invoked - a.call.invoked);
    for (const bound of this.#invoked) {
      const best = this.#lowest.at(-1) ?? bound;
      this.#lowest.push(bound.before <= best.before ? bound : best);
    }
  }

  lowerBoundAt(time: number): Bounds | undefined {
    return this.#highest[countWhile(this.#completed, ({ call }) => call.completed < time) - 1];
  }

  upperBoundAt(time: number): Bounds | undefined {
    return this.#lowest[countWhile(this.#invoked, ({ call }) => call.invoked > time) - 1];
  }

  /** The first time at which a revision had certainly been reached. */
  reachedBy(revision: number): number {
    const first = this.#highest[countWhile(this.#highest, ({ after }) => after < revision)];
    return first?.call.completed ?? NEVER;
  }

  /** The last time at which a revision had certainly not been reached. */
  notReachedUntil(revision: number): number | undefined {
    return this.#lowest[countWhile(this.#lowest, ({ before }) => before >= revision)]?.call.invoked;
  }
}

/** Merges adjacent and overlapping spans of the same keys. */
function mergeSpans(spans: readonly Span[]): readonly Span[] {
  const sorted = spans.toSorted((a, b) => a.since - b.since);
  return [
    ...Map.groupBy(sorted, ({ prefix, isKey = false }) => `${isKey} ${prefix}`).values(),
  ].flatMap((group) => {
    const all: Span[] = [];
    for (const span of group) {
      const last = all.at(-1);
      if (last === undefined || last.until < span.since) all.push(span);
      else all[all.length - 1] = { ...last, until: Math.max(last.until, span.until) };
    }
    return all;
  });
}

/** The effect of a write whose value cannot be inferred from its call. */
const anyValue = (key: Bytes): Effect => `any ${key}`;

const hasAnyValue = ({ key, effect }: KeyEffect): boolean => effect === anyValue(key);

const deletedPrefix = (prefix: Bytes): Effect => `deletedPrefix ${prefix}`;

const isOfPrefix = ({ key, effect }: KeyEffect): boolean => effect === deletedPrefix(key);

const isSet = (change: KeyEffect): boolean =>
  hasAnyValue(change) || change.effect.startsWith('set');

const mayBeSame = (a: KeyEffect, b: KeyEffect): boolean =>
  a.effect === b.effect
  || (a.key === b.key && isSet(a) && isSet(b) && (hasAnyValue(a) || hasAnyValue(b)));

const setTo = (key: Bytes, value: Bytes, valueBytes: number): Effect =>
  value.length > valueBytes ? `setLong ${key}` : `set ${key.length} ${key}${value}`;

const effectIn = (change: ChangeMessage, valueBytes: number): Effect =>
  change.type === 'set'
    ? setTo(change.key, change.value, valueBytes)
    : `${change.type} ${change.key}`;

/** The operation must be one that changes a value. */
function writeOf(
  operation: StoreOperation,
  reply: OperationReply | undefined,
  valueBytes: number,
): Omit<Write, 'call'> {
  const number = reply?.type === 'number' ? reply.number : undefined;
  if (operation.type === 'deletePrefix') {
    const { prefix } = operation;
    return { key: prefix, effect: deletedPrefix(prefix), changes: Number(number ?? 0) };
  }
  const { type, key } = operation;
  let effect = anyValue(key);
  if (type === 'delete') effect = `deleted ${key}`;
  else if (type === 'set' || type === 'replace') effect = setTo(key, operation.value, valueBytes);
  else if (type === 'add' && number !== undefined) effect = setTo(key, `${number}`, valueBytes);
  return { key, effect, changes: 1 };
}

const countChanges = (writes: readonly Write[]): number =>
  writes.reduce((sum, { changes }) => sum + changes, 0);

/** Where the changes after `since` and up to `until` start and end in a sorted list. */
const indicesBetween = (changes: readonly NumberedWrite[], since: number, until: number) =>
  [
    countWhile(changes, ({ revision }) => revision <= since),
    countWhile(changes, ({ revision }) => revision <= until),
  ] as const;

const changesBetween = (changes: readonly NumberedWrite[], since: number, until: number) =>
  changes.slice(...indicesBetween(changes, since, until));

/** Counts the leading items that satisfy the predicate, by binary search. No later item may satisfy it. */
const countWhile = <Item>(items: readonly Item[], predicate: (item: Item) => boolean): number =>
  firstIndex(items.length, (index) => !predicate(items[index] as Item));

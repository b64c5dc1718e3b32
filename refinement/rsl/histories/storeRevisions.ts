/**
 * # Revisions in the history of a store
 *
 * The store numbers its changes consecutively; a change's number is its *revision*. A *watcher* is a client that polls
 * for changes. This module checks that all revisions in a history are consistent. Three kinds of replies reveal them:
 *
 * - A `changes` reply lists all changes of some keys in a span of revisions. The server may lag, so the reply shows
 *   only that these revisions had been reached when it arrived.
 * - A `status` reply has the revision at some time during its call. In a batch it also numbers the batch's own changes.
 * - A successful batch shows that its watched keys were unchanged since a revision. The holder of a lock assumes
 *   exactly that about the lock's key and its token, so those assumptions are recorded as such calls.
 *
 * The checks are necessary conditions, and need no search. They are strongest if each value is written once.
 */

import type {
  ChangeMessage,
  KeyOperation,
  OperationReply,
} from '../../../spec/apps/storeMessages.ts';
import { DEFAULT_LIMITS } from '../../../spec/apps/storeState.ts';
import type { Bytes } from '../../../spec/framework/bytes.ts';
import { firstIndex } from '../../framework/firstIndex.ts';
import type { CallConflict, TimedCall } from '../../framework/linearizability.ts';
import type { LockCall } from './storeLockOrder.ts';
import type { TokenRange } from './storeLocks.ts';
import { type CallPart, operationsOf } from './storeParts.ts';

/** A key and the change to it, encoded as one string. */
type Effect = string;

interface Write {
  readonly call: TimedCall;
  readonly key: Bytes;
  readonly effect: Effect;
}

/** A write whose revision is known; `call` is the first call that reported it. */
interface NumberedWrite extends Write {
  readonly revision: number;
}

/** All changes of the keys with a prefix, after `since` and up to `until`. */
interface Span {
  readonly call: TimedCall;
  readonly prefix: Bytes;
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
  readonly #unchanged: { call: TimedCall; key: Bytes; since: number }[] = [];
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
      for (const [operation, operationReply] of operationsOf(part)) {
        const effect = effectOf(operation, operationReply, this.#valueBytes);
        if (effect !== undefined) writes.push({ call, key: operation.key, effect });
      }
      // The reported revision includes the writes so far in this call, so subtract them to get the one before it.
      if (reply?.type === 'status') before = reply.revision - writes.length;
      if (request.type === 'batch')
        for (const each of request.watched)
          if (each.type === 'unchanged') this.#unchanged.push({ call, ...each });
      if (request.type === 'changes' && reply?.type === 'changed') {
        const { prefix, since } = request;
        const revisions = reply.changes.map(({ revision }) => revision);
        this.#addSpan({ call, prefix, since, until: reply.revision, revisions }, reply.changes);
      }
    }
    for (const write of writes) this.#writes.push(write);
    if (before === undefined) return;
    this.#bounds.push({ call, before, after: before + writes.length });
    for (const [index, write] of writes.entries())
      if (write.effect !== anyValue(write.key))
        this.#recordChange({ ...write, revision: before + index + 1 });
  }

  #addSpan(span: Span, changes: readonly ChangeMessage[]): void {
    const { call, prefix, since, until } = span;
    const isInOrder = changes.every(
      ({ key, revision }, index) =>
        key.startsWith(prefix) && revision > (changes[index - 1]?.revision ?? since),
    );
    if (!isInOrder || until < (changes.at(-1)?.revision ?? since))
      this.#reportViolation('a watcher gets each change of its keys once, and in order', call);
    if (prefix === '' && changes.length !== until - since) this.#reportViolation(NO_GAPS, call);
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
    if (other !== undefined && other.effect !== change.effect)
      this.#reportViolation(
        'all clients agree on the change that a revision is',
        other.call,
        change.call,
      );
    if (other === undefined || change.call.completed < other.call.completed)
      this.#known.set(change.revision, change);
  }

  #reportViolation(clauseName: string, ...calls: readonly (TimedCall | undefined)[]): void {
    const shown = calls.filter((call) => call !== undefined);
    this.#violation ??= { clause: clauseName, about: 'the revisions', calls: shown };
  }

  /** Returns the first violation, or else the expiries that watchers saw. */
  check(): CallConflict | readonly Expiry[] {
    if (this.#bounds.length === 0) return this.#violation ?? [];
    const known = [...this.#known.values()].sort((a, b) => a.revision - b.revision);
    const bounds = [
      ...this.#bounds,
      ...this.#findWriters(known, new RevisionTimeline(this.#bounds)),
    ];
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
    return known.flatMap(({ call, key, effect, revision }) => {
      if (effect === `expired ${key}`) return [];
      const time = timeline.reachedBy(revision);
      const kinds = effect === `deleted ${key}` ? [effect] : [effect, anyValue(key)];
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
    for (const { call, prefix, since, until, revisions } of this.#spans) {
      const [from, to] = [since, until].map((end) => countWhile(known, (c) => c.revision <= end));
      const seen = new Set(revisions);
      const missed = known
        .slice(from, to)
        .find(({ key, revision }) => key.startsWith(prefix) && !seen.has(revision));
      if (missed !== undefined) this.#reportViolation(NO_GAPS, missed.call, call);
    }
  }

  /** Checks that an acknowledged write is among the changes, if all its possible revisions were watched. */
  #checkWrites(known: readonly NumberedWrite[], timeline: RevisionTimeline): void {
    const watched = mergeSpans(this.#spans);
    const byEffect = Map.groupBy(known, ({ effect }) => effect);
    for (const { call, key, effect } of this.#writes) {
      // Without an earlier revision the store may still have had version 1, which counts no changes.
      const earlier = timeline.lowerBoundAt(call.invoked);
      const later = timeline.upperBoundAt(call.completed);
      if (earlier === undefined || later === undefined || effect === anyValue(key)) continue;
      const changes = byEffect.get(effect) ?? [];
      const next = changes[countWhile(changes, ({ revision }) => revision <= earlier.after)];
      if (next !== undefined && next.revision <= later.before) continue;
      const covers = ({ prefix, since, until }: Span): boolean =>
        key.startsWith(prefix) && since <= earlier.after && later.before <= until;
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
    for (const { call, key, since } of this.#unchanged) {
      const changes = byKey.get(key) ?? [];
      const next = changes[countWhile(changes, ({ revision }) => revision <= since)];
      if (next !== undefined && timeline.reachedBy(next.revision) < call.invoked)
        this.#reportViolation(UNCHANGED, next.call, call);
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

/** Merges adjacent and overlapping spans with the same prefix. */
function mergeSpans(spans: readonly Span[]): readonly Span[] {
  const sorted = spans.toSorted((a, b) => a.since - b.since);
  return [...Map.groupBy(sorted, ({ prefix }) => prefix).values()].flatMap((group) => {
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

const setTo = (key: Bytes, value: Bytes, valueBytes: number): Effect =>
  value.length > valueBytes ? `setLong ${key}` : `set ${key.length} ${key}${value}`;

const effectIn = (change: ChangeMessage, valueBytes: number): Effect =>
  change.type === 'set'
    ? setTo(change.key, change.value, valueBytes)
    : `${change.type} ${change.key}`;

function effectOf(
  operation: KeyOperation,
  reply: OperationReply | undefined,
  valueBytes: number,
): Effect | undefined {
  const { key } = operation;
  switch (operation.type) {
    case 'set':
    case 'replace':
      return setTo(key, operation.value, valueBytes);
    case 'delete':
      return reply?.type === 'notDeleted' ? undefined : `deleted ${key}`;
    case 'add':
      return reply?.type === 'number' ? setTo(key, `${reply.number}`, valueBytes) : anyValue(key);
    default:
      return operation.type === 'append' ? anyValue(key) : undefined;
  }
}

/** Counts the leading items that satisfy the predicate, by binary search. No later item may satisfy it. */
const countWhile = <Item>(items: readonly Item[], predicate: (item: Item) => boolean): number =>
  firstIndex(items.length, (index) => !predicate(items[index] as Item));

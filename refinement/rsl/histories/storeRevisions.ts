/**
 * # Revisions in the history of a store
 *
 * Three kinds of replies tell of revisions:
 *
 * - That to `changes` lists all changes of some keys in a span of revisions. The server may lag, so the reply shows
 *   only that these revisions had been reached when it came.
 * - That to `status` has the revision at some moment of its call. In a batch it also numbers the batch's own changes.
 * - A batch that holds says that its watched keys were unchanged since a revision. The holder of a lock believes just
 *   that of the lock's key and its token, so its beliefs are recorded as such calls.
 *
 * The checks are necessary conditions, and need no search. They are strongest if each value is written once.
 */
import { DEFAULT_LIMITS } from '../../../spec/apps/store.ts';
import type {
  ChangeMessage,
  OperationReply,
  StoreOperation,
} from '../../../spec/apps/storeMessages.ts';
import type { Bytes } from '../../../spec/framework/bytes.ts';
import { firstIndex } from '../../framework/firstIndex.ts';
import type { CallConflict, TimedCall } from '../../framework/linearizability.ts';
import type { LockCall, TokenRange } from './storeLocks.ts';
import { operationsOf, type Part } from './storeParts.ts';

/** A key and what happens to it, as one text. */
type Effect = string;

interface Write {
  readonly call: TimedCall;
  readonly key: Bytes;
  readonly effect: Effect;
}

/** A write whose revision is known; `call` is the first that tells it. */
interface Known extends Write {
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

/** The revision was at most `before` when the call was made, and at least `after` when its reply came. */
interface Bounds {
  readonly call: TimedCall;
  readonly before: number;
  readonly after: number;
  /** The call that gave the revision of a write. */
  readonly toldBy?: TimedCall;
}

/** When a key expired, and who saw it. */
type Expired = Pick<TimedCall, 'client' | 'invoked' | 'completed'> & { readonly key: Bytes };

const NEVER = Number.POSITIVE_INFINITY;

export class Revisions {
  /** Those that were acknowledged, and those that may have happened. */
  readonly #writes: Write[] = [];
  readonly #known = new Map<number, Known>();
  readonly #spans: Span[] = [];
  readonly #bounds: Bounds[] = [];
  readonly #unchanged: { call: TimedCall; key: Bytes; since: number }[] = [];
  /** The revision at which a watcher saw each effect last. */
  readonly #watched = new Map<Effect, number>();
  #violation: CallConflict | undefined;

  add(call: TimedCall, parts: readonly Part[]): void {
    const writes: Write[] = [];
    let before: number | undefined;
    for (const part of parts) {
      const { request, reply } = part;
      for (const [operation, own] of operationsOf(part)) {
        const effect = effectOf(operation, own);
        if (effect !== undefined) writes.push({ call, key: operation.key, effect });
      }
      if (reply?.type === 'status') before = reply.revision - writes.length;
      if (request.type === 'batch')
        for (const { key, since } of request.watched) this.#unchanged.push({ call, key, since });
      if (request.type === 'changes' && reply?.type === 'changed') {
        const { prefix, since } = request;
        const revisions = reply.changes.map(({ revision }) => revision);
        this.#addSpan({ call, prefix, since, until: reply.revision, revisions }, reply.changes);
      }
    }
    for (const write of writes) this.#writes.push(write);
    if (before === undefined) return;
    this.#bounds.push({ call, before, after: before + writes.length });
    for (const [at, write] of writes.entries())
      if (write.effect !== anyValue(write.key)) this.#know({ ...write, revision: before + at + 1 });
  }

  #addSpan(span: Span, changes: readonly ChangeMessage[]): void {
    const { call, prefix, since, until } = span;
    const isInOrder = changes.every(
      ({ key, revision }, at) =>
        key.startsWith(prefix) && revision > (changes[at - 1]?.revision ?? since),
    );
    if (!isInOrder || until < (changes.at(-1)?.revision ?? since))
      this.#refuse('a watcher gets each change of its keys once, and in order', call);
    if (prefix === '' && changes.length !== until - since) this.#refuse(NO_GAPS, call);
    for (const change of changes) {
      const { key, revision } = change;
      const effect = effectIn(change);
      this.#know({ call, key, revision, effect });
      this.#watched.set(effect, revision);
    }
    this.#spans.push(span);
    if (until > since) this.#bounds.push({ call, before: NEVER, after: until });
  }

  #know(change: Known): void {
    const other = this.#known.get(change.revision);
    if (other !== undefined && other.effect !== change.effect)
      this.#refuse('all clients agree on the change that a revision is', other.call, change.call);
    if (other === undefined || change.call.completed < other.call.completed)
      this.#known.set(change.revision, change);
  }

  #refuse(law: string, ...calls: readonly (TimedCall | undefined)[]): void {
    const shown = calls.filter((call) => call !== undefined);
    this.#violation ??= { law, about: 'the revisions', calls: shown };
  }

  /** Gives the first violation, or else the expiries that watchers saw. */
  check(): CallConflict | readonly Expired[] {
    if (this.#bounds.length === 0) return this.#violation ?? [];
    const known = [...this.#known.values()].sort((a, b) => a.revision - b.revision);
    const bounds = [...this.#bounds, ...this.#findWriters(known, new Progress(this.#bounds))];
    const progress = new Progress(bounds);
    this.#checkSpans(known);
    for (const { call, before, toldBy } of bounds) {
      const earlier = progress.reachedAt(call.invoked);
      if (earlier !== undefined && earlier.after > before)
        this.#refuse('revisions grow in real time', earlier.toldBy, earlier.call, toldBy, call);
    }
    this.#checkWrites(known, progress);
    this.#checkUnchanged(known, progress);
    const expired = known.filter(({ key, effect }) => effect === `expired ${key}`);
    const start = this.#writes.reduce((time, { call }) => Math.min(time, call.invoked), NEVER);
    return (
      this.#violation
      ?? expired.map(({ call: { client }, key, revision }) => {
        const completed = progress.reachedBy(revision);
        const invoked = progress.notReachedUntil(revision) ?? Math.min(start, completed);
        return { client, key, invoked, completed };
      })
    );
  }

  /** The tokens that a call which acquired a lock can have, by what watchers and the calls before and after it saw. */
  tokenRange({ invoked, completed }: TimedCall, { key, written }: LockCall): TokenRange {
    const watched = written === undefined ? undefined : this.#watched.get(setTo(key, written));
    if (watched !== undefined) return { min: watched, max: watched };
    const progress = new Progress(this.#bounds);
    const min = (progress.reachedAt(invoked)?.after ?? 0) + Number(written !== undefined);
    return { min, max: progress.boundAt(completed)?.before ?? NEVER };
  }

  /** Each change has a write of its own. If only one write fits, the change happened during that call. */
  #findWriters(known: readonly Known[], progress: Progress): readonly Bounds[] {
    const writes = this.#writes.toSorted((a, b) => a.call.invoked - b.call.invoked);
    const byEffect = grouped(writes, ({ effect }) => effect);
    const counts = new Map<Effect, number>();
    return known.flatMap(({ call, key, effect, revision }) => {
      if (effect === `expired ${key}`) return [];
      const time = progress.reachedBy(revision);
      const kinds = effect === `deleted ${key}` ? [effect] : [effect, anyValue(key)];
      let [fitting, writer]: [number, TimedCall | undefined] = [0, undefined];
      for (const all of kinds.map((kind) => byEffect.get(kind) ?? [])) {
        const made = countWhile(all, (write) => write.call.invoked <= time);
        if (made > 0) [fitting, writer] = [fitting + made, all[0]?.call];
      }
      const count = (counts.get(effect) ?? 0) + 1;
      counts.set(effect, count);
      if (count > fitting) this.#refuse('each change is that of another write', writer, call);
      if (fitting > 1 || writer === undefined) return [];
      return [{ call: writer, before: revision - 1, after: revision, toldBy: call }];
    });
  }

  #checkSpans(known: readonly Known[]): void {
    for (const { call, prefix, since, until, revisions } of this.#spans) {
      const [from, to] = [since, until].map((end) => countWhile(known, (c) => c.revision <= end));
      const seen = new Set(revisions);
      const missed = known
        .slice(from, to)
        .find(({ key, revision }) => key.startsWith(prefix) && !seen.has(revision));
      if (missed !== undefined) this.#refuse(NO_GAPS, missed.call, call);
    }
  }

  /** An acknowledged write is among the changes, if all revisions that it can have were watched. */
  #checkWrites(known: readonly Known[], progress: Progress): void {
    const watched = joined(this.#spans);
    const byEffect = grouped(known, ({ effect }) => effect);
    for (const { call, key, effect } of this.#writes) {
      // Without an earlier revision the store may still have had version 1, which counts no changes.
      const [earlier, later] = [progress.reachedAt(call.invoked), progress.boundAt(call.completed)];
      if (earlier === undefined || later === undefined || effect === anyValue(key)) continue;
      const changes = byEffect.get(effect) ?? [];
      const next = changes[countWhile(changes, ({ revision }) => revision <= earlier.after)];
      if (next !== undefined && next.revision <= later.before) continue;
      const covers = ({ prefix, since, until }: Span): boolean =>
        key.startsWith(prefix) && since <= earlier.after && later.before <= until;
      if (!watched.some(covers)) continue;
      const last = this.#spans.find((span) => covers({ ...span, since: 0 }))?.call;
      this.#refuse('watchers get every acknowledged write', earlier.call, call, later.call, last);
    }
  }

  #checkUnchanged(known: readonly Known[], progress: Progress): void {
    const byKey = grouped(known, ({ key }) => key);
    for (const { call, key, since } of this.#unchanged) {
      const changes = byKey.get(key) ?? [];
      const next = changes[countWhile(changes, ({ revision }) => revision <= since)];
      if (next !== undefined && progress.reachedBy(next.revision) < call.invoked)
        this.#refuse(UNCHANGED, next.call, call);
    }
  }
}

const NO_GAPS = 'a watcher misses no change';
const UNCHANGED =
  'a lock is held, and a watched batch is executed, only while its key is unchanged';

/** What is known of the revision at each time. */
class Progress {
  /** By the time of the reply, and for each place the highest `after` up to there. */
  readonly #completed: readonly Bounds[];
  readonly #highest: Bounds[] = [];
  /** By the time of the request, the latest first, and for each place the lowest `before` up to there. */
  readonly #invoked: readonly Bounds[];
  readonly #lowest: Bounds[] = [];

  constructor(bounds: readonly Bounds[]) {
    const answered = bounds.filter(({ call }) => call.completed < NEVER);
    this.#completed = answered.sort((a, b) => a.call.completed - b.call.completed);
    for (const each of this.#completed) {
      const best = this.#highest.at(-1) ?? each;
      this.#highest.push(each.after > best.after ? each : best);
    }
    this.#invoked = bounds.toSorted((a, b) => b.call.invoked - a.call.invoked);
    for (const each of this.#invoked) {
      const best = this.#lowest.at(-1) ?? each;
      this.#lowest.push(each.before <= best.before ? each : best);
    }
  }

  /** The best lower bound, and the best upper bound, of the revision at a time. */
  reachedAt(time: number): Bounds | undefined {
    return this.#highest[countWhile(this.#completed, ({ call }) => call.completed < time) - 1];
  }

  boundAt(time: number): Bounds | undefined {
    return this.#lowest[countWhile(this.#invoked, ({ call }) => call.invoked > time) - 1];
  }

  /** The first time at which a revision had certainly been reached, and the last at which it had not. */
  reachedBy(revision: number): number {
    const first = this.#highest[countWhile(this.#highest, ({ after }) => after < revision)];
    return first?.call.completed ?? NEVER;
  }

  notReachedUntil(revision: number): number | undefined {
    return this.#lowest[countWhile(this.#lowest, ({ before }) => before >= revision)]?.call.invoked;
  }
}

/** The spans of each prefix, joined where they touch. */
function joined(spans: readonly Span[]): readonly Span[] {
  const inOrder = spans.toSorted((a, b) => a.since - b.since);
  return [...grouped(inOrder, ({ prefix }) => prefix).values()].flatMap((same) => {
    const all: Span[] = [];
    for (const span of same) {
      const last = all.at(-1);
      if (last === undefined || last.until < span.since) all.push(span);
      else all[all.length - 1] = { ...last, until: Math.max(last.until, span.until) };
    }
    return all;
  });
}

/** The effect of a write whose value cannot be told from its call. */
const anyValue = (key: Bytes): Effect => `any ${key}`;

const setTo = (key: Bytes, value: Bytes): Effect =>
  value.length > DEFAULT_LIMITS.changedValueBytes
    ? `setLong ${key}`
    : `set ${key.length} ${key}${value}`;

const effectIn = (change: ChangeMessage): Effect =>
  change.type === 'set' ? setTo(change.key, change.value) : `${change.type} ${change.key}`;

function effectOf(
  operation: StoreOperation,
  reply: OperationReply | undefined,
): Effect | undefined {
  const { key } = operation;
  switch (operation.type) {
    case 'set':
    case 'replace':
      return setTo(key, operation.value);
    case 'delete':
      return reply?.type === 'notDeleted' ? undefined : `deleted ${key}`;
    case 'add':
      return reply?.type === 'number' ? setTo(key, `${reply.number}`) : anyValue(key);
    default:
      return operation.type === 'append' ? anyValue(key) : undefined;
  }
}

/** How many items at the beginning have a property that none has after the first without it. */
const countWhile = <Item>(items: readonly Item[], has: (item: Item) => boolean): number =>
  firstIndex(items.length, (at) => !has(items[at] as Item));

function grouped<Item>(items: readonly Item[], nameOf: (item: Item) => string) {
  const groups = new Map<string, Item[]>();
  for (const item of items) {
    const group = groups.get(nameOf(item));
    if (group === undefined) groups.set(nameOf(item), [item]);
    else group.push(item);
  }
  return groups;
}

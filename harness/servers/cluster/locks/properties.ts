/**
 * # What programs can rely on, beyond a linearizable history
 *
 * Each property is a generator, named by its clause, that yields the calls of each counterexample, with the offending
 * one last. It reads the library calls of `calls.ts`, and shares no code with the store. Besides the scheduled calls,
 * `see` is a change that a watch has yielded, `commit` a whole transaction, and `look` a state that a cache has shown.
 * `isHeld` is a holder's check of its lock, and `fence` its write with the lock. All have the `id` of their watch, cache
 * or lock. A successful lock call returns its token, a number.
 */
import type { Access } from '../../../../impl/store/users.ts';
import {
  AREAS,
  type CacheState,
  DENIED,
  DRIFT_PERCENT,
  DUE_TTL,
  FORGOTTEN,
  GAVE_UP,
  guardedKey,
  IDLE_PREFIX,
  LOCK_LOST,
  OUTAGE_MS,
  OUTDATED,
  READS,
  ROOT,
  SETS,
  SMALL_CHANGES_BYTES,
  WRITES,
} from './calls.ts';
import type { ObservedCall, Timeline } from './timeline.ts';

/** A counterexample in which a client got no correct answer between the start of the last call and `due`. */
export interface Overdue {
  readonly calls: readonly ObservedCall[];
  readonly client: string;
  readonly due: number;
}

export type Counterexample = readonly ObservedCall[] | Overdue;

type Properties = Readonly<Record<string, (timeline: Timeline) => Iterable<Counterexample>>>;

const overdue = (
  { client }: ObservedCall,
  due: number,
  calls: readonly ObservedCall[],
): Overdue => ({ calls, client, due });

/** The factor by which a duration on the slowest clock is longer in real time. */
const SLOWEST = 1 / (1 - DRIFT_PERCENT / 100);

/** Generous for handshakes, requests and renewals, but too few for polling in a loop. */
const PACKETS = { atStart: 40, perCall: 4, perMs: 0.03 };

const hasSucceeded = ({ isAnswered, reply }: ObservedCall): boolean =>
  isAnswered && reply !== DENIED && reply !== GAVE_UP && reply !== OUTDATED;

const hasWritten = (call: ObservedCall): boolean => hasSucceeded(call) && call.reply !== false;

export const isAcquired = ({ reply }: ObservedCall): boolean => typeof reply === 'number';

const locksOf = (timeline: Timeline, name: string) =>
  timeline.callsOf('lock', 'tryLock').filter(({ key }) => key === name);

const writeOf = (timeline: Timeline, key: string, value: unknown) =>
  timeline.callsOf(...SETS).find((each) => each.key === key && each.value === value);

/** The changes of a client's rights that concern a key or a prefix, and began by `end`. */
const grantsFor = (timeline: Timeline, { client, key, end }: ObservedCall) =>
  timeline
    .callsOf('grant')
    .filter(
      (grant) =>
        grant.user === client && grant.start <= end && (key === ROOT || key.startsWith(grant.key)),
    );

/** Every access that the client may have had to the key during the call. Initially it may write. */
function accessesDuring(timeline: Timeline, call: ObservedCall): readonly Access[] {
  if (call.key === ROOT) return AREAS.flatMap((key) => accessesDuring(timeline, { ...call, key }));
  const grants = grantsFor(timeline, call);
  const settled = grants.findLastIndex(({ isAnswered, end }) => isAnswered && end < call.start);
  return [undefined, ...grants].slice(settled + 1).map((grant) => grant?.access ?? 'write');
}

const permits = ({ op }: ObservedCall, access: Access): boolean =>
  access === 'write' || (access === 'read' && [...READS, 'watch', 'see', 'cache'].includes(op));

/** True if neither a fault nor a change of rights has affected the call by `time`. */
const isUndisturbed = (timeline: Timeline, call: ObservedCall, time: number): boolean =>
  timeline.isCalm(call.client, time) && grantsFor(timeline, { ...call, end: time }).length === 0;

/** The time after which a lock call no longer holds up others. */
function blocksUntil(timeline: Timeline, lock: ObservedCall): number {
  const { promptMs, faults, now } = timeline;
  const release = timeline.callsOf('release').find(({ id }) => id === lock.id);
  const end = isAcquired(lock) ? (release?.end ?? Number.POSITIVE_INFINITY) : lock.end;
  if (isUndisturbed(timeline, lock, Math.min(now, end + promptMs))) return end;
  const own = faults.filter(({ program, kind }) => program === lock.client && kind !== 'drift');
  // A request that the network has delayed may renew the lock at any later time.
  if (own.some(({ kind }) => kind !== 'crash')) return Number.POSITIVE_INFINITY;
  return (own[0]?.at ?? end) + SLOWEST * (lock.ttl ?? 0) + promptMs;
}

/** Yields each write that a watch without `holdMs` has not seen within `allowedMs`, with the watch and the deadline. */
function* unseenWrites(timeline: Timeline, allowedMs: (client: string) => number) {
  for (const watch of timeline.callsOf('watch').filter(({ holdMs }) => !holdMs)) {
    const seen = timeline.callsOf('see').filter(({ id }) => id === watch.id);
    const since = watch.start + timeline.promptMs;
    if (!timeline.isCalm(watch.client, since)) continue;
    for (const write of timeline.callsOf(...SETS).filter(hasWritten)) {
      const due = write.end + allowedMs(watch.client);
      const isWatched =
        (watch.isKey ? write.key === watch.key : write.key.startsWith(watch.key))
        && since < write.start
        && due < Math.min(watch.end, timeline.now);
      if (isWatched && !seen.some(({ value, start }) => value === write.value && start <= due))
        yield [watch, write, due] as const;
    }
  }
}

const looksOf = (timeline: Timeline) =>
  timeline.callsOf('look') as readonly (ObservedCall & { readonly state: CacheState })[];

export const SAFETY: Properties = {
  *'a lock has one holder at a time, and each has a higher token'(timeline) {
    for (const check of timeline.callsOf('isHeld').filter(({ reply }) => reply)) {
      const locks = locksOf(timeline, check.key).filter(isAcquired);
      const own = locks.find(({ id }) => id === check.id) as ObservedCall;
      for (const other of locks)
        if (other !== own && other.end < check.start && Number(other.reply) >= Number(own.reply))
          yield [own, other, check];
    }
  },
  *'a write with a lock takes effect only while the lock is held'(timeline) {
    const { log } = timeline;
    for (const write of timeline.callsOf('fence')) {
      const lock = locksOf(timeline, write.key).find(({ id }) => id === write.id) as ObservedCall;
      const change = log
        .changesOf({ prefix: guardedKey(write.key), isKey: true })
        .find(({ value }) => value === write.value);
      if (change === undefined) continue;
      const ofLock = log.changesOf({ prefix: write.key, isKey: true }, change.revision);
      const wasLost = ofLock.some(({ revision }) => revision > Number(lock.reply));
      if (wasLost || write.reply === LOCK_LOST) yield [lock, write];
    }
  },
  *'a cache shows only states that the store has had'(timeline) {
    const { log } = timeline;
    const looks = looksOf(timeline);
    // Keys of older data have the revision of the upgrade, and no key has a lower one.
    const base = Math.min(...looks.flatMap(({ state }) => state.entries.map((entry) => entry[2])));
    for (const look of looks) {
      const { revision, entries } = look.state;
      const keys = { prefix: look.key };
      const actual = log.stateAt(keys, revision);
      const isActual = entries.every(([key, value, shown]) => {
        const change = actual.get(key);
        return (
          change && Math.max(change.revision, base) === shown && (change.value ?? value) === value
        );
      });
      const { changes } = log.commitAt(keys, revision);
      const isTorn = new Set(changes.map((change) => change.revision <= revision)).size > 1;
      if (!isActual || entries.length !== actual.size || isTorn) yield [look];
    }
  },
  *'a cache never goes back'(timeline) {
    for (const looks of Map.groupBy(looksOf(timeline), ({ id }) => id).values())
      for (const [index, look] of looks.entries()) {
        const previous = looks[index - 1];
        if (previous && previous.state.revision > look.state.revision) yield [previous, look];
      }
  },
  *'a cache that has caught up lacks no earlier change'(timeline) {
    for (const look of looksOf(timeline)) {
      const { revision, caughtUpTo = 0 } = look.state;
      const changes = timeline.log.changesOf({ prefix: look.key }, caughtUpTo);
      if (changes.some((change) => change.revision > revision)) yield [look];
    }
  },
  *'a watch of transactions yields all changes of a request at once'(timeline) {
    for (const call of timeline.callsOf('commit')) {
      const { key: prefix, isKey = false, commit } = call;
      const { last, changes } = timeline.log.commitAt({ prefix, isKey }, commit?.revision ?? 0);
      const expected = changes.map(({ revision }) => revision);
      if (last !== commit?.revision || expected.join() !== commit.changes.join()) yield [call];
    }
  },
  *'holder() returns the value of the holder'(timeline) {
    for (const read of timeline.callsOf('holder').filter(hasSucceeded)) {
      const locks = locksOf(timeline, read.key);
      const checks = timeline
        .callsOf('isHeld')
        .filter(({ reply, start }) => reply && start > read.end);
      const holder = locks.find(
        ({ id, end }) => end < read.start && checks.some((each) => each.id === id),
      );
      if (holder && holder.value !== read.reply) yield [holder, read];
      if (read.reply !== undefined && !locks.some(({ value }) => value === read.reply))
        yield [read];
    }
  },
  *'a call succeeds only if its user has the right'(timeline) {
    for (const call of timeline
      .callsOf(...WRITES, ...READS, 'lock', 'tryLock')
      .filter(hasSucceeded))
      if (!accessesDuring(timeline, call).some((access) => permits(call, access)))
        yield [...grantsFor(timeline, call), call];
  },
  *'a call is denied only if its user lacks the right'(timeline) {
    for (const call of timeline.calls.filter(({ reply }) => reply === DENIED))
      if (accessesDuring(timeline, call).every((access) => permits(call, access)))
        yield [...grantsFor(timeline, call), call];
  },
  *'a watcher sees no value that was written after its user lost the right to read it'(timeline) {
    for (const seen of timeline.callsOf('see')) {
      const write = writeOf(timeline, seen.key, seen.value);
      if (
        write
        && !accessesDuring(timeline, { ...seen, start: write.start }).some((access) =>
          permits(seen, access),
        )
      )
        yield [...grantsFor(timeline, seen), write, seen];
    }
  },
  *'a watch fails only if the store has forgotten changes that it needs'(timeline) {
    const { changesBytes } = timeline.scenario.setup.limits ?? {};
    for (const watch of timeline.callsOf('watch').filter(({ reply }) => reply === FORGOTTEN)) {
      const isIdle =
        watch.key === IDLE_PREFIX
        && timeline.isCalm(watch.client, watch.end)
        && !timeline
          .callsOf('set')
          .some(({ key, start }) => key.startsWith(IDLE_PREFIX) && start < watch.end);
      if (changesBytes === undefined || (isIdle && changesBytes >= SMALL_CHANGES_BYTES))
        yield overdue(watch, watch.end, [watch]);
    }
  },
};

/** These apply while the servers and the client concerned have had no fault. */
export const TIMELINESS: Properties = {
  *'a request is answered promptly'(timeline) {
    for (const call of timeline.callsOf(...WRITES, ...READS, 'tryLock', 'release', 'grant')) {
      const due = call.start + timeline.promptMs;
      if (timeline.isCalm(call.client, due) && !(call.isAnswered && call.end <= due))
        yield overdue(call, due, [call]);
    }
  },
  *'a watcher sees a write promptly'(timeline) {
    for (const [watch, write, due] of unseenWrites(timeline, (client) =>
      timeline.notificationMs(client),
    ))
      if (isUndisturbed(timeline, watch, due)) yield overdue(watch, due, [watch, write]);
  },
  *'the remaining time to live of a key decreases'(timeline) {
    for (const read of timeline.callsOf('ttl').filter(({ reply }) => typeof reply === 'number')) {
      const writes = timeline
        .callsOf(...WRITES)
        .filter(({ key, start }) => key === read.key && start <= read.end);
      const mayRemain = ({ ttl = Number.POSITIVE_INFINITY, end }: ObservedCall): boolean =>
        Number(read.reply) <= ttl - (read.start - end) / SLOWEST + timeline.promptMs;
      if (
        writes.every(hasSucceeded)
        && !writes.some(mayRemain)
        && timeline.isCalm(read.client, read.end)
      )
        yield [...writes, read];
    }
  },
  *'waiters get a lock in order of arrival'(timeline) {
    for (const first of timeline.callsOf('lock'))
      for (const later of locksOf(timeline, first.key).filter(isAcquired)) {
        const isOvertaken = first.start + timeline.promptMs < later.start && later.end < first.end;
        if (isOvertaken && isUndisturbed(timeline, first, later.end)) yield [first, later];
      }
  },
  *'a key expires promptly'(timeline) {
    for (const read of timeline.callsOf('get')) {
      const write = writeOf(timeline, read.key, read.reply);
      if (write?.ttl === undefined || !hasWritten(write)) continue;
      const isExtended = timeline
        .callsOf('expire', 'expireAt', 'persist')
        .some(({ key }) => key === read.key);
      const due = write.end + SLOWEST * write.ttl + timeline.promptMs;
      if (!isExtended && read.start > due && timeline.isCalm(read.client, due))
        yield overdue(read, read.end, [write, read]);
    }
  },
  *'a key is gone once its deadline has passed'(timeline) {
    if (timeline.faults.some(({ kind }) => kind === 'jump' || kind === 'drift')) return;
    for (const due of timeline.callsOf('expireAt').filter(({ ttl }) => ttl === DUE_TTL))
      for (const read of timeline.callsOf('get')) {
        const write = read.key === due.key ? writeOf(timeline, read.key, read.reply) : undefined;
        if (write === undefined || write.end >= due.start || !hasWritten(due)) continue;
        const isExtended = timeline
          .callsOf('expire', 'expireAt', 'persist')
          .some((other) => other !== due && other.key === due.key && other.end >= due.start);
        const isLater = read.start >= Math.max(due.end, due.start + 2 * DUE_TTL);
        if (isLater && !isExtended && timeline.isCalm(read.client, read.end))
          yield [write, due, read];
      }
  },
  *'a client that waits sends few packets'(timeline) {
    for (const [client, packets] of timeline.packets) {
      const waits = timeline
        .callsOf('lock', 'watch', 'cache')
        .filter((call) => call.client === client);
      const waitedMs = waits.reduce(
        (sum, { start, end }) => sum + Math.min(end, timeline.now) - start,
        0,
      );
      const allowed =
        PACKETS.atStart + PACKETS.perCall * timeline.calls.length + PACKETS.perMs * waitedMs;
      if (waits.length > 0 && packets > allowed && timeline.isCalm(client, timeline.now))
        yield waits;
    }
  },
  *'a holder keeps its lock'(timeline) {
    for (const check of timeline.callsOf('isHeld'))
      if (check.reply === false && isUndisturbed(timeline, check, check.end)) yield [check];
  },
  *'a waiter gets the lock promptly after it is released, given up or expired'(timeline) {
    for (const waiter of timeline.callsOf('lock')) {
      const others = locksOf(timeline, waiter.key).filter((other) => other !== waiter);
      const ahead = others.filter(
        ({ start, end }) => start < waiter.start + timeline.promptMs || end < waiter.end,
      );
      // Of two waiters that arrive together, only one can be ahead.
      const isBehind = (other: ObservedCall) =>
        other.end > waiter.end && isUndisturbed(timeline, other, waiter.end);
      const blockers = ahead.filter((other) => !isBehind(other));
      const due =
        Math.max(waiter.start, ...blockers.map((other) => blocksUntil(timeline, other)))
        + timeline.notificationMs(waiter.client);
      if (waiter.end > due && isAcquired(waiter) && isUndisturbed(timeline, waiter, waiter.end))
        yield overdue(waiter, due, [...blockers, waiter]);
    }
  },
};

/** Clients leave a failed server within this time. It allows for several polls that time out. */
const FAILOVER_MS = (3 / 4) * OUTAGE_MS;

/** These apply despite faults. */
export const RESILIENCE: Properties = {
  *'a call ends when its signal is aborted'({ calls, faults, now, promptMs }) {
    for (const call of calls) {
      const { client, start, timeout = Number.POSITIVE_INFINITY, holdMs = 0 } = call;
      const isStopped = faults.some(
        ({ program, kind }) => program === client && ['pause', 'crash'].includes(kind),
      );
      const due = start + SLOWEST * (timeout + (call.op === 'watch' ? holdMs : 0)) + promptMs;
      if (!isStopped && Math.min(call.end, now) > due) yield overdue(call, due, [call]);
    }
  },
  *'requests and watches go on while one server is cut off'(timeline) {
    const { faults, now } = timeline;
    if (timeline.isSlowed || !faults.every((fault) => fault.for === OUTAGE_MS)) return;
    for (const call of timeline.callsOf(...WRITES, ...READS, 'release'))
      if (Math.min(call.end, now) > call.start + FAILOVER_MS)
        yield overdue(call, call.start + FAILOVER_MS, [call]);
    for (const [watch, write, due] of unseenWrites(timeline, () => FAILOVER_MS))
      if (grantsFor(timeline, watch).length === 0) yield overdue(watch, due, [watch, write]);
  },
};

/**
 * # Revisions of keys in the history of a store
 *
 * A *sighting* shows that a key had a revision at some time during a call. It comes from a reply to `read`, `revisionOf`
 * or `readRange`, or from a condition `revision` or a watch `untouched` that held. See `spec/apps/storeRevisions.ts`.
 *
 * A key never gets a revision back, nor a *stamp*: a revision with a count of timer changes. This module checks that
 * neither is seen after it has been replaced. `storeRevisions.ts` compares the sightings with the store's changes.
 */
import type { OperationReply, StoreOperation } from '../../../spec/apps/storeMessages.ts';
import type { Bytes } from '../../../spec/framework/bytes.ts';
import { firstIndex } from '../../framework/firstIndex.ts';
import type { CallConflict, TimedCall } from '../../framework/linearizability.ts';
import { type CallPart, changesTimer, changesValue, operationsOf } from './storeParts.ts';

export interface Sighting {
  readonly call: TimedCall;
  readonly key: Bytes;
  readonly revision: number;
  readonly value?: Bytes;
  readonly timerChanges?: number;
  /** True if the call itself has changed the key before. */
  readonly isOwn: boolean;
}

type Seen = Omit<Sighting, 'call' | 'isOwn'>;
type Conflict = Omit<CallConflict, 'about'>;

export const LATEST_REVISION = 'a key has the revision of its last change';
const LATEST_STAMP = 'a key is untouched only until its time to live is changed';
const REPLACED_ONCE = 'only one call changes a key that it has found at a revision';

const revisionName = ({ key, revision }: Seen): string => `${revision} any ${key}`;
const stampName = ({ key, revision, timerChanges }: Seen): string =>
  `${revision} ${timerChanges} ${key}`;

export class KeyRevisionChecker {
  /** Acknowledged calls that changed a key's value, or its timer. */
  readonly #writes: KeyCall[] = [];
  readonly #timerChanges: KeyCall[] = [];
  readonly #sightings: Sighting[] = [];
  /** For a revision or a stamp, the call that saw it and then replaced it. */
  readonly #replacedBy = new Map<string, TimedCall>();
  /** The transactions that failed on their only condition, with the revision that they required. */
  readonly #failures: (Seen & KeyCall)[] = [];
  #conflict: Conflict | undefined;

  get sightings(): readonly Sighting[] {
    return this.#sightings;
  }

  /** Returns the sightings of the call. */
  add(call: TimedCall, parts: readonly CallPart[]): readonly Sighting[] {
    const count = this.#sightings.length;
    /** What the call knows of each key, until it changes the key. */
    const current = new Map<Bytes, Seen>();
    const written = new Set<Bytes>();
    const see = (seen: Seen): void => {
      const before = current.get(seen.key);
      if (before !== undefined && before.revision !== seen.revision)
        this.#conflict ??= { clause: LATEST_REVISION, calls: [call] };
      current.set(seen.key, { ...before, ...seen });
      this.#sightings.push({ ...seen, call, isOwn: written.has(seen.key) });
    };
    const replaceStamp = (key: Bytes): void => {
      const seen = current.get(key);
      if (seen?.timerChanges === undefined) return;
      this.#replace(stampName(seen), call);
      current.set(key, { key, revision: seen.revision });
    };
    const write = (key: Bytes): void => {
      const seen = current.get(key);
      if (seen !== undefined) this.#replace(revisionName(seen), call);
      replaceStamp(key);
      current.delete(key);
      written.add(key);
      this.#writes.push({ key, call });
    };
    for (const part of parts) {
      for (const seen of seenBeforeOperations(part)) see(seen);
      this.#addFailure(call, part);
      for (const [operation, reply] of operationsOf(part)) {
        if (reply === undefined) continue;
        if (operation.type === 'deletePrefix') {
          for (const key of current.keys()) if (key.startsWith(operation.prefix)) write(key);
        } else if (changesValue(operation, reply)) write(operation.key);
        else if (!changesTimer(operation, reply))
          for (const seen of seenIn(operation, reply)) see(seen);
        else if (!written.has(operation.key)) {
          replaceStamp(operation.key);
          this.#timerChanges.push({ key: operation.key, call });
        }
      }
    }
    return this.#sightings.slice(count);
  }

  #replace(name: string, call: TimedCall): void {
    const other = this.#replacedBy.get(name);
    if (other !== undefined) this.#conflict ??= { clause: REPLACED_ONCE, calls: [other, call] };
    this.#replacedBy.set(name, call);
  }

  #addFailure(call: TimedCall, { request, reply }: CallPart): void {
    if (request.type !== 'transaction' || !reply || !('holds' in reply) || reply.holds) return;
    const [condition, ...others] = request.conditions;
    if (condition?.type === 'revision' && others.length === 0)
      this.#failures.push({ ...condition, call });
  }

  /** `reachedBy` returns the first time at which the store had certainly reached a revision. */
  check(reachedBy: (revision: number) => number): Conflict | undefined {
    const writes = new LaterCalls(this.#writes);
    const timerChanges = new LaterCalls(this.#timerChanges);
    const failures = Map.groupBy(this.#failures, revisionName);
    for (const [name, sightings] of Map.groupBy(this.#sightings, revisionName)) {
      const { key, revision } = sightings[0] as Sighting;
      const [first, last] = extremesOf(sightings);
      const replacing = [this.#replacedBy.get(name), writes.firstAfter(key, reachedBy(revision))];
      const failure = failures
        .get(name)
        ?.find(({ call }) => first.completed < call.invoked && call.completed < last.invoked);
      this.#conflict ??=
        checkOneValue(sightings)
        ?? checkNotReplaced(LATEST_REVISION, sightings, replacing)
        ?? this.#checkStamps(sightings, timerChanges)
        ?? (failure && {
          clause: 'a condition on a revision fails only if the key has changed',
          calls: [first, failure.call, last],
        });
    }
    return this.#conflict;
  }

  /** Checks the sightings of one revision of a key. */
  #checkStamps(all: readonly Sighting[], timerChanges: LaterCalls): Conflict | undefined {
    const stamps = all
      .filter((each) => each.timerChanges !== undefined)
      .sort((a, b) => Number(b.timerChanges) - Number(a.timerChanges));
    let sawHigherCount: TimedCall | undefined;
    for (const [name, sightings] of Map.groupBy(stamps, stampName)) {
      const { key } = sightings[0] as Sighting;
      const [first] = extremesOf(sightings);
      const changed = timerChanges.firstAfter(key, first.completed);
      const replacing = [this.#replacedBy.get(name), changed, sawHigherCount];
      const conflict = checkNotReplaced(LATEST_STAMP, sightings, replacing);
      if (conflict !== undefined) return conflict;
      sawHigherCount = firstCompleted(sawHigherCount ?? first, first);
    }
    return undefined;
  }
}

/** The sightings in a part's conditions and watched keys, or in its listing. */
function seenBeforeOperations({ request, reply }: CallPart): readonly Seen[] {
  if (request.type === 'readRange' && reply?.type === 'readEntries')
    return reply.entries.map(({ key, revision, value }) =>
      request.keysOnly ? { key, revision } : { key, revision, value },
    );
  if (reply === undefined || !('holds' in reply) || !reply.holds) return [];
  if (request.type === 'batch') return request.watched.filter((each) => each.type === 'untouched');
  return request.type === 'transaction'
    ? request.conditions.filter((each) => each.type === 'revision')
    : [];
}

const seenIn = (operation: StoreOperation, reply: OperationReply): readonly Seen[] =>
  'key' in operation && 'revision' in reply ? [{ ...reply, key: operation.key }] : [];

function checkOneValue(sightings: readonly Sighting[]): Conflict | undefined {
  const [one, ...others] = sightings.filter(({ value }) => value !== undefined);
  const other = others.find(({ value }) => value !== one?.value);
  return (
    one
    && other && { clause: 'a key has one value at each revision', calls: [one.call, other.call] }
  );
}

/** Each of the `replacing` calls shows that what the sightings saw was gone when that call completed. */
function checkNotReplaced(
  clause: string,
  sightings: readonly Sighting[],
  replacing: readonly (TimedCall | undefined)[],
): Conflict | undefined {
  const [first, last] = extremesOf(sightings);
  const earlier = replacing.find((call) => call !== undefined && call.completed < last.invoked);
  return earlier && { clause, calls: [first, earlier, last] };
}

/** The call that completed first, and the one that was invoked last. */
function extremesOf(sightings: readonly Sighting[]): readonly [TimedCall, TimedCall] {
  const calls = sightings.map(({ call }) => call);
  return [calls.reduce(firstCompleted), calls.reduce((a, b) => (b.invoked > a.invoked ? b : a))];
}

const firstCompleted = (a: TimedCall, b: TimedCall): TimedCall =>
  b.completed < a.completed ? b : a;

interface KeyCall {
  readonly key: Bytes;
  readonly call: TimedCall;
}

/** Finds, among the calls for a key that were invoked after a time, the one that completed first. */
class LaterCalls {
  /** By key, and latest invocation first, with the running minimum of completion. */
  readonly #byKey = new Map<Bytes, { readonly invoked: number; readonly first: TimedCall }[]>();

  constructor(calls: readonly KeyCall[]) {
    for (const { key, call } of calls.toSorted((a, b) => b.call.invoked - a.call.invoked)) {
      const later = this.#byKey.get(key) ?? [];
      this.#byKey.set(key, later);
      later.push({
        invoked: call.invoked,
        first: firstCompleted(later.at(-1)?.first ?? call, call),
      });
    }
  }

  firstAfter(key: Bytes, time: number): TimedCall | undefined {
    const calls = this.#byKey.get(key) ?? [];
    const count = firstIndex(calls.length, (index) => Number(calls[index]?.invoked) <= time);
    return calls[count - 1]?.first;
  }
}

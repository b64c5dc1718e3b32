/**
 * # The store's timers
 *
 * Implements `spec/apps/storeTime.ts`. The store's time advances only with a *tick*, a request of the leader. A key's
 * timer is numbered when it is set, and is `starting` until a tick has `seen` that number. It is then `running`, and
 * has a deadline. Running timers are also indexed by deadline, so a tick visits only those that it starts or expires.
 */
import type { StoreRecord, Tick } from '../../../spec/apps/storeMessages.ts';
import { MAX_TIME, type Timer } from '../../../spec/apps/storeTime.ts';
import type { ByteString } from '../../apps/fields.ts';
import { OrderedKeys } from '../../apps/orderedKeys.ts';
import { SnapshotMap } from '../../apps/snapshotMap.ts';

type StartingTimer = Timer & { readonly type: 'starting' };

/** A running timer is stored as its deadline. */
export type StoredTimer = StartingTimer | number;

export type RunningTimers = Iterable<readonly [key: ByteString, deadline: number]>;

/** Timers by name. */
export class TimerTable {
  readonly #starting = new Map<ByteString, StartingTimer>();
  #deadlines = new SnapshotMap<ByteString, number>();
  /** Each element is a deadline followed by a key. */
  readonly #byDeadline = new OrderedKeys();

  /** The number of timers. */
  get size(): number {
    return this.#starting.size + this.#deadlines.size;
  }

  /** True if a timer is waiting for a tick to start it. */
  get isStarting(): boolean {
    return this.#starting.size > 0;
  }

  get firstDeadline(): number {
    const { first } = this.#byDeadline;
    return first === undefined ? Number.POSITIVE_INFINITY : readDeadline(first);
  }

  startingKeys(): Iterable<ByteString> {
    return this.#starting.keys();
  }

  get(key: ByteString): StoredTimer | undefined {
    return this.size === 0 ? undefined : (this.#starting.get(key) ?? this.#deadlines.get(key));
  }

  set(key: ByteString, timer: StoredTimer | undefined): void {
    const deadline = this.#deadlines.get(key);
    if (deadline === undefined) this.#starting.delete(key);
    else {
      this.#deadlines.delete(key);
      this.#byDeadline.delete(toSortKey(deadline, key));
    }
    if (typeof timer === 'object') this.#starting.set(key, timer);
    else if (timer !== undefined) {
      this.#deadlines.set(key, timer);
      this.#byDeadline.add(toSortKey(timer, key));
    }
  }

  /** Removes the running timers of the keys with a prefix, in one pass over all timers. Returns them. */
  extractRunning(prefix: ByteString): RunningTimers {
    const extracted = this.#byDeadline.extract((each) => each.startsWith(prefix, DEADLINE_BYTES));
    if (2 * extracted.length <= this.#deadlines.size)
      for (const [key] of timersIn(extracted)) this.#deadlines.delete(key);
    else {
      this.#deadlines = new SnapshotMap();
      for (const [key, deadline] of timersIn(this.#byDeadline.from('')))
        this.#deadlines.set(key, deadline);
    }
    return { [Symbol.iterator]: () => timersIn(extracted) };
  }

  /** Starts the timers that a tick has seen. */
  start(to: number, seen: number): void {
    for (const [key, { ttl, number }] of this.#starting)
      if (number <= seen) this.set(key, to + ttl);
  }

  /** The name of the timer with the earliest deadline, if that is before `now`. */
  dueAt(now: number): ByteString | undefined {
    return this.firstDeadline < now ? this.#byDeadline.first?.slice(DEADLINE_BYTES) : undefined;
  }

  /** Returns the current timers in any order. The caller must exhaust the iterator or call `return`. */
  snapshot(): Iterator<StoreRecord & { readonly key: ByteString }, undefined> {
    const starting = [...this.#starting];
    const running = this.#deadlines.snapshot();
    return {
      next() {
        const [key, timer] = starting.pop() ?? running.next().value ?? [];
        if (key === undefined) return { done: true, value: undefined };
        const fields = typeof timer === 'number' ? { type: 'running', deadline: timer } : timer;
        return { value: { key, ...fields } };
      },
      return() {
        running.return?.();
        return { done: true, value: undefined };
      },
    };
  }
}

/** The store's time, and the timers of its keys. */
export class StoreTime extends TimerTable {
  now = 0;
  /** The number of the timer that was set last. */
  timersSet = 0;
  /** The timers of the waiters for locks. */
  readonly waiters = new TimerTable();
  /** For some keys with a timer, the time by the leader's wall clock at which they expire at the latest. */
  readonly deadlines = new TimerTable();
  /** The leader's wall clock at the last `wallTick`. */
  wall = 0;

  /** Returns a key's remaining time to live, if it has one. */
  left(key: ByteString): number | undefined {
    const timer = this.get(key);
    if (timer === undefined) return undefined;
    const byTimer = typeof timer === 'number' ? timer - this.now : timer.ttl;
    const byDeadline = (this.deadlineOf(key) ?? Number.POSITIVE_INFINITY) - this.wall;
    return Math.max(0, Math.min(byTimer, byDeadline));
  }

  deadlineOf(key: ByteString): number | undefined {
    return this.deadlines.get(key) as number | undefined;
  }

  /** True if the key's deadline was before the last `wallTick`, which had too many keys to expire. */
  isOverdue(key: ByteString): boolean {
    return (this.deadlineOf(key) ?? this.wall) < this.wall;
  }

  /** Creates a timer that has not started yet. */
  next(ttl: number): StartingTimer {
    return { type: 'starting', ttl, number: ++this.timersSet };
  }

  /** Applies a tick. Returns false if it is stale or invalid. */
  tick(tick: Tick): boolean {
    const { from, to, seen } = tick;
    if (from !== this.now || to <= from || to > MAX_TIME || seen > this.timersSet) return false;
    this.now = to;
    if (tick.type === 'wallTick') this.wall = tick.wall;
    this.start(to, seen);
    this.waiters.start(to, seen);
    return true;
  }

  /** The next key that expires after a tick, if any: first by its deadline, and then by its timer. */
  dueAfter(tick: Tick): ByteString | undefined {
    const overdue = tick.type === 'wallTick' ? this.deadlines.dueAt(tick.wall) : undefined;
    return overdue ?? this.dueAt(this.now);
  }
}

/** The size of the deadline at the start of a sort key. */
const DEADLINE_BYTES = 7;

function toSortKey(deadline: number, key: ByteString): ByteString {
  const bytes = Buffer.allocUnsafe(DEADLINE_BYTES + key.length);
  bytes.writeUIntBE(Math.floor(deadline / 256), 0, DEADLINE_BYTES - 1);
  bytes[DEADLINE_BYTES - 1] = deadline % 256;
  bytes.write(key, DEADLINE_BYTES, 'latin1');
  return bytes.toString('latin1');
}

function* timersIn(sortKeys: Iterable<ByteString>): Generator<[ByteString, number]> {
  for (const sortKey of sortKeys) yield [sortKey.slice(DEADLINE_BYTES), readDeadline(sortKey)];
}

function readDeadline(sortKey: ByteString): number {
  let deadline = 0;
  for (let i = 0; i < DEADLINE_BYTES; i++) deadline = deadline * 256 + sortKey.charCodeAt(i);
  return deadline;
}

/**
 * # The timers of the store that runs
 *
 * They do what `spec/apps/storeTime.ts` says. Those that run are also kept in the order of their deadlines, so a tick
 * looks only at the timers that it starts or ends.
 */
import type { StoreRecord, Tick } from '../../spec/apps/storeMessages.ts';
import { MAX_TIME, type Timer } from '../../spec/apps/storeTime.ts';
import type { ByteString } from './fields.ts';
import { OrderedKeys } from './orderedKeys.ts';
import { SnapshotMap } from './snapshotMap.ts';

type Starting = Timer & { readonly type: 'starting' };

/** A timer that runs is its deadline. */
export type KeptTimer = Starting | number;

export class StoreTime {
  now = 0;
  /** The number of the timer that was set last. */
  timersSet = 0;
  readonly #starting = new Map<ByteString, Starting>();
  readonly #deadlines = new SnapshotMap<ByteString, number>();
  /** Each is a deadline and a key. */
  readonly #order = new OrderedKeys();

  /** How many timers there are. */
  get size(): number {
    return this.#starting.size + this.#deadlines.size;
  }

  /** Whether a timer waits for a tick that starts it. */
  get isStarting(): boolean {
    return this.#starting.size > 0;
  }

  get firstDeadline(): number {
    const { first } = this.#order;
    return first === undefined ? Number.POSITIVE_INFINITY : deadlineIn(first);
  }

  get(key: ByteString): KeptTimer | undefined {
    return this.size === 0 ? undefined : (this.#starting.get(key) ?? this.#deadlines.get(key));
  }

  /** What is left of a key's time to live, if it has one. */
  left(key: ByteString): number | undefined {
    const timer = this.get(key);
    return typeof timer === 'number' ? Math.max(0, timer - this.now) : timer?.ttl;
  }

  /** A timer that has yet to start. */
  next(ttl: number): Starting {
    return { type: 'starting', ttl, number: ++this.timersSet };
  }

  set(key: ByteString, timer: KeptTimer | undefined): void {
    const deadline = this.#deadlines.get(key);
    if (deadline === undefined) this.#starting.delete(key);
    else {
      this.#deadlines.delete(key);
      this.#order.delete(sortable(deadline, key));
    }
    if (typeof timer === 'object') this.#starting.set(key, timer);
    else if (timer !== undefined) {
      this.#deadlines.set(key, timer);
      this.#order.add(sortable(timer, key));
    }
  }

  /** Says whether the tick counts. */
  tick({ from, to, seen }: Tick): boolean {
    if (from !== this.now || to <= from || to > MAX_TIME || seen > this.timersSet) return false;
    this.now = to;
    for (const [key, { ttl, number }] of this.#starting)
      if (number <= seen) this.set(key, to + ttl);
    return true;
  }

  /** The key whose time was over first, if there is one. */
  get due(): ByteString | undefined {
    return this.firstDeadline < this.now ? this.#order.first?.slice(DIGITS) : undefined;
  }

  /** The timers as they are now, in any order. All are read, or `return` is called. */
  snapshot(): Iterator<StoreRecord & { readonly key: ByteString }, undefined> {
    const [starting, running] = [[...this.#starting], this.#deadlines.snapshot()];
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

/** How many bytes a deadline has before its key. */
const DIGITS = 7;

function sortable(deadline: number, key: ByteString): ByteString {
  const bytes = Buffer.allocUnsafe(DIGITS + key.length);
  bytes.writeUIntBE(Math.floor(deadline / 256), 0, DIGITS - 1);
  bytes[DIGITS - 1] = deadline % 256;
  bytes.write(key, DIGITS, 'latin1');
  return bytes.toString('latin1');
}

function deadlineIn(sorted: ByteString): number {
  let deadline = 0;
  for (let at = 0; at < DIGITS; at++) deadline = deadline * 256 + sorted.charCodeAt(at);
  return deadline;
}

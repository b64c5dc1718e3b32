/**
 * # A sequential model of the store, as its clients see it
 *
 * The model has no clock. Times to live are either shorter than a behaviour or whole years, and are compared roughly.
 * The timed scenarios check deadlines.
 */
import type { ClientCall } from '../../../programs/history.ts';
import { type Change, isError, LAST_KEY, type Reply, SESSION_KEYS } from './history.ts';
import { type Accounts, isInRange, type KeyRange, type Needs } from './rights.ts';

export const TOLERANCE_MS = 5 * 86_400_000;

/** A reply, or a description of the possible ones. An error matches all errors that begin with its text. */
export type Expected =
  Reply | RegExp | { readonly near: number; readonly within: number } | readonly Expected[];

export function matches(expected: Expected | undefined, actual: unknown): boolean {
  if (typeof expected !== 'object' || expected === null) return expected === actual;
  if (isError(expected)) return isError(actual) && actual.error.startsWith(expected.error);
  if (expected instanceof RegExp) return !isError(actual) && expected.test(`${actual}`);
  if ('near' in expected)
    return Number(actual ?? -1) >= 0 && Math.abs(Number(actual) - expected.near) <= expected.within;
  return (
    Array.isArray(actual)
    && actual.length === expected.length
    && expected.every((each, index) => matches(each, actual[index]))
  );
}

export interface State {
  /** False until the store numbers its changes. */
  readonly hasRevisions: boolean;
  readonly revision: number;
  readonly entries: Readonly<Record<string, { readonly value: string; readonly ttl: number }>>;
  readonly accounts: Accounts;
  /** Each `WATCH` whose `EXEC` is still to come. */
  readonly watches: Readonly<Record<string, Watch>>;
}

interface Watch {
  readonly since: number;
  /** The keys that it adds to its transaction. */
  readonly keys: readonly string[];
  readonly hasMissingKey: boolean;
  /** True once the time to live of one of the keys was set or removed. */
  readonly hasTimerChange: boolean;
}

export const NO_TTL = Number.POSITIVE_INFINITY;

/** One atomic step of the model. */
export class Execution {
  state: State;
  changes: readonly Change[] = [];
  /** Makes a nondeterministic choice. The search of `linearize.ts` tries both results. */
  readonly choose: () => boolean;

  constructor(state: State, choose: () => boolean) {
    this.state = state;
    this.choose = choose;
  }

  get(key: string): string | null {
    return this.state.entries[key]?.value ?? null;
  }

  has(key: string): boolean {
    return key in this.state.entries;
  }

  ttl(key: string): number {
    return this.state.entries[key]?.ttl ?? NO_TTL;
  }

  expiresWithin(key: string, ttl: number): boolean {
    return Math.abs(this.ttl(key) - ttl) < TOLERANCE_MS ? this.choose() : this.ttl(key) < ttl;
  }

  set(key: string, value: string, ttl = NO_TTL): void {
    this.#change({ ...this.state.entries, [key]: { value, ttl } }, { type: 'set', key, value });
  }

  delete(key: string, type: Change['type'] = 'deleted'): boolean {
    const { [key]: entry, ...others } = this.state.entries;
    if (entry) this.#change(others, { type, key });
    return entry !== undefined;
  }

  /** Returns whether the key existed. A time that has passed deletes it. */
  expire(key: string, ttl: number): boolean {
    const value = this.get(key);
    if (value === null || ttl <= 0) return this.delete(key);
    if (ttl === NO_TTL && this.ttl(key) === NO_TTL) return true;
    const entries = { ...this.state.entries, [key]: { value, ttl } };
    const watches = { ...this.state.watches };
    for (const [id, watch] of Object.entries(watches))
      if (watch.keys.includes(key)) watches[id] = { ...watch, hasTimerChange: true };
    this.state = { ...this.state, entries, watches };
    return true;
  }

  persist(key: string): boolean {
    return this.ttl(key) !== NO_TTL && this.expire(key, NO_TTL);
  }

  append(key: string, suffix: string): number {
    const value = (this.get(key) ?? '') + suffix;
    this.set(key, value, this.ttl(key));
    return value.length;
  }

  add(key: string, amount: bigint): number | 'notNumber' | 'overflow' {
    const fits = (number: bigint): boolean => -(2n ** 63n) <= number && number < 2n ** 63n;
    const value = this.get(key) ?? '0';
    if (!/^(?:0|-?[1-9]\d*)$/.test(value) || !fits(BigInt(value))) return 'notNumber';
    const sum = BigInt(value) + amount;
    if (!fits(sum)) return 'overflow';
    this.set(key, `${sum}`, this.ttl(key));
    return Number(sum);
  }

  #change(entries: State['entries'], change: Omit<Change, 'revision'>): void {
    const revision = this.state.revision + Number(this.state.hasRevisions);
    this.state = { ...this.state, entries, revision };
    this.changes = [...this.changes, { ...change, revision }];
  }
}

/** What a request does in the model. `needs` lists the keys that it accesses; without it, no rights are checked. */
export interface Effect {
  readonly needs?: Needs | undefined;
  /** True if every later change must have a revision. */
  readonly readsRevision?: boolean;
  run(store: Execution): Expected;
}

export const constant = (reply: Expected): Effect => ({ run: () => reply });

/** A call, or a part of one, that takes effect at one instant. */
export interface Atom extends Effect {
  readonly call: ClientCall;
  /** The call, as a violation shows it. */
  readonly text: string;
  /** The property that a wrong reply violates. */
  readonly clause: string;
  /** The atoms of a connection take effect in order. */
  readonly connection: string;
  readonly user: string | undefined;
  /** `undefined` if the call may or may not have been executed. */
  readonly reply: Reply | undefined;
}

/**
 * A listing is read in pages, so it is one atom for each key.
 * `isSelected` says which keys of the range are wanted.
 */
export function listingAtoms(
  base: Omit<Atom, 'run'>,
  range: KeyRange,
  listed: readonly (readonly [key: string, value: string])[] | undefined,
  { keysOnly = true, limit = Number.POSITIVE_INFINITY, isSelected = (_: string): boolean => true },
): readonly Atom[] {
  const whole = { ...base, clause: 'a listing has each key of its range once, and in order' };
  if (listed === undefined) return [{ ...whole, needs: { range }, run: () => [] }];
  const values = new Map(listed);
  const wanted = [...SESSION_KEYS, LAST_KEY].filter(
    (key) => isInRange(key, range) && isSelected(key),
  );
  const keys = wanted.filter((key) => values.has(key)).slice(0, limit);
  return [
    { ...whole, needs: { range }, reply: listed.map(([key]) => key), run: () => keys },
    ...wanted
      .filter((key) => limit > 0 && key <= (keys[limit - 1] ?? key))
      .map((key) => ({
        ...whole,
        text: `${base.text}, for the key "${key}"`,
        needs: { reads: [key] },
        reply: values.get(key) ?? null,
        run: (store: Execution) => (keysOnly && store.has(key) ? '' : store.get(key)),
      })),
  ];
}

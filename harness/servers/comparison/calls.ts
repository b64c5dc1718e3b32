/**
 * # The calls of a load
 *
 * A *load* (`scenario.ts`) is a series of calls by one client, derived from a seed. Two releases may order concurrent
 * calls differently. So the cost of a call must not depend on the order: it reads *stored* keys, which were written
 * before the first round, or writes keys of its own load and operation.
 */
import { Random } from '../../simulator/random.ts';
import type { Load, Operation } from './scenario.ts';

export interface Call {
  readonly load: Load;
  readonly index: number;
  readonly op: Operation;
  /** The length of its value. */
  readonly bytes: number;
  /** The key that it writes. */
  readonly key: string;
  /** The prefix of `STORED_KEYS` keys with values of `bytes`, and one of them. */
  readonly storedPrefix: string;
  readonly storedKey: string;
}

export const SMALL_BYTES = 20;
export const STORED_KEYS = 3;

/** If the store has users, they have different rights to these. */
export const PREFIXES = { open: 'open/', restricted: 'restricted/' } as const;

/** In a burst, this many calls may write one key, or wait for one lock. */
const CALLS_PER_KEY = 4;

/** The time to live of keys. Some expire while the program runs. */
export const TTL_MS = 2_000;

export function callsOf(load: Load): readonly Call[] {
  const { seed, count, operations, pattern, longShare, longBytes, restrictedShare } = load;
  const random = new Random(seed);
  return Array.from({ length: count }, (_, index) => {
    const op = random.pick(operations);
    const bytes = random.fraction() < longShare && hasValue(op) ? longBytes : SMALL_BYTES;
    const prefix = random.fraction() < restrictedShare ? PREFIXES.restricted : PREFIXES.open;
    const sharesKey = pattern.type === 'burst' && !NEEDS_OWN_KEY.includes(op);
    const key = `${prefix}${seed}/${op}/${sharesKey ? Math.floor(index / CALLS_PER_KEY) : index}/`;
    const storedPrefix = `${prefix}stored/${bytes}/`;
    const storedKey = storedPrefix + (index % STORED_KEYS);
    return { load, index, op, bytes, key, storedPrefix, storedKey };
  });
}

const NEEDS_OWN_KEY: readonly Operation[] = ['hold', 'tryLock', 'watch'];

/** How many values of `bytes` a call carries. */
const VALUES: Partial<Record<Operation, number>> = {
  get: 1,
  set: 1,
  setWithTtl: 1,
  append: 1,
  compareAndSet: 1,
  transaction: 2,
  getMany: 1,
  setMany: 1,
  list: STORED_KEYS,
  watch: 2,
};

const hasValue = (op: Operation): boolean => op in VALUES;

/** The keys of `getMany` and `setMany`, besides the one with `bytes`. */
export const furtherKeys = ({ key, load }: Call): readonly string[] =>
  Array.from({ length: load.width - 1 }, (_, index) => key + index);

/** An operation takes about as much real time as this many bytes. */
const OPERATION_BYTES = 500;

export const bytesOf = (calls: readonly Call[]): number =>
  calls.reduce((sum, { op, bytes, load }) => {
    const operations = op === 'getMany' || op === 'setMany' ? load.width : 1;
    return sum + bytes * (VALUES[op] ?? 0) + operations * OPERATION_BYTES;
  }, 0);

/** Identifies a call in both runs. */
export const idOf = ({ load, index }: Call): string => `${load.round}.${load.seed}.${index}`;

/** Identifies the time for which a call of `hold` keeps its lock. */
export const tenureIdOf = (call: Call): string => `${idOf(call)} held`;

export const formatCall = ({ op, index, bytes }: Call): string =>
  `${op} #${index}${bytes > SMALL_BYTES ? ` of ${bytes} bytes` : ''}`;

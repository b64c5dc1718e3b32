/**
 * # Random store requests, generated from the message tables and the current state
 *
 * The *tables* of `spec/apps/storeMessages.ts` have one *row* for each message type, which gives the *kind* (the type)
 * of each field. A request is built from a random row. Each field gets the value in the state that it will be compared
 * with, a near miss of that value, or any value of its kind. So only a new kind of field needs a change here.
 */

import { lastForgottenRevision } from '../../../spec/apps/storeChanges.ts';
import * as tables from '../../../spec/apps/storeMessages.ts';
import { MAX_TTL } from '../../../spec/apps/storeMessages.ts';
import { stampOf } from '../../../spec/apps/storeRevisions.ts';
import type { StoreState } from '../../../spec/apps/storeState.ts';
import { timeLeft } from '../../../spec/apps/storeTime.ts';
import type { Bytes } from '../../../spec/framework/bytes.ts';
import type { Random } from '../../simulator/random.ts';
import { nearMiss } from './guidedEvents.ts';

type Kind = keyof tables.FieldTypes;
type Row = tables.MessageTable[string];

/** The values from which one sequence's requests are built. */
export interface Vocabulary {
  readonly keys: readonly Bytes[];
  readonly values: readonly Bytes[];
  /** The lengths of lists. */
  readonly lengths: readonly number[];
  /** The allowed types of requests and conditions. Default: all. */
  readonly types?: readonly string[];
  /** How often these types occur, instead of their default weights. */
  readonly weights?: Readonly<Record<string, number>>;
}

/** Field kinds that hold a list of messages. The kinds in `NESTED` hold a single message. */
const LISTS: Partial<Record<Kind, tables.MessageTable>> = {
  conditions: tables.CONDITIONS,
  operations: tables.OPERATIONS,
  watched: tables.WATCHED,
  batch: tables.BATCHED,
  rights: tables.RIGHTS,
  users: tables.USERS,
};
const NESTED: typeof LISTS = { request: tables.USER_REQUESTS, user: tables.USERS };

const ALL_REQUESTS = { ...tables.REQUESTS, ...tables.MANAGEMENT };

const NUMBERS = {
  integer: [1n, -1n, 0n, 10n, 2n ** 53n + 1n, 2n ** 63n - 1n, 2n ** 63n - 1n, -(2n ** 63n)],
  natural: [0, 1, 1, 2, 2, 3, 5, 300, 2 ** 32 + 1, MAX_TTL, MAX_TTL + 1],
  count: [0, 1, 2, 3, 100, 2 ** 31 - 1, -1],
} as const;

/**
 * The values in the state that a field is compared with, by `'kind name'`. `undefined` selects any value of the kind.
 */
const RELEVANT_VALUES: Readonly<
  Record<
    string,
    (state: StoreState, key: Bytes) => readonly (Bytes | number | bigint | undefined)[]
  >
> = {
  'value value': ({ entries, waiters }, key) => [
    entries.get(key),
    ...waiters.filter((waiter) => waiter.key === key).map(({ value }) => value),
  ],
  'key key': ({ time, waiters }) => [
    ...time.timers.keys(),
    ...waiters.map(({ key }) => key),
    undefined,
  ],
  'key user': ({ users }) => [...users.byKey.keys()],
  'key name': ({ users }) => [...users.byKey.values()].map(({ name }) => name),
  'key prefix': ({ entries }) => ['', [...entries.keys()].at(-1)],
  'key from': () => [''],
  'key to': () => [''],
  'integer amount': ({ entries }, key) => [...overflowAmounts(entries.get(key)), undefined],
  'count maxReplyBytes': () => [4, 8, 1_000, 1_000, 1_000],
  'count version': ({ version }) => [version + 1],
  'natural ttl': ({ time }, key) => [timeLeft(time, key)],
  'natural since': ({ changes }) => [changes.revision, lastForgottenRevision(changes)],
  'natural timerChanges': ({ revisions }, key) => [stampOf(revisions, key).timerChanges],
  'natural wall': ({ time }) => [
    time.wall + 1,
    ...[...time.deadlines.values()].map((deadline) => deadline + 1),
  ],
  'key backup': ({ bumpedFor }) => [bumpedFor, undefined, undefined],
  'natural revision': ({ changes, entries, revisions }, key) =>
    entries.has(key) ? [stampOf(revisions, key).revision] : [changes.revision + 1, undefined],
  'natural from': ({ time }) => [time.now],
  'natural to': ({ time }) =>
    [1, ...[...time.timers.keys()].map((key) => timeLeft(time, key) ?? 0)].map(
      (left) => time.now + left + 1,
    ),
  'natural ticket': ({ time, waiters }) => [time.timersSet, ...waiters.map(({ ticket }) => ticket)],
  'natural seen': ({ time }) => [time.timersSet],
};

/** The 64-bit increments closest to 0 that make the value overflow 64 bits. */
const overflowAmounts = (value = ''): readonly bigint[] =>
  (/^-?\d{1,19}$/.test(value) ? [2n ** 63n, -(2n ** 63n) - 1n] : [])
    .map((beyond) => beyond - BigInt(value))
    .filter((amount) => amount === BigInt.asIntN(64, amount));

/** The probability that a field is taken from the state. */
const FROM_STATE = 0.8;
/** The probability that it then becomes a near miss. */
const NEAR_MISS = 0.2;
/** The same probability for a field of the kind `value`. */
const VALUE_NEAR_MISS = 0.5;
/** The probability of truncating a *part*: one of the encoded requests that an `each` request contains. */
const MALFORMED_PART = 0.05;

/** A key expires only after an `expire` and two ticks, and a batch has the most branches. */
const WEIGHTS: Readonly<Record<string, number>> = {
  expire: 6,
  tick: 16,
  wallTick: 8,
  batch: 14,
  each: 12,
};

/** The default weight of a row grows with its number of fields and nested messages. */
const weightOf = ({ fields }: Row): number =>
  Object.values(fields).reduce((sum, kind) => sum + (kind in LISTS || kind in NESTED ? 3 : 1), 0)
  || 1;

/** Returns a function that generates a request for a given state. */
export function storeRequests(
  vocabulary: Vocabulary,
  random: Random,
): (state: StoreState) => Bytes {
  const { keys, values, lengths, types } = vocabulary;
  const weights = { ...WEIGHTS, ...vocabulary.weights };
  const pools = { ...NUMBERS, key: keys, value: values, yesOrNo: [false, true] };
  const weighted = new Map<tables.MessageTable, readonly (readonly [string, Row])[]>();
  let isInPart = false;

  function randomMessage(table: tables.MessageTable, state: StoreState): { readonly type: string } {
    const rows =
      weighted.get(table)
      ?? Object.entries(table)
        .filter(([type]) => types?.includes(type) ?? true)
        .flatMap((row) => Array.from({ length: weights[row[0]] ?? weightOf(row[1]) }, () => row));
    weighted.set(table, rows);
    const [type, { fields }] = random.pick(rows);
    const result: Record<string, unknown> & { type: string } = { type };
    for (const [name, kind] of Object.entries(fields)) {
      result[name] = randomField(name, kind, `${result['key']}`, state);
    }
    return result;
  }

  function randomField(name: string, kind: Kind, key: Bytes, state: StoreState): unknown {
    if (kind === 'parts')
      return Array.from({ length: random.pick(lengths) }, () => randomPart(state));
    if (kind === 'keys')
      return Array.from({ length: random.pick(lengths) }, () =>
        randomField('key', 'key', key, state),
      );
    const list = LISTS[kind];
    const nested = NESTED[kind];
    if (nested) return randomMessage(nested, state);
    if (list) return Array.from({ length: random.pick(lengths) }, () => randomMessage(list, state));
    const pool = (pools as Partial<Record<Kind, readonly unknown[]>>)[kind];
    if (pool === undefined) throw new RangeError(`no values are known for fields of kind ${kind}`);
    const candidates =
      random.happens(FROM_STATE) && RELEVANT_VALUES[`${kind} ${name}`]?.(state, key);
    const candidate = candidates ? random.pick(candidates) : undefined;
    if (candidate === undefined) return random.pick(pool);
    if (!random.happens(kind === 'value' ? VALUE_NEAR_MISS : NEAR_MISS)) return candidate;
    if (typeof candidate === 'string') return nearMiss(candidate, random);
    const step = random.pick([-1, 1]);
    return typeof candidate === 'bigint' ? candidate + BigInt(step) : Math.max(0, candidate + step);
  }

  /** An `each` inside an `each` never executes its parts, so those are a fixed short request. */
  function randomPart(state: StoreState): Bytes {
    if (isInPart) return tables.encodeRequest({ type: 'status' });
    isInPart = true;
    const part = encode(randomMessage(random.pick([ALL_REQUESTS, tables.USER_REQUESTS]), state));
    isInPart = false;
    return random.happens(MALFORMED_PART) ? part.slice(0, random.below(part.length)) : part;
  }

  return (state) => encode(randomMessage(ALL_REQUESTS, state));
}

const encode = (request: { readonly type: string }): Bytes =>
  request.type in tables.MANAGEMENT
    ? tables.encodeManagement(request as tables.ManagementRequest)
    : tables.encodeRequest(request as tables.StoreRequest);

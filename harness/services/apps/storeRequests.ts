/**
 * # Requests of a store, drawn from its tables and its state
 *
 * A request is any row of the specification's tables. A field has what the state compares it with, a near miss of that,
 * or any value of its kind. So a new row needs nothing here, unless it has a new kind of field.
 */
import type { Store } from '../../../spec/apps/store.ts';
import { forgottenOf } from '../../../spec/apps/storeChanges.ts';
import * as tables from '../../../spec/apps/storeMessages.ts';
import { LONGEST_TTL } from '../../../spec/apps/storeMessages.ts';
import { timeLeft } from '../../../spec/apps/storeTime.ts';
import type { Bytes } from '../../../spec/framework/bytes.ts';
import type { Random } from '../../simulation/random.ts';
import { nearMiss } from './guidedEvents.ts';

type Kind = keyof tables.Kinds;
type Row = tables.Messages[string];

/** What the requests of one sequence are made of. */
export interface Vocabulary {
  readonly keys: readonly Bytes[];
  readonly values: readonly Bytes[];
  /** The lengths of lists. */
  readonly lengths: readonly number[];
  /** The types of requests and conditions; all, if absent. */
  readonly types?: readonly string[];
}

/** The kinds of fields that have a list of messages, and those that have one. */
const LISTS: Partial<Record<Kind, tables.Messages>> = {
  conditions: tables.CONDITIONS,
  operations: tables.OPERATIONS,
  watched: tables.WATCHED,
  batch: tables.BATCHED,
  rights: tables.RIGHTS,
  users: tables.USERS,
};
const PARTS: typeof LISTS = { request: tables.USER_REQUESTS, user: tables.USERS };

const ALL = { ...tables.REQUESTS, ...tables.MANAGEMENT };

const NUMBERS = {
  integer: [1n, -1n, 0n, 10n, 2n ** 53n + 1n, 2n ** 63n - 1n, 2n ** 63n - 1n, -(2n ** 63n)],
  natural: [0, 1, 1, 2, 2, 3, 5, 300, 2 ** 32 + 1, LONGEST_TTL, LONGEST_TTL + 1],
  count: [0, 1, 2, 3, 100, 2 ** 31 - 1, -1],
} as const;

/** What the state compares a field with, by the field's kind and name. `key` is that of the same message. */
const COMPARED: Readonly<
  Record<string, (state: Store, key: Bytes) => readonly (Bytes | number | bigint | undefined)[]>
> = {
  'value value': ({ entries }, key) => [entries.get(key)],
  'key key': ({ time }) => [...time.timers.keys(), undefined],
  'key user': ({ users }) => [...users.byKey.keys()],
  'key name': ({ users }) => [...users.byKey.values()].map(({ name }) => name),
  'key prefix': () => [''],
  'key from': () => [''],
  'key to': () => [''],
  'integer amount': ({ entries }, key) => [...overflowing(entries.get(key)), undefined],
  'count version': ({ version }) => [version + 1],
  'natural ttl': ({ time }, key) => [timeLeft(time, key)],
  'natural since': ({ changes }) => [changes.revision, forgottenOf(changes)],
  'key backup': ({ bumpedFor }) => [bumpedFor, undefined, undefined],
  'natural revision': ({ changes }) => [changes.revision + 1, undefined],
  'natural from': ({ time }) => [time.now],
  'natural to': ({ time }) =>
    [1, ...[...time.timers.keys()].map((key) => timeLeft(time, key) ?? 0)].map(
      (left) => time.now + left + 1,
    ),
  'natural seen': ({ time }) => [time.timersSet],
};

/** The amounts nearest to 0 that take a number out of 64 bits, as far as they have 64 bits themselves. */
const overflowing = (value = ''): readonly bigint[] =>
  (/^-?\d{1,19}$/.test(value) ? [2n ** 63n, -(2n ** 63n) - 1n] : [])
    .map((beyond) => beyond - BigInt(value))
    .filter((amount) => amount === BigInt.asIntN(64, amount));

/** The probabilities that a field has what it is compared with, and then a near miss: any field, and a value. */
const [FROM_STATE, NEAR, OTHER_VALUE] = [0.8, 0.2, 0.5];

/** A key expires only after an `expire` and two ticks, and a batch has the most branches. */
const WEIGHTS: Readonly<Record<string, number>> = { expire: 6, tick: 16, batch: 14 };

/** Any other row is drawn the more often, the more fields and parts it has. */
const weightOf = ({ fields }: Row): number =>
  Object.values(fields).reduce((sum, kind) => sum + (kind in LISTS || kind in PARTS ? 3 : 1), 0)
  || 1;

/** Gives the function that draws a request in a state. */
export function storeRequests(vocabulary: Vocabulary, random: Random): (state: Store) => Bytes {
  const { keys, values, lengths, types } = vocabulary;
  const pools = { ...NUMBERS, key: keys, value: values, yesOrNo: [false, true] };
  const weighted = new Map<tables.Messages, readonly (readonly [string, Row])[]>();

  function message(table: tables.Messages, state: Store): { readonly type: string } {
    const rows =
      weighted.get(table)
      ?? Object.entries(table)
        .filter(([type]) => types?.includes(type) ?? true)
        .flatMap((row) => Array.from({ length: WEIGHTS[row[0]] ?? weightOf(row[1]) }, () => row));
    weighted.set(table, rows);
    const [type, { fields }] = random.pick(rows);
    const drawn: Record<string, unknown> & { type: string } = { type };
    for (const [name, kind] of Object.entries(fields)) {
      drawn[name] = field(name, kind, `${drawn['key']}`, state);
    }
    return drawn;
  }

  function field(name: string, kind: Kind, key: Bytes, state: Store): unknown {
    const [list, part] = [LISTS[kind], PARTS[kind]];
    if (part) return message(part, state);
    if (list) return Array.from({ length: random.pick(lengths) }, () => message(list, state));
    const pool = (pools as Partial<Record<Kind, readonly unknown[]>>)[kind];
    if (pool === undefined) throw new RangeError(`no values are known for fields of kind ${kind}`);
    const compared = random.happens(FROM_STATE) && COMPARED[`${kind} ${name}`]?.(state, key);
    const known = compared ? random.pick(compared) : undefined;
    if (known === undefined) return random.pick(pool);
    if (!random.happens(kind === 'value' ? OTHER_VALUE : NEAR)) return known;
    if (typeof known === 'string') return nearMiss(known, random);
    const step = random.pick([-1, 1]);
    return typeof known === 'bigint' ? known + BigInt(step) : Math.max(0, known + step);
  }

  return (state) => {
    const request = message(ALL, state);
    return request.type in tables.MANAGEMENT
      ? tables.encodeManagement(request as tables.Management)
      : tables.encodeRequest(request as tables.StoreRequest);
  };
}

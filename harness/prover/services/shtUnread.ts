/** # The code that the proof of the hash table does not read, and what it assumes instead */
import { tableBytes } from '../../../protocol/sht/budget.ts';
import { configurationErrors } from '../../../protocol/sht/configuration.ts';
import type { Key, Value } from '../../../protocol/sht/keys.ts';
import { isKey } from '../../../refinement/sht/vocabulary.ts';
import { withEntry } from '../../../spec/framework/insertionOrderMap.ts';
import { OrderedMap } from '../../../spec/framework/orderedMap.ts';
import { arrayOf, BIGINT, INTEGER } from '../layered/shorthands.ts';
import type { Unread } from '../layered/subject.ts';

type Table = ReadonlyMap<Key, Value>;

const entriesWhere = <K, V>(map: ReadonlyMap<K, V>, keeps: (key: K) => boolean): Map<K, V> =>
  new Map([...map].filter(([key]) => keeps(key)));

function checkKey(key: Key): void {
  if (!isKey(key)) throw new RangeError('the key does not fit in 64 bits');
}

const isPartOf = (part: Table, table: Table): boolean =>
  [...part].every(([key, value]) => !isKey(key) || table.get(key) === value);

const ORDERED_MAP: Unread = {
  name: 'OrderedMap',
  file: 'spec/framework/orderedMap.ts',
  assumption:
    'behaves like an immutable Map with ascending keys; no code mixes up the two, or expects the order of insertion',
  real: OrderedMap,
  isSorted: true,
  statics: {
    empty: (): Table => new Map(),
    from(entries: Iterable<readonly [Key, Value]>): Table {
      const table = new Map(entries);
      for (const key of table.keys()) checkKey(key);
      return table;
    },
  },
  methods: {
    with(table: Table, key: Key, value: Value): Table {
      checkKey(key);
      return new Map(table).set(key, value);
    },
    without: (table: Table, key: Key) => entriesWhere(table, (each) => each !== key),
    within: (table: Table, low: Key, high: Key) =>
      entriesWhere(table, (key) => low <= key && key < high),
    outside: (table: Table, low: Key, high: Key) =>
      entriesWhere(table, (key) => key < low || high <= key),
    merge: (table: Table, other: Table) => new Map([...table, ...other]),
    equals: (table: Table, other: Table) => isPartOf(table, other) && isPartOf(other, table),
  },
};

export const shtUnread: readonly Unread[] = [
  ORDERED_MAP,
  {
    name: 'withEntry',
    file: 'spec/framework/insertionOrderMap.ts',
    assumption:
      'returns a copy of a Map with one entry changed; no code depends on the position of a key that was removed before',
    real: withEntry,
    model: (map: ReadonlyMap<string, unknown>, key: string, value: unknown) =>
      value === undefined
        ? entriesWhere(map, (each) => each !== key)
        : new Map(map).set(key, value),
  },
  {
    name: 'tableBytes',
    file: 'protocol/sht/budget.ts',
    assumption: 'returns an integer that depends only on the entries, whatever is in its cache',
    real: tableBytes,
    returns: INTEGER,
  },
  {
    name: 'samplesOf',
    file: 'protocol/sht/status.ts',
    assumption: 'returns a list of keys, and changes nothing',
    returns: arrayOf(BIGINT),
  },
  {
    name: 'configurationErrors',
    file: 'protocol/sht/configuration.ts',
    assumption: 'only makes the constructor throw, at least for parameters outside of their bounds',
    real: configurationErrors,
    model: () => [],
    isForConstructor: true,
  },
];

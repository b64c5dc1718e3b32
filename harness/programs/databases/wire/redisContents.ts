/** # Reads the keys of a Redis database as tables, one for each pattern of keys */
import { MAX_CONTENTS_BYTES, MAX_TABLE_ROWS, patternOf, TOO_LARGE_REASON } from './contents.ts';
import { requireValue } from './monitor.ts';
import { pairsOf } from './resp.ts';
import type { DatabaseContents, DatabaseMonitor, MonitorExchange, Query } from './wire.ts';

interface RedisType {
  /** The command that counts the items of a key, and the one that reads them. The key is the first argument of each. */
  readonly size: string;
  readonly read: readonly [string, ...string[]];
  readonly convert?: (items: readonly unknown[]) => unknown;
}

/** Streams are left out. Job queues log their events in them, and those depend on timing. */
const TYPES = new Map<unknown, RedisType>([
  ['string', { size: 'EXISTS', read: ['GET'] }],
  ['hash', { size: 'HLEN', read: ['HGETALL'] }],
  ['list', { size: 'LLEN', read: ['LRANGE', '0', '-1'] }],
  ['set', { size: 'SCARD', read: ['SMEMBERS'] }],
  [
    'zset',
    {
      size: 'ZCARD',
      read: ['ZRANGE', '0', '-1', 'WITHSCORES'],
      convert: (items) => pairsOf(items.flat()).map(([member, score]) => ({ member, score })),
    },
  ],
]);

type Contents = Pick<DatabaseContents, 'tables' | 'omitted'>;

/** The values of the queries, and `undefined` for one that failed. */
function* valuesOf(
  monitor: DatabaseMonitor,
  queries: readonly Query[],
): MonitorExchange<unknown[]> {
  const results = yield* monitor.evaluate(queries);
  return results.map((result) => ('value' in result ? result.value : undefined));
}

/** Reads the selected database, which has `size` keys. `prefix` precedes the name of each table. */
export function* readKeys(
  monitor: DatabaseMonitor,
  size: number,
  prefix: string,
): MonitorExchange<Contents> {
  if (size > MAX_TABLE_ROWS)
    return { tables: [], omitted: [{ name: `${prefix}*`, reason: TOO_LARGE_REASON }] };
  const [listing] = yield* monitor.evaluate([['KEYS', '*']]);
  const keys = (requireValue(listing, 'the keys cannot be listed') as string[]).sort();
  const types = yield* valuesOf(
    monitor,
    keys.map((key) => ['TYPE', key]),
  );
  const lifetimes = yield* valuesOf(
    monitor,
    keys.map((key) => ['PTTL', key]),
  );
  const sizes = yield* valuesOf(
    monitor,
    keys.map((key, index) => [TYPES.get(types[index])?.size ?? 'EXISTS', key]),
  );
  const entries = [];
  const omitted = [];
  let bytes = 0;
  for (const [index, key] of keys.entries()) {
    const name = prefix + patternOf(key);
    const type = TYPES.get(types[index]);
    if (type === undefined || Number(sizes[index]) > MAX_TABLE_ROWS || bytes > MAX_CONTENTS_BYTES) {
      // A key that is not UTF-8 is listed in hexadecimal, under which it has no type.
      const kind = types[index] === 'none' ? 'binary key' : `Redis ${types[index]}`;
      omitted.push({ name, reason: type ? TOO_LARGE_REASON : kind });
      continue;
    }
    const [command, ...args] = type.read;
    const [value] = yield* valuesOf(monitor, [[command, key, ...args]]);
    if (value === undefined) omitted.push({ name, reason: TOO_LARGE_REASON });
    const row = JSON.stringify({
      value: Array.isArray(value) && type.convert ? type.convert(value) : value,
    });
    bytes += row.length;
    entries.push({ name, key, row, lifetime: Number(lifetimes[index]) });
  }
  const groups = Map.groupBy(entries, ({ name, lifetime }) => `${lifetime >= 0} ${name}`);
  const tables = [...groups.values()].map((group) => ({
    name: group[0]?.name ?? '',
    rows: `[${group.map(({ row }) => row).join()}]`,
    ...(group.every(({ key, lifetime }) => lifetime < 0 && key !== patternOf(key)) && {
      keys: group.map(({ key }) => key),
    }),
    ...(group.some(({ lifetime }) => lifetime >= 0) && {
      lifetimes: group.map(({ lifetime }) => lifetime),
    }),
  }));
  return { tables, omitted };
}

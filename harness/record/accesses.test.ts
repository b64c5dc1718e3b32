import { expect, test } from 'vitest';
import { accessOf } from './accesses.ts';

test.for([
  [
    'SELECT "a"."n" FROM "public"."Lines" "a" LEFT JOIN `orders` ON true',
    ['lines', 'orders'],
    false,
  ],
  ["select 1 from a where note = 'update b'", ['a'], false],
  ['select 1 from a for update skip locked', ['a'], true],
  ['insert into a values (1) on conflict (id) do update set n = 1', ['a'], true],
  ['update only a set n = 1', ['a'], true],
  ['select pg_advisory_xact_lock(1)', ['advisory locks'], true],
] as const)('the accesses of %s', ([sql, tables, writes]) => {
  expect(accessOf(sql, false)).toEqual({ tables, writes, boundary: undefined });
});

test.for([
  ['HGET user:1 name', false],
  ['EVAL "return 1" 1 user:1', true],
] as const)('the accesses of %s', ([command, writes]) => {
  expect(accessOf(command, true)).toMatchObject({ tables: ['user:1'], writes });
});

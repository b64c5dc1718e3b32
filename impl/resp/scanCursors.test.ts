import { expect, test } from 'vitest';
import { NO_CURSOR, POSITION_COST, ScanCursors } from './scanCursors.ts';

/** Enough positions to evict the oldest. */
const MANY = 100;
const smallCursorTable = (): ScanCursors => new ScanCursors(MANY * POSITION_COST);

test('a long scan does not evict other scans', () => {
  const scans = smallCursorTable();
  const slow = scans.save(Buffer.from('key 7'));
  let cursor = NO_CURSOR;
  for (let number = 0; number < 10 * MANY; number++) {
    scans.find(cursor);
    cursor = scans.save(Buffer.from(`key ${number}`));
  }
  expect(scans.find(slow)).toEqual(Buffer.from('key 7'));
  // A client that lost the reply retries.
  const last = Buffer.from(`key ${10 * MANY - 1}`);
  expect([scans.find(cursor), scans.find(cursor)]).toEqual([last, last]);
});

test('abandoned scans use bounded memory', () => {
  const scans = smallCursorTable();
  const slow = scans.save(Buffer.of(0, 255));
  for (let number = 0; number < MANY; number++) scans.save(Buffer.from('the tenth'));
  expect(scans.find(slow)).toEqual(Buffer.of(0, 255));
  const first = scans.save(Buffer.from('first'));
  for (let number = 0; number < MANY; number++) scans.save(Buffer.from(`${number}`));
  expect(scans.find(first)).toBeUndefined();
  expect(smallCursorTable().find(slow)).toBeUndefined();
});

test.each([
  [8, 8],
  [9, 4],
])('a table for 8 positions evicts down to half: of %d, it keeps %d', (count, kept) => {
  const scans = new ScanCursors(8 * (POSITION_COST + 1));
  const cursors = Array.from({ length: count }, (_, key) => scans.save(Buffer.of(key)));
  expect(cursors.filter((cursor) => scans.find(cursor))).toEqual(cursors.slice(-kept));
});

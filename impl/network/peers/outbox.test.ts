import { expect, test } from 'vitest';
import { FRAME_OVERHEAD, newCounters } from '../transportLimits.ts';
import { Outbox } from './outbox.ts';

function setUp() {
  const counters = newCounters();
  const outbox = new Outbox(counters);
  const flush = (oldest) => {
    const written = [];
    outbox.writeTo({ write: (messages) => written.push(...messages) }, oldest);
    return written;
  };
  return { counters, outbox, flush };
}

test.for(['add', 'addLong'])('%s reports only the first message since a flush', (add) => {
  const { outbox, flush } = setUp();
  expect([outbox[add]('a'), outbox[add]('b')]).toEqual([true, false]);
  flush();
  expect(outbox[add]('c')).toBe(true);
});

test('waiting messages are written once, before newer ones', () => {
  const { outbox, flush, counters } = setUp();
  outbox.add('waiting');
  outbox.keep();
  outbox.add('newer');
  expect(flush()).toEqual(['waiting', 'newer']);
  expect([outbox.bytes, outbox.isWaiting, counters.droppedAfterRetries]).toEqual([0, false, 0]);
  expect(flush()).toEqual([]);
});

test('stale messages are counted as dropped', () => {
  const { outbox, flush, counters } = setUp();
  outbox.add('stale');
  outbox.keep();
  expect(flush(Infinity)).toEqual([]);
  expect(counters.droppedAfterRetries).toBe(1);
});

test('each message has its own tries, and frees its bytes after the last', () => {
  const { outbox, flush } = setUp();
  for (const message of ['older', 'new']) {
    outbox.add(message);
    outbox.keep();
    outbox.onDialFailed(2);
  }
  expect(outbox.bytes).toBe('new'.length + FRAME_OVERHEAD);
  expect(flush()).toEqual(['new']);
});

test('dropped messages free their bytes', () => {
  const { outbox, flush } = setUp();
  outbox.add('message');
  outbox.drop();
  expect([outbox.bytes, flush()]).toEqual([0, []]);
});

test('long messages leave for their transfers, and short ones stay', () => {
  const { outbox, flush } = setUp();
  const begun = [];
  outbox.addLong('long');
  outbox.add('short');
  outbox.beginLong({ accepts: (each) => each === 'long', sendLong: (each) => begun.push(each) });
  expect([begun, flush()]).toEqual([['long'], ['short']]);
});

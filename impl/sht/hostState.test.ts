import { expect, test } from 'vitest';
import { SteppedShtHost } from '../../harness/dev/testing/sht/steppedShtHost.ts';
import { KEY_INF, KEY_ZERO } from './messages.ts';

test('summarises a host in a few JSON-safe numbers', () => {
  const held = new SteppedShtHost();
  expect(held.host.snapshot()).toEqual({
    keys: 0,
    ranges: 1,
    peers: 0,
    unacked: 0,
    waiting: false,
    orders: 0,
    numDelegations: 1,
    resentAt: 0,
    noted: 0,
  });
  for (let key = 0n; key < 7n; key++) held.host.table.set(key, 'v');
  const range = { low: KEY_ZERO, high: KEY_INF };
  held.request('01', { type: 'shard', range, recipient: 'b0' });
  held.step(0, 'deadline');
  held.step(0, 'deadline');
  held.step(0, 'deadline');
  held.request('01', { type: 'get', key: 6n });
  held.deliver('02', { type: 'single', seqno: 1, dst: '', content: { type: 'get', key: 0n } });
  const summary = held.host.snapshot();
  expect(summary).toEqual({
    keys: 1,
    ranges: 2,
    peers: 3,
    // Two chunks. Unacknowledged answers to clients are not counted.
    unacked: 2,
    waiting: true,
    orders: 1,
    numDelegations: 3,
    resentAt: 1_000,
    noted: 1,
  });
  expect(JSON.parse(JSON.stringify(summary))).toEqual(summary);
});

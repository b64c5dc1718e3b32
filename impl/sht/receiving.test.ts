import { expect, test } from 'vitest';
import { SteppedShtHost } from '../../harness/dev/testing/sht/steppedShtHost.ts';
import type { Message } from './messages.ts';

const get = (seqno: number, key = 5n): Message => ({
  type: 'single',
  seqno,
  dst: 'a0',
  content: { type: 'get', key },
});
const ack = (seqno: number): Message => ({ type: 'ack', seqno });

test('accepts messages in order and only once', () => {
  const held = new SteppedShtHost();
  expect(held.deliver('01', get(2))).toBe('ignore');
  expect(held.host.counters.tooEarly).toBe(1);
  expect(held.host.peers.size).toBe(0);
  held.request('01', { type: 'get', key: 1n });
  held.request('01', { type: 'get', key: 2n });
  held.sent();
  expect(held.deliver('01', get(1))).toBe('acceptAgain');
  expect(held.sent()).toEqual([{ dst: '01', msg: ack(1) }]);
  expect(held.host.received).toBeUndefined();
});

test('in compatible mode, accepts acknowledgements of messages that were never sent', () => {
  const held = new SteppedShtHost({ compatible: true });
  held.request('01', { type: 'get', key: 1n });
  expect(held.deliver('01', ack(7))).toBe('onAck');
  expect(held.deliver('02', ack(7))).toBe('onAck');
  expect(held.host.peers.get('01')).toMatchObject({ acked: 7, unacked: [] });
  expect(held.host.peers.get('02')).toMatchObject({ acked: 7, accepted: 0 });
});

test('ignores a client, but not a host, with too many unacknowledged answers', () => {
  const held = new SteppedShtHost();
  for (const key of [1n, 2n, 3n, 4n]) {
    expect(held.request('01', { type: 'get', key })).toBe('get');
    expect(held.request('b0', { type: 'get', key })).toBe('get');
  }
  expect(held.request('01', { type: 'get', key: 5n })).toBe('ignore');
  expect(held.request('b0', { type: 'get', key: 5n })).toBe('get');
  expect(held.host.counters.notListening).toBe(1);
  held.deliver('01', ack(1));
  expect(held.request('01', { type: 'get', key: 5n })).toBe('get');
});

test('ignores a client with too many unacknowledged bytes', () => {
  const held = new SteppedShtHost();
  held.request('01', { type: 'set', key: 1n, value: '12345678' });
  held.request('01', { type: 'set', key: 1n, value: '1234' });
  expect(held.request('01', { type: 'get', key: 1n })).toBe('ignore');
  held.deliver('01', ack(1));
  expect(held.host.peers.get('01')?.unackedBytes).toBe(4);
  expect(held.request('01', { type: 'get', key: 1n })).toBe('get');
});

test.each([
  ['the original', { compatible: true }],
  ['the first release', { forgetsClients: false }],
])('like %s, admits at most maxPeers clients, but always admits hosts', (_, parameters) => {
  const held = new SteppedShtHost(parameters);
  const clients = ['01', '02', '03', '04', '05', '06'];
  const actions = clients.map((client) => held.request(client, { type: 'get', key: 1n }));
  expect(actions).toEqual(['get', 'get', 'get', 'get', 'get', 'ignore']);
  expect(held.host.counters.turnedAway).toBe(1);
  expect(held.request('b0', { type: 'get', key: 1n })).toBe('get');
  expect(held.request('01', { type: 'get', key: 1n })).toBe('get');
});

test('counts malformed packets', () => {
  const held = new SteppedShtHost();
  expect(held.deliver('01', Uint8Array.of(1))).toBe('ignore');
  expect(held.host.counters.malformed).toBe(1);
  const original = new SteppedShtHost({ compatible: true });
  expect(original.deliver('01', { type: 'numbersRequest' })).toBe('ignore');
  expect(original.host.counters.malformed).toBe(1);
});

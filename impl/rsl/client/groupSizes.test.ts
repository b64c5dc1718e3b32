import { expect, test } from 'vitest';
import { VirtualTimers } from '../../../harness/simulator/clients/virtualTimers.ts';
import { STORE_MERGER } from '../../store/client/mergedRequests.ts';
import { StoreService } from '../../store/machine/store.ts';
import { encodeRequest, isReadOnly } from '../../store/machine/storeMessages.ts';
import { marshalReply, parse } from '../messages.ts';
import { RslClient } from './client.ts';

const ROUND_TRIP_MS = 150;
const FAST = 1_000_000;
const THIN = 1_000;

/** One server behind a link that carries `bytesPerMs` in each direction. */
function connect(bytesPerMs) {
  const version = 5;
  const timers = new VirtualTimers();
  const store = Object.assign(StoreService.initialize(), { version });
  const link = { bytesPerMs, carried: 0, inTransit: 0, peak: 0 };
  const freeAt = { up: 0, down: 0 };
  const carry = (direction, { length }, deliver) => {
    freeAt[direction] = Math.max(freeAt[direction], timers.now()) + length / link.bytesPerMs;
    link.carried += length;
    link.inTransit += length;
    link.peak = Math.max(link.peak, link.inTransit);
    timers.after(freeAt[direction] + ROUND_TRIP_MS / 2 - timers.now(), () => {
      link.inTransit -= length;
      deliver();
    });
  };
  const network = (listener) => {
    timers.after(0, () => listener.connected(0));
    const answer = ({ seqno, request }) => {
      const reply = marshalReply(seqno, store.handleRequest(request));
      carry('down', reply, () => listener.received(0, reply));
    };
    return {
      names: ['server'],
      connectionError: () => undefined,
      helloOf: () => ({ executesRequests: version }),
      movement: () => ({ at: timers.now(), isReported: true }),
      send: (_, message) => carry('up', message, () => answer(parse(message, false))) ?? true,
    };
  };
  const client = RslClient.over(network, timers);
  const merging = { merger: STORE_MERGER };
  /** Makes the calls at once, and returns the times of those that succeed. */
  const burst = (count, ...requests) => {
    const start = timers.now();
    const times = [];
    const settle = { resolve: () => times.push(timers.now() - start), reject() {} };
    const calls = requests.map((each) => [encodeRequest(each), isReadOnly(each)]);
    for (const [bytes, reads] of Array(count).fill(calls).flat())
      client.request(bytes, settle, { reads, merging });
    timers.pass(60_000);
    return times;
  };
  burst(1, setOf(1));
  return { link, burst };
}

const setOf = (bytes, key = 'k') => ({ type: 'set', key, value: Buffer.alloc(bytes) });
const GET = { type: 'get', key: 'k' };
const LONG = setOf(270_000);
const BURSTS = [
  ['sets', [LONG]],
  ['gets', [GET]],
  ['gets among short sets', [GET, setOf(1, 'other')]],
];

test.each(BURSTS)('long %s fill a long link', (_, requests) => {
  const { burst } = connect(FAST);
  burst(1, LONG);
  const times = burst(120, ...requests);
  expect(times).toHaveLength(120 * requests.length);
  expect(times.at(-1)).toBeLessThan(4 * ROUND_TRIP_MS);
});

test.each(BURSTS)('long %s succeed steadily on a link that has become thin', (_, requests) => {
  const { link, burst } = connect(FAST);
  burst(20, LONG);
  link.bytesPerMs = THIN;
  const times = burst(120, ...requests);
  // The link carries 111 values before the calls time out.
  expect(times.length).toBeGreaterThan(85 * requests.length);
  expect(Math.max(...times.map((time, index) => time - (times[index - 1] ?? 0)))).toBeLessThan(
    2500,
  );
});

test('a burst of reads has a bounded window, and repeats few', () => {
  const { link, burst } = connect(FAST);
  burst(1, setOf(20_000));
  expect(burst(5_000, GET)).toHaveLength(5_000);
  expect(link.peak).toBeLessThan(40e6);
  expect(link.carried).toBeLessThan(1.05 * 5_000 * 20_000);
});

test('any number of short reads takes two round trips', () => {
  expect(connect(FAST).burst(20_000, GET).at(-1)).toBeLessThan(2.1 * ROUND_TRIP_MS);
});

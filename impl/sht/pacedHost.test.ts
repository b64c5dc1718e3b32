import { beforeEach, expect, test } from 'vitest';
import { HostsInMemory } from '../../harness/dev/testing/hosts/hostsInMemory.ts';
import type { EndPoint } from '../../spec/framework/environment.ts';
import type { FlowControl } from '../framework/io.ts';
import { LONG_ANSWER_BYTES } from './host.ts';
import { type Content, type Message, marshal } from './messages.ts';
import { PacedHost, RESEND_BYTES_PER_MS } from './pacedHost.ts';
import { COMPATIBLE, DEFAULT } from './parameters.ts';

let memory: HostsInMemory<PacedHost>;
let events: string[];

/** Starts an in-memory host and records its flow control calls in `events`. */
function start(flow: Partial<FlowControl> = {}, parameters = {}, hosts = ['a0', 'b0']): void {
  events = [];
  const recordingFlow = {
    hold: (src: EndPoint) => void events.push(`hold ${src}`),
    release: (src: EndPoint) => void events.push(`release ${src}`),
    reject: (client: EndPoint, reason: string) => void events.push(`${client}: ${reason}`),
    ...flow,
  };
  const allParameters = { ...DEFAULT, ...parameters };
  memory = new HostsInMemory(
    ['a0'],
    (me) => new PacedHost(me, { hosts }, allParameters, recordingFlow),
  );
}

beforeEach(() => start());

const single = (seqno: number, content: Content): Message => {
  return { type: 'single', seqno, dst: 'a0', content };
};

/** Delivers a message and runs the host until it is idle. Returns the actions taken. */
function deliver(src: EndPoint, msg: Message): string[] {
  memory.post(src, 'a0', marshal(msg));
  return memory.settle();
}

/** Sets a key to a value of `length` bytes, then repeats the request. */
function setAndRetry(src: EndPoint, length: number): string[] {
  const set = single(1, { type: 'set', key: 1n, value: 'x'.repeat(length) });
  expect(deliver(src, set)).toEqual(['accept', 'set']);
  return deliver(src, set);
}

test('throttles a client in proportion to the bytes resent', () => {
  expect(setAndRetry('01', 10 * RESEND_BYTES_PER_MS)).toEqual(['acceptAgain', 'idle']);
  expect(setAndRetry('02', 20 * RESEND_BYTES_PER_MS)).toEqual(['acceptAgain', 'idle']);
  expect(events).toEqual(['hold 01', 'hold 02']);
  expect(memory.hosts[0].counters).toMatchObject({ clientsHeld: 2, resent: 2 });
  expect(memory.hosts[0].nextDeadline()).toBeGreaterThan(10);
  expect(memory.hosts[0].nextDeadline()).toBeLessThan(11);
  memory.now = 10;
  expect(memory.settle()).toEqual([]);
  memory.now = 11;
  expect(memory.settle()).toEqual(['idle']);
  expect(events.slice(2)).toEqual(['release 01']);
  memory.now = 21;
  expect(memory.settle()).toEqual(['idle']);
  expect(events.slice(3)).toEqual(['release 02']);
  expect(memory.hosts[0].nextDeadline()).toBe(Number.POSITIVE_INFINITY);
});

test('throttles a client that repeats a batch', () => {
  const requests = [{ type: 'get', key: 1n }] as const;
  memory.hosts[0].table.set(1n, 'x'.repeat(10 * RESEND_BYTES_PER_MS));
  for (const _ of [1, 2]) deliver('01', { type: 'ask', seqno: 1, arrived: 0, requests });
  expect(events).toEqual(['hold 01']);
});

test('serves other clients while one is throttled', () => {
  setAndRetry('01', 10 * RESEND_BYTES_PER_MS);
  expect(deliver('02', single(1, { type: 'get', key: 1n }))).toEqual(['accept', 'get']);
});

test('a message that was accepted is processed before anything else', () => {
  const set = single(1, { type: 'set', key: 1n, value: 'x'.repeat(10 * RESEND_BYTES_PER_MS) });
  deliver('01', set);
  memory.post('01', 'a0', marshal(set));
  expect(deliver('02', single(1, { type: 'get', key: 1n }))).toEqual([
    ...['acceptAgain', 'accept', 'get', 'idle'],
  ]);
});

test('throttles neither a small retransmission nor another host', () => {
  expect(setAndRetry('01', RESEND_BYTES_PER_MS / 2)).toEqual(['acceptAgain']);
  expect(setAndRetry('b0', 10 * RESEND_BYTES_PER_MS)).toEqual(['acceptAgain']);
  expect(events).toEqual([]);
});

test('throttles a client each time that it is sent a long value', () => {
  const set = single(1, { type: 'set', key: 1n, value: 'x'.repeat(LONG_ANSWER_BYTES) });
  expect(deliver('01', set)).toEqual(['accept', 'set', 'idle']);
  expect(events).toEqual(['hold 01']);
  memory.now = 1;
  expect(memory.settle()).toEqual(['idle']);
  expect(events).toEqual(['hold 01', 'release 01']);
  expect(deliver('02', single(1, { type: 'get', key: 1n }))).toEqual(['accept', 'get', 'idle']);
  expect(deliver('b0', single(1, { type: 'get', key: 1n }))).toEqual(['accept', 'get']);
  expect(events.slice(2)).toEqual(['hold 02']);
});

test('still resends on time while a client is throttled', () => {
  const range = { low: 50n, high: 60n };
  expect(deliver('03', single(1, { type: 'shard', range, recipient: 'b0' }))).toEqual([
    ...['accept', 'shard', 'delegate'],
  ]);
  setAndRetry('01', 2 * RESEND_BYTES_PER_MS);
  memory.now = 1_000;
  expect(memory.settle()).toEqual(['idle', 'resend']);
  expect(events).toEqual(['hold 01', 'release 01']);
});

test('setting the clock back does not prolong throttling', () => {
  memory.now = 1_000_000;
  setAndRetry('01', 2 * RESEND_BYTES_PER_MS);
  memory.now = 0;
  expect(memory.step()).toBe('idle');
  expect(events).toEqual(['hold 01', 'release 01']);
});

test('in compatible mode, rejects a new client when the peer table is full', () => {
  start({}, { ...COMPATIBLE, maxPeers: 1 }, ['a0']);
  const get = single(1, { type: 'get', key: 1n });
  expect(deliver('c0', get)).toEqual(['accept', 'get']);
  expect(deliver('d0', get)).toEqual(['ignore']);
  expect(events).toEqual(['d0: it remembers 1 clients and hosts, and has room for no more']);
});

test('serves a forgotten client whose retransmissions have piled up during a pause', () => {
  start({}, { maxPeers: 1 }, ['a0']);
  const get = (seqno: number) => single(seqno, { type: 'get', key: 1n });
  for (const client of ['c0', 'd0']) expect(deliver(client, get(1))).toEqual(['accept', 'get']);
  for (let times = 0; times < 10; times++)
    expect(deliver('c0', get(2))).toEqual(['sendBeginAfter']);
  expect(events).toEqual([]);
  expect(deliver('c0', get(memory.hosts[0].forgotten + 1))).toEqual(['accept', 'get']);
});

test('still throttles clients after replaying its log', () => {
  const bytes = marshal(single(1, { type: 'get', key: 1n }));
  memory.hosts[0].redo(Buffer.concat(memory.hosts[0].recordOf({ src: '02', bytes }) ?? []));
  memory.hosts[0].restarted();
  setAndRetry('01', 10 * RESEND_BYTES_PER_MS);
  expect(events).toEqual(['hold 01']);
});

test('delegates only to hosts that are connected and have the same options', () => {
  const incompatible = new Set<EndPoint>();
  const connected = new Set<EndPoint>();
  start({
    rejectionOf: (id) => (incompatible.has(id) ? 'other options' : undefined),
    connect: (id) => connected.has(id),
  });
  const shard = (seqno: number, low: bigint): Message =>
    single(seqno, { type: 'shard', range: { low, high: low + 1n }, recipient: 'b0' });
  expect(deliver('c0', shard(1, 1n))).toEqual(['accept', 'shard', 'idle']);
  connected.add('b0');
  memory.now += DEFAULT.resendPeriod;
  expect(memory.settle()).toEqual(['delegate', 'resend']);
  incompatible.add('b0');
  expect(deliver('c0', shard(2, 2n))).toContain('decline');
});

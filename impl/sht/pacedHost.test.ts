import { beforeEach, expect, test } from 'vitest';
import { HostsInMemory } from '../../harness/testing/hostsInMemory.ts';
import type { EndPoint } from '../../spec/framework/environment.ts';
import type { Flow } from '../framework/io.ts';
import { LONG } from './host.ts';
import { type Content, type Message, marshal } from './messages.ts';
import { PACE, PacedHost } from './pacedHost.ts';
import { COMPATIBLE, DEFAULT } from './parameters.ts';

let memory: HostsInMemory<PacedHost>;
let events: string[];

/** A host in memory, and what it does to connections. */
function start(flow: Partial<Flow> = {}, parameters = {}, hosts = ['a0', 'b0']): void {
  events = [];
  const noting = {
    hold: (src: EndPoint) => void events.push(`hold ${src}`),
    release: (src: EndPoint) => void events.push(`release ${src}`),
    refuse: (client: EndPoint, reason: string) => void events.push(`${client}: ${reason}`),
    ...flow,
  };
  const all = { ...DEFAULT, ...parameters };
  memory = new HostsInMemory(['a0'], (me) => new PacedHost(me, { hosts }, all, noting));
}

beforeEach(() => start());

const single = (seqno: number, content: Content): Message => {
  return { type: 'single', seqno, dst: 'a0', content };
};

/** A message comes, and the host does all that there is to do; gives what it did. */
function hear(src: EndPoint, msg: Message): string[] {
  memory.post(src, 'a0', marshal(msg));
  return memory.settle();
}

/** A client sets a key to a long value, and asks again for the answer. */
function askAgain(src: EndPoint, length: number): string[] {
  const set = single(1, { type: 'set', key: 1n, value: 'x'.repeat(length) });
  expect(hear(src, set)).toEqual(['accept', 'set']);
  return hear(src, set);
}

test('a client that was sent much again is held, the longer the more it was', () => {
  expect(askAgain('01', 10 * PACE)).toEqual(['acceptAgain', 'idle']);
  expect(askAgain('02', 20 * PACE)).toEqual(['acceptAgain', 'idle']);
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

test('so is a client that asks for several things at once', () => {
  const requests = [{ type: 'get', key: 1n }] as const;
  memory.hosts[0].table.set(1n, 'x'.repeat(10 * PACE));
  for (const _ of [1, 2]) hear('01', { type: 'ask', seqno: 1, arrived: 0, requests });
  expect(events).toEqual(['hold 01']);
});

test('others are served meanwhile', () => {
  askAgain('01', 10 * PACE);
  expect(hear('02', single(1, { type: 'get', key: 1n }))).toEqual(['accept', 'get']);
});

test('a message that was accepted is processed before anything else', () => {
  const set = single(1, { type: 'set', key: 1n, value: 'x'.repeat(10 * PACE) });
  hear('01', set);
  memory.post('01', 'a0', marshal(set));
  expect(hear('02', single(1, { type: 'get', key: 1n }))).toEqual([
    ...['acceptAgain', 'accept', 'get', 'idle'],
  ]);
});

test('who was sent little again is not held, nor is another host', () => {
  expect(askAgain('01', PACE / 2)).toEqual(['acceptAgain']);
  expect(askAgain('b0', 10 * PACE)).toEqual(['acceptAgain']);
  expect(events).toEqual([]);
});

test('a client that is sent a long value is held for as long as that takes, every time', () => {
  const set = single(1, { type: 'set', key: 1n, value: 'x'.repeat(LONG) });
  expect(hear('01', set)).toEqual(['accept', 'set', 'idle']);
  expect(events).toEqual(['hold 01']);
  memory.now = 1;
  expect(memory.settle()).toEqual(['idle']);
  expect(events).toEqual(['hold 01', 'release 01']);
  expect(hear('02', single(1, { type: 'get', key: 1n }))).toEqual(['accept', 'get', 'idle']);
  expect(hear('b0', single(1, { type: 'get', key: 1n }))).toEqual(['accept', 'get']);
  expect(events.slice(2)).toEqual(['hold 02']);
});

test('what the host itself is to do comes in its time', () => {
  const range = { low: 50n, high: 60n };
  expect(hear('03', single(1, { type: 'shard', range, recipient: 'b0' }))).toEqual([
    ...['accept', 'shard', 'delegate'],
  ]);
  askAgain('01', 2 * PACE);
  memory.now = 1_000;
  expect(memory.settle()).toEqual(['idle', 'resend']);
  expect(events).toEqual(['hold 01', 'release 01']);
});

test('a clock that was set back holds nobody for longer', () => {
  memory.now = 1_000_000;
  askAgain('01', 2 * PACE);
  memory.now = 0;
  expect(memory.step()).toBe('idle');
  expect(events).toEqual(['hold 01', 'release 01']);
});

test('a client that there is no room for is told so, as the original forgets no client', () => {
  start({}, { ...COMPATIBLE, maxPeers: 1 }, ['a0']);
  const get = single(1, { type: 'get', key: 1n });
  expect(hear('c0', get)).toEqual(['accept', 'get']);
  expect(hear('d0', get)).toEqual(['ignore']);
  expect(events).toEqual(['d0: it remembers 1 clients and hosts, and has room for no more']);
});

test('a client that does not begin as it is told is refused in the end, and no other', () => {
  start({}, { maxPeers: 1 }, ['a0']);
  const get = (seqno: number) => single(seqno, { type: 'get', key: 1n });
  for (const client of ['c0', 'd0']) expect(hear(client, get(1))).toEqual(['accept', 'get']);
  // Requests that were in flight together, twice.
  for (const seqno of [1, 2, 3, 4, 5, 1, 2])
    expect(hear('e0', get(seqno))).toEqual(['tellBeginning']);
  expect(events).toEqual([]);
  expect(hear('e0', get(memory.hosts[0].forgotten + 1))).toEqual(['accept', 'get']);
  for (let times = 0; times < 4; times++) expect(hear('c0', get(2))).toEqual(['tellBeginning']);
  expect(events).toEqual([expect.stringMatching(/^c0: .* ironfleet 0\.2 or later$/)]);
});

test('a host whose records were replayed still holds clients', () => {
  const bytes = marshal(single(1, { type: 'get', key: 1n }));
  memory.hosts[0].redo(Buffer.concat(memory.hosts[0].recordOf({ src: '02', bytes }) ?? []));
  memory.hosts[0].restarted();
  askAgain('01', 10 * PACE);
  expect(events).toEqual(['hold 01']);
});

test('keys go only to hosts that are connected and take them', () => {
  const refused = new Set<EndPoint>();
  const connected = new Set<EndPoint>();
  start({
    refusal: (id) => (refused.has(id) ? 'other options' : undefined),
    connect: (id) => connected.has(id),
  });
  const order = (seqno: number, low: bigint): Message =>
    single(seqno, { type: 'shard', range: { low, high: low + 1n }, recipient: 'b0' });
  expect(hear('c0', order(1, 1n))).toEqual(['accept', 'shard', 'idle']);
  connected.add('b0');
  memory.now += DEFAULT.resendPeriod;
  expect(memory.settle()).toEqual(['delegate', 'resend']);
  refused.add('b0');
  expect(hear('c0', order(2, 2n))).toContain('decline');
});

import { describe, expect, test } from 'vitest';
import type { Packet } from '../../../spec/framework/environment.ts';
import { Random } from '../random.ts';
import { PersistentClient, RequestClient, type RequestFormat } from './requestClient.ts';

/** A request is its sequence number, and its reply is the negated number. */
const NUMBERS: RequestFormat<number> = {
  ask: (seqno) => seqno,
  answered: (msg) => (msg < 0 ? -msg : undefined),
};
const HOSTS = ['a', 'b', 'c'];

const reply = (seqno: number, src = 'a'): Packet<number> => ({ src, dst: 'client', msg: -seqno });

/** Returns the packets that a client sends in `turns` turns. Requests are answered immediately or never. */
function runClient(seed: number, turns: number, isAnswered: boolean): readonly Packet<number>[] {
  const client = new RequestClient('client', HOSTS, NUMBERS, new Random(seed));
  const sent: Packet<number>[] = [];
  for (let turn = 0; turn < turns && client.wakeAt !== Number.POSITIVE_INFINITY; turn++) {
    const now = client.wakeAt;
    const sends = client.act(now);
    sent.push(...sends);
    expect(client.wakeAt).toBeGreaterThan(now);
    if (isAnswered) for (const { msg } of sends) client.hear(reply(msg), now);
  }
  return sent;
}

const SEEDS = Array.from({ length: 60 }, (_, seed) => seed);

describe('a client', () => {
  test('uses increasing sequence numbers, and sends under its own name', () => {
    for (const seed of SEEDS) {
      const sent = runClient(seed, 40, true);
      const fresh = sent.filter(
        ({ msg }, index) => sent.findIndex((each) => each.msg === msg) === index,
      );
      expect(fresh.length).toBeGreaterThan(3);
      const numbers = fresh.map(({ msg }) => msg);
      expect(numbers).toEqual([...numbers].sort((x, y) => x - y));
      expect(sent.every(({ src, dst }) => src === 'client' && HOSTS.includes(dst))).toBe(true);
    }
  });

  test('retries an unanswered request, eventually with every host', () => {
    for (const seed of SEEDS) {
      const sent = runClient(seed, 4, false);
      const first = sent.filter(({ msg }) => msg === sent[0]?.msg);
      expect(new Set(first.map(({ dst }) => dst))).toEqual(new Set(HOSTS));
    }
  });

  test('accepts the first reply, and then sends a new request', () => {
    const client = new RequestClient('client', HOSTS, NUMBERS, new Random(1));
    const [first] = client.act(client.wakeAt);
    client.hear(reply(first?.msg ?? 0, 'a'), 100);
    const { wakeAt } = client;
    client.hear(reply(first?.msg ?? 0, 'b'), 100_000);
    expect(client.wakeAt).toBe(wakeAt);
    expect(client.act(wakeAt).some(({ msg }) => msg > (first?.msg ?? 0))).toBe(true);
  });

  test('that is steady abandons superseded requests, and never stops', () => {
    for (const seed of SEEDS) {
      const client = new RequestClient('client', HOSTS, NUMBERS, new Random(seed), 1, true);
      const abandoned = new Set<number>();
      let answered = 0;
      for (let turn = 0; turn < 30; turn++) {
        const now = client.wakeAt;
        expect(now).toBeLessThan(Number.POSITIVE_INFINITY);
        const seqnos = client.act(now).map(({ msg }) => msg);
        expect(seqnos.filter((seqno) => abandoned.has(seqno))).toEqual([]);
        const latest = Math.max(...seqnos);
        client.hear(reply(latest), now);
        for (const seqno of seqnos) if (seqno > answered && seqno < latest) abandoned.add(seqno);
        answered = latest;
      }
    }
  });

  test('occasionally resends a request that was answered long ago', () => {
    const repeats = SEEDS.filter((seed) => {
      const sent = runClient(seed, 40, true).map(({ msg }) => msg);
      return sent.some((msg, index) => sent.slice(0, index).some((earlier) => earlier > msg));
    });
    expect(repeats.length).toBeGreaterThan(10);
    expect(repeats.length).toBeLessThan(SEEDS.length);
  });

  test('may have several requests in flight, broadcast, or stop', () => {
    const pipelining = SEEDS.filter(
      (seed) => new Set(runClient(seed, 1, false).map(({ msg }) => msg)).size > 1,
    );
    const broadcasting = SEEDS.filter((seed) => {
      const sent = runClient(seed, 1, false);
      return sent.filter(({ msg }) => msg === sent[0]?.msg).length === HOSTS.length;
    });
    const longLived = SEEDS.filter(
      (seed) => runClient(seed, 100, false).length < runClient(seed, 200, false).length,
    );
    for (const seeds of [pipelining, broadcasting, longLived]) {
      expect(seeds.length).toBeGreaterThan(5);
      expect(seeds.length).toBeLessThan(SEEDS.length);
    }
  });
});

test('a persistent client resends to all hosts periodically, and records which have replied', () => {
  const request = { client: 'client', seqno: 7, msg: 7 };
  const client = new PersistentClient(request, ['a', 'b'], NUMBERS, 50);
  const expected = [
    { src: 'client', dst: 'a', msg: 7 },
    { src: 'client', dst: 'b', msg: 7 },
  ];
  expect(client.act(0)).toEqual(expected);
  expect(client.wakeAt).toBe(50);
  client.hear(reply(6, 'a'));
  expect(client.answeredBy.size).toBe(0);
  client.hear(reply(7, 'b'));
  expect([...client.answeredBy]).toEqual(['b']);
  expect(client.act(50)).toEqual(expected);
});

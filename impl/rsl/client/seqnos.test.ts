import { fc, test } from '@fast-check/vitest';
import { expect, vi } from 'vitest';
import { clientFixture, DELAY } from '../../../harness/dev/testing/rsl/clientFixture.ts';
import { marshal } from '../messages.ts';
import { Seqnos } from './seqnos.ts';

const step = fc.oneof(fc.constantFrom('send', 'drop', 'end'), fc.nat(60));

test.prop([fc.array(step, { maxLength: 40 })])(
  'sequence numbers rise, never change, and map back to their requests',
  (steps) => {
    const seqnos = new Seqnos();
    const inFlight = new Map<number, number>();
    let next = 0;
    let lowest = 0;
    for (const each of steps) {
      const [oldest = next] = inFlight.keys();
      if (typeof each === 'number') {
        seqnos.skipTo(each, oldest);
        lowest = Math.max(lowest, each);
      } else if (each === 'send') {
        const seqno = seqnos.assign(next);
        expect(seqno).toBeGreaterThanOrEqual(lowest);
        inFlight.set(next++, seqno);
        lowest = seqno + 1;
      } else if (each === 'drop') next++;
      else inFlight.delete(oldest);
      for (const [number, seqno] of inFlight) {
        expect([seqnos.seqnoOf(number), seqnos.numberOf(seqno)]).toEqual([seqno, number]);
        expect(seqnos.firstFrom(seqno + 1)).toBeGreaterThan(number);
      }
    }
  },
);

test('only unsent requests skip to the `firstSeqno` of a hello', async () => {
  const { timers, replicas, request, sentNow, warmUp } = clientFixture();
  await warmUp();
  const replies = request(1);
  replicas.deliverHello(1, { firstSeqno: 500 });
  replicas.deliverHello(2, { firstSeqno: 400 });
  replies.push(...request(2));
  expect(sentNow()).toEqual(['0: 1 500 501']);
  timers.pass(5 * DELAY);
  expect(await Promise.all(replies)).toEqual(['reply to 1', 'reply to 2', 'reply to 3']);
});

test('no request is numbered for a server whose `firstSeqno` is pending', async () => {
  const { timers, replicas, request, submit, sentNow } = clientFixture();
  for (const server of [0, 1, 2]) replicas.deliverHello(server, { isSeqnoPending: true });
  const [first] = request(1, { timeout: 100 });
  timers.pass(200);
  expect(await first).toMatchObject({
    fate: 'never sent',
    message: expect.stringContaining('because no connected server was ready'),
  });
  submit(1);
  expect(sentNow()).toEqual([]);
  replicas.deliverHello(0, { firstSeqno: 500 });
  expect(sentNow()).toEqual(['0: 501']);
});

/** The fixture without a leader, and a function that delivers a server's refusal of the numbers up to `seqno`. */
async function refusingReplicas() {
  const fixture = clientFixture();
  const { replicas, warmUp } = fixture;
  await warmUp();
  replicas.setLeader(undefined);
  const refuse = (server: number, seqno = 70): void => {
    replicas.enqueueToClient(server, { msg: marshal({ type: 'forgotten', seqno }) });
    replicas.deliverToClient(server);
  };
  return { ...fixture, refuse };
}

test.each([
  ['has been resent', 1, 600, 0],
  ['is in flight with another', 2, 0, 0],
  ['was sent to another server', 1, 0, 1],
])('a forgotten request that %s fails, and keeps its number', async (_, count, ms, server) => {
  const { timers, replicas, request, submit, sentNow, refuse } = await refusingReplicas();
  const replies = request(count);
  timers.pass(ms);
  refuse(server);
  timers.pass(5_000);
  for (const reply of replies)
    expect(await reply).toMatchObject({ name: 'FateUnknownError', fate: 'unknown' });
  expect(replicas.sent.filter(({ number }) => number > count)).toEqual([]);
  sentNow();
  submit(1);
  expect(replicas.sent[0]?.number).toBe(71);
});

test('a request gets a new number if its only copy is refused', async () => {
  const { timers, replicas, request, sentNow, refuse } = await refusingReplicas();
  const [reply] = request(1);
  timers.pass(2 * DELAY);
  refuse(0);
  refuse(0);
  expect(sentNow()).toEqual(['0: 1 71']);
  replicas.setLeader(0);
  timers.pass(5_000);
  expect(await reply).toBe('reply to 1');
});

test('the refusal of a later request proves nothing about an earlier one', async () => {
  const { timers, request, refuse } = await refusingReplicas();
  const later = new AbortController();
  const [reply] = [...request(1), ...request(1, { signal: later.signal })];
  later.abort();
  refuse(0);
  timers.pass(5_000);
  expect(await reply).toMatchObject({ name: 'FateUnknownError' });
});

test('a refusal includes the request with exactly its sequence number', async () => {
  const { submit, sentNow, refuse } = await refusingReplicas();
  submit(1);
  refuse(0, 1);
  expect(sentNow()).toEqual(['0: 1 2']);
});

test('a skipped sequence number belongs to no request, and precedes the next one', () => {
  const seqnos = new Seqnos();
  seqnos.assign(0);
  seqnos.skipTo(100, 0);
  seqnos.assign(1);
  expect([seqnos.numberOf(50), seqnos.firstFrom(50)]).toEqual([-1, 1]);
});

test('sequence numbers are dropped once their requests have ended', () => {
  const seqnos = new Seqnos();
  for (const number of [0, 1, 2]) {
    seqnos.skipTo(100 * (number + 1), number);
    seqnos.assign(number);
  }
  expect([100, 200, 300].map((seqno) => seqnos.numberOf(seqno))).toEqual([-1, -1, 2]);
  expect(seqnos.seqnoOf(0)).toBeLessThan(300);
});

test('a numbered request is resent to a server whose `firstSeqno` is pending', async () => {
  const { replicas, submit, sentNow, warmUp } = clientFixture();
  await warmUp();
  replicas.deliverHello(1, { isSeqnoPending: true });
  submit(1);
  replicas.disconnect(0);
  expect(sentNow()).toEqual(['0: 1', '1: 1', '2: 1']);
});

test('connected servers learn the sequence number below which requests are abandoned', async () => {
  const { replicas, request, warmUp } = clientFixture();
  await warmUp();
  replicas.abandon = vi.fn();
  replicas.deliverHello(0, { firstSeqno: 500 });
  replicas.disconnect(1);
  const stop = new AbortController();
  void request(1, { signal: stop.signal });
  stop.abort();
  expect(replicas.abandon.mock.calls).toEqual([
    [0, 501],
    [2, 501],
  ]);
});

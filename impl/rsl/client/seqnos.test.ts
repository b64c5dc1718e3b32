import { fc, test } from '@fast-check/vitest';
import { expect } from 'vitest';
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

test('a forgotten request fails, and is never sent under another number', async () => {
  const { timers, replicas, request, submit, sentNow, warmUp } = clientFixture();
  await warmUp();
  replicas.setLeader(undefined);
  const [reply] = request(1);
  replicas.enqueueToClient(0, { msg: marshal({ type: 'forgotten', seqno: 70 }) });
  replicas.deliverToClient(0);
  timers.pass(5_000);
  expect(await reply).toMatchObject({ name: 'FateUnknownError', fate: 'unknown' });
  expect(replicas.sent.filter(({ number }) => number !== 1)).toEqual([]);
  sentNow();
  submit(1);
  expect(replicas.sent[0]?.number).toBe(71);
});

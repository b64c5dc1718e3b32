import { expect, test } from 'vitest';
import { marshal } from './messages.ts';
import { SHT_TRAFFIC } from './traffic.ts';

const single = (seqno) =>
  marshal({ type: 'single', seqno, dst: 'a0', content: { type: 'get', key: 1n } });
const ACK = marshal({ type: 'ack', seqno: 1 });

test('only an acknowledgement may pass other messages', () => {
  const messages = [ACK, single(1), marshal({ type: 'numbersRequest' })];
  expect(messages.map(SHT_TRAFFIC.priorityOf)).toEqual(['urgent', 'ordered', 'ordered']);
});

test('only a retransmission has the identity of an earlier message', () => {
  const [first, again, second, ack] = [single(1), single(1), single(2), ACK].map(
    SHT_TRAFFIC.identityOf,
  );
  expect(again).toBe(first);
  expect(second).not.toBe(first);
  expect(ack).toBeUndefined();
});

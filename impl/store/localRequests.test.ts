import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { encodeManagementReply } from '../../spec/apps/storeMessages.ts';
import { marshal, parse } from '../rsl/messages.ts';
import { LocalRequests, NO_OP } from './localRequests.ts';

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

test.for(['stored', 'invalid'])(
  'after a timeout, only the reply to the latest request counts: %s',
  (type) => {
    const join = vi.fn(() => ({ send: vi.fn() }));
    const [requests, results] = [new LocalRequests({ join }), []];
    const { received } = join.mock.calls[0][1];
    const reply = Buffer.from(encodeManagementReply({ type }), 'latin1');
    requests.submit(NO_OP, (result) => results.push(result));
    vi.advanceTimersByTime(2_000);
    requests.submit(NO_OP, (result) => results.push(result));
    expect(join.mock.results[0].value.send).toHaveBeenCalledTimes(2);
    received(Buffer.of(1));
    received(marshal({ type: 'reply', seqno: 0, reply }));
    received(marshal({ type: 'reply', seqno: 1, reply: reply.length }));
    expect([results, requests.isBusy]).toEqual([[false], true]);
    received(marshal({ type: 'reply', seqno: 1, reply }));
    expect([results, requests.isBusy, vi.getTimerCount()]).toEqual([
      [false, type === 'stored'],
      false,
      0,
    ]);
  },
);

test('requests are numbered consecutively, from the first number that the server allows', () => {
  const send = vi.fn();
  const clients = { join: vi.fn(() => ({ send })), terms: { firstSeqno: 70 } };
  const requests = new LocalRequests(clients);
  requests.send(NO_OP);
  clients.join.mock.calls[0][1].onHello();
  requests.send(NO_OP);
  requests.send(NO_OP);
  expect(send.mock.calls.map(([message]) => parse(message).seqno)).toEqual([0, 70, 71]);
});

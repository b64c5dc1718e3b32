import { expect, test } from 'vitest';
import { COMPATIBLE, DEFAULT } from '../../../protocol/sht/configuration.ts';
import type { Content, Message } from '../../../protocol/sht/messages.ts';
import { sht } from '../../../protocol/sht/sht.ts';
import { Auditor } from './auditor.ts';

const RETRY_MS = 50;
const GET = { type: 'get', key: 7n } as const;

function start(parameters = DEFAULT, peers = new Map()) {
  const { init, hosts } = sht({ hosts: ['a', 'b'] }, parameters);
  const states = hosts.map((host) => ({ ...init(host), peers }));
  const auditor = new Auditor('n', states, RETRY_MS);
  auditor.send('b', GET);
  const deliver = (src: string, msg: Message) => auditor.hear({ src, dst: 'n', msg });
  const answer = (src: string, content: Content) =>
    deliver(src, { type: 'single', seqno: 1, dst: 'n', content });
  const sentAt = (now: number) =>
    auditor.act(now).map(({ dst, msg }) => `${msg.type} ${'seqno' in msg && msg.seqno} to ${dst}`);
  return { auditor, deliver, answer, sentAt };
}

test('the auditor retries, follows a redirect, and acknowledges the reply', () => {
  const { auditor, answer, sentAt } = start(COMPATIBLE);
  expect([0, 1, RETRY_MS].map(sentAt)).toEqual([['single 1 to b'], [], ['single 1 to b']]);
  answer('b', { type: 'redirect', key: 7n, owner: 'a' });
  expect(sentAt(51)).toEqual(['single 1 to a', 'ack 1 to b']);
  answer('a', { type: 'reply', key: 7n, value: 'x' });
  expect(sentAt(52)).toEqual(['ack 1 to a']);
  expect(auditor.waitsFor).toEqual([]);
});

test('a cycle of redirects does not satisfy the auditor', () => {
  const { auditor, answer, sentAt } = start();
  answer('b', { type: 'redirect', key: 7n, owner: 'a' });
  answer('a', { type: 'redirect', key: 7n, owner: 'b' });
  sentAt(0);
  expect(auditor.waitsFor).toEqual(["n's get of key 7 at b (it last redirected to a)"]);
});

test('the auditor continues an earlier session, and one that the host has forgotten', () => {
  const peer = { accepted: 3, acked: 3, unacked: [], unackedBytes: 0 };
  const { deliver, sentAt } = start(DEFAULT, new Map([['n', peer]]));
  expect(sentAt(0)).toEqual(['ask 4 to b']);
  deliver('b', { type: 'beginAfter', seqno: 4, last: 9 });
  expect(sentAt(1)).toEqual(['ask 10 to b']);
});

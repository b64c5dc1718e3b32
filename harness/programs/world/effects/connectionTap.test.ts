import { expect, test } from 'vitest';
import { ConnectionTap } from './connectionTap.ts';

/** A tap of a connection that is older than the requests. The ends take turns, the client first. */
function tapAfter(...handshake: string[]): ConnectionTap {
  let step: number | undefined;
  const tap = new ConnectionTap(() => step);
  for (const [index, text] of handshake.entries())
    tap.onWrite(index % 2 ? 'server' : 'client', Buffer.from(text));
  step = 1;
  return tap;
}

const UPGRADE = ['GET / HTTP/1.1\r\n\r\n', 'HTTP/1.1 101\r\nUpgrade: websocket\r\n\r\n'];

test('only the mails that a server accepts are recorded, however the bytes are split', () => {
  const tap = tapAfter('EHLO api\r\n', '250 ok\r\n');
  const exchange = (text: string, reply: number) => {
    for (const byte of Buffer.from(`${text}\r\n`)) tap.onWrite('client', Buffer.of(byte));
    tap.onWrite('server', Buffer.from(`${reply} text\r\n`));
  };
  const envelope = (to: string) => `MAIL FROM:<shop>\r\nRCPT TO:<${to}>\r\nDATA`;
  exchange(envelope('unknown'), 554);
  exchange(envelope('busy'), 354);
  exchange('Subject: rejected\r\n\r\n.', 451);
  exchange(envelope('ann'), 354);
  exchange(
    'Subject: two\r\n lines\r\nTo: a,\r\n b\r\n\r\nSubject: no\r\n..\r\nRCPT TO:<no>\r\n.',
    250,
  );
  expect(tap.mails).toEqual([{ to: ['ann'], subject: 'two lines' }]);
  expect(tap.omissionReason).toBeUndefined();
  exchange('BDAT 0 LAST', 250);
  expect(tap.omissionReason).toBe('unknown protocol');
});

test.for([1, 7, 1_000])('WebSocket messages are counted in chunks of %d bytes', (size) => {
  const tap = tapAfter(...UPGRADE);
  const fragment = [0x01, 0x80 | 126, 1, 0, ...Array(4 + 256).fill(0x81)];
  const ping = [0x89, 0];
  const bytes = Buffer.of(...fragment, ...ping, 0x80, 1, 0x81, 0x81, 0);
  for (let start = 0; start < bytes.length; start += size)
    tap.onWrite('client', bytes.subarray(start, start + size));
  tap.onWrite('server', Buffer.of(0x8a, 0));
  expect([tap.messageSteps.length, tap.omissionReason]).toEqual([2, undefined]);
  tap.onWrite('server', Buffer.of(0x81, 0));
  expect(tap.omissionReason).toBe('unknown protocol');
});

test.for([
  ['\0', 'unknown protocol'],
  ['x', 'unknown protocol'],
  ['\n', 'too large'],
])('10 MB of %j are named', ([fill, reason]) => {
  const tap = tapAfter();
  tap.onWrite('client', Buffer.alloc(10_000_000, fill));
  expect(tap.omissionReason).toBe(reason);
});

import { expect, test } from 'vitest';
import { ErrorReply, OK, ReplyWriter, type RespReply, type RespVersion } from './replies.ts';

function encode(reply: RespReply, protocol: RespVersion): string {
  let text = '';
  const writer = new ReplyWriter({
    write(chunk: string | Uint8Array) {
      text += typeof chunk === 'string' ? chunk : Buffer.from(chunk).toString('latin1');
    },
  });
  writer.protocol = protocol;
  writer.write(reply);
  writer.flush();
  expect(writer.written).toBe(text.length);
  return text;
}

const long = 'x'.repeat(100_000);

test.each<readonly [RespReply, string, string?]>([
  [OK, '+OK\r\n'],
  [new ErrorReply('ERR no\r\n+OK'), '-ERR no  +OK\r\n'],
  [-5n, ':-5\r\n'],
  [5, ':5\r\n'],
  ['é', '$2\r\n\xc3\xa9\r\n'],
  [Uint8Array.of(0, 13, 255), '$3\r\n\x00\r\xff\r\n'],
  [Buffer.from(long), `$100000\r\n${long}\r\n`],
  [undefined, '$-1\r\n', '_\r\n'],
  [[1, [undefined]], '*2\r\n:1\r\n*1\r\n$-1\r\n', '*2\r\n:1\r\n*1\r\n_\r\n'],
  [new Map([['a', 1]]), '*2\r\n$1\r\na\r\n:1\r\n', '%1\r\n$1\r\na\r\n:1\r\n'],
])('reply %#', (reply, text, inProtocol3 = text) => {
  expect(encode(reply, 2)).toBe(text);
  expect(encode(reply, 3)).toBe(inProtocol3);
});

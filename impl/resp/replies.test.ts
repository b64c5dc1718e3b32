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

test('short replies are buffered up to 64 KiB', () => {
  const chunks = [];
  const writer = new ReplyWriter({ write: ({ length }) => chunks.push(length) });
  writer.flush();
  for (let count = 0; count <= 2 ** 13; count++) writer.write('ab');
  writer.write(undefined);
  expect([chunks, writer.written]).toEqual([[2 ** 16], 2 ** 16 + '$2\r\nab\r\n$-1\r\n'.length]);
});

test.each([
  [2 ** 16, true],
  [2 ** 16 + 1, false],
])('a value of 16 KiB keeps its buffer of %d bytes: %s', (bytes, isShared) => {
  const [chunks, value] = [[], Buffer.alloc(bytes).subarray(0, 2 ** 14)];
  new ReplyWriter({ write: (chunk) => chunks.push(chunk) }).write(value);
  expect(chunks[1].buffer === value.buffer).toBe(isShared);
});

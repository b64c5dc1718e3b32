import { once } from 'node:events';
import { Duplex } from 'node:stream';
import { expect, test } from 'vitest';
import { RespConnection } from './connection.ts';
import { ErrorReply } from './replies.ts';

test('a subscriber gets no notification after one whose rights could not be checked', async () => {
  const [written, checks] = [[], []];
  const socket = new Duplex({
    read() {},
    write: (chunk, _, done) => done(void written.push(chunk)),
  });
  Object.assign(socket, { setNoDelay() {}, setTimeout() {} });
  const keys = { execute: (_, done) => checks.push(done) };
  const connection = new RespConnection(socket, 1, { charge: () => true }, keys);
  connection.session.user = { name: 'bob', key: 'bob' };
  for (const key of ['a', 'b', 'c']) connection.notify(Buffer.from(key), [[key]], 1);
  for (const reply of [{ type: 'notFound' }, new ErrorReply('ERR timeout'), { type: 'notFound' }])
    checks.shift()(reply);
  await once(socket, 'finish');
  expect(written.join('')).toBe('*1\r\n$1\r\na\r\n');
});

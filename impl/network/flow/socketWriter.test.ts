import { Writable } from 'node:stream';
import { describe, expect, test } from 'vitest';
import { SocketWriter } from './socketWriter.ts';

const LONG = 2 ** 20 + 1;

/** A socket on a slow link. Its kernel accepts one write for each call of `accept`. */
function slowSocket() {
  const chunks = [];
  const callbacks = [];
  const socket = new Writable({
    write(chunk, _, done) {
      chunks.push(chunk);
      callbacks.push(done);
    },
  });
  let now = 0;
  const writer = new SocketWriter(socket, () => now);
  const accept = () => {
    now += 1000;
    callbacks.shift()();
  };
  /** Accepts all writes, and returns a character for each byte. */
  const drain = () => {
    while (callbacks.length > 0) accept();
    return Buffer.concat(chunks).toString('latin1');
  };
  return { socket, writer, accept, drain };
}

describe('unframed data', () => {
  test.for([
    ['a short string', 3, (text) => text],
    ['a long string', LONG, (text) => text],
    ['a long array', LONG, (text) => new Uint8Array(Buffer.from(text, 'latin1'))],
  ])('arrives byte for byte from %s', ([, length, convert]) => {
    const { writer, drain } = slowSocket();
    const text = '\xff'.repeat(length);
    writer.writeUnframed(convert(text));
    expect(writer.backlog).toBe(length);
    expect(drain() === text).toBe(true);
  });

  test.for([
    ['one long write', 1, LONG],
    ['many short writes', 128, 8192],
  ])('is held back from a slow socket, so that progress shows: %s', ([, count, length]) => {
    const { socket, writer, drain } = slowSocket();
    for (let index = 0; index < count; index++) writer.writeUnframed(Buffer.alloc(length));
    expect(socket.writableLength).toBeLessThan(writer.backlog);
    expect(drain().length).toBe(count * length);
    expect(writer.movement.at).toBeGreaterThan(0);
  });

  test('does not overtake earlier data while the socket is nearly empty', () => {
    const { writer, accept, drain } = slowSocket();
    writer.writeUnframed('a'.repeat(LONG));
    while (writer.backlog > 1) accept();
    writer.writeUnframed('b'.repeat(LONG));
    writer.writeUnframed('c');
    expect(drain().indexOf('c')).toBe(2 * LONG);
  });
});

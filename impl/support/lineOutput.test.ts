import { Writable } from 'node:stream';
import { describe, expect, test } from 'vitest';
import { LineOutput } from './lineOutput.ts';

/** A stream whose reader takes one chunk whenever `take` is called. */
function slowStream() {
  const chunks: string[] = [];
  const waiting: (() => void)[] = [];
  const stream = new Writable({
    decodeStrings: false,
    write(chunk: string, _encoding, done) {
      waiting.push(() => {
        chunks.push(chunk);
        done();
      });
    },
  });
  return { stream, chunks, take: () => waiting.shift()?.() };
}

describe('buffered log output', () => {
  test('batches lines into one write', () => {
    const { stream, chunks, take } = slowStream();
    const output = new LineOutput(stream);
    output.line('a');
    output.line('b');
    take();
    expect(chunks).toEqual([]);
    output.flush();
    output.flush();
    take();
    take();
    expect(chunks).toEqual(['a\nb\n']);
  });

  test('bounds the backlog of a slow reader, and reports how many lines were dropped', () => {
    const { stream, chunks, take } = slowStream();
    const output = new LineOutput(stream, 100);
    for (let number = 0; number < 1000; number++) {
      output.line(`line ${number}`);
      output.flush();
      expect(stream.writableLength).toBeLessThan(120);
    }
    while (stream.writableLength > 0) take();
    output.line('later');
    output.flush();
    take();
    const lines = chunks.join('').split('\n');
    const [droppedCount] = /\d+/.exec(lines.find((line) => line.startsWith('(')) ?? '') ?? [];
    const written = lines.filter((line) => line.startsWith('line'));
    expect(written.length + Number(droppedCount)).toBe(1000);
    expect(lines.at(-2)).toBe('later');
  });

  test('tolerates a reader that disconnects', async () => {
    const stream = new Writable({
      write(_chunk, _encoding, done) {
        done(new Error('EPIPE'));
      },
    });
    const output = new LineOutput(stream);
    output.line('a');
    output.flush();
    await new Promise((resolve) => setImmediate(resolve));
    output.line('b');
    output.flush();
    expect(await output.end()).toBe(true);
  });

  test('end() flushes and waits for the stream to drain', async () => {
    const { stream, chunks, take } = slowStream();
    const output = new LineOutput(stream);
    output.line('a');
    const end = output.end();
    take();
    await new Promise((resolve) => setImmediate(resolve));
    take();
    expect(await end).toBe(true);
    expect(chunks.join('')).toBe('a\n');
  });
});

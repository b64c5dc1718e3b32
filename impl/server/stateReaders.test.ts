import { expect, test, vi } from 'vitest';
import { StateReaders } from './stateReaders.ts';

function tracked() {
  const readers = new StateReaders();
  const source = [1, 2].values();
  const next = vi.spyOn(source, 'next');
  const reader = Iterator.from(readers.track(source, (value) => 10 * value));
  return { readers, reader, next };
}

test('an open reader is read to its end, and then gets copies', () => {
  const { readers, reader, next } = tracked();
  const first = reader.next().value;
  readers.finishAll();
  expect(next).toHaveBeenCalledTimes(3);
  expect([first, ...reader]).toEqual([1, 20]);
});

test.for([
  ['has reached its end', (reader) => reader.toArray()],
  ['was given up', (reader) => reader.return()],
])('a reader that %s is forgotten', ([, end]) => {
  const { readers, reader, next } = tracked();
  end(reader);
  next.mockClear();
  readers.finishAll();
  expect(next).not.toHaveBeenCalled();
});

import { expect, test } from 'vitest';
import { MIN_REPEAT_BYTES, RepeatRemover, RepeatRestorer } from './repeats.ts';

const BODY_BYTES = 600;
const CHUNK_BYTES = 200;

/** Returns a body in which only the repeats equal earlier bytes. */
function bodyWith(repeats) {
  const body = Buffer.from(Array.from({ length: BODY_BYTES }, (_, index) => (index * 7) % 251));
  for (const { to, from, length } of repeats) body.copyWithin(to, from, from + length);
  return body;
}

/** Passes a body through both sides. Returns what the receiver holds before it restores the repeats. */
function transfer(body, repeats) {
  let chunkIndex = 0;
  const remover = new RepeatRemover(() =>
    repeats.filter(({ to }) => Math.floor(to / CHUNK_BYTES) === chunkIndex),
  );
  const chunks = [];
  for (; chunkIndex < BODY_BYTES / CHUNK_BYTES; chunkIndex++) {
    const start = chunkIndex * CHUNK_BYTES;
    chunks.push(remover.removeFrom(body.subarray(start, start + CHUNK_BYTES)));
  }
  const sent = Buffer.concat(chunks);
  const restorer = new RepeatRestorer();
  for (const _ of repeats)
    expect(restorer.addList(remover.nextList(MIN_REPEAT_BYTES), sent.length)).toBe(true);
  expect(remover.nextList(MIN_REPEAT_BYTES)).toBeUndefined();
  return { restorer, received: Buffer.concat([sent], sent.length + restorer.bytes) };
}

const repeat = (to, from, length) => ({ to, from, length });

test.for([
  ['no repeats', []],
  ['a repeat in its first chunk', [repeat(100, 3, 40)]],
  ['a repeat in each chunk', [repeat(100, 3, 40), repeat(250, 150, 33), repeat(420, 300, 50)]],
  ['adjacent repeats', [repeat(210, 0, 40), repeat(250, 90, 32)]],
  ['a chunk that is one repeat', [repeat(200, 0, 200)]],
  ['a repeat of a repeat, at its end', [repeat(220, 5, 60), repeat(540, 220, 60)]],
])('a body with %s is restored from the remaining bytes', ([, repeats]) => {
  const body = bodyWith(repeats);
  const { restorer, received } = transfer(body, repeats);
  Array.from(restorer.restore(received));
  expect(received.toString('hex')).toBe(body.toString('hex'));
});

test('a step of restoring writes at most one repeat, or the bytes between two', () => {
  const repeats = [100, 200, 300, 400, 500].map((to) => repeat(to, to - 70, 60));
  const { restorer, received } = transfer(bodyWith(repeats), repeats);
  const steps = restorer.restore(received);
  for (let isDone = false; !isDone;) {
    const before = Buffer.from(received);
    isDone = steps.next().done;
    expect(received.filter((byte, index) => byte !== before[index]).length).toBeLessThanOrEqual(60);
  }
});

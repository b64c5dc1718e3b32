import { expect, test, vi } from 'vitest';
import { listKeys } from './listing.ts';

test.for([
  [50_000, 1, false],
  [50_001, 1, true],
  [1, 2 ** 23, false],
  [1, 2 ** 23 + 1, true],
])('KEYS rejects two pages of %d keys with %d bytes: %s', async ([count, bytes, isRejected]) => {
  const page = { type: 'entries', entries: Array(count).fill([Buffer.alloc(bytes)]) };
  const execute = vi.fn(async () => page).mockResolvedValueOnce({ ...page, more: true });
  const reply = await listKeys(Buffer.from('a'))(execute);
  expect(reply).toEqual(isRejected ? { text: expect.stringContaining('use SCAN') } : []);
  expect(execute.mock.calls.map(([{ keysOnly }]) => keysOnly)).toEqual([true, true]);
});

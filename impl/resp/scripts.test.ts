import { expect, test, vi } from 'vitest';
import { evaluate } from './scripts.ts';

test('extending a lock never overwrites a concurrent extension, and gives up after 20 attempts', async () => {
  const execute = vi.fn(async () => ({
    type: 'committed',
    holds: false,
    replies: [{ type: 'number', number: 0n }],
  }));
  const words = ['1', 'lock', 'token', '5', '0'].map((word) => Buffer.from(word));
  const reply = await evaluate('a4e8783852e6b949f9ef3a97212805108459a890', words, 'hash')(execute);
  expect([reply.text, execute.mock.calls.length]).toEqual([
    expect.stringContaining('keep extending'),
    2 * 20,
  ]);
  expect(execute.mock.lastCall[0].conditions).toMatchObject([
    { type: 'is' },
    { type: 'expiresWithin', ttl: 1 },
  ]);
});

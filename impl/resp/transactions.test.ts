import { expect, test } from 'vitest';
import { MAX_LIST_LENGTH } from '../apps/messages.ts';
import { COMMANDS } from './commands.ts';
import { WORD_COST } from './requestReader.ts';
import { MAX_TRANSACTION_BYTES, RedisTransaction } from './session.ts';

const execute = async () => ({ type: 'batched', replies: [{ type: 'status', revision: 1 }] });
const ADD = {
  commands: (transaction, keys) =>
    keys.map((key) => transaction.add(COMMANDS.get('GET'), [], key.length + WORD_COST)),
  'watched keys': (transaction, keys) =>
    COMMANDS.get('WATCH').run({ session: { transaction }, execute }, keys),
};

test.for(
  Object.keys(ADD).flatMap((kind) => [
    [kind, MAX_LIST_LENGTH, 0],
    [kind, 1, MAX_TRANSACTION_BYTES.value - WORD_COST - 1],
  ]),
)('a transaction has space for %s: %d, after %d bytes', async ([kind, count, bytes]) => {
  const transaction = Object.assign(new RedisTransaction(), {
    queue: kind === 'commands' ? [] : undefined,
    bytes,
  });
  await ADD[kind](
    transaction,
    Array.from({ length: count }, (_, key) => Buffer.from(`${key}`)),
  );
  expect(transaction.isAborted).toBe(false);
  await ADD[kind](transaction, [Buffer.of()]);
  expect(transaction.isAborted).toBe(true);
});

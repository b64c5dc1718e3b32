import { expect, test } from 'vitest';
import { LIMITS } from '../../spec/apps/store.ts';
import { encodeManagement, LATEST_VERSION } from '../../spec/apps/storeMessages.ts';
import { MAX_LIST_LENGTH } from '../apps/messages.ts';
import { StoreStateMachine } from '../store/machine/store.ts';
import {
  decodeReply,
  encodeRequest,
  isReadOnly,
  type StoreRequest,
} from '../store/machine/storeMessages.ts';
import { COMMANDS } from './commands.ts';
import { OK } from './replies.ts';
import { WORD_COST } from './requestReader.ts';
import { MAX_TRANSACTION_BYTES, RedisTransaction } from './session.ts';

const machine = new StoreStateMachine(LIMITS, 0x1_0000);
const upgrade = encodeManagement({ type: 'upgrade', version: LATEST_VERSION });
machine.handleRequest(Buffer.from(upgrade, 'latin1'));
const execute = async (request: StoreRequest) =>
  decodeReply(machine.handleRequest(encodeRequest(request)));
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

test.for([
  [['permanent', 'missing'], { permanent: Number.POSITIVE_INFINITY }, 0],
  [['missing', 'expiring', 'permanent'], { expiring: 50, permanent: Number.POSITIVE_INFINITY }, 1],
] as const)('WATCH %j reads the times to live %o, with %d writes', async ([keys, ttls, writes]) => {
  for (const key of ['permanent', 'expiring']) await execute({ type: 'set', key, value: '' });
  await execute({ type: 'expire', key: 'expiring', ttl: 50 });
  const sent: StoreRequest[] = [];
  const record = (request: StoreRequest) => {
    sent.push(request);
    return execute(request);
  };
  const transaction = new RedisTransaction();
  const words = keys.map((key) => Buffer.from(key));
  await COMMANDS.get('WATCH').run({ session: { transaction }, execute: record }, words);
  const read = [...transaction.timers].map(([key, { ttl }]) => [key, ttl]);
  expect(Object.fromEntries(read)).toEqual(ttls);
  expect(sent.filter((request) => !isReadOnly(request))).toHaveLength(writes);
});

test.for([false, true])('SET and EXPIRE are one guarded batch; conflict: %s', async (conflict) => {
  await execute({ type: 'set', key: 'session', value: 'old' });
  await execute({ type: 'expire', key: 'session', ttl: 50 });
  const state = { session: { transaction: new RedisTransaction() }, server: {}, execute };
  await COMMANDS.get('WATCH').run(state, [Buffer.from('session')]);
  if (conflict) await execute({ type: 'persist', key: 'session' });
  const lines = ['STRLEN session', 'SET session new', 'EXPIRE none 9', 'EXPIRE session 9'];
  state.session.transaction.queue = lines.map((line) => ({
    command: COMMANDS.get(line.split(' ')[0]),
    words: line.split(' ').map((word) => Buffer.from(word)),
  }));
  const plan = COMMANDS.get('EXEC').run(state, []);
  expect(plan.request.type).toBe('batch');
  expect(plan.answer(await execute(plan.request))).toEqual(conflict ? null : [3n, OK, 0, 1]);
  const ttl = await execute({ type: 'ttl', key: 'session' });
  expect(ttl).toEqual({ type: 'number', number: conflict ? -1n : 9000n });
});

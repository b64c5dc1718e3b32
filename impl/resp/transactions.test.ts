import { describe, expect, onTestFinished, test, vi } from 'vitest';
import { LocalStore } from '../../harness/dev/testing/servers/localStore.ts';
import { memoryRedisPort } from '../../harness/dev/testing/servers/memoryRedisPort.ts';
import { LIMITS } from '../../spec/apps/store.ts';
import { encodeManagement, LATEST_VERSION } from '../../spec/apps/storeMessages.ts';
import { MAX_LIST_LENGTH } from '../apps/messages.ts';
import { StoreStateMachine } from '../store/machine/store.ts';
import { decodeReply, encodeRequest, type StoreRequest } from '../store/machine/storeMessages.ts';
import { COMMANDS } from './commands.ts';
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

const ABORTED = '*-1';
const PERMANENT = 'SET k old';
const EXPIRING = 'SET k old PX 60000';

/** A Redis port on a store that has executed the commands of `setup`. */
async function serve(setup: string, version = LATEST_VERSION) {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const store = new LocalStore();
  store.manage({ type: 'upgrade', version });
  const { server, dial } = await memoryRedisPort(store.keys);
  const [client, other] = [dial(), dial()];
  await other.send(`${setup}; MSET n 1 text x`);
  /** Returns the reply to `EXEC`. */
  const exec = async (commands: string) => {
    await client.send(`MULTI; ${commands}`);
    return client.send('EXEC');
  };
  return { store, server, client, other, exec };
}

test.for([
  [PERMANENT, 'SET k old', true],
  [PERMANENT, 'DEL k; SET k old', true],
  [PERMANENT, 'EXPIRE k 9', false],
  [PERMANENT, 'EXPIRE k 9; PERSIST k', false],
  [PERMANENT, 'MULTI; EXPIRE k 9; PERSIST k; EXEC', false],
  [EXPIRING, 'PEXPIRE k 60000', false],
  [EXPIRING, 'GETEX k PERSIST', false],
  [EXPIRING, 'DEL k', true],
  ['PING', 'SET k new; DEL k', true],
] as const)('after %s and WATCH, %s is a conflict; at version 5: %s', async (row) => {
  const [setup, change, isSeenAtVersion5] = row;
  for (const version of [5, LATEST_VERSION]) {
    const { client, other, exec } = await serve(setup, version);
    await client.send('WATCH k');
    await other.send(change);
    await client.send('WATCH k');
    const expected = version > 5 || isSeenAtVersion5 ? [ABORTED, '$1 1'] : ['*1 :2', '$1 2'];
    expect([await exec('INCR n'), await other.send('GET n')]).toEqual(expected);
  }
});

test.for([
  [PERMANENT, 'PERSIST k; GETEX k PERSIST; EXPIRE k 9 XX; SET k new NX; INCR k'],
  [EXPIRING, 'EXPIRE k 9 NX; TTL k; EXPIRE text 9'],
  ['PING', 'DEL k; EXPIRE k 9; SET text y'],
])('after %s and WATCH, %s is no conflict', async ([setup, commands]) => {
  for (const version of [5, LATEST_VERSION]) {
    const { store, client, other, exec } = await serve(setup, version);
    await client.send('WATCH k none k');
    await other.send(commands);
    store.advance(30_000);
    expect(await exec('INCR n')).toBe('*1 :2');
  }
});

test.for([
  ['k', '*1 :2'],
  ['none', ABORTED],
])('after the store has forgotten the changes since WATCH %s, EXEC is %s', async ([key, reply]) => {
  const { store, client, exec } = await serve(EXPIRING);
  await client.send(`WATCH ${key}`);
  store.manage({ type: 'bumpRevision', backup: 'backup', revision: 1_000 });
  expect(await exec('INCR n')).toBe(reply);
});

test.for([
  ['PING', '*1 :2'],
  ['SET k new', ABORTED],
])('a WATCH outlasts an upgrade, and %s', async ([change, reply]) => {
  const { store, client, other, exec } = await serve(PERMANENT, 5);
  await client.send('WATCH k');
  store.manage({ type: 'upgrade', version: LATEST_VERSION });
  await other.send(change);
  expect(await exec('INCR n')).toBe(reply);
});

test('WATCH only reads, and sees a time to live of the last of its keys', async () => {
  const { store, client, other, exec } = await serve(PERMANENT);
  const keys = Array.from({ length: MAX_LIST_LENGTH }, (_, index) => `${index}`);
  await other.send(`MSET ${keys.at(-1)} old`);
  const executed = vi.spyOn(StoreStateMachine.prototype, 'handleRequest');
  expect(await client.send(`WATCH ${keys.join(' ')} 0`)).toBe('+OK');
  expect(executed.mock.calls.map(([request]) => machine.reads(request))).toEqual([true, true]);
  executed.mockRestore();
  await other.send(`EXPIRE ${keys.at(-1)} 9`);
  store.advance(1);
  expect(await exec('INCR n')).toBe(ABORTED);
});

describe.each([5, LATEST_VERSION])('a user of a store of version %d', (version) => {
  const right = (type, prefix) => ({ type, prefix });

  async function serveUser(...rights) {
    const port = await serve(EXPIRING, version);
    const user = { type: 'user', name: 'ann', key: 'ann', password: '', rights };
    port.store.manage({ type: 'addUser', user });
    port.server.clients[0].session.user = user;
    return port;
  }

  test('needs only the right to read a watched key', async () => {
    const { client, exec } = await serveUser(right('read', 'k'), right('write', 'n'));
    expect([await client.send('WATCH k'), await exec('INCR n')]).toEqual(['+OK', '*1 :2']);
  });

  test('cannot watch a key without that right, and EXEC then fails', async () => {
    const { client, exec } = await serveUser(right('write', 'n'));
    expect(await client.send('WATCH n k')).toMatch(/^-NOPERM/);
    expect(await exec('INCR n')).toMatch(/^-EXECABORT/);
  });

  test.for([
    ['DEL k; GET n; GET', /^-EXECABORT/],
    ['DEL k; GET n', /^-NOPERM/],
    ['DEL k', /^\*-1/],
  ])('gets the first error of %s after a conflict: %s', async ([commands, expected]) => {
    const { client, other, exec } = await serveUser(right('write', 'k'));
    await client.send('WATCH k');
    await other.send('APPEND k x');
    expect(await exec(commands)).toMatch(expected);
  });

  test.for(['k', 'n'])('executes nothing after losing the right to %s', async (prefix) => {
    const { store, client, other, exec } = await serveUser(
      right('write', 'k'),
      right('write', 'n'),
    );
    await client.send('WATCH k');
    store.manage({ type: 'revoke', name: 'ann', prefix });
    expect(await exec('INCR n')).toMatch(/^-NOPERM/);
    expect(await other.send('GET n')).toBe('$1 1');
  });
});

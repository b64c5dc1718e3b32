import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { PassThrough } from 'node:stream';
import { expect, onTestFinished, test, vi } from 'vitest';
import { perTestFolder } from '../../../harness/dev/testing/testFolder.ts';
import { CounterService } from '../../apps/counter.ts';
import { KeyValueService } from '../../apps/keyValue.ts';
import type { ServiceClass } from '../../apps/service.ts';
import { createCerts } from '../../identity/createCerts.ts';
import { Transport } from '../../network/transport.ts';
import { marshal } from '../../rsl/messages.ts';
import { COMPATIBLE, DEFAULT, NO_BUDGET } from '../../rsl/parameters.ts';
import { encodeBackup } from '../../storage/backup.ts';
import { StoreService } from '../../store/machine/store.ts';
import { UsageError } from '../../support/usageError.ts';
import { defineServer } from './defineServer.ts';
import { longestMessageOf, membersOf, runRslServer } from './server.ts';

/** Starts a server with this budget and nonexistent files, and returns the error message. */
async function startupError(serviceClass: ServiceClass, budget: string): Promise<string> {
  const files = { serviceFile: 'no service', privateKeyFile: 'no key' };
  const output = { stdout: new PassThrough(), stderr: new PassThrough() };
  const surroundings = { ...output, signal: new AbortController().signal };
  const options = [`storebytes=${budget}`, 'data=:memory:'];
  const run = runRslServer(serviceClass, { ...files, options }, surroundings);
  return run.then(
    () => 'none',
    ({ message }) => message,
  );
}

test('storebytes= is rejected for a class without limitedTo', async () => {
  expect(await startupError(CounterService, '1M')).toBe(
    'storebytes= cannot be used with Counter: its class has no method limitedTo, so its state has no '
      + 'limit',
  );
});

test('a budget must fit into the heap of the server', async () => {
  expect(await startupError(KeyValueService, '1000g')).toContain('does not fit into the heap');
  expect(await startupError(KeyValueService, '1M')).toContain('no service');
});

test('defineServer throws a TypeError if limitedTo is not a method', async () => {
  const invalidClass = {
    serviceName: 'Wrong',
    initialize: CounterService.initialize,
    deserialize: CounterService.deserialize,
    limitedTo: 1_000_000,
  };
  await expect(defineServer(invalidClass as never, [])).rejects.toThrow(TypeError);
});

test('dynamic membership needs administrators and TLS, and is off in compatible mode', () => {
  const server = { friendlyName: 's', publicKey: new Uint8Array(0), host: 'h', port: 1 };
  const service = {
    friendlyName: 'My',
    serviceType: 'IronRSLKV',
    servers: ['a0', 'b0', 'c0'].map((endPoint) => ({ ...server, endPoint })),
    useSsl: true,
    administrators: [{ ...server, endPoint: '99' }],
  };
  const members = { founders: 3, administrators: ['99'] };
  const change = { number: 4, first: '0123456789abcdef', founders: 2 };
  expect(membersOf(service, DEFAULT)).toEqual(members);
  expect(membersOf({ ...service, change }, DEFAULT)).toEqual({ ...members, founders: 2 });
  expect(membersOf(service, COMPATIBLE)).toBeUndefined();
  expect(membersOf({ ...service, useSsl: false }, DEFAULT)).toBeUndefined();
  expect(membersOf({ ...service, administrators: [] }, DEFAULT)).toBeUndefined();
});

const MiB = 2 ** 20;

test('the message limit is 512 MiB, or more for a large state budget', () => {
  expect(longestMessageOf(DEFAULT)).toBe(512 * MiB);
  expect(longestMessageOf(COMPATIBLE)).toBe(512 * MiB);
  expect(longestMessageOf({ ...DEFAULT, maxStateBytes: NO_BUDGET })).toBe(512 * MiB);
  const large = longestMessageOf({ ...DEFAULT, maxStateBytes: 1024 * MiB });
  expect(large).toBeGreaterThan((1024 + 128) * MiB);
  expect(large).toBeLessThan((1024 + 162) * MiB);
});

test('a full state with a full reply cache fits in one message', () => {
  const parameters = { ...DEFAULT, maxStateBytes: 600 * MiB, maxCachedReplies: 100_000 };
  const client = 'ab'.repeat(32);
  const empty = marshal({
    type: 'appStateSupply',
    ballot: { seqno: 1, proposer: 0 },
    operation: 1,
    app: new Uint8Array(0),
    replyCache: Array.from({ length: parameters.maxCachedReplies }, () => [
      client,
      { seqno: 1, reply: 0 },
    ]),
  });
  const { maxStateBytes, maxCachedBytes } = parameters;
  expect(empty.length + maxStateBytes + maxCachedBytes).toBeLessThan(longestMessageOf(parameters));
});

test('an excessive budget is rejected, and the error names the maximum', () => {
  const withBudget = (mebibytes: number) => () =>
    longestMessageOf({ ...DEFAULT, maxStateBytes: mebibytes * MiB });
  expect(withBudget(3967)).toThrow(UsageError);
  expect(withBudget(3967)).toThrow('give all servers storebytes=3965MiB or less');
  expect(withBudget(3965)).not.toThrow();
});

const root = perTestFolder();

test.for([
  ['IronRSLStore', '.bump', StoreService],
  ['IronRSLKV', '', KeyValueService],
])('a restored %s announces its backup with the suffix "%s"', async (row) => {
  const [type, suffix, serviceClass] = row;
  const prepare = vi.spyOn(Transport, 'prepare').mockImplementation(() => {
    throw new UsageError('This test has no network');
  });
  onTestFinished(() => prepare.mockRestore());
  const args = ['name=My', `type=${type}`, 'keys=ed25519', 'addr1=127.0.0.1', 'port1=4001'];
  await createCerts([...args, `outputdir=${root}`], { now: new Date(), print() {} });
  const id = '7c0ee3a1-5bfb-4d5c-8ab8-6ff4a7a1a0f5';
  const source = { service: 'My', serviceType: type, server: 'one', leads: true, operation: 7 };
  const header = {
    format: 'ironfleet-backup',
    version: 1,
    id,
    time: new Date(0).toISOString(),
    ...source,
  };
  const backup = join(root, 'backup');
  writeFileSync(backup, Buffer.concat([...encodeBackup(header, [].values())]));
  const files = {
    serviceFile: join(root, `My.${type}.service.txt`),
    privateKeyFile: join(root, `My.${type}.server1.private.txt`),
  };
  const output = { stdout: new PassThrough().resume(), stderr: new PassThrough().resume() };
  const surroundings = { ...output, signal: new AbortController().signal };
  const options = [`restore=${backup}`];
  const run = runRslServer(serviceClass, { ...files, options }, surroundings);
  await expect(run).rejects.toThrow('no network');
  expect(prepare.mock.lastCall[0].terms.parameters.restored).toBe(id + suffix);
});

import { spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { StoreClient } from '../../../impl/store/client/storeClient.ts';
import { CLI, ServerProcess } from '../../dev/testing/serverProcess.ts';
import { ironfleet } from '../../dev/testing/servers/commandLine.ts';
import { TestService } from '../../dev/testing/servers/testService.ts';
import { until } from '../../dev/testing/servers/transports.ts';
import { testFolder } from '../../dev/testing/testFolder.ts';

const directory = testFolder();
let service: string;
let store: StoreClient;

beforeAll(async () => {
  const servers = await TestService.create('IronRSLStore', directory, { count: 1, useSsl: false });
  await servers.startAll();
  service = servers.serviceFile;
  store = await StoreClient.connect(service);
});
afterAll(() => store.close());

const PRELUDE = 'kv() { request=$1; shift; "$NODE" "$CLI" kv $request "$SERVICE" "$@"; }';

/** Runs a shell script under a lock. It may call `kv`, without the service file. */
const locked = (name: string, script: string, ...flags: readonly string[]): ServerProcess =>
  new ServerProcess(
    [
      CLI,
      'kv',
      'lock',
      service,
      name,
      '--ttl',
      '1h',
      ...flags,
      '--',
      'sh',
      '-c',
      `${PRELUDE}; ${script}`,
    ],
    { NODE: process.execPath, CLI, SERVICE: service, GO: join(directory, name) },
  );

const AWAIT_GO = 'until [ -e "$GO" ]; do sleep 0.05; done';
const go = (name: string) => spawnSync('touch', [join(directory, name)]);

/** Like `sleep`, but prints when it has ignored SIGTERM. It keeps the output open while it lives. */
const STUBBORN = '(trap "echo ignored" TERM; echo started; while :; do sleep 1; done)';

test('runs a program with the token, fences its writes, and releases the lock', async () => {
  const before = await store.revision();
  const script = `echo $KV_LOCK_NAME $KV_LOCK_TOKEN; kv set a/1 x --fenced
    kv set a/1 y --fenced --if-missing; echo $?; exit 42`;
  expect(await locked('a', script).ended).toEqual({
    code: 42,
    stdout: `a ${before + 1}\n5\n`,
    stderr: '',
  });
  expect([`${await store.get('a/1')}`, await store.get('a')]).toEqual(['x', undefined]);
  const { code, stderr } = await ironfleet('kv', 'set', service, 'a/1', 'z', '--fenced');
  expect([code, stderr]).toEqual([2, expect.stringContaining('under `ironfleet kv lock`')]);
});

test('gives up as told, and leaves the queue', async () => {
  const lock = await store.lock('b', { value: 'me', ttl: 3_600_000 });
  for (const flags of [['--no-wait'], ['--wait', '300ms']]) {
    expect(await locked('b', 'echo ran', ...flags).ended).toEqual({
      code: 5,
      stdout: '',
      stderr: 'ERROR - The lock b is held by me. The program was not started\n',
    });
  }
  const waiter = locked('b', 'echo ran');
  await lock.release();
  expect(await waiter.ended).toEqual({ code: 0, stdout: 'ran\n', stderr: '' });
});

test('releases the lock if the program cannot be started', async () => {
  for (const [program, code] of [
    ['no-such-program', 127],
    [service, 126],
  ] as const) {
    const command = new ServerProcess([CLI, 'kv', 'lock', service, 'c', '--', program, '--help']);
    expect(await command.ended).toEqual({
      code,
      stdout: '',
      stderr: expect.stringContaining(program),
    });
    expect(await store.get('c')).toBeUndefined();
  }
});

test('passes on signals, and holds the lock until all descendants have exited', async () => {
  const child = `(trap "echo terminated" TERM; trap "echo interrupted" USR1; echo started; ${AWAIT_GO})`;
  const command = locked('d', `${child} & wait`);
  await command.printed('started');
  const ended = command.stop('SIGTERM');
  await command.printed('terminated');
  process.kill(command.pid, 'SIGUSR1');
  await command.printed('interrupted');
  expect(`${await store.holder('d')}`).toMatch(new RegExp(`:${command.pid}$`));
  go('d');
  expect((await ended).code).toBe(143);
  expect(await store.get('d')).toBeUndefined();
});

test('kills even orphans that ignore SIGTERM when the lock is lost', async () => {
  const command = locked('e', `(${STUBBORN} &); sleep 1000`, '--ttl', '6s');
  await command.printed('started');
  await store.delete('e');
  const { code, stderr } = await command.ended;
  expect([code, stderr]).toEqual([7, expect.stringContaining('The lock e is not held any more')]);
});

test('reports a lock that was broken since its last renewal', async () => {
  expect((await locked('f', 'kv delete f').ended).code).toBe(7);
});

test('the program does not outlive a command that is killed', async () => {
  const command = locked('g', STUBBORN);
  await command.printed('started');
  process.kill(command.pid, 'SIGTERM');
  await command.printed('ignored');
  expect((await command.stop('SIGKILL')).code).toBe('SIGKILL');
});

test('a holder that is frozen past its time changes nothing', async () => {
  await store.set('h/1', 'before');
  const writes = ['set h/1 stale', 'delete h/1', 'delete --prefix h/'];
  const script = writes.map((write) => `kv ${write} --fenced; echo $?`).join('; ');
  const command = locked('h', `echo started; ${AWAIT_GO}; ${script}; sleep 1000`, '--ttl', '3s');
  await command.printed('started');
  command.pause();
  await using successor = await store.lock('h');
  go('h');
  await until(() => command.stdout.split('\n').length > writes.length + 1 || command.hasExited);
  command.resume();
  expect(await command.ended).toMatchObject({ code: 7, stdout: 'started\n7\n7\n7\n' });
  expect(await store.revision()).toBe(successor.token);
  await store.set('h/1', 'after', { lock: successor });
});

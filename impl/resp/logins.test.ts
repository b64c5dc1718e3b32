import { setImmediate as turn } from 'node:timers/promises';
import { expect, test, vi } from 'vitest';
import { USER_LIMITS } from '../../spec/apps/storeMessages.ts';
import { Logins } from './logins.ts';

const check = (logins, host, name = 'user', isClosed = false) =>
  logins.check({ peer: { host }, isClosed }, Buffer.from(name), Buffer.from('password'));

test('an impossible name or a closed connection costs no password check', async () => {
  const logins = new Logins(async () => 'key');
  const names = [0, 1, USER_LIMITS.bytes, USER_LIMITS.bytes + 1].map((length) =>
    'u'.repeat(length),
  );
  expect(await Promise.all(names.map((name) => check(logins, 'a', name)))).toEqual([
    undefined,
    'key',
    'key',
    undefined,
  ]);
  expect(await check(logins, 'a', 'user', true)).toBeUndefined();
});

test('two checks run at a time, and 2,000 may be pending', async () => {
  const running = [];
  const logins = new Logins(() => new Promise((resolve) => running.push(resolve)));
  const [first] = Array.from({ length: 2_000 }, (_, host) => check(logins, host));
  await expect(check(logins, 'late')).rejects.toThrow('too many logins');
  await turn();
  running.shift()('key');
  await first;
  expect(await Promise.race([check(logins, 'late'), turn('pending')])).toBe('pending');
  expect(running).toHaveLength(2);
});

test('a wrong password delays the next attempt from that host only', async () => {
  const logins = new Logins(vi.fn(async () => 'key').mockResolvedValueOnce(undefined));
  const ended = [];
  await Promise.all(
    ['a', 'a', 'b'].map((host) => check(logins, host).then(() => ended.push(host))),
  );
  expect(ended).toEqual(['b', 'a', 'a']);
});

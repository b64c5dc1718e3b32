import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { memoryRedisPort } from '../../harness/dev/testing/servers/memoryRedisPort.ts';
import { selfSignedFile } from '../../harness/dev/testing/servers/selfSigned.ts';
import { testFolder } from '../../harness/dev/testing/testFolder.ts';
import { networks } from '../identity/networks.ts';
import { RespAccess } from './access.ts';

const file = await selfSignedFile(testFolder());
const expired = await selfSignedFile(testFolder(), -0.5);

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

const [NEAR, FAR] = ['::ffff:10.0.0.7', '10.0.1.7'];
const SETTINGS = {
  password: { password: 'secret' },
  tls: { tls: { cert: file, key: file } },
  allow: { allow: networks.read('10.0.0.0/24') },
};

/** `words` names the settings, and `users` if the service has some. */
const settingsOf = (words) => Object.assign({}, ...words.split(' ').map((word) => SETTINGS[word]));

function serve(words, host = '0.0.0.0') {
  const store = { login: words.includes('users') ? async () => 'key' : undefined };
  const keys = { store, connect: () => ({}), close() {} };
  return memoryRedisPort(keys, { address: { host, port: 1 }, ...settingsOf(words) });
}

test.for([
  ['', 'need no password'],
  ['tls', 'need no password'],
  ['password', 'in clear'],
  ['password allow', 'in clear'],
  ['users', 'in clear'],
])('with "%s", the port listens only on loopback', async ([words, reason]) => {
  await serve(words, '::1');
  await expect(serve(words)).rejects.toThrow(reason);
});

test.for(['password tls', 'users tls'])('with %s, every machine may log in', async (words) => {
  const { server } = await serve(words);
  const { access } = server;
  expect([access.admits(FAR), access.needsLogin(FAR), access.takesPasswordFrom(FAR)]).toEqual([
    true,
    true,
    true,
  ]);
});

test('allow= does not lift resppassword=', () => {
  expect(new RespAccess(settingsOf('password tls allow'), false).needsLogin(NEAR)).toBe(true);
});

test.for([
  ['allow', NEAR, 'PING', /^\+PONG$/],
  ['allow', '127.0.0.1', 'PING', /^\+PONG$/],
  ['allow', FAR, 'PING', /^-DENIED [^+]*$/],
  ['users allow', FAR, 'AUTH ann secret', /^-DENIED [^+]*$/],
  ['users allow', NEAR, 'RESET; PING', /^\+RESET \+PONG$/],
  ['users allow', NEAR, 'AUTH ann secret', /^-DENIED .* in clear/],
  ['users allow', NEAR, 'HELLO 2 AUTH ann secret', /^-DENIED .* in clear/],
  ['users allow', '127.0.0.1', 'PING; AUTH ann secret', /^-NOAUTH .* \+OK$/],
])('with "%s", %s sends %s', async ([words, address, commands, expected]) => {
  const { dial } = await serve(words);
  expect(await dial(address).send(commands)).toMatch(expected);
});

test('a client outside allow= learns its address, and the server warns once', async () => {
  const { dial, warnings } = await serve('allow');
  const reason = `its address ${FAR} is outside the networks of allow=`;
  expect(await dial(`::ffff:${FAR}`).send('PING')).toContain(reason);
  await dial('10.0.1.8').send('PING');
  expect(warnings).toEqual([`WARNING - A Redis client is rejected: ${reason}`]);
});

test('a certificate that has expired at the start is reported', async () => {
  const keys = { close() {} };
  const { warnings } = await memoryRedisPort(keys, { tls: { cert: expired, key: expired } });
  expect(warnings).toEqual([expect.stringContaining(`${expired} expired on`)]);
});

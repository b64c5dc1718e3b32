import { expect, test } from 'vitest';
import { hostAddress, hostAndPort } from './hostAddress.ts';

test.each([
  ['localhost', 'localhost'],
  ['db-1.example.org', 'db-1.example.org'],
  ['example.org.', 'example.org.'],
  ['my_container', 'my_container'],
  ['bücher.example', 'bücher.example'],
  ['192.0.2.7', '192.0.2.7'],
  [' 192.0.2.7 ', '192.0.2.7'],
  ['::1', '::1'],
  ['[::1]', '::1'],
  ['fe80::1%eth0', 'fe80::1%eth0'],
])('accepts %s', (text, address) => {
  expect(hostAddress.read(text)).toBe(address);
});

test.each([
  '',
  ' ',
  '127.0.0.1:4001',
  '[::1]:4001',
  'http://example.org',
  'example.org/',
  '192.0.2.256',
  '192.0.2.0/24',
  '[192.0.2.7]',
  'a..b',
  '.example.org',
  'a b',
  'a,b',
  `${'a'.repeat(64)}.org`,
  `${'a.'.repeat(127)}`,
])('rejects %j', (text) => {
  expect(hostAddress.read(text)).toBeUndefined();
});

test.each([
  ['::1', '[::1]:4001'],
  ['192.0.2.7', '192.0.2.7:4001'],
  ['localhost', 'localhost:4001'],
])('formats %s with a port as %s', (host, text) => {
  expect(hostAndPort({ host, port: 4001 })).toBe(text);
});

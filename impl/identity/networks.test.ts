import { expect, test } from 'vitest';
import { isLoopback, networks } from './networks.ts';

test.for([
  ['10.0.0.0/24', ['10.0.0.255', '::ffff:10.0.0.1'], ['10.0.1.0', '::10.0.0.1', '127.0.0.1']],
  ['10.0.0.9/30', ['10.0.0.8', '10.0.0.11'], ['10.0.0.7', '10.0.0.12']],
  ['192.0.2.7, [2001:db8::7]', ['192.0.2.7', '2001:DB8:0::7'], ['192.0.2.8', '2001:db8::8']],
  ['fe80::/10', ['fe80::1%eth0'], ['2001:db8::1', '10.0.0.1']],
  ['0.0.0.0/0', ['203.0.113.1', '::ffff:203.0.113.1'], ['2001:db8::1', '', 'localhost']],
])('%s includes %j, but not %j', ([text, inside, outside]) => {
  expect([...inside, ...outside].filter(networks.read(text).includes)).toEqual(inside);
});

test.for(['', 'true', 'host', '10.0.0', '10.0.0.0/', '10.0.0.0/33', '::/129', '::1,', 'fe80::1%a'])(
  '"%s" is no list of networks',
  (text) => expect(networks.read(text)).toBeUndefined(),
);

test('loopback is recognised in every spelling, and no wildcard or name is taken for it', () => {
  const local = ['127.0.0.1', '127.0.1.1', '::1', '0:0::1', '::ffff:127.0.0.1', '::ffff:7f00:1'];
  const others = ['0.0.0.0', '::', '128.0.0.1', '127.example.org', '::ffff:10.0.0.1', ''];
  expect([...local, ...others].filter(isLoopback)).toEqual(local);
});

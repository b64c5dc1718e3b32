import { expect, test } from 'vitest';
import { networks } from '../identity/networks.ts';
import { accessOf } from './access.ts';

const ADDRESSES = { loopback: '::ffff:127.0.0.1', near: '10.0.0.7', far: '10.0.1.7' };

const access = ({ allow, acceptClients = true, ...service }) =>
  accessOf({
    service: { friendlyName: 'My', useSsl: true, ...service },
    allow: allow && networks.read(allow),
    acceptClients,
  });

test.for([
  [{}, 'near far'],
  [{ allow: '10.0.0.0/24' }, 'far'],
  [{ clients: [] }, 'loopback near far'],
  [{ clients: [], allow: '10.0.0.0/24' }, 'loopback far'],
])('with %j, a key is needed from: %s', ([settings, expected]) => {
  const names = Object.keys(ADDRESSES).filter((name) => access(settings).needsKey(ADDRESSES[name]));
  expect(names.join(' ')).toBe(expected);
});

test.for([
  [{}, 'has no client keys'],
  [{ useSsl: false }, 'has no TLS'],
  [{ useSsl: false, acceptClients: false }, 'has no TLS'],
])('with %j, a server listens only on loopback', ([settings, reason]) => {
  const { checkListenAddress } = access(settings);
  checkListenAddress('127.0.1.1');
  for (const address of ['10.0.0.1', '0.0.0.0', '::'])
    expect(() => checkListenAddress(address)).toThrow(
      new RegExp(`${reason}.* its servers and clients`),
    );
});

test.for([{ clients: [] }, { acceptClients: false }, { useSsl: false, allow: '10.0.0.0/24' }])(
  'with %j, a server listens anywhere',
  (settings) => expect(() => access(settings).checkListenAddress('::')).not.toThrow(),
);

test('client keys need TLS', () => {
  expect(() => access({ clients: [], useSsl: false })).toThrow('only TLS can check');
});

import { expect, test } from 'vitest';
import { prepareJoiningServer, requireMembers } from './joiningServer.ts';

const servers = [0, 1, 2, 3].map((port) => ({ friendlyName: `s${port}`, host: 'a', port }));
const service = { friendlyName: 'My', serviceType: 'IronRSLKV', servers };
/** Server 0 has been removed. */
const cluster = { service, servers: new Map(), members: { voters: [1, 2], learners: [3] } };
/** Only a new server needs a key, for its files. */
const NEW = 'give a key';

test.for([
  ['a', 3, 1, 'resumes 3'],
  ['a', 2, 0, 'resumes 2'],
  ['a', 2, undefined, 'resumes 2'],
  ['a', 2, 1, 's2 is a member already'],
  ['a', 9, 0, 'server1 is no longer a member'],
  ['a', 2, 2, NEW],
  ['a', 0, 1, NEW],
  ['b', 2, undefined, NEW],
])('a server at %s:%d that replaces %s: %s', async ([host, port, leaving, expected]) => {
  const joining = prepareJoiningServer({ service }, cluster, { address: { host, port }, leaving });
  expect(await joining.then(({ number }) => `resumes ${number}`, String)).toContain(expected);
});

test('members cannot change unless a server reports them', () => {
  expect(() =>
    requireMembers({ service, servers: new Map([[0, { server: servers[0] }]]) }),
  ).toThrow('s0 reports no members');
});

test('no service file is signed while the address of a member is unknown', async () => {
  const moved = {
    ...service,
    servers: servers.with(1, { ...servers[1], host: 'x.unknown.invalid' }),
  };
  const options = { address: { host: 'a', port: 9 } };
  await expect(prepareJoiningServer({ service: moved, key: {} }, cluster, options)).rejects.toThrow(
    'must list s1, but its address is unknown',
  );
});

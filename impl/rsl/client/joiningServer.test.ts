import { join } from 'node:path';
import { expect, test } from 'vitest';
import { testFolder } from '../../../harness/dev/testing/testFolder.ts';
import { createCerts } from '../../identity/createCerts.ts';
import { readCredentials, readServiceIdentity } from '../../identity/identity.ts';
import { prepareJoiningServer, requireMembers } from './joiningServer.ts';

const outputDir = testFolder();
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

test('the service file of a joining server is that of the next configuration', async () => {
  const now = new Date();
  const settings = ['name=S', 'admins=1', 'keys=ed25519', 'addr1=h', 'port1=1'];
  await createCerts([...settings, `outputdir=${outputDir}`], { now, print() {} });
  const fileOf = (name) => join(outputDir, `S.IronRSLKV.${name}.txt`);
  const service = readServiceIdentity(fileOf('service'));
  const key = readCredentials(fileOf('admin1.private'));
  const members = { voters: [0], learners: [], next: 1, number: 4 };
  const options = { address: { host: 'h', port: 2 }, outputDir, now };
  await prepareJoiningServer({ service, key }, { service, servers: new Map(), members }, options);
  const { change } = readServiceIdentity(fileOf('server2.service'));
  expect(change).toMatchObject({ number: 5, joining: 1 });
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

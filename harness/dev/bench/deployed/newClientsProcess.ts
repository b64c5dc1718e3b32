/** # The process of new clients; see `newClients.ts`. It imports only what its kind of client needs. */
import { once } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Credentials } from '../../../../impl/identity/certificate.ts';
import { importFrom } from '../checkout.ts';
import { keyName, TIMEOUT_MS } from './deployment.ts';
import { type NewClientsSettings, REQUESTED_KEY } from './newClients.ts';

/** Connects a client, which stays connected, and returns the value that it gets. */
type Visit = () => Promise<Uint8Array | undefined>;

async function prepareVisits({ target, count }: NewClientsSettings): Promise<readonly Visit[]> {
  if (target.type === 'etcd') {
    const { connectToAllMembers, tlsOptionsOf } = await import('./peerServers.ts');
    const { certificate, leaderPort, followerPorts } = target;
    const connect = () => connectToAllMembers(tlsOptionsOf(certificate), leaderPort, followerPorts);
    return Array.from({ length: count }, () => async () => (await connect()).get(REQUESTED_KEY));
  }
  const { root, serviceFile } = target;
  const { StoreClient } = await importFrom<typeof import('../../../../impl/client.ts')>(
    root,
    'impl/client',
  );
  const visitAs =
    (identity?: Credentials): Visit =>
    async () => {
      const options = { identity, timeout: TIMEOUT_MS, connectTimeout: TIMEOUT_MS };
      return (await StoreClient.connect(serviceFile, options)).get(keyName(REQUESTED_KEY));
    };
  if (count === 1) return [visitAs()];
  const { IdentityGenerator } = await import('../../../load/identityGenerator.ts');
  const { readServiceIdentity } = await import('../../../../impl/identity/identity.ts');
  const generator = new IdentityGenerator(readServiceIdentity(serviceFile));
  const identities = await Promise.all(Array.from({ length: count }, () => generator.next()));
  return identities.map(visitAs);
}

const settings: NewClientsSettings = JSON.parse(process.argv[2] ?? '');
const { arrival } = settings;
const visits = await prepareVisits(settings);
process.send?.('ready');
await once(process, 'message');

const before = process.cpuUsage();
const values: ReturnType<Visit>[] = [];
for (const visit of visits) {
  values.push(visit());
  if (arrival === 'in turn') await values.at(-1);
  else if (arrival.gapMs > 0) await sleep(arrival.gapMs);
}
if ((await Promise.all(values)).includes(undefined)) throw new Error('a new client got no value');
const { user, system } = process.cpuUsage(before);
process.send?.((user + system) / 1_000);

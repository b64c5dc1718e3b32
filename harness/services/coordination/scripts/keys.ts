/** # Creates the keys with which all machines start, and service files with and without users */
import { writeFileSync } from 'node:fs';
import { createClientCredentials } from '../../../../impl/identity/certificate.ts';
import { privateFileText, serviceFileText } from '../../../../impl/identity/identityText.ts';
import { ADMIN, CLIENTS, keyFile, SERVERS, serviceFile } from '../deployment.ts';

async function createIdentity(host: string) {
  const identity = { ...(await createClientCredentials(new Date(), host)), host, port: 4001 };
  writeFileSync(keyFile(host), privateFileText(identity), { mode: 0o600 });
  return identity;
}

export async function main(): Promise<void> {
  const servers = await Promise.all(SERVERS.map(createIdentity));
  const clients = await Promise.all(CLIENTS.map(createIdentity));
  const administrators = [await createIdentity(ADMIN)];
  const service = { friendlyName: 'Main', serviceType: 'IronRSLStore', servers };
  writeFileSync(serviceFile(false), serviceFileText({ ...service, useSsl: false }));
  writeFileSync(
    serviceFile(true),
    serviceFileText({ ...service, useSsl: true, administrators, clients }),
  );
}

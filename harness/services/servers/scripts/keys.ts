/**
 * # The keys and service files with which all machines begin
 *
 * As `create-certs` writes them, but with the keys of clients, which are shorter and quicker to open. A spare server has
 * a key, too: `rsl-admin replace` takes one that is there.
 */
import { writeFileSync } from 'node:fs';
import { createClientCredentials } from '../../../../impl/identity/certificate.ts';
import { privateFileText, serviceFileText } from '../../../../impl/identity/identityText.ts';
import type { Setup } from '../scenario.ts';
import {
  keyFile,
  SERVICES,
  type Served,
  type ServiceName,
  serverNames,
  serviceFile,
} from '../served.ts';

export interface Keys {
  readonly served: Served;
  readonly setup: Pick<Setup, 'servers' | 'tls'>;
}

export async function main({ served, setup }: Keys): Promise<void> {
  for (const service of Object.keys(SERVICES) as ServiceName[]) {
    const identityOf = async (host: string) => {
      const friendlyName = `${service}.${served.type}.${host}`;
      const key = await createClientCredentials(new Date(), friendlyName);
      const identity = { ...key, host, port: SERVICES[service].port };
      writeFileSync(keyFile(served, service, host), privateFileText(identity), { mode: 0o600 });
      return identity;
    };
    const servers = await Promise.all(serverNames(setup.servers + 1).map(identityOf));
    const text = serviceFileText({
      ...{ friendlyName: service, serviceType: served.type, useSsl: setup.tls },
      servers: servers.slice(0, -1),
      ...(served.tasks.length > 0 && { administrators: [await identityOf('admin1')] }),
    });
    writeFileSync(serviceFile(served, service), text);
  }
}

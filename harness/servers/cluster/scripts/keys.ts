/**
 * # Creates the keys and service files with which all machines start
 *
 * The files match those of `create-certs`, but use client keys, which are faster to make and to load. The spare server
 * gets a key too: `rsl-admin replace` reuses an existing one.
 */

import { generateKeyPairSync, X509Certificate } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { createClientCredentials, selfSign } from '../../../../impl/identity/certificate.ts';
import { privateFileText, serviceFileText } from '../../../../impl/identity/identityText.ts';
import {
  APP_USER,
  type DeployedServiceName,
  keyFile,
  SERVICES,
  type ServiceDeployment,
  serverNames,
  serviceFile,
} from '../deployments.ts';
import { LOCK_USERS } from '../locks/calls.ts';
import type { ServerSetup } from '../scenario.ts';
import { RESP_FILES, USERS } from '../sessions/history.ts';

export interface KeysScript {
  readonly served: ServiceDeployment;
  readonly setup: Pick<ServerSetup, 'servers' | 'tls' | 'keys'>;
  readonly hasUsers?: boolean;
  readonly hasRespTls?: boolean;
}

const ALL_USERS = [...USERS, ...LOCK_USERS, APP_USER];

export async function main({ served, setup, hasUsers, hasRespTls }: KeysScript): Promise<void> {
  for (const service of Object.keys(SERVICES) as DeployedServiceName[]) {
    const createIdentity = async (host: string) => {
      const friendlyName = `${service}.${served.type}.${host}`;
      const key = await createClientCredentials(new Date(), friendlyName, setup.keys);
      const identity = { ...key, host, port: SERVICES[service].port };
      writeFileSync(keyFile(served, service, host), privateFileText(identity), { mode: 0o600 });
      return identity;
    };
    const servers = await Promise.all(serverNames(setup.servers + 1).map(createIdentity));
    const text = serviceFileText({
      friendlyName: service,
      serviceType: served.type,
      useSsl: setup.tls,
      servers: servers.slice(0, -1),
      ...(served.tasks.length > 0 && { administrators: [await createIdentity('admin1')] }),
      ...(hasUsers && { clients: await Promise.all(ALL_USERS.map(createIdentity)) }),
    });
    writeFileSync(serviceFile(served, service), text);
  }
  if (!hasRespTls) return;
  const keys = generateKeyPairSync('rsa', { modulusLength: 2048 });
  const certificate = selfSign('resp', keys, new Date(0), new Date(2 * Date.now()));
  writeFileSync(RESP_FILES.cert, new X509Certificate(certificate).toString());
  writeFileSync(RESP_FILES.key, keys.privateKey.export({ type: 'pkcs8', format: 'pem' }));
}

/** # Makes the keys and service files with which all machines begin */
import { writeFileSync } from 'node:fs';
import { createServerCredentials } from '../../../../impl/identity/certificate.ts';
import { createCerts } from '../../../../impl/identity/createCerts.ts';
import { privateFileText } from '../../../../impl/identity/identityText.ts';
import { HOME } from '../../../programs/world/messages.ts';
import { keyFile, SERVICES, type ServiceName, serverNames } from '../served.ts';
import type { Script } from './script.ts';

/** Half as long as usual, so that handshakes take a seventh of the time. */
const KEY_BITS = 2_048;

export async function main({ served, setup }: Pick<Script, 'served' | 'setup'>): Promise<void> {
  for (const [name, { port }] of Object.entries(SERVICES)) {
    if (name === 'Restored' && !served.tasks.includes('restore')) continue;
    const args = [
      ...[`name=${name}`, `type=${served.type}`, `outputdir=${HOME}`, `usessl=${setup.tls}`],
      `admins=${served.tasks.length > 0 ? 1 : 0}`,
      ...serverNames(setup.servers).flatMap((host, at) => [
        `addr${at + 1}=${host}`,
        `port${at + 1}=${port}`,
      ]),
    ];
    await createCerts(args, { now: new Date(), print() {}, keyBits: KEY_BITS });
    if (!setup.tls || !served.tasks.includes('replace')) continue;
    // `rsl-admin replace` takes a key that is there already.
    const host = `server${setup.servers + 1}`;
    const key = await createServerCredentials(
      `${name}.${served.type}.${host}`,
      new Date(),
      KEY_BITS,
    );
    writeFileSync(
      keyFile(served, name as ServiceName, host),
      privateFileText({ ...key, host, port }),
    );
  }
}

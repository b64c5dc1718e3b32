/** # The operator of a session scenario: announces the servers to the clients, and stops them at the end */
import type { Shell } from '../../../programs/world/shell.ts';
import { HOME } from '../../../programs/worldMessages.ts';
import { DIRECTORY_FILE, type ServiceDirectory, serverNames } from '../../servers/deployments.ts';
import { type ScriptConfig, sleepUntil } from '../../servers/scripts/script.ts';
import { CONNECT_AT_MS } from '../deployment.ts';

export async function main({ setup, clients, healsAt }: ScriptConfig, shell: Shell): Promise<void> {
  const servers = serverNames(setup.servers);
  const directory: ServiceDirectory = { service: 'Main', servers, resp: servers, http: [] };
  for (const name of [...clients, shell.name])
    shell.write(name, `${HOME}/${DIRECTORY_FILE}`, Buffer.from(JSON.stringify(directory)));
  await sleepUntil(CONNECT_AT_MS);
  for (const client of clients) shell.signal(client, 'SIGHUP');
  await sleepUntil(healsAt);
  for (const client of clients) await shell.waitForExit(client);
  await Promise.all(servers.map((server) => shell.stop(server)));
}

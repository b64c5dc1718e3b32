/** # The operator: announces the servers to the clients, and audits and stops them at the end */
import type { Shell } from '../../../programs/world/shell.ts';
import { HOME } from '../../../programs/worldMessages.ts';
import { Audit } from '../../cluster/audit/audit.ts';
import { DIRECTORY_FILE, type ServiceDirectory, serverNames } from '../../cluster/deployments.ts';
import { type ScriptConfig, sleepUntil } from '../../cluster/scripts/script.ts';

/** The servers listen by this time. */
const CONNECT_AT_MS = 100;

export async function main({ setup, clients, healsAt }: ScriptConfig, shell: Shell): Promise<void> {
  const servers = serverNames(setup.servers);
  const directory: ServiceDirectory = {
    service: 'Main',
    servers,
    resp: servers,
    http: [],
    suspended: [],
  };
  for (const name of [...clients, shell.name])
    shell.write(name, `${HOME}/${DIRECTORY_FILE}`, Buffer.from(JSON.stringify(directory)));
  await sleepUntil(CONNECT_AT_MS);
  for (const client of clients) shell.signal(client, 'SIGHUP');
  await sleepUntil(healsAt + 1);
  for (const client of clients) await shell.waitForExit(client);
  if (setup.audit) {
    // A server without data does not start again.
    const audit = new Audit(
      shell,
      servers.filter((name) => setup.data || shell.isRunning(name)),
    );
    await audit.checkAll(setup.audit.idleMs, setup.limits);
  }
  await Promise.all(servers.map((server) => shell.stop(server)));
}

/**
 * # A stand-in for Redis
 *
 * A single in-memory server of this project's store that accepts Redis commands on port 6379. The first run only
 * generates the service's keys and exits; that run is the stand-in's `prepare`.
 */
import { existsSync } from 'node:fs';
import { homedir } from 'node:os';
import { runRslServer } from '../../../impl/main/rsl/server.ts';
import { SERVER_KEYS } from '../../../impl/main/rsl/serverOptions.ts';
import { serverArguments } from '../../../impl/server/serverArguments.ts';
import { StoreService } from '../../../impl/store/machine/store.ts';

const prefix = `${homedir()}/Redis.IronRSLStore`;

if (existsSync(`${prefix}.service.txt`)) {
  const args = [
    `${prefix}.service.txt`,
    `${prefix}.server1.private.txt`,
    'resp=0.0.0.0:6379',
    'allow=0.0.0.0/0',
    'data=:memory:',
    'safeguard=false',
  ];
  const { stdout, stderr } = process;
  await runRslServer(StoreService, serverArguments(args, SERVER_KEYS), {
    stdout,
    stderr,
    signal: new AbortController().signal,
  });
} else {
  const { createCerts } = await import('../../../impl/identity/createCerts.ts');
  const args = [
    'name=Redis',
    'type=IronRSLStore',
    `outputdir=${homedir()}`,
    'usessl=false',
    'addr1=127.0.0.1',
    'port1=4001',
  ];
  await createCerts(args, { now: new Date(), print() {} });
}

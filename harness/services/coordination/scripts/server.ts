/** # The server script: a store's server with short timeouts and the scenario's budget for changes */
import { existsSync } from 'node:fs';
import { StoreService } from '../../../../impl/apps/store.ts';
import { runRslServer } from '../../../../impl/main/rsl/server.ts';
import { DEFAULT_LIMITS } from '../../../../spec/apps/store.ts';
import type { Shell } from '../../../programs/world/shell.ts';
import { HEARTBEAT_MS, keyFile, serviceFile } from '../deployment.ts';
import type { CoordinationScenario } from '../scenario.ts';

const OPTIONS = ['viewtimeout=300', `heartbeat=${HEARTBEAT_MS}`, 'window=8', 'storebytes=1M'];

export async function main({ coordination }: CoordinationScenario, shell: Shell): Promise<void> {
  const { hasUsers, hasData, changesBytes } = coordination;
  const privateKeyFile = keyFile(shell.name);
  // A server without data has deleted its key.
  if (!existsSync(privateKeyFile)) return;
  Object.assign(DEFAULT_LIMITS, { changesBytes });
  const stop = new AbortController();
  process.on('SIGTERM', () => stop.abort());
  const options = [...OPTIONS, ...(hasData ? ['data=data'] : [])];
  process.exitCode = await runRslServer(
    StoreService,
    { serviceFile: serviceFile(hasUsers), privateKeyFile, options },
    { stdout: process.stdout, stderr: process.stderr, signal: stop.signal },
  );
}

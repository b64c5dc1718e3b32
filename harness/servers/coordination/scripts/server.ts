/** # The server script: a store's server with short timeouts. It takes the arguments of `rsl-kv-server`. */
import { existsSync } from 'node:fs';
import { runRslServer } from '../../../../impl/main/rsl/server.ts';
import { StoreService } from '../../../../impl/store/machine/store.ts';
import { HEARTBEAT_MS } from '../../cluster/locks/calls.ts';

const OPTIONS = ['viewtimeout=300', `heartbeat=${HEARTBEAT_MS}`, 'window=8', 'storebytes=1M'];

export async function main(): Promise<void> {
  const [serviceFile = '', privateKeyFile = '', ...options] = process.argv.slice(2);
  // A server without data has deleted its key.
  if (!existsSync(privateKeyFile)) return;
  const stop = new AbortController();
  process.on('SIGTERM', () => stop.abort());
  process.exitCode = await runRslServer(
    StoreService,
    { serviceFile, privateKeyFile, options: [...OPTIONS, ...options] },
    { stdout: process.stdout, stderr: process.stderr, signal: stop.signal },
  );
}

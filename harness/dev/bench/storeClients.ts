/**
 * # Clients that set, get and watch
 *
 * A process with many clients of the store's library or of etcd, each with connections of its own. The same code drives
 * both. Unlike the lean load, they use many keys and a promise for each request.
 */
import { fork } from 'node:child_process';
import { once } from 'node:events';
import { fileURLToPath } from 'node:url';
import type { ClientTarget } from './benchClient.ts';
import { watchProcessors } from './processors.ts';
import type { Throughput } from './stats.ts';
import type { ClientCommands } from './storeClientsProcess.ts';

const PROGRAM = fileURLToPath(new URL('./storeClientsProcess.js', import.meta.url));

export async function startClients(servers: ClientTarget, count: number) {
  const child = fork(PROGRAM, [JSON.stringify({ servers, count })]);
  const exited = once(child, 'exit').then(([code]) => {
    throw new Error(`the clients exited with ${code}`);
  });
  const nextReply = async () => (await Promise.race([once(child, 'message'), exited]))[0].result;
  await nextReply();
  const command = <Name extends keyof ClientCommands>(
    name: Name,
    ...args: Parameters<ClientCommands[Name]>
  ): Promise<Awaited<ReturnType<ClientCommands[Name]>>> => {
    child.send({ name, args });
    return nextReply();
  };
  /** Measures throughput. The CPU shares are those of the servers, then of the client process. */
  const load = async (...args: Parameters<ClientCommands['load']>): Promise<Throughput> => {
    const stopWatching = watchProcessors([...servers.pids, child.pid ?? 0]);
    const replies = await command('load', ...args);
    const { seconds, shares } = stopWatching();
    return { rate: replies / seconds, shares };
  };
  const close = async (): Promise<void> => {
    child.kill('SIGKILL');
    await exited.catch(() => {});
  };
  return { command, load, close };
}

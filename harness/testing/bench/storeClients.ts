/**
 * # Clients that set, get and watch
 *
 * A process with many clients of the store's library or of etcd, each with connections of its own. The same code drives
 * both. Unlike the lean load, they use many keys and a promise for each request.
 */
import { fork } from 'node:child_process';
import { once } from 'node:events';
import { fileURLToPath } from 'node:url';
import type { Rate } from './figures.ts';
import { watchProcessors } from './processors.ts';
import type { Orders } from './storeClientsProcess.ts';

const PROGRAM = fileURLToPath(new URL('./storeClientsProcess.js', import.meta.url));

export interface BenchClient {
  get(key: string): Promise<unknown>;
  set(key: string, value: Buffer): Promise<unknown>;
  /** Settled once the watch has begun. */
  watch(prefix: string, onChange: () => void, signal: AbortSignal): Promise<unknown>;
}

/** The URL of etcd's leader, or a store. `build` is the folder `dist` of another commit, whose library is used. */
export type Servers = { readonly pids: readonly number[] } & (
  | { readonly leader: string }
  | { readonly serviceFile: string; readonly build?: string }
);

export async function startClients(servers: Servers, count: number) {
  const child = fork(PROGRAM, [JSON.stringify({ servers, count })]);
  const ended = once(child, 'exit').then(([code]) => {
    throw new Error(`the clients ended with ${code}`);
  });
  const answer = async () => (await Promise.race([once(child, 'message'), ended]))[0].result;
  await answer();
  const order = <Name extends keyof Orders>(
    name: Name,
    ...args: Parameters<Orders[Name]>
  ): Promise<Awaited<ReturnType<Orders[Name]>>> => {
    child.send({ name, args });
    return answer();
  };
  /** Requests a second. The shares of a processor are those of the servers, and then that of the clients. */
  const load = async (...args: Parameters<Orders['load']>): Promise<Rate> => {
    const stopWatching = watchProcessors([...servers.pids, child.pid ?? 0]);
    const answers = await order('load', ...args);
    const { seconds, shares } = stopWatching();
    return { rate: answers / seconds, shares };
  };
  return { order, load };
}

/** The processor time that these processes take together for a request, in microseconds. */
export const microsecondsEach = ({ rate, shares }: Rate, processes: number): number =>
  (1e6 * shares.slice(0, processes).reduce((sum, share) => sum + share, 0)) / rate;

/**
 * # A lean load of key-value stores
 *
 * One process that keeps clients of a store busy: of the hash table, the replicated key-value store,
 * Redis, or a bare echo, all by the same code but for the messages. A client has a connection to each server
 * and a number of requests in flight in all; each of its requests is for a key drawn at random and
 * goes to the server that has it; what is asked at the same moment goes out in one write.
 *
 * The loop of `commands/load` has a promise, a clock reading and a histogram entry for each request. With many requests
 * in flight that takes more processor time than a server does, so this load only counts replies.
 *
 * The process lives as long as the bench, so that its code is warm; clients that have nothing to do
 * stay connected.
 */
import { fork } from 'node:child_process';
import { once } from 'node:events';
import { fileURLToPath } from 'node:url';
import type { Rate } from './figures.ts';
import type { Asked } from './storeSpeakers.ts';

const PROGRAM = fileURLToPath(new URL('./storeLoadProcess.js', import.meta.url));

/** Which servers to ask, and their processes, whose processor time is wanted. */
export type Target = { readonly pids: readonly number[] } & (
  | { readonly type: 'redis'; readonly port: number; readonly useTls: boolean }
  | {
      readonly type: 'echo';
      readonly port: number;
      readonly useTls: boolean;
      /** How long requests and replies are; unless given, as long as those of the hash table. */
      readonly frameBytes: number | undefined;
    }
  | {
      /** The keys of a hash table are spread over all its hosts. The store is asked at the first server, which leads. */
      readonly type: 'sht' | 'kv' | 'kvLibrary';
      readonly serviceFile: string;
      /** Instead, each client of the store asks one server that relays it, among all or the others. */
      readonly relayedBy?: 'all' | 'others';
    }
);

/** What a process is started with. */
export interface LoadSettings {
  readonly target: Target;
  /** How many keys there are. */
  readonly keys: number;
  /** How many clients there are at most. */
  readonly clients: number;
}

/** What to measure. */
export interface Measure extends Asked {
  readonly clients: number;
  /** How many requests of each client are in flight. */
  readonly inFlight: number;
  readonly warmUpMs: number;
  readonly measuredMs: number;
}

/**
 * Has as many clients as are asked for connect; gives what measures them, and may change what is asked. The shares of a
 * processor are those of the servers, and then that of the load. `prefix` is a command that runs the load in its place.
 */
export async function startLoad(
  target: Target,
  asked: Measure,
  keys = 1,
  prefix: readonly string[] = [],
): Promise<(changes?: Partial<Measure>) => Promise<Rate>> {
  const settings: LoadSettings = { target, keys, clients: asked.clients };
  const [execPath = '', ...execArgv] = [...prefix, process.execPath];
  const load = fork(PROGRAM, [JSON.stringify(settings)], { execPath, execArgv });
  const ended = once(load, 'exit').then(([code]) => {
    throw new Error(`a load ended with ${code}`);
  });
  const answer = async (): Promise<Rate> => (await Promise.race([once(load, 'message'), ended]))[0];
  await answer();
  return (changes) => {
    load.send({ ...asked, ...changes });
    return answer();
  };
}

/** Sets of one key, one request after the other. */
export const SETS = { operation: 'set', valueBytes: 100, inFlight: 1 } as const;

/**
 * # A lean load generator for key-value stores
 *
 * One process runs the clients of the hash table, the replicated key-value store, Redis or a bare echo. Only the
 * message encoding differs. A client has a connection to each server and a fixed total of requests in flight. Each
 * request is for a random key and goes to the server that owns it. Requests issued together are sent in one write.
 *
 * The loop of `commands/load` has a promise, a clock reading and a histogram entry for each request. With many requests
 * in flight that takes more CPU time than a server does, so this generator only counts replies.
 *
 * The process lives as long as the benchmark, so that its code is warm. Idle clients stay connected.
 */
import { fork } from 'node:child_process';
import { once } from 'node:events';
import { fileURLToPath } from 'node:url';
import type { BenchOptions } from './benchmark.ts';
import type { RequestSpec } from './loadCodecs.ts';
import type { Throughput } from './stats.ts';
import { warmUntilSteady } from './warmUp.ts';

const PROGRAM = fileURLToPath(new URL('./storeLoadProcess.js', import.meta.url));

/** The servers to load, and the pids whose CPU time is measured. */
export type BenchTarget = { readonly pids: readonly number[] } & (
  | { readonly type: 'redis'; readonly port: number }
  | {
      readonly type: 'echo';
      readonly port: number;
      readonly useTls: boolean;
      /** The size of requests and replies. */
      readonly frameBytes: number;
    }
  | {
      /** A hash table's keys are spread over all its hosts. Store requests go to the first server, the leader. */
      readonly type: 'sht' | 'kv';
      readonly serviceFile: string;
    }
);

export interface LoadProcessSettings {
  readonly target: BenchTarget;
  /** The number of keys. */
  readonly keys: number;
  /** The maximum number of clients. */
  readonly clients: number;
}

export interface BenchWorkload extends RequestSpec {
  readonly clients: number;
  /** How many requests of each client are in flight. */
  readonly inFlight: number;
  readonly warmUpMs: number;
  readonly measuredMs: number;
}

/**
 * Connects the clients. Returns a function that runs one measurement, with optional overrides of `workload`. The CPU
 * shares are those of the servers, then of the load generator. `prefix` is a wrapper command, such as `taskset`.
 */
export async function startLoad(
  target: BenchTarget,
  workload: BenchWorkload,
  keys = 1,
  prefix: readonly string[] = [],
): Promise<(overrides?: Partial<BenchWorkload>) => Promise<Throughput>> {
  const settings: LoadProcessSettings = { target, keys, clients: workload.clients };
  const [execPath = '', ...execArgv] = [...prefix, process.execPath];
  const load = fork(PROGRAM, [JSON.stringify(settings)], { execPath, execArgv });
  const exited = once(load, 'exit').then(([code]) => {
    throw new Error(`the load generator exited with ${code}`);
  });
  const nextResult = async (): Promise<Throughput> =>
    (await Promise.race([once(load, 'message'), exited]))[0];
  await nextResult();
  return (overrides) => {
    load.send({ ...workload, ...overrides });
    return nextResult();
  };
}

/** A workload of sequential set requests. */
export const SETS = { operation: 'set', valueBytes: 100, inFlight: 1 } as const;

/** Starts a load of sets, and warms up both the servers and the load generator. */
export async function startSets(target: BenchTarget, clients: number, options: BenchOptions) {
  const load = await startLoad(target, { ...SETS, ...options.times, clients });
  await warmUntilSteady(load, options);
  return load;
}

/**
 * # A lean load generator for the replicated key-value stores
 *
 * One process runs all clients. Each has a connection to the leader and a fixed number of sets in flight, all of one key.
 *
 * The loop of `commands/load` has a promise, a clock reading and a histogram entry for each request. With many requests
 * in flight that takes more CPU time than a server does, so this generator only counts replies.
 *
 * The process lives as long as the benchmark, so that its code is warm.
 */
import { fork } from 'node:child_process';
import { once } from 'node:events';
import { fileURLToPath } from 'node:url';
import type { BenchOptions, LoadTimes } from './benchmark.ts';
import type { Throughput } from './stats.ts';
import { warmUntilSteady } from './warmUp.ts';

const PROGRAM = fileURLToPath(new URL('./storeLoadProcess.js', import.meta.url));

/** The servers to load, and the pids whose CPU time is measured. */
export interface BenchTarget {
  readonly serviceFile: string;
  readonly pids: readonly number[];
}

export interface LoadProcessSettings {
  readonly target: BenchTarget;
  readonly clients: number;
}

export interface BenchWorkload extends LoadTimes {
  readonly valueBytes: number;
  /** How many requests of each client are in flight. */
  readonly inFlight: number;
}

/**
 * Connects the clients. Returns a function that runs one measurement, with optional overrides of `workload`. The CPU
 * shares are those of the servers, then of the load generator.
 */
export async function startLoad(
  target: BenchTarget,
  { clients, ...workload }: BenchWorkload & { readonly clients: number },
): Promise<(overrides?: Partial<BenchWorkload>) => Promise<Throughput>> {
  const settings: LoadProcessSettings = { target, clients };
  const load = fork(PROGRAM, [JSON.stringify(settings)], { execArgv: [] });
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
export const SETS = { valueBytes: 100, inFlight: 1 } as const;

/** Starts a load of sets, and warms up both the servers and the load generator. */
export async function startSets(target: BenchTarget, clients: number, options: BenchOptions) {
  const load = await startLoad(target, { ...SETS, ...options.times, clients });
  await warmUntilSteady(load, options);
  return load;
}

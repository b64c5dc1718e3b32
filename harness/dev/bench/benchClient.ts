/** The interface through which benchmarks drive a client of the store or of etcd. */

export interface BenchClient {
  get(key: string): Promise<unknown>;
  set(key: string, value: Buffer): Promise<unknown>;
  /** Resolves once the watch is established. */
  watch(prefix: string, onChange: () => void, signal: AbortSignal): Promise<unknown>;
}

/** The URL of etcd's leader, or the service file of a store or of Viewstamped Replication. */
export type ClientTarget = { readonly pids: readonly number[] } & (
  | { readonly leader: string }
  | { readonly serviceFile: string; readonly isDescribed?: boolean }
);

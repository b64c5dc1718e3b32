/** # What the benchmark needs of a deployed system */
import type { ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';

export const TIMEOUT_MS = 180_000;
const POLL_MS = 25;

/** Keys are numbered from 0. */
export interface Client {
  get(key: number): Promise<Uint8Array | undefined>;
  set(key: number, value: Buffer): Promise<unknown>;
  /** Writes in one transaction. Only for a system that single sets would take too long to fill. */
  setAll?(entries: readonly (readonly [key: number, value: Buffer])[]): Promise<unknown>;
  /** Only for a system with ordered keys. */
  deletePrefix?(prefix: string): Promise<unknown>;
  close(): void;
}

/** How another process reaches a system. */
export type Target =
  | { readonly type: 'service'; readonly serviceFile: string; readonly root: string }
  | {
      readonly type: 'etcd';
      readonly certificate: Certificate;
      readonly leaderPort: number;
      readonly followerPorts: readonly number[];
    };

/** The files of a peer's certificate, which all its servers and clients share. */
export interface Certificate {
  readonly file: string;
  readonly keyFile: string;
}

export interface Deployment {
  /** The data folder of each server. */
  readonly folders: readonly string[];
  /** Starts all servers, and returns their pids. */
  start(): readonly number[];
  kill(): Promise<unknown>;
  /** Waits until the servers accept a client. */
  connect(): Promise<Client>;
}

/** A deployment that also has clients in other processes. */
export interface StoreDeployment extends Deployment {
  target(): Promise<Target>;
  /** Returns the command line that prints a key's value. */
  getCommand(key: number): readonly string[];
}

const GOLDEN_RATIO_32 = 0x9e37_79b1;

/** A permutation of the 32-bit integers, so that keys are not inserted in order and popular ones are not adjacent. */
export const scramble = (key: number): number => Math.imul(key, GOLDEN_RATIO_32) >>> 0;

export const KEY_PREFIX = 'registry/items/';

export const keyName = (key: number): string => `${KEY_PREFIX}${scramble(key)}`;

/** Repeats an attempt until its result is truthy. */
export async function waitFor<Result>(
  description: string,
  attempt: () => Result | Promise<Result>,
): Promise<NonNullable<Result>> {
  const deadline = performance.now() + TIMEOUT_MS;
  while (performance.now() < deadline) {
    const result = await attempt();
    if (result) return result;
    await sleep(POLL_MS);
  }
  throw new Error(`timed out waiting for ${description}`);
}

/** Starts and kills the servers of a peer. */
export function peerProcesses(
  starts: readonly (() => ChildProcess)[],
): Pick<Deployment, 'start' | 'kill'> {
  let children: readonly ChildProcess[] = [];
  return {
    start() {
      children = starts.map((start) => start());
      return children.map(({ pid = 0 }) => pid);
    },
    kill: () => Promise.all(children.map((child) => child.kill('SIGKILL') && once(child, 'exit'))),
  };
}

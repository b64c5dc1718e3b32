/** # What benchmarks need of a cluster of the store or of etcd on a shaped network: one with slowed links */
import { setTimeout as sleep } from 'node:timers/promises';

/** The time to live of a lock, which is the store's default. */
export const LOCK_TTL_MS = 10_000;

export interface ClusterClient {
  /** Repeated until it succeeds. */
  set(key: string, value: Buffer): Promise<unknown>;
  /** Acquires a lock and keeps renewing it. Returns a function that checks whether it was held throughout. */
  holdLock(): Promise<() => Promise<boolean>>;
}

/** Servers are named by their indices. */
export interface ShapedCluster {
  /** Set `outlastsRestarts` if servers will restart. etcd's client then sends each request to all members. */
  connect(options?: { readonly outlastsRestarts: boolean }): Promise<ClusterClient>;
  leader(): Promise<number>;
  /** A number that increases with each election, as long as no server restarts. */
  elections(): Promise<number>;
  /** Each server's position in the log, or 0 if it does not respond. */
  positions(): Promise<readonly number[]>;
  /** How many snapshots the server has received since its start. */
  snapshotsReceived(index: number): Promise<number>;
  isReady(index: number): Promise<boolean>;
  /** Stops a server gracefully, and waits until it has exited. */
  stop(index: number): Promise<unknown>;
  start(index: number): Promise<unknown>;
  /** Writes until a stopped server can only catch up from a snapshot. The state barely grows. */
  truncateLog(): Promise<unknown>;
  /** Kills all servers at once. */
  kill(): void;
}

const HTTP_TIMEOUT_MS = 3_000;

/** Returns the body of a successful response, or `undefined`. */
export const fetchText = (url: string): Promise<string | undefined> =>
  fetch(url, { signal: AbortSignal.timeout(HTTP_TIMEOUT_MS) })
    .then(async (response) => {
      const text = await response.text();
      return response.ok ? text : undefined;
    })
    .catch(() => undefined);

/** Returns the sum of the samples whose lines contain `text`, or 0 if the server does not respond. */
export async function fetchMetric(origin: string, text: string): Promise<number> {
  const lines = (await fetchText(`${origin}/metrics`))?.split('\n') ?? [];
  return lines
    .filter((line) => !line.startsWith('#') && line.includes(text))
    .reduce((sum, line) => sum + Number(line.split(' ').at(-1)), 0);
}

const POLL_MS = 100;

export async function untilTrue(check: () => Promise<boolean>): Promise<void> {
  while (!(await check())) await sleep(POLL_MS);
}

/** Repeats a request that fails, and prints why it did. */
export const untilSuccess = (request: () => Promise<unknown>): Promise<void> =>
  untilTrue(async () => {
    try {
      await request();
      return true;
    } catch (error) {
      console.log(`  repeating a failed request: ${error}`);
      return false;
    }
  });

/** Returns whether the work completed in time. It is not cancelled, because the trial's process soon exits. */
export const completesWithin = (limitMs: number, work: Promise<unknown>): Promise<boolean> =>
  Promise.race([work.then(() => true), sleep(limitMs, false)]);

/** Waits until every server has reached the position that the foremost has now. */
export async function untilCaughtUp(cluster: ShapedCluster): Promise<void> {
  const target = Math.max(...(await cluster.positions()));
  await untilTrue(async () => Math.min(...(await cluster.positions())) >= target);
}

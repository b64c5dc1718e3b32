/** # What all episodes share */
import { setTimeout as sleep } from 'node:timers/promises';
import type { Shell } from '../../../programs/world/shell.ts';
import type { Setup } from '../scenario.ts';
import type { Clients, RunningClient } from './clients.ts';
import type { Cluster } from './cluster.ts';
import type { Reporter } from './reporter.ts';
import type { Activity } from './workload.ts';

export interface EpisodeContext {
  readonly shell: Shell;
  readonly setup: Setup;
  readonly reporter: Reporter;
  readonly cluster: Cluster;
  readonly clients: Clients;
  /** The clients that run throughout. The hash table has no locks. */
  readonly prober: RunningClient;
  readonly holder: RunningClient | undefined;
  /** The total size of the values that have been written. A snapshot may send each of them once. */
  storedBytes: number;
}

export const SMALL_CALLS: Activity = { type: 'sequential', gapMs: 200 };

const CALM_MS = 700;
/** The calls of a calm period have ended after this time. */
const AFTER_CALM_MS = 400;

/** Does nothing for a while, in which calls must have their normal latency. */
export async function observeCalm({ reporter }: EpisodeContext): Promise<void> {
  reporter.report({ type: 'calm', durationMs: CALM_MS });
  await sleep(CALM_MS + AFTER_CALM_MS);
}

export const totalOf = (sizes: readonly number[]): number =>
  sizes.reduce((sum, bytes) => sum + bytes, 0);

/** Stores values over unlimited links, for an episode that then has to copy them. */
export async function preload(
  context: EpisodeContext,
  sizes: readonly number[],
): Promise<RunningClient> {
  const { cluster, clients } = context;
  cluster.scaleBandwidth(Number.POSITIVE_INFINITY);
  const client = await clients.run({ type: 'bulk', sizes, concurrency: 1, readsBack: false });
  context.storedBytes += totalOf(sizes);
  await sleep(AFTER_CALM_MS);
  cluster.scaleBandwidth(1);
  return client;
}

/** # A client that writes small values at a steady pace, and records their latencies */
import { setTimeout as sleep } from 'node:timers/promises';
import { until } from '../testing/servers/transports.ts';
import type { ClusterClient } from './shapedCluster.ts';

const VALUE = Buffer.from('value');

export interface TimedWrite {
  readonly endedAt: number;
  readonly latencyMs: number;
}

export class SteadyWrites {
  /** The completed writes, in order. */
  readonly completed: TimedWrite[] = [];
  #pendingSince: number | undefined;

  /** Starts writing, until the process exits. `intervalMs` is the time from a response to the next request. */
  constructor(client: Pick<ClusterClient, 'set'>, intervalMs: number) {
    void this.#run(client, intervalMs);
  }

  /** Includes the write in flight, which may never complete. */
  get longestWaitMs(): number {
    const pendingMs = this.#pendingSince === undefined ? 0 : performance.now() - this.#pendingSince;
    return Math.max(pendingMs, ...this.completed.map(({ latencyMs }) => latencyMs));
  }

  async #run(client: Pick<ClusterClient, 'set'>, intervalMs: number): Promise<void> {
    for (; ; await sleep(intervalMs)) {
      const startedAt = performance.now();
      this.#pendingSince = startedAt;
      await client.set('small', VALUE);
      this.#pendingSince = undefined;
      const endedAt = performance.now();
      this.completed.push({ endedAt, latencyMs: endedAt - startedAt });
    }
  }

  /** Waits until the write in flight, or else the next one, has completed. */
  async nextResponse(): Promise<void> {
    const count = this.completed.length;
    await until(() => this.completed.length > count);
  }
}

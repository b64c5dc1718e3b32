/** # A user's class during and after a peak of load */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { LEADER_LINE } from '../../../impl/main/rsl/server.ts';
import { RslClient } from '../../../impl/rsl/client/client.ts';
import type { Benchmark } from './benchmark.ts';
import { newFolder } from './machine.ts';
import { startService } from './services.ts';
import { summariseField } from './stats.ts';

/** The offered load, as multiples of the capacity: the request rate that keeps a server always busy. */
const LOAD = { normal: 0.5, peak: 3 };

const FULL_PHASES_MS = { before: 3_000, peak: 15_000, after: 20_000 };
const QUICK_PHASES_MS = { before: 200, peak: 500, after: 500 };

const OFFER_INTERVAL_MS = 10;
const RECOVERED_SHARE = 0.99;

/** Requests block without using a processor, so that the servers do not compete for the cores. */
const programOf = (costMs: number): string => `
  import { defineServer } from '${new URL('../../../impl/index.js', import.meta.url)}';
  const cell = new Int32Array(new SharedArrayBuffer(4));
  const app = {
    serialize: () => new Uint8Array(),
    handleRequest(request) {
      Atomics.wait(cell, 0, 0, ${costMs});
      return request;
    },
  };
  await defineServer({ serviceName: 'Counter', initialize: () => app, deserialize: () => app });`;

/** Calls at a fixed rate, whether or not earlier calls have ended. Returns whether each succeeds. */
async function offer(clients: readonly RslClient[], callsPerMs: number, durationMs: number) {
  const calls: Promise<boolean>[] = [];
  const startedAt = performance.now();
  for (let elapsed = 0; elapsed < durationMs; elapsed = performance.now() - startedAt) {
    while (calls.length < elapsed * callsPerMs) {
      const reply = (clients[calls.length % clients.length] as RslClient).submit(Uint8Array.of(1));
      calls.push(reply.then(Boolean, () => false));
    }
    await sleep(OFFER_INTERVAL_MS);
  }
  return calls;
}

/** Returns the share of these calls before the recovery: the first success from which on `RECOVERED_SHARE` succeed. */
function shareUntilRecovery(successes: readonly boolean[]): number {
  let failures = successes.filter((isSuccess) => !isSuccess).length;
  for (const [index, isSuccess] of successes.entries()) {
    if (isSuccess && failures <= (1 - RECOVERED_SHARE) * (successes.length - index))
      return index / successes.length;
    if (!isSuccess) failures--;
  }
  return 1;
}

async function measurePeak(quick: boolean, count: number, costMs: number, timeout: number) {
  const phasesMs = quick ? QUICK_PHASES_MS : FULL_PHASES_MS;
  const program = join(newFolder(), 'slow.mjs');
  writeFileSync(program, programOf(costMs));
  const settings = { program: [program], isDurable: true, useSsl: true };
  const { service, servers, stop } = await startService('IronRSLCounter', settings);
  const countLeaders = (): number =>
    servers.flatMap(({ stdout }) => stdout.split(LEADER_LINE)).length;
  const clients: RslClient[] = [];
  while (clients.length < count)
    clients.push(await RslClient.connect(service.serviceFile, { timeout }));
  await Promise.all(await offer(clients, LOAD.normal / costMs, phasesMs.before));
  const leadersBefore = countLeaders();
  const during = await offer(clients, LOAD.peak / costMs, phasesMs.peak);
  const after = await Promise.all(await offer(clients, LOAD.normal / costMs, phasesMs.after));
  const successes = (await Promise.all(during)).filter(Boolean).length;
  const elections = countLeaders() - leadersBefore;
  for (const client of clients) client.close();
  await stop('SIGKILL');
  return {
    goodput: (successes * costMs) / phasesMs.peak,
    recoverySeconds: (shareUntilRecovery(after) * phasesMs.after) / 1_000,
    elections,
  };
}

export const OVERLOAD: Benchmark = {
  name: 'overload',
  parameters: 'CLIENTS,COST_MS,TIMEOUT_MS',
  title: 'A peak of load',
  method: `
    Three durable servers run a class whose requests block for a fixed time, which gives its capacity. Clients offer
    ${LOAD.peak} times that for ${FULL_PHASES_MS.peak / 1_000} s, and then ${LOAD.normal} times. The service has recovered once ${100 * RECOVERED_SHARE} % of calls succeed.`,
  async measure({ quick, runs, numbers: [clients = quick ? 2 : 16, costMs = 5, timeout = 2_000] }) {
    const results = [];
    for (let run = 0; run < runs; run++)
      results.push(await measurePeak(quick, clients, costMs, timeout));
    return [
      {
        caption: `${clients} clients, ${costMs} ms a request, timeouts of ${timeout} ms`,
        columns: ['figure', 'result'],
        rows: [
          ['successes during the peak, × capacity', summariseField(results, 'goodput')],
          ['recovery after the peak, s', summariseField(results, 'recoverySeconds')],
          ['elections', summariseField(results, 'elections')],
        ],
      },
    ];
  },
};

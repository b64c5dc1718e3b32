/** # The servers of a described system, beside the built-in store */
import { fileURLToPath } from 'node:url';
import { CLI } from '../testing/serverProcess.ts';
import { type Benchmark, ratio } from './benchmark.ts';
import { startService } from './services.ts';
import { summarise } from './stats.ts';
import { startClients } from './storeClients.ts';
import { warmUntilSteady } from './warmUp.ts';

const CLIENTS = 16;
const MODULE = fileURLToPath(new URL('../../examples/viewstampedHost.js', import.meta.url));

async function deploy(isDescribed: boolean, windowMs: number) {
  const settings = { isDurable: true, useSsl: true };
  const { target, stop } = await (isDescribed
    ? startService('Viewstamped', { ...settings, program: [CLI, 'serve', MODULE] })
    : startService('IronRSLStore', settings));
  const clients = await startClients({ ...target, isDescribed }, CLIENTS);
  await warmUntilSteady(({ measuredMs }) => clients.load('set', measuredMs), { windowMs });
  return {
    rate: async (ms: number) => (await clients.load('set', ms)).rate,
    close: () => Promise.all([clients.close(), stop('SIGKILL')]),
  };
}

export const VIEWSTAMPED: Benchmark = {
  name: 'viewstamped',
  title: 'Servers of a description',
  method: `
    Three durable servers with TLS run the example \`viewstampedHost.ts\`, and three others the store. ${CLIENTS} clients each
    keep one write in flight, to one of 1,000 keys.`,
  async measure({ runs, windowMs, times }) {
    const described = await deploy(true, windowMs);
    const store = await deploy(false, windowMs);
    const rates: (readonly [described: number, store: number])[] = [];
    for (let run = 0; run < runs; run++)
      rates.push([await described.rate(times.measuredMs), await store.rate(times.measuredMs)]);
    await Promise.all([described.close(), store.close()]);
    const own = summarise(rates.map(([rate]) => rate));
    const other = summarise(rates.map(([, rate]) => rate));
    return [
      {
        caption: 'Writes a second',
        columns: ['clients', 'Viewstamped Replication', 'the store', 'ratio'],
        rows: [[`${CLIENTS}`, own, other, ratio(own, other)]],
      },
    ];
  },
};

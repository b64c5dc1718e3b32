/** # The overhead of metrics */
import { freePorts } from '../serverProcess.ts';
import { type Benchmark, beside } from './benchmark.ts';
import { startService } from './services.ts';
import { alternate } from './stats.ts';
import { startSets } from './storeLoad.ts';
import { WARM_UP_METHOD } from './warmUp.ts';

const CLIENTS = 50;
const SCRAPE_MS = 1000;

export const METRICS: Benchmark = {
  name: 'metrics',
  title: 'The cost of metrics',
  method: `
    Replicas whose metrics are scraped every second are compared with replicas without metrics. The difference is
    small, so this takes more and longer repetitions than other benchmarks.

    ${WARM_UP_METHOD}`,
  async measure(options) {
    const ports = await freePorts(3);
    const optionsOf = (number: number) => [`http=${ports[number - 1]}`];
    const longer = { ...options, times: options.warmUp };
    const loads = {
      scraped: await startSets(
        (await startService('IronRSLKV', { optionsOf })).target,
        CLIENTS,
        longer,
      ),
      plain: await startSets((await startService('IronRSLKV')).target, CLIENTS, longer),
    };
    const scrape = async (port: number) => (await fetch(`http://127.0.0.1:${port}/metrics`)).text();
    const timer = setInterval(() => void Promise.all(ports.map(scrape)), SCRAPE_MS);
    const { scraped, plain } = await alternate(loads, 3 * options.runs);
    clearInterval(timer);
    const columns = ['with metrics', 'without', 'ratio'];
    return [
      { caption: `Sets per second of ${CLIENTS} clients`, columns, rows: [beside(scraped, plain)] },
    ];
  },
};

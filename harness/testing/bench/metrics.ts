/**
 * # The overhead of metrics
 *
 * Compares set throughput, in alternating runs, between replicas whose metrics are scraped every second and replicas
 * without metrics.
 */
import { freePorts } from '../serverProcess.ts';
import { startService } from './services.ts';
import { alternate, formatComparison, formatStats, type ReportRow, row } from './stats.ts';
import { SETS, startLoad } from './storeLoad.ts';

const CLIENTS = 50;
const WORKLOAD = { ...SETS, clients: CLIENTS, warmUpMs: 1000, measuredMs: 3000 };
const RUNS = 9;
const SCRAPE_MS = 1000;

export async function benchMetrics(): Promise<readonly ReportRow[]> {
  const ports = await freePorts(3);
  const optionsOf = (number: number) => [`http=${ports[number - 1]}`];
  const withMetrics = await startLoad(
    (await startService('IronRSLKV', { optionsOf })).target,
    WORKLOAD,
  );
  const plain = await startLoad((await startService('IronRSLKV')).target, WORKLOAD);
  const scrape = async (port: number): Promise<void> => {
    await (await fetch(`http://127.0.0.1:${port}/metrics`)).text();
  };
  const timer = setInterval(() => void Promise.all(ports.map(scrape)), SCRAPE_MS);
  try {
    const measured = await alternate({ plain, withMetrics }, RUNS);
    return [
      row(
        `key-value store with metrics, sets a second, ${CLIENTS} clients`,
        formatStats(measured.withMetrics),
        `${formatComparison('without', measured.withMetrics, measured.plain)}, target 0.98`,
      ),
    ];
  } finally {
    clearInterval(timer);
  }
}

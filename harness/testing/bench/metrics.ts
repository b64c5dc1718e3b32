/**
 * # What metrics cost
 *
 * Sets with the same load, in turn, of replicas that are asked for their metrics every second, and of others
 * that count nothing.
 */
import { vacantPorts } from '../serverProcess.ts';
import { alternate, beside, type Row, row, show } from './figures.ts';
import { startService } from './services.ts';
import { SETS, startLoad } from './storeLoad.ts';

const CLIENTS = 50;
const ASKED = { ...SETS, clients: CLIENTS, warmUpMs: 1000, measuredMs: 3000 };
const RUNS = 9;
const SCRAPE_MS = 1000;

export async function benchMetrics(): Promise<readonly Row[]> {
  const ports = await vacantPorts(3);
  const optionsOf = (number: number) => [`http=${ports[number - 1]}`];
  const counted = await startLoad((await startService('IronRSLKV', { optionsOf })).target, ASKED);
  const plain = await startLoad((await startService('IronRSLKV')).target, ASKED);
  const scrape = async (port: number): Promise<void> => {
    await (await fetch(`http://127.0.0.1:${port}/metrics`)).text();
  };
  const timer = setInterval(() => void Promise.all(ports.map(scrape)), SCRAPE_MS);
  try {
    const measured = await alternate({ plain, counted }, RUNS);
    return [
      row(
        `key-value store with metrics, sets a second, ${CLIENTS} clients`,
        show(measured.counted),
        `${beside('without', measured.counted, measured.plain)}, target 0.98`,
      ),
    ];
  } finally {
    clearInterval(timer);
  }
}

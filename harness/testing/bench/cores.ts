/**
 * # What more cores are good for
 *
 * How many requests a second a service could serve if each of its servers had a core of its own. That can be
 * said on fewer cores, too: by the processor time that each server takes for a request, of which the busiest
 * server has one second in each. Clients are left out of account; they run elsewhere.
 *
 * The replicated store is asked in three ways: the leader only; all servers alike, which relay their clients to
 * the leader; and all but the leader, to see what a relayed request costs it. The hash table has all keys on
 * one host, or a third on each of three, with as many requests in flight for each host.
 */
import { showCount } from '../../../impl/commandLine/counts.ts';
import {
  alternate,
  type Bench,
  type Figure,
  type Rate,
  ratio,
  show,
  type Table,
} from './figures.ts';
import { startService } from './services.ts';
import { SETS, startLoad, type Target } from './storeLoad.ts';

const CLIENTS = 200;
const SERVERS = 3;
const KEYS = 10_000;
const RUNS = 5;
const WARM_UP_MS = 5000;

/** Sets small values; gives what the busiest server could serve, and the time of each in place of its share. */
async function startCores(target: Target, inFlight = 1): Promise<() => Promise<Rate>> {
  const asked = { ...SETS, clients: CLIENTS, inFlight, warmUpMs: 300, measuredMs: 2000 };
  const measure = await startLoad(target, asked, KEYS);
  await measure({ warmUpMs: WARM_UP_MS, measuredMs: 100 });
  return async () => {
    const { rate, shares } = await measure();
    const times = shares.slice(0, target.pids.length).map((share) => share / rate);
    return { rate: 1 / Math.max(...times), shares: times };
  };
}

const COLUMNS = ['asked', 'µs of each server for a request', 'requests a second', 'ratio'];

const linesOf = (first: Figure, ways: Readonly<Record<string, Figure>>) =>
  Object.entries(ways).map(([way, figure]) => {
    const times = figure.shares.map((time) => (1e6 * time).toFixed(1)).join(', ');
    return [way, times, show(figure), ratio(figure, first)];
  });

async function benchStore(): Promise<Table> {
  const { target } = await startService('IronRSLKV');
  const ways = await alternate(
    {
      'the leader': await startCores(target),
      'all servers, which relay': await startCores({ ...target, relayedBy: 'all' }),
      'the others, which relay': await startCores({ ...target, relayedBy: 'others' }),
    },
    RUNS,
  );
  return {
    title: `Key-value store, a core for each of ${SERVERS} servers, ${CLIENTS} clients; the leader first:`,
    columns: COLUMNS,
    lines: linesOf(ways['the leader'], ways),
  };
}

async function benchTable(): Promise<Table> {
  const start = async (count: number) =>
    startCores((await startService('IronSHT', { count })).target, count);
  const ways = await alternate(
    { 'one host': await start(1), 'three hosts': await start(SERVERS) },
    RUNS,
  );
  return {
    title: `Hash table, a core for each host, ${showCount(KEYS)} keys, ${CLIENTS} clients; target 2.5:`,
    columns: COLUMNS,
    lines: linesOf(ways['one host'], ways),
  };
}

export const benchCores: Bench = async () => [await benchStore(), await benchTable()];

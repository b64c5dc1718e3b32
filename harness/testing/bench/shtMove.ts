/**
 * # How fast keys move
 *
 * A host delegates all of its million keys to another while clients read and write them. Measures the duration of the
 * move and the clients' latency. The baselines have no moves: all keys on one host, and half on each of two, which then
 * both need a processor. Finally the keys are rebalanced over all hosts.
 */
import { showCount } from '../../../impl/commandLine/counts.ts';
import { ShtAdministrator } from '../../../impl/sht/client/administrator.ts';
import { KEY_INF } from '../../../impl/sht/client/messages.ts';
import type { ServerProcess } from '../serverProcess.ts';
import { formatPercents, watchProcessors } from './processors.ts';
import { readLoadSummary, startService } from './services.ts';
import { type BenchOptions, type ReportRow, row } from './stats.ts';

const HOSTS = 3;
const KEYS = 1_000_000;
const QUICK_KEYS = 200_000;
const VALUE_BYTES = 100;
const CLIENTS = 10;
const RUNS = 3;

const MIXED = ['workload=m', 'setfraction=0.5', 'setup=false', `nthreads=${CLIENTS}`];

export async function benchShtMove({ quick }: BenchOptions): Promise<readonly ReportRow[]> {
  const keys = quick ? QUICK_KEYS : KEYS;
  const hosts = await startService('IronSHT', { count: HOSTS });
  const { serviceFile, pids } = hosts.target;
  const clients = (...options: readonly string[]): ServerProcess =>
    hosts.clients(`numkeys=${keys}`, `valuesize=${VALUE_BYTES}`, ...options);
  await readLoadSummary(clients('workload=g', 'duration=1', 'inflight=64'));
  const measureBaseline = async () => (await readLoadSummary(clients(...MIXED, 'duration=3'))).text;
  const onOne = await measureBaseline();
  const administrator = await ShtAdministrator.connect(serviceFile);
  const half = { low: 0n, high: BigInt(keys / 2) };
  await administrator.arrange([{ range: half, recipient: 1 }]);
  const onTwo = await measureBaseline();
  await administrator.arrange([{ range: half, recipient: 0 }]);
  const rows = [
    row(
      `hash table: ${CLIENTS} clients get and set, no keys move`,
      onOne,
      `on two hosts: ${onTwo}`,
    ),
  ];
  /** Measures one move, optionally under client load. */
  const move = async (label: string, arrange: () => Promise<unknown>, load?: ServerProcess) => {
    await load?.printed('[[READY]]');
    const stopWatching = watchProcessors(pids);
    await arrange();
    const { seconds, shares } = stopWatching();
    void load?.stop('SIGINT');
    const loadSummary = load && `clients during the move: ${(await readLoadSummary(load)).text}; `;
    rows.push(
      row(
        `hash table: moving ${showCount(keys)} keys of ${VALUE_BYTES} B ${label}`,
        `${seconds.toFixed(2)} s, ${showCount(keys / seconds)} keys a second`,
        `${loadSummary ?? ''}CPU usage of the hosts: ${formatPercents(shares).join(', ')}`,
      ),
    );
  };
  const allTo = (recipient: number) => () =>
    administrator.arrange([{ range: { low: 0n, high: KEY_INF }, recipient }]);
  await move('to another host, without clients', allTo(1));
  const loadLabel = `, ${CLIENTS} clients get and set`;
  for (let run = 1; run <= RUNS; run++) {
    const load = clients(...MIXED, 'duration=0');
    await move(`to another host, run ${run}${loadLabel}`, allTo((run + 1) % HOSTS), load);
  }
  const last = clients(...MIXED, 'duration=0');
  await move(`evenly over all hosts${loadLabel}`, () => administrator.rebalance(), last);
  administrator.close();
  return rows;
}

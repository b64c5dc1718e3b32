/**
 * # How fast keys move
 *
 * A host hands all its keys, a million, to another while clients read and write them: how long that
 * takes, and how long clients wait meanwhile, beside how long they wait when no keys move: with all of
 * them on one host, and with half of them on each of two, which then both need a processor. Last, all
 * keys are shared out evenly over all hosts.
 */
import { showCount } from '../../../impl/commandLine/counts.ts';
import { ShtAdministrator } from '../../../impl/sht/client/administrator.ts';
import { KEY_INF } from '../../../impl/sht/client/messages.ts';
import type { ServerProcess } from '../serverProcess.ts';
import { type BenchOptions, type Row, row } from './figures.ts';
import { percents, watchProcessors } from './processors.ts';
import { figuresOf, startService } from './services.ts';

const HOSTS = 3;
const KEYS = 1_000_000;
const FEWER_KEYS = 200_000;
const VALUE_BYTES = 100;
const CLIENTS = 10;
const RUNS = 3;

const MIXED = ['workload=m', 'setfraction=0.5', 'setup=false', `nthreads=${CLIENTS}`];

export async function benchShtMove({ quick }: BenchOptions): Promise<readonly Row[]> {
  const keys = quick ? FEWER_KEYS : KEYS;
  const hosts = await startService('IronSHT', { count: HOSTS });
  const { serviceFile, pids } = hosts.target;
  const clients = (...options: readonly string[]): ServerProcess =>
    hosts.clients(`numkeys=${keys}`, `valuesize=${VALUE_BYTES}`, ...options);
  await figuresOf(clients('workload=g', 'duration=1', 'inflight=64'));
  const atRest = async () => (await figuresOf(clients(...MIXED, 'duration=3'))).text;
  const onOne = await atRest();
  const administrator = await ShtAdministrator.connect(serviceFile);
  const half = { low: 0n, high: BigInt(keys / 2) };
  await administrator.arrange([{ range: half, recipient: 1 }]);
  const onTwo = await atRest();
  await administrator.arrange([{ range: half, recipient: 0 }]);
  const rows = [
    row(
      `hash table: ${CLIENTS} clients get and set, no keys move`,
      onOne,
      `on two hosts: ${onTwo}`,
    ),
  ];
  /** Has keys moved while clients ask, if there are any. */
  const move = async (what: string, arrange: () => Promise<unknown>, load?: ServerProcess) => {
    await load?.printed('[[READY]]');
    const stopWatching = watchProcessors(pids);
    await arrange();
    const { seconds, shares } = stopWatching();
    void load?.stop('SIGINT');
    const seen = load && `clients during the move: ${(await figuresOf(load)).text}; `;
    rows.push(
      row(
        `hash table: moving ${showCount(keys)} keys of ${VALUE_BYTES} B ${what}`,
        `${seconds.toFixed(2)} s, ${showCount(keys / seconds)} keys a second`,
        `${seen ?? ''}of a processor the hosts had ${percents(shares).join(', ')}`,
      ),
    );
  };
  const allTo = (recipient: number) => () =>
    administrator.arrange([{ range: { low: 0n, high: KEY_INF }, recipient }]);
  await move('to another host, without clients', allTo(1));
  const asked = `, ${CLIENTS} clients get and set`;
  for (let run = 1; run <= RUNS; run++) {
    const load = clients(...MIXED, 'duration=0');
    await move(`to another host, run ${run}${asked}`, allTo((run + 1) % HOSTS), load);
  }
  const last = clients(...MIXED, 'duration=0');
  await move(`evenly over all hosts${asked}`, () => administrator.rebalance(), last);
  administrator.close();
  return rows;
}

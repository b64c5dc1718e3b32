/** # Throughput of the hash table in memory */
import { showCount } from '../../../impl/support/counts.ts';
import { type Benchmark, beside, type Row } from './benchmark.ts';
import { LOAD_PROCESSOR, pinPrefix } from './processors.ts';
import { startRedis } from './redis.ts';
import { startService } from './services.ts';
import { alternate } from './stats.ts';
import { type BenchTarget, SETS, startLoad } from './storeLoad.ts';
import { warmUntilSteady } from './warmUp.ts';

const KEYS = 10_000;
const HOSTS = 3;
const CLIENTS = 50;
const IN_FLIGHT = [1, 16];
const OPERATIONS = ['get', 'set'] as const;

export const HASH_TABLE: Benchmark = {
  name: 'sht',
  parameters: 'BYTES',
  title: 'The sharded hash table',
  method: `
    The hash table and Redis hold ${showCount(KEYS)} keys. One generator, on a core of its own, loads both over plain TCP.
    Three hosts share the other core, so they show only what sharding costs.`,
  peers: ['Redis'],
  async measure({ runs, times, windowMs, numbers: [valueBytes = SETS.valueBytes] }) {
    const halved = { warmUpMs: times.warmUpMs / 2, measuredMs: times.measuredMs / 2 };
    const start = async (target: BenchTarget) => {
      const workload = { ...SETS, ...halved, valueBytes, clients: CLIENTS };
      const load = await startLoad(target, workload, KEYS, pinPrefix(LOAD_PROCESSOR));
      for (const operation of OPERATIONS)
        await warmUntilSteady((window) => load({ ...window, operation }), { windowMs });
      return load;
    };
    const startHosts = async (count: number) =>
      start((await startService('IronSHT', { count, isPinned: true })).target);
    const one = await startHosts(1);
    const three = await startHosts(HOSTS);
    const redis = await start(await startRedis({ isDurable: false }));
    const rows: Row[] = [];
    for (const operation of OPERATIONS) {
      for (const inFlight of IN_FLIGHT) {
        const each = { operation, inFlight };
        const rates = await alternate(
          { one: () => one(each), three: () => three(each), redis: () => redis(each) },
          runs,
        );
        const label = `${operation}, ${CLIENTS} × ${inFlight}`;
        rows.push([label, ...beside(rates.one, rates.redis), rates.three]);
      }
    }
    const caption = `Requests per second with values of ${showCount(valueBytes)} bytes`;
    const columns = ['clients × in flight', 'one host', 'Redis', 'ratio', 'three hosts'];
    return [{ caption, columns, rows }];
  },
};

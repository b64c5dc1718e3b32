/** # Throughput of the key-value store in memory */
import { type Benchmark, beside, type Row } from './benchmark.ts';
import { startEcho } from './echo.ts';
import { startEtcd } from './etcd.ts';
import { IN_MEMORY, newFolder } from './machine.ts';
import { startService } from './services.ts';
import { alternate } from './stats.ts';
import { SETS, startSets } from './storeLoad.ts';
import { warmUntilSteady } from './warmUp.ts';

const MAX_CLIENTS = 200;
const CLIENTS = [50, MAX_CLIENTS];
/** Roughly the frame size of a set request, and of its reply. */
const ECHO_BYTES = 136;

export const WRITES_IN_MEMORY: Benchmark = {
  name: 'rsl',
  title: 'Replicated writes',
  method: `
    Clients of three replicas set one key to ${SETS.valueBytes} bytes over plain TCP, one request at a time. etcd has its files
    in RAM. Both generators only count replies.`,
  peers: ['etcd', 'h2load'],
  async measure(options) {
    const { runs, times } = options;
    const etcd = await startEtcd(newFolder(IN_MEMORY), SETS.valueBytes);
    await warmUntilSteady((window) => etcd(MAX_CLIENTS, window), options);
    const store = await startSets((await startService('IronRSLKV')).target, MAX_CLIENTS, options);
    const echo = await startSets(await startEcho(false, ECHO_BYTES), MAX_CLIENTS, options);
    const rows: Row[] = [];
    for (const clients of CLIENTS) {
      await warmUntilSteady((window) => store({ ...window, clients }), options);
      const { ours, peer, limit } = await alternate(
        {
          ours: () => store({ clients }),
          peer: () => etcd(clients, times),
          limit: () => echo({ clients }),
        },
        runs,
      );
      rows.push([clients, ...beside(ours, peer, limit)]);
    }
    const columns = ['clients', 'store', 'etcd', 'ratio', 'bare echo', 'ratio'];
    return [{ caption: 'Sets per second', columns, rows }];
  },
};

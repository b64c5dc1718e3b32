/** # How fast keys move */
import { setTimeout as sleep } from 'node:timers/promises';
import { showCount } from '../../../impl/commandLine/counts.ts';
import { ShtAdministrator } from '../../../impl/sht/client/administrator.ts';
import { KEY_INF } from '../../../impl/sht/client/messages.ts';
import type { Benchmark } from './benchmark.ts';
import {
  disturbanceTable,
  loadDuring,
  readLoadSummary,
  startService,
  warmUnder,
} from './services.ts';
import { alternate } from './stats.ts';
import { WARM_UP_METHOD } from './warmUp.ts';

const HOSTS = 3;
const KEYS = 1_000_000;
const QUICK_KEYS = 20_000;
const VALUE_BYTES = 100;
const CLIENTS = 10;

const MIXED = ['workload=m', 'setfraction=0.5', 'setup=false', `nthreads=${CLIENTS}`];

export const MOVING_KEYS: Benchmark = {
  name: 'sht-move',
  title: 'Moving keys between hosts of the hash table',
  method: `
    A host delegates all its keys to another while clients get and set them. Each chunk of keys leaves time for
    requests, so a move takes longer under load. Before, the keys are spread over two hosts, because a move also keeps
    two hosts busy.

    ${WARM_UP_METHOD}`,
  async measure({ quick, runs, windowMs }) {
    const keys = quick ? QUICK_KEYS : KEYS;
    const hosts = await startService('IronSHT', { count: HOSTS });
    const { serviceFile } = hosts.target;
    const size = [`numkeys=${keys}`, `valuesize=${VALUE_BYTES}`];
    const load = (work: () => Promise<unknown>) =>
      loadDuring(hosts.endlessLoad([...size, ...MIXED]), work);
    await readLoadSummary(hosts.clients(...size, 'workload=g', 'duration=1', 'inflight=64'));

    const administrator = await ShtAdministrator.connect(serviceFile);
    await administrator.arrange([{ range: { low: 0n, high: BigInt(keys / 2) }, recipient: 1 }]);
    await warmUnder(hosts.endlessLoad([...size, ...MIXED]), windowMs);
    const before = [];
    while (before.length < runs) before.push(await load(() => sleep(3_000)));
    let moves = 0;
    const move = async (): Promise<number> => {
      const startedAt = performance.now();
      await administrator.arrange([
        { range: { low: 0n, high: KEY_INF }, recipient: moves++ % HOSTS },
      ]);
      return (performance.now() - startedAt) / 1_000;
    };
    await move();
    const { idle } = await alternate({ idle: move }, runs);
    const during = [];
    while (during.length < runs) during.push(await load(move));
    const table = disturbanceTable(
      `${CLIENTS} clients while ${showCount(keys)} keys of ${VALUE_BYTES} bytes move`,
      during,
      before,
    );
    return [{ ...table, rows: [...table.rows, ['duration without clients, s', idle]] }];
  },
};

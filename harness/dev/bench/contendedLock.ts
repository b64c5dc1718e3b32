/** # Many clients wait for one lock of the store */
import { type Benchmark, beside } from './benchmark.ts';
import { startEtcdCluster } from './etcd.ts';
import { newFolder } from './machine.ts';
import { startService } from './services.ts';
import { summariseField } from './stats.ts';
import { startClients } from './storeClients.ts';
import { WARM_UP_METHOD, warmUntilSteady } from './warmUp.ts';

const CLIENTS = 200;

export const CONTENDED_LOCK: Benchmark = {
  name: 'contended-lock',
  parameters: 'CLIENTS,RUNS',
  title: 'A contended lock',
  method: `
    Connected clients request one lock together, and each releases it at once. Three replicas write to disk. The
    store's requests include polls. etcd's clients call its Lock service, with leases granted beforehand.

    ${WARM_UP_METHOD}`,
  peers: ['etcd'],
  async measure(options) {
    const [count = options.quick ? 20 : CLIENTS, runs = options.runs] = options.numbers;
    const { target } = await startService('IronRSLStore', { isDurable: true });
    const store = await startClients(target, count);
    const etcd = await startClients((await startEtcdCluster(newFolder())).target, count);
    const run = async () => ({
      ...(await store.command('contend')),
      etcd: (await etcd.command('contend')).milliseconds,
    });
    for (const { load } of [store, etcd])
      await warmUntilSteady(({ measuredMs }) => load('set', measuredMs), options);
    await run();
    const results: Awaited<ReturnType<typeof run>>[] = [];
    while (results.length < runs) results.push(await run());
    const times = beside(summariseField(results, 'milliseconds'), summariseField(results, 'etcd'));
    return [
      {
        caption: 'Milliseconds until each client has had the lock (lower is better)',
        columns: ['clients', 'store', 'etcd', 'ratio', 'requests to the store'],
        rows: [[count, ...times, summariseField(results, 'requests')]],
      },
    ];
  },
};

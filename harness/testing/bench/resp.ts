import { freePorts } from '../serverProcess.ts';
import { type Benchmark, beside, type Row } from './benchmark.ts';
import { benchmarkRedis } from './redis.ts';
import { startService } from './services.ts';
import { alternate } from './stats.ts';
import { SETS, startSets } from './storeLoad.ts';
import { WARM_UP_METHOD, warmUntilSteady } from './warmUp.ts';

const CLIENTS = 50;

export const REDIS_PORT: Benchmark = {
  name: 'resp',
  title: 'Redis port',
  method: `
    \`redis-benchmark\` sets values through the \`resp=\` port of the leader of three replicas in memory. The same
    servers then get the same load in the store's own protocol. Concurrent Redis commands are batched into one request
    to the service, so additional ones cost little.

    ${WARM_UP_METHOD}`,
  peers: ['redis-benchmark'],
  async measure(options) {
    const ports = await freePorts(3);
    const { target } = await startService('IronRSLStore', {
      optionsOf: (number) => [`resp=${ports[number - 1]}`],
    });
    const [port = 0] = ports;
    const redis = { type: 'redis', port, useTls: false, pids: target.pids } as const;

    const load = await startSets(target, CLIENTS, options);
    const rows: Row[] = [];
    for (const inFlight of [1, 16]) {
      const requests = (options.quick ? 1_000 : 40_000) * Math.min(inFlight, 4);
      const resp = (count = requests) =>
        benchmarkRedis(redis, { ...SETS, clients: CLIENTS, inFlight, keys: 1, requests: count });
      // redis-benchmark takes no duration, so each window is sized by the previous rate.
      let { rate } = await resp();
      await warmUntilSteady(async ({ measuredMs }) => {
        ({ rate } = await resp(Math.ceil((rate * measuredMs) / 1_000)));
        return rate;
      }, options);
      const measured = await alternate({ resp, native: () => load({ inFlight }) }, options.runs);
      rows.push([inFlight, ...beside(measured.resp, measured.native)]);
    }
    const columns = ['in flight per client', 'Redis port', 'own protocol', 'ratio'];
    return [{ caption: `Sets per second of ${CLIENTS} clients`, columns, rows }];
  },
};

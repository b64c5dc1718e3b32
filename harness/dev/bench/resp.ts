import { Redis } from 'ioredis';
import { freePorts } from '../testing/serverProcess.ts';
import {
  type Benchmark,
  type BenchOptions,
  beside,
  type LoadTimes,
  type Row,
  type Table,
} from './benchmark.ts';
import { benchmarkRedis, startRedis } from './redis.ts';
import { startService } from './services.ts';
import { alternate } from './stats.ts';
import { SETS, startSets } from './storeLoad.ts';
import { warmUntilSteady } from './warmUp.ts';

const CLIENTS = 50;
const PIPELINE_ROUNDS = 40;

/** Returns a function that measures the milliseconds per pipeline. */
async function startPipelines(port: number, options: BenchOptions) {
  const redis = new Redis(port, '127.0.0.1');
  const commands = Array.from({ length: PIPELINE_ROUNDS }, (_, key) =>
    [`set a${key} 1`, `get a${key}`, 'multi', `set b${key} 1`, `del a${key}`, 'exec'].map((line) =>
      line.split(' '),
    ),
  ).flat();
  const rateOf = async ({ measuredMs }: LoadTimes): Promise<number> => {
    const startedAt = performance.now();
    let count = 0;
    for (; performance.now() < startedAt + measuredMs; count++)
      for (const [error] of (await redis.pipeline(commands).exec()) ?? []) if (error) throw error;
    return count / (performance.now() - startedAt);
  };
  await warmUntilSteady(rateOf, options);
  return async () => 1 / (await rateOf(options.times));
}

async function measurePipelines(options: BenchOptions): Promise<Table> {
  const ports = await freePorts(3);
  await startService('IronRSLStore', {
    isDurable: true,
    optionsOf: (number) => [`resp=${ports[number - 1]}`],
  });
  const redis = await startRedis();
  const { ours, peer } = await alternate(
    {
      ours: await startPipelines(ports[0] ?? 0, options),
      peer: await startPipelines(redis.port, options),
    },
    options.runs,
  );
  const caption = "Milliseconds for a pipeline of mixed commands, including the client's time";
  return { caption, columns: ['Redis port', 'Redis', 'ratio'], rows: [beside(ours, peer)] };
}

export const REDIS_PORT: Benchmark = {
  name: 'resp',
  title: 'Redis port',
  method: `
    \`redis-benchmark\` sets values through the \`resp=\` port of three replicas in memory, beside the same load in the store's
    own protocol. Then \`ioredis\` sends pipelines of ${PIPELINE_ROUNDS} times SET, GET, and a MULTI with two writes. Here the replicas
    have disks, and the peer is a single Redis server with \`appendfsync always\`.`,
  peers: ['redis-benchmark', 'Redis'],
  async measure(options) {
    const ports = await freePorts(3);
    const { target } = await startService('IronRSLStore', {
      optionsOf: (number) => [`resp=${ports[number - 1]}`],
    });
    const [port = 0] = ports;
    const redis = { port, pids: target.pids };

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
    return [
      { caption: `Sets per second of ${CLIENTS} clients`, columns, rows },
      await measurePipelines(options),
    ];
  },
};

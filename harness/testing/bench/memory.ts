/** # Memory growth of replicas */
import { showCount } from '../../../impl/commandLine/counts.ts';
import { CLI } from '../serverProcess.ts';
import { type Benchmark, type Row, ratio } from './benchmark.ts';
import { readLoadSummary, startService } from './services.ts';
import { summarise } from './stats.ts';

/** Enough clients to keep all replicas busy. */
const LOAD = ['nthreads=50', 'inflight=8', 'setfraction=0.25', 'valuesize=100', 'sleep=0'];

/** A preloaded module that prints the process's memory usage twice a second. */
const REPORTER =
  'data:text/javascript,setInterval(()=>console.error(JSON.stringify(process.memoryUsage())),500).unref()';

type Curve = readonly NodeJS.MemoryUsage[];

const parseSamples = (stderr: string): Curve =>
  stderr
    .split('\n')
    .filter((line) => line.startsWith('{"rss"'))
    .map((line) => JSON.parse(line));

const peakRss = (curve: Curve): number => Math.max(...curve.map(({ rss }) => rss));

const MEBIBYTE = 2 ** 20;

/** Summarises each third of the run. */
function rowsOf(replica: string, curve: Curve): readonly Row[] {
  const third = (index: number) =>
    curve.slice((index * curve.length) / 3, ((index + 1) * curve.length) / 3);
  return (['rss', 'heapUsed', 'arrayBuffers'] as const).map((kind) => {
    const sizeIn = (index: number) =>
      summarise(third(index).map((sample) => sample[kind] / MEBIBYTE));
    return [replica, kind, ...[0, 1, 2].map(sizeIn), ratio(sizeIn(2), sizeIn(1))];
  });
}

export const MEMORY: Benchmark = {
  name: 'memory',
  parameters: 'SECONDS',
  title: 'Memory of replicas under sustained load',
  method: `
    Three replicas run under full load, and their memory is sampled twice a second. Bounded memory does not grow from
    the middle third of the run to the last.`,
  async measure({ quick, numbers: [seconds = quick ? 2 : 30] }) {
    const program = ['--import', REPORTER, CLI, 'rsl-kv-server'];
    const { clients, stop } = await startService('IronRSLKV', { program });
    const { rate } = await readLoadSummary(clients(`duration=${seconds}`, ...LOAD));
    const results = await stop();
    const [leader = [], ...followers] = results.map(({ stderr }) => parseSamples(stderr));
    const [follower = []] = followers.sort((a, b) => peakRss(b) - peakRss(a));
    return [
      {
        caption: `MiB during ${showCount(seconds)} s at ${showCount(rate)} requests per second`,
        columns: [
          'replica',
          'memory',
          'first third',
          'middle third',
          'last third',
          'last to middle',
        ],
        rows: [...rowsOf('leader', leader), ...rowsOf('larger follower', follower)],
      },
    ];
  },
};

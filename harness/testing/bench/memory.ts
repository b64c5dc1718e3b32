/**
 * # Memory growth of replicas
 *
 * Runs three replicas of a key-value store under full load for a given number of seconds, and samples the memory of the
 * leader and of the larger follower.
 */
import { showCount } from '../../../impl/commandLine/counts.ts';
import { CLI } from '../serverProcess.ts';
import { readLoadSummary, startService } from './services.ts';
import { type BenchOptions, type ReportRow, row } from './stats.ts';

/** Enough clients to keep all replicas busy. */
const LOAD = ['nthreads=50', 'inflight=8', 'setfraction=0.25', 'valuesize=100', 'sleep=0'];

/** A preloaded module that prints the process's memory usage twice a second. */
const REPORTER =
  'data:text/javascript,setInterval(()=>console.error(JSON.stringify(process.memoryUsage())),500).unref()';

const REPORTED_SAMPLES = 12;

export async function benchMemory({
  numbers: [seconds = 30],
}: BenchOptions): Promise<readonly ReportRow[]> {
  const program = ['--import', REPORTER, CLI, 'rsl-kv-server'];
  const { clients, stop } = await startService('IronRSLKV', { program });
  const { rate } = await readLoadSummary(clients(`duration=${seconds}`, ...LOAD));
  const results = await stop();
  const [leader = [], ...followers] = results.map(({ stderr }) => parseSamples(stderr));
  const [follower = []] = followers.sort((a, b) => peakRss(b) - peakRss(a));
  const executed = Number(/\bexecute (\d+)/.exec(results[0]?.stdout ?? '')?.[1] ?? 0);
  return Object.entries({ leader, 'larger follower': follower }).map(([name, curve]) =>
    row(
      `memory of the ${name}, full load for ${showCount(seconds)} s: MiB over time, resident`
        + ' (heap, buffers)',
      formatCurve(curve),
      `${formatGrowth(curve)}; ${showCount(executed)} operations, ${showCount(rate)} requests a second`,
    ),
  );
}

type Curve = readonly NodeJS.MemoryUsage[];

const parseSamples = (stderr: string): Curve =>
  stderr
    .split('\n')
    .filter((line) => line.startsWith('{"rss"'))
    .map((line) => JSON.parse(line));

const peakRss = (curve: Curve): number => Math.max(...curve.map(({ rss }) => rss));

/** Formats evenly spaced samples of the run. */
function formatCurve(curve: Curve): string {
  const count = Math.min(REPORTED_SAMPLES, curve.length);
  return Array.from({ length: count }, (_, index) => {
    const {
      rss = 0,
      heapUsed = 0,
      arrayBuffers = 0,
    } = curve[Math.floor(((index + 1) * curve.length) / count) - 1] ?? {};
    const [resident, heap, buffers] = [rss, heapUsed, arrayBuffers].map((size) =>
      Math.round(size / 2 ** 20),
    );
    return `${resident} (${heap}, ${buffers})`;
  }).join(' → ');
}

/** Compares the peak in the last third with that in the middle third. Bounded memory does not grow. */
function formatGrowth(curve: Curve): string {
  const third = Math.floor(curve.length / 3);
  const ratio = peakRss(curve.slice(-third)) / peakRss(curve.slice(-2 * third, -third));
  return `peak in the last third: ${ratio.toFixed(2)} times that of the third before`;
}

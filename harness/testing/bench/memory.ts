/**
 * # Whether replicas' memory stays bounded
 *
 * Three replicas of a key-value store under full load for a number of seconds, and the memory of the leader
 * and of the larger follower meanwhile.
 */
import { showCount } from '../../../impl/commandLine/counts.ts';
import { CLI } from '../serverProcess.ts';
import { type BenchOptions, type Row, row } from './figures.ts';
import { figuresOf, startService } from './services.ts';

/** Enough clients to keep all replicas busy. */
const LOAD = ['nthreads=50', 'inflight=8', 'setfraction=0.25', 'valuesize=100', 'sleep=0'];

/** Loaded into a process beside its program, it reports twice a second how much memory the process has. */
const REPORTER =
  'data:text/javascript,setInterval(()=>console.error(JSON.stringify(process.memoryUsage())),500).unref()';

/** Of how many moments the report tells. */
const MOMENTS = 12;

export async function benchMemory({
  numbers: [seconds = 30],
}: BenchOptions): Promise<readonly Row[]> {
  const program = ['--import', REPORTER, CLI, 'rsl-kv-server'];
  const { clients, stop } = await startService('IronRSLKV', { program });
  const { rate } = await figuresOf(clients(`duration=${seconds}`, ...LOAD));
  const ended = await stop();
  const [leader = [], ...followers] = ended.map(({ stderr }) => reportsIn(stderr));
  const [follower = []] = followers.sort((a, b) => most(b) - most(a));
  const executed = Number(/\bexecute (\d+)/.exec(ended[0]?.stdout ?? '')?.[1] ?? 0);
  return Object.entries({ leader, 'larger follower': follower }).map(([name, curve]) =>
    row(
      `memory of the ${name}, full load for ${showCount(seconds)} s: MiB over time, resident`
        + ' (heap, buffers)',
      curveOf(curve),
      `${growth(curve)}; ${showCount(executed)} operations, ${showCount(rate)} requests a second`,
    ),
  );
}

type Curve = readonly NodeJS.MemoryUsage[];

const reportsIn = (stderr: string): Curve =>
  stderr
    .split('\n')
    .filter((line) => line.startsWith('{"rss"'))
    .map((line) => JSON.parse(line));

const most = (curve: Curve): number => Math.max(...curve.map(({ rss }) => rss));

/** Some moments, evenly from the beginning to the end. */
function curveOf(curve: Curve): string {
  const moments = Math.min(MOMENTS, curve.length);
  return Array.from({ length: moments }, (_, moment) => {
    const {
      rss = 0,
      heapUsed = 0,
      arrayBuffers = 0,
    } = curve[Math.floor(((moment + 1) * curve.length) / moments) - 1] ?? {};
    const [all, heap, buffers] = [rss, heapUsed, arrayBuffers].map((size) =>
      Math.round(size / 2 ** 20),
    );
    return `${all} (${heap}, ${buffers})`;
  }).join(' → ');
}

/** How the last third compares with the one before it: what is bounded does not grow. */
function growth(curve: Curve): string {
  const third = Math.floor(curve.length / 3);
  const ratio = most(curve.slice(-third)) / most(curve.slice(-2 * third, -third));
  return `most in the last third: ${ratio.toFixed(2)} times that of the third before`;
}

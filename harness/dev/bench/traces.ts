import { execFileSync } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { showCount } from '../../../impl/support/counts.ts';
import viewstampedHost from '../../examples/viewstampedHost.ts';
import type { CompiledSystem } from '../../models/compile/compiledSystem.ts';
import { LiveCheck } from '../../traces/monitor/liveCheck.ts';
import { TRACED_SERVICES } from '../testing/builtIn.ts';
import { mapRequest, recordCalls } from '../testing/hosts/recordedCalls.ts';
import { CLI } from '../testing/serverProcess.ts';
import { type Benchmark, type LoadTimes, ratio } from './benchmark.ts';
import { newFolder } from './machine.ts';
import { exitedChildrenCpuSeconds } from './processTree.ts';
import { startService } from './services.ts';
import { alternate } from './stats.ts';
import { startSets } from './storeLoad.ts';

const CLIENTS = 50;

/** Runs the monitor on the traces. Returns the client requests checked per second. */
function measureMonitor(paths: readonly string[], { measuredMs }: LoadTimes) {
  const live = new LiveCheck(TRACED_SERVICES, paths);
  const startedAt = performance.now();
  live.advance(measuredMs);
  const seconds = (performance.now() - startedAt) / 1000;
  const { violation, actions } = live.end() ?? {};
  live.close();
  if (violation !== undefined) throw violation.cause;
  return (actions?.['receiveRequest'] ?? 0) / seconds;
}

export const TRACES: Benchmark = {
  name: 'traces',
  parameters: 'RUNS',
  title: 'Recording and checking traces',
  method: `
    Three replicas in memory record every step with \`trace=\` while ${CLIENTS} clients set values. The monitor then checks the
    beginning of these traces, with nothing else running.`,
  async measure(options) {
    const [runs = options.runs] = options.numbers;
    const recording = await startService('IronRSLKV', {
      optionsOf: (number, service) => [`trace=${service.traceFile(number)}`],
    });
    const untraced = await startService('IronRSLKV');
    const { traced, plain } = await alternate(
      {
        traced: await startSets(recording.target, CLIENTS, options),
        plain: await startSets(untraced.target, CLIENTS, options),
      },
      runs,
    );
    await Promise.all([recording.stop(), untraced.stop()]);
    const monitor = () => measureMonitor(recording.service.traceFiles, options.warmUp);
    const { checked } = await alternate({ checked: monitor }, runs);
    const rows = [
      ['no traces', plain],
      ['recording', traced, ratio(traced, plain)],
      ['monitor', checked, ratio(checked, traced)],
    ];
    const caption = 'Sets per second, and the ratio to the row above';
    return [{ caption, columns: ['what', 'sets', 'ratio'], rows }];
  },
};

const MODULE = fileURLToPath(new URL('../../examples/viewstampedHost.js', import.meta.url));
const SYSTEM = viewstampedHost.compiled as CompiledSystem;

/** Throws unless the verdict is LEGAL. */
function cpuSecondsOf(command: string, paths: readonly string[]): number {
  const before = exitedChildrenCpuSeconds();
  execFileSync(process.execPath, [CLI, command, MODULE, ...paths], { stdio: 'pipe' });
  return exitedChildrenCpuSeconds() - before;
}

export const LONG_TRACES: Benchmark = {
  name: 'long-traces',
  parameters: 'CALLS',
  title: 'Checking long traces',
  method: `
    Three hosts of the example \`viewstampedHost.ts\`, whose model keeps its whole log, record traces in one process.
    Clients read and write 50 keys. Each command checks a run, and another with ten times the calls, once.`,
  async measure({ numbers, quick }) {
    const [calls = quick ? 60 : 6_000] = numbers;
    const rows = [8, 64].flatMap((clients) => {
      const record = (count: number) =>
        recordCalls(SYSTEM, newFolder(), { clients, calls: count, request: mapRequest });
      const traces = [record(calls), record(10 * calls)];
      return ['check-trace', 'monitor'].map((command) => {
        const [short = 0, long = 0] = traces.map((paths) => cpuSecondsOf(command, paths));
        return [`\`${command}\``, `${clients}`, short, long, { ratio: long / short }];
      });
    });
    const sizes = [calls, 10 * calls].map((count) => `${showCount(count)} calls`);
    const columns = ['command', 'clients', ...sizes, 'ratio'];
    return [{ caption: 'Processor time in seconds', columns, rows }];
  },
};

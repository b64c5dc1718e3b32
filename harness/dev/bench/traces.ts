import { LiveCheck } from '../../traces/monitor/liveCheck.ts';
import { TRACED_SERVICES } from '../testing/builtIn.ts';
import { type Benchmark, type LoadTimes, ratio } from './benchmark.ts';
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

/** # The command `ironfleet monitor` */
import { setTimeout as pause, setImmediate as turn } from 'node:timers/promises';
import { getHeapStatistics } from 'node:v8';
import { watchHeap } from '../../../impl/server/heapWatch.ts';
import { showCount } from '../../../impl/support/counts.ts';
import { systemsOf } from '../../registry/load.ts';
import type { TraceReport } from '../../traces/checkTraces.ts';
import { checkExitCode, formatGaps, gapsJson, isNotGreen } from '../../traces/gaps.ts';
import { Display } from '../../traces/monitor/display.ts';
import { LiveCheck } from '../../traces/monitor/liveCheck.ts';
import { describeReport, gapsOf, NO_STEPS, reportJson } from '../../traces/report.ts';
import { printReport } from '../output/printReport.ts';
import { writeResults } from '../output/writeResults.ts';
import { prepareViews, writeViews } from '../output/writeViews.ts';
import type { StopRequest } from '../thread.ts';

export interface MonitorOptions {
  readonly strict?: boolean;
  readonly json?: boolean;
  readonly report?: string;
}

/** How long to check steps before yielding to signal handlers and the display. */
const SLICE_MS = 100;
/** How long to sleep when there is nothing to check. */
const PAUSE_MS = 50;

/** The fraction of the heap limit at which the monitor warns. */
const NEARLY_FULL = 0.8;

export async function monitor(
  args: readonly string[],
  { json = false, strict = true, report: folder }: MonitorOptions,
  stop: StopRequest,
): Promise<number> {
  const { systems, files } = await systemsOf(args);
  const views = folder === undefined ? {} : { report: folder };
  prepareViews(views);
  const display = new Display(process.stdout, json);
  const live = new LiveCheck(Object.assign({}, ...systems.map(({ traces }) => traces)), files, {
    isRecorded: folder !== undefined,
    tell: (server, message) => display.logEvent(server, message),
  });
  const stopHeapWatch = watchHeap((line) => display.logEvent('monitor', line), memoryWarning);
  try {
    await follow(live, display, stop);
    const report = live.end();
    display.clear();
    if (report === undefined) return reportNothingChecked(json, strict);
    printReport(
      json ? reportJson(report, strict) : describeReport(report, { isLive: true, strict }),
    );
    return writeResults(exitCodeFor(report, live, strict), () => {
      const { serviceType, record, violation } = report;
      if (record === undefined || violation === undefined) return;
      const { name } = systems.find(({ traces = {} }) => serviceType in traces) ?? {};
      writeViews({ ...record, system: name ?? record.system }, views);
    });
  } finally {
    stopHeapWatch();
    live.close();
  }
}

async function follow(live: LiveCheck, display: Display, stop: StopRequest): Promise<void> {
  let lastUpdate = { at: performance.now(), steps: 0 };
  while (!stop.aborted) {
    const hasMore = live.advance(SLICE_MS);
    const now = performance.now();
    const seconds = (now - lastUpdate.at) / 1_000;
    if (seconds >= display.period) {
      const { steps, service } = live;
      const stepsPerSecond = Math.max(steps - lastUpdate.steps, 0) / seconds;
      display.show({ service, steps, stepsPerSecond, servers: live.progress() });
      lastUpdate = { at: now, steps };
    }
    if (live.isOver) return;
    await (hasMore ? turn() : pause(PAUSE_MS));
  }
}

/** Returns a warning if `used` bytes are close to the heap limit. */
export function memoryWarning(
  used: number,
  heapLimit = getHeapStatistics().heap_size_limit,
): string | undefined {
  if (used < NEARLY_FULL * heapLimit) return undefined;
  const [usedMiB, limitMiB] = [used, heapLimit].map((bytes) => showCount(bytes / 2 ** 20));
  return (
    `uses ${usedMiB} of ${limitMiB} MiB of memory, and exits when it needs more; to allow more, start it with `
    + 'NODE_OPTIONS=--max-old-space-size=16000 (in megabytes)'
  );
}

function exitCodeFor(report: TraceReport, live: LiveCheck, strict: boolean): number {
  if (report.violation !== undefined || isNotGreen(gapsOf(report), strict)) return 1;
  return live
    .progress()
    .some(({ path, problem: error }) => path !== undefined && error !== undefined)
    ? 2
    : 0;
}

function reportNothingChecked(json: boolean, strict: boolean): number {
  const gaps = [NO_STEPS];
  printReport(
    json
      ? JSON.stringify({ verdict: 'vacuous', steps: 0, ...gapsJson(gaps, strict) })
      : ['NOTHING CHECKED: no server has recorded anything', ...formatGaps(gaps, strict)].join(
          '\n',
        ),
  );
  return checkExitCode(false, gaps, strict);
}

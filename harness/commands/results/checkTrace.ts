import type { Command } from 'commander';
import { showCount } from '../../../impl/support/counts.ts';
import type { TraceProgress, TraceReport } from '../../traces/checkTraces.ts';
import { checkExitCode } from '../../traces/gaps.ts';
import { isBrief, repeatHint, VERBOSE_OPTION } from '../output/brief.ts';
import { printReport } from '../output/printReport.ts';
import type { ProgressDisplay } from '../output/progress.ts';
import { withStrictOption } from '../strictOption.ts';
import { inThread } from '../thread.ts';

const HELP = `
Servers started with trace=FILE record every step. Given the traces of all servers
of a service, this checks that what they did is allowed at every boundary.

Examples:
  $ ironfleet check-trace server1.trace server2.trace server3.trace
  $ ironfleet check-trace ./poll.ts poll1.trace poll2.trace poll3.trace

A module exports a system, or passes a class to defineServer. It may also export
the \`application\` that the class is meant to implement.

The exit code is 0 if every step is allowed; 1 for a violation, a modified trace,
or NOT GREEN: no host took a step, a server stopped recording, or replies were left
unchecked; and 2 for wrong usage, such as a missing trace.`;

interface Options {
  readonly allowTorn?: boolean;
  readonly strict: boolean;
  readonly verbose?: boolean;
  readonly json?: boolean;
  readonly report?: string;
  readonly export?: string;
}

export function register(program: Command): void {
  withStrictOption(program.command('check-trace'))
    .description('check the traces of real servers at every boundary')
    .argument(
      '<file...>',
      'one trace per server, or a folder with *.trace; for your own system, put its module first',
    )
    .option('--allow-torn', 'ignore an incomplete last line')
    .option(...VERBOSE_OPTION)
    .option('--report <folder>', 'write an HTML report of the behaviour')
    .option('--export <path>', 'export it for another tool, as `ironfleet replay` does')
    .option('--json', 'print the result as one line of JSON')
    .addHelpText('after', HELP)
    .action(async (args, options) => {
      process.exitCode = await inThread(() => run(args, options));
    });
}

async function run(args: readonly string[], options: Options): Promise<number> {
  const { allowTorn, json, strict, report: folder } = options;
  const { checkTracesOf } = await import('../../traces/checkTraces.ts');
  const { briefReport, describeReport, gapsOf, reportJson } = await import(
    '../../traces/report.ts'
  );
  const { writeResults } = await import('../output/writeResults.ts');
  const { prepareViews, writeViews } = await import('../output/writeViews.ts');
  const { withoutOutput } = await import('../../services/apps/userClass/withoutOutput.ts');
  const { systems, files } = await tracedSystemsOf(args);
  prepareViews(options);
  const isRecorded = folder !== undefined || options.export !== undefined;
  const services = Object.assign({}, ...systems.map(({ traces }) => traces));
  const progress = await traceProgress(!json);
  let report: TraceReport;
  try {
    const check = () =>
      checkTracesOf(services, files, allowTorn, progress.update, undefined, isRecorded);
    report = json ? withoutOutput(check) : check();
  } finally {
    progress.stop();
  }
  const format = isBrief(options) ? briefReport : describeReport;
  printReport(json ? reportJson(report, strict) : format(report, { strict }));
  if (isBrief(options) && report.violation && 'boundary' in report.violation.cause)
    printReport(repeatHint(options));
  return writeResults(checkExitCode(report.violation !== undefined, gapsOf(report), strict), () => {
    const { serviceType, record } = report;
    if (record === undefined) return;
    const { name } = systems.find(({ traces = {} }) => serviceType in traces) ?? {};
    writeViews({ ...record, system: name ?? record.system }, options);
  });
}

/** Loads all built-in systems only if the first trace does not show which one is needed. That takes longer than a short check. */
async function tracedSystemsOf(args: readonly string[]) {
  const { loadTraces, systemsOf } = await import('../../registry/load.ts');
  const { expandFolders } = await import('../../traces/folders.ts');
  const { peekServiceType } = await import('../../traces/reader.ts');
  const serviceType = peekServiceType(expandFolders(args.slice(0, 1), '.trace')[0] ?? '');
  const system = serviceType === undefined ? undefined : await loadTraces(serviceType);
  const { systems, files } = system ? { systems: [system], files: args } : await systemsOf(args);
  return { systems, files: expandFolders(files, '.trace') };
}

/** Creates a progress bar that appears with the first update. Only long traces produce updates. */
async function traceProgress(enabled: boolean) {
  const { showProgress } = await import('../output/progress.ts');
  let bar: ProgressDisplay | undefined;
  const update: TraceProgress = (bytes, total, steps) => {
    // The total size of a pipe is unknown.
    bar ??= showProgress('check-trace', total, enabled && total > 0);
    bar.update(bytes, `${showCount(steps)} steps`);
  };
  return { update, stop: () => bar?.stop() };
}

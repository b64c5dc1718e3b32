import { type Command, Option } from 'commander';
import { seconds } from '../../../impl/support/quantity.ts';
import type { HistoryCheckOptions, HistoryProgress } from '../../histories/checkHistories.ts';
import type { HistoryReport } from '../../histories/report.ts';
import { checkExitCode } from '../../traces/gaps.ts';
import { optionValue } from '../keyValueArguments.ts';
import { printReport, printReportPath } from '../output/printReport.ts';
import type { ProgressDisplay } from '../output/progress.ts';
import { withStrictOption } from '../strictOption.ts';
import { inThread } from '../thread.ts';

/** The example history in the help text. */
export const JSON_CALLS = `\
  {"type":"invoke","process":0,"f":"write","value":["x",1]}
  {"type":"ok","process":0,"f":"write","value":["x",1]}
  {"type":"invoke","process":1,"f":"read","value":["x",null]}
  {"type":"ok","process":1,"f":"read","value":["x",1]}
  {"type":"invoke","process":0,"f":"write","value":["x",2]}`;

const HELP = `
Clients started with history=FILE record every call and its reply. This searches
for an order of all calls in which a single machine would return these replies.
The histories must cover every client that changed anything since the service
started, and be recorded on one machine. They are checked as one history.

Examples:
  $ ironfleet rsl-kv-client My.IronRSLKV.service.txt duration=30 history=kv.history
  $ ironfleet check-history kv.history
  $ ironfleet check-history ./poll.ts poll.history

For the store it also checks times to live, watches and locks. Programs record them
with RecordedStore, from ironfleet/history.

To record your own system, in any language, write two lines of JSON for each call: one
before the request is sent, and one when the reply arrives. This is a write to the
register x, a read of it, and a write that was never answered:
${JSON_CALLS}
Registers have read, write and cas, where ["x",[1,2]] replaces 1 with 2. Counters have
add and read. With a single register, omit the key and write just 1. A call that had no
effect ends with the type fail, and a call with an unknown outcome with info. Each
process makes one call at a time, and uses a new number after an unknown outcome.

If a module describes your system and its clients, HistoryWriter records them, from
ironfleet/history. It writes one line per call, with the message bytes
in hexadecimal, and times in nanoseconds:
  {"client":"1","invoked":8102,"completed":8109,"request":"00…","reply":"00…"}

Jepsen histories are accepted too, in EDN or JSON: registers with :read, :write and
:cas, counters with :add and :read, and keyed collections of either. So are
Porcupine's key-value logs, with :get, :put and :append:
  $ ironfleet check-history store/latest/history.edn

Their operations are ordered by :index, or else by :time, or else by line. A time is a
number of any size or an ISO date, and must not go backwards within a process. Numbers
and strings are compared by value, so 10 equals 10.0. A register starts as nil, a counter
as 0 and a key-value log as "", unless --initial sets another value.

A read that returns nil (null, or no value field) has found no value. That equals 0 for
a counter, and "" where values start as "". A register with --initial 0 has a value from
the start. Knossos ignores such reads, and so does --ignore-nil-reads. That hides lost
writes: use it only if your recorder writes ok with nil for a read without a result.

The exit code is 0 if the history is linearizable; 1 if it is not, or for NOT GREEN:
that could not be decided, or no reply observed the state, as with only writes; and
2 for wrong usage, such as a missing or incomplete file.`;

export function register(program: Command): void {
  withStrictOption(program.command('check-history'))
    .description('check that client histories are linearizable')
    .argument(
      '<file...>',
      'history files, or a folder with *.history; for your own service, put its module first',
    )
    .addOption(
      new Option(
        '--model <model>',
        'the data type of a Jepsen history that does not declare one',
      ).choices(['register', 'kv', 'counter']),
    )
    .option('--initial <value>', 'the initial value in a Jepsen history, such as 0 or \'"text"\'')
    .option('--ignore-nil-reads', 'let a read of nil in a Jepsen history match any value')
    .option(
      '--time <time>',
      'time limit of the search for an order, such as 30m (default: 5m)',
      optionValue(seconds(1)),
    )
    .option('--report <folder>', 'write an HTML report of the calls')
    .option('--json', 'print the result as one line of JSON')
    .addHelpText('after', HELP)
    .action(async (args, options) => {
      process.exitCode = await inThread(() => run(args, options));
    });
}

interface Options
  extends Pick<HistoryCheckOptions, 'model' | 'initial' | 'ignoreNilReads' | 'time'> {
  readonly strict: boolean;
  readonly json?: boolean;
  readonly report?: string;
}

const DEFAULT_SEARCH_SECONDS = 300;

async function run(args: readonly string[], options: Options): Promise<number> {
  const { json, strict, model, initial, ignoreNilReads, report: folder } = options;
  const { time = DEFAULT_SEARCH_SECONDS } = options;
  const { openHistories } = await import('../../histories/openHistories.ts');
  const { checkHistories } = await import('../../histories/checkHistories.ts');
  const { describeReport, gapsOf, reportJson } = await import('../../histories/report.ts');
  const { withoutOutput } = await import('../../services/apps/userClass/withoutOutput.ts');
  const { models, files } = await resolveArguments(args);
  const views =
    folder === undefined ? undefined : await import('../../reports/report/writeReport.ts');
  const { writeResults } = await import('../output/writeResults.ts');
  if (folder !== undefined) views?.makeReportFolder(folder);
  const progress = await historyProgress(!json);
  let report: HistoryReport;
  try {
    const history = await openHistories(models, files, { model, initial, ignoreNilReads });
    const check = () =>
      checkHistories(history, {
        progress: progress.update,
        searching: (elapsed) => progress.search(elapsed, time),
        ignoreNilReads,
        time,
        record: folder !== undefined,
      });
    report = json ? withoutOutput(check) : check();
  } finally {
    progress.stop();
  }
  printReport(json ? reportJson(report, strict) : describeReport(report, strict));
  const isRefused = report.outcome.verdict === 'refused';
  return writeResults(checkExitCode(isRefused, gapsOf(report), strict), () => {
    if (folder !== undefined && views !== undefined)
      printReportPath(views.writeReport(folder, { history: report.record }));
  });
}

/** If the first argument is a module, the histories belong to its system. */
async function resolveArguments(args: readonly string[]) {
  const { expandFolders } = await import('../../traces/folders.ts');
  const { InputFile } = await import('../../traces/inputFile.ts');
  const { isProgram } = await import('../../models/system.ts');
  const [first = '', ...others] = args;
  const hasModule = isProgram(first);
  const paths = expandFolders(hasModule ? others : args, '.history');
  const files = paths.map((path) => new InputFile(path, 'history'));
  if (!hasModule)
    return { models: (await import('../../registry/registry.ts')).HISTORY_MODELS, files };
  const { loadSystem } = await import('../../registry/load.ts');
  return { models: (await loadSystem(first)).histories ?? {}, files };
}

const PROGRESS_DELAY_MS = 2_000;

/** Creates a progress bar that appears only if the check is slow. */
async function historyProgress(enabled: boolean) {
  const { formatSeconds, showProgress } = await import('../output/progress.ts');
  const start = Date.now();
  let bar: ProgressDisplay | undefined;
  const update: HistoryProgress = (done, total, note) => {
    if (Date.now() - start < PROGRESS_DELAY_MS) return;
    // The total size of a pipe is unknown.
    bar ??= showProgress('check-history', total, enabled && total > 0);
    bar.update(done, note);
  };
  const search = (elapsed: number, time: number): void => {
    bar ??= showProgress('check-history', 0, enabled);
    const remaining = formatSeconds(Math.max(0, time - elapsed));
    bar.update(undefined, `some calls have many orders; searching for at most ${remaining} more`);
  };
  return { update, search, stop: () => bar?.stop() };
}

import type { Command } from 'commander';
import { printReport } from '../output/printReport.ts';
import { inThread } from '../thread.ts';

const HELP = `
Servers keep their durable state in data folders. Both commands read a folder
as the server would at its next start, and change nothing. The data of a running server
can be inspected only in part, and cannot be verified.

Examples:
  $ ironfleet data inspect kv1.data kv2.data kv3.data
  $ ironfleet data verify kv1.data kv2.data kv3.data
  $ ironfleet data verify ./poll.ts poll1.data poll2.data poll3.data

The exit code is 0 if checks pass, 1 if a store is damaged or the stores contradict
the specification, and 2 for wrong usage, such as a folder without data.`;

const FOLDERS_HELP =
  'the data folders of servers, or their parent; for your own system, put its module first';

interface Options {
  readonly json?: boolean;
}

export function register(program: Command): void {
  const data = program
    .command('data')
    .description('inspect or verify the data folders of durable servers')
    .addHelpText('after', HELP);
  data
    .command('inspect')
    .description('show the server, size, age and progress of each folder')
    .argument('<folder...>', FOLDERS_HELP)
    .option('--json', 'print a line of JSON for each folder')
    .action(async (args, options) => {
      process.exitCode = await inThread(() => inspect(args, options));
    });
  data
    .command('verify')
    .description('check every checksum, and the stores of a service against each other')
    .argument('<folder...>', FOLDERS_HELP)
    .option('--json', 'print the result as one line of JSON')
    .action(async (args, options) => {
      process.exitCode = await inThread(() => verify(args, options));
    });
}

async function inspect(args: readonly string[], { json }: Options): Promise<number> {
  const { systemsOf } = await import('../../registry/load.ts');
  const { inspectData } = await import('../../tools/data/verify.ts');
  const { describeStores } = await import('../../tools/data/report.ts');
  const { expandDataFolder } = await import('../../traces/data/dataFolderReader.ts');
  const { systems, files } = await systemsOf(args);
  const stores = await inspectData(systems, files.flatMap(expandDataFolder));
  printReport(
    json ? stores.map((store) => JSON.stringify(store)).join('\n') : describeStores(stores),
  );
  return stores.some((store) => 'problems' in store) ? 1 : 0;
}

async function verify(args: readonly string[], { json }: Options): Promise<number> {
  const { systemsOf } = await import('../../registry/load.ts');
  const { verifyData } = await import('../../tools/data/verify.ts');
  const { describeVerified } = await import('../../tools/data/report.ts');
  const { expandDataFolder } = await import('../../traces/data/dataFolderReader.ts');
  const { systems, files } = await systemsOf(args);
  const report = await verifyData(systems, files.flatMap(expandDataFolder));
  printReport(json ? JSON.stringify(report) : describeVerified(report));
  return report.problems.length > 0 ? 1 : 0;
}

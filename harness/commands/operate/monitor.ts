import type { Command } from 'commander';
import { withStrictOption } from '../strictOption.ts';
import { inThread } from '../thread.ts';
import type { MonitorOptions } from './monitorCommand.ts';

const HELP = `
Servers started with trace=FILE record every step. This reads the traces while they grow, and
checks each step as \`ironfleet check-trace\` does, until all servers have exited or Ctrl-C.

Give the traces of all servers, or a folder that has them. A trace may be a pipe, so servers
on other machines can be followed.

Examples:
  $ ironfleet monitor ironfleet-kv
  $ ironfleet monitor server1.trace server2.trace server3.trace
  $ ironfleet monitor ./poll.ts poll1.trace poll2.trace poll3.trace
  $ ironfleet monitor <(ssh kv1 tail -c +1 -F kv1.trace) <(ssh kv2 tail -c +1 -F kv2.trace) …

It starts at the first step of each trace, and skips none. If the servers are faster, it reports
how far behind it is. A million writes to a replicated service need about 2 GB of traces and 0.1
GB of memory, or 1 GB while a server is down for a long time. If members join, supply their
traces too; a folder is scanned for new ones.

The exit code is 0 if every step is allowed, 1 for a violation or NOT GREEN, as for check-trace,
and 2 for wrong usage, or if a trace could not be read to its end.`;

export function register(program: Command): void {
  withStrictOption(program.command('monitor'))
    .description('check servers at every boundary while they run')
    .argument(
      '<trace...>',
      'one trace per server, or a folder; for your own system, put its module first',
    )
    .option('--report <folder>', 'write an HTML report if there is a violation')
    .option('--json', 'print progress and result as lines of JSON')
    .addHelpText('after', HELP)
    .action(async (args: readonly string[], options: MonitorOptions) => {
      process.exitCode = await inThread(
        async (stop) => {
          const { monitor } = await import('./monitorCommand.ts');
          return monitor(args, options, stop);
        },
        { reports: true },
      );
    });
}

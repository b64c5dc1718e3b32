/**
 * # The command line
 *
 * One command with subcommands. Each subcommand is a separate module, loaded on demand, so that a server process never
 * loads the checkers.
 *
 * Exit codes: 0 success; 1 a violation was found; 2 bad usage or environment; 3 an internal error, which has its own
 * code so that it is never mistaken for a violation.
 */

import { type Command, CommanderError } from 'commander';
import { usageErrorText } from '../../impl/server/errorLines.ts';
import { environmentMessage } from '../../impl/support/environmentError.ts';
import { UsageError } from '../../impl/support/usageError.ts';
import { emptyProgram, errorLogStyle, printError } from './emptyProgram.ts';
import { delegatesToWorker } from './thread.ts';

type LoadCommand = () => Promise<{ register(program: Command): void }>;

const loadStores: LoadCommand = () => import('./operate/store.ts');
const loadRslServers: LoadCommand = () => import('./run/rslServer.ts');

/** The commands that must start quickly. They do not load the definitions of the other commands. */
export const QUICK_COMMANDS = new Map<string, LoadCommand>([
  ['campaign', () => import('./check/campaign.ts')],
  ['explore', () => import('./check/explore.ts')],
  ['prove', () => import('./check/prove.ts')],
  ['replay', () => import('./results/replay.ts')],
  ['page', () => import('./results/page.ts')],
  ['check-trace', () => import('./results/checkTrace.ts')],
  ['kv', loadStores],
  ['sht', loadStores],
  ['counter', loadStores],
  ['status', () => import('./operate/status.ts')],
  ['users', () => import('./operate/users.ts')],
  ['backup', () => import('./operate/backup.ts')],
  ['rsl-admin', () => import('./operate/rslAdmin.ts')],
  ['sht-admin', () => import('./operate/shtAdmin.ts')],
  ['rsl-kv-server', loadRslServers],
  ['rsl-counter-server', loadRslServers],
  ['sht-server', () => import('./run/shtServer.ts')],
  ['check-history', () => import('./results/checkHistory.ts')],
  ['lock-server', () => import('./run/lockServer.ts')],
]);

/** Returns a command line that has at least the command with this name. */
export async function programFor(name: string): Promise<Command> {
  const load = QUICK_COMMANDS.get(name);
  if (load === undefined) return (await import('./allCommands.ts')).newProgram();
  const program = emptyProgram();
  (await load()).register(program);
  return program;
}

/** The commands that print a verdict. */
const CHECKING_COMMANDS = [
  'campaign',
  'worker',
  'explore',
  'induction',
  'prove',
  'crash',
  'replay',
  'check-trace',
  'check-history',
  'data',
  'local',
  'monitor',
];

/** Runs once, in the executable's main thread, before the command loads any checker. */
async function prepareCheck(args: readonly string[]): Promise<void> {
  const name = args.find((arg) => !arg.startsWith('-')) ?? '';
  if (!delegatesToWorker() || !CHECKING_COMMANDS.includes(name)) return;
  (await import('./compileCache.ts')).useCompileCache();
  if (args.includes('--help') || args.includes('-h')) return;
  requireNode(name);
  (await import('./staleBuild.ts')).requireCurrentBuild();
}

/** The checkers use hooks and an inspector that other runtimes lack. */
function requireNode(command: string): void {
  const runtime = ['Deno', 'Bun'].find((name) => name in globalThis);
  if (runtime === undefined) return;
  throw new UsageError(
    `This command needs Node, and does not run on ${runtime}; run it with: npx ironfleet ${command}`,
  );
}

/**
 * Runs the command that the arguments of this process name, and sets its exit code.
 *
 * | Code | Meaning |
 * | --- | --- |
 * | 0 | The command succeeded, or the server was stopped cleanly. |
 * | 1 | A check found a violation or checked too little, a request failed, or a server had to stop. |
 * | 2 | The usage or the environment is wrong: an unknown option, a missing file, a port in use. |
 * | 3 | An unexpected exception, printed as `INTERNAL ERROR` with a stack trace. Report it as a bug. |
 * | 4 | `kv` and `sht`: the key has no value. |
 * | 5 | `kv`: the condition of a write does not hold, or `kv lock` gave up waiting. |
 * | 6 | `kv watch`: the changes to watch have been discarded. |
 * | 7 | `kv lock`, or a write with `--fenced`: the lock was lost. |
 * | 128 + n | Signal n ended the command before it had a result: 130 is Ctrl-C, and 143 is SIGTERM. |
 */
export async function runCommand(): Promise<void> {
  const args = process.argv.slice(2);
  try {
    const program = await programFor(args[0] ?? '');
    await prepareCheck(args);
    if (args.length > 0) await program.parseAsync();
    else process.stdout.write((await import('./allCommands.ts')).welcome(program));
  } catch (error) {
    const message = environmentMessage(error);
    if (error instanceof CommanderError) {
      process.exitCode = error.exitCode === 0 ? 0 : 2;
    } else if (message !== undefined) {
      process.stderr.write(usageErrorText(errorLogStyle(), message));
      process.exitCode = 2;
    } else {
      const stack = error instanceof Error ? error.stack : undefined;
      printError(`INTERNAL ERROR - ${stack ?? String(error)}\n`);
      process.exitCode = 3;
    }
  }
}

/**
 * # A program and its descendants, which `ironfleet kv lock` runs
 *
 * The program leads a process group, so one signal reaches all its descendants, even orphans. Node creates a group only
 * together with a session. So the program has no controlling terminal, and gets the terminal's signals from this process.
 *
 * Windows has no groups. There the console signals the program, and `taskkill` finds its descendants.
 */
import { type ChildProcess, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { readdirSync, readFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { exitCodeOf } from '../../../impl/server/stopSignals.ts';

const HAS_GROUPS = process.platform !== 'win32';

/** How often to look for descendants that have outlived the program. */
const POLL_INTERVAL_MS = 100;

/** Reads the group's id, and kills the group when the pipe closes, as it does if this process is killed. */
const GUARD = `
const group = Number(fs.readFileSync(0, 'utf8'));
if (group > 1) process.kill(-group, 'SIGKILL');`;

export class ProcessGroup {
  readonly #leader: ChildProcess;
  #isRunning = true;
  /** Resolves to the program's exit code when all processes have exited. Rejects if the program cannot be started. */
  readonly exited: Promise<number>;

  constructor(program: string, args: readonly string[], env: NodeJS.ProcessEnv) {
    const guard = HAS_GROUPS ? startGuard() : undefined;
    this.#leader = spawn(program, args, { env, stdio: 'inherit', detached: HAS_GROUPS });
    guard?.stdin.write(`${this.#leader.pid}`);
    this.exited = this.#wait().finally(() => {
      this.#isRunning = false;
      guard?.kill('SIGKILL');
    });
  }

  /** Passes on a signal that this process has received. */
  forward(signal: NodeJS.Signals): void {
    if (HAS_GROUPS) this.#signal(signal);
  }

  /** Sends SIGTERM, and SIGKILL to the processes that remain after `graceMs`. */
  stop(graceMs: number): void {
    if (!HAS_GROUPS) {
      if (this.#isRunning) spawnSync('taskkill', ['/pid', `${this.#leader.pid}`, '/t', '/f']);
      return;
    }
    this.#signal('SIGTERM');
    setTimeout(() => this.#signal('SIGKILL'), graceMs).unref();
  }

  async #wait(): Promise<number> {
    const [code, signal] = await once(this.#leader, 'exit');
    while (HAS_GROUPS && this.#signal(0) && !hasOnlyZombies(this.#leader.pid))
      await sleep(POLL_INTERVAL_MS);
    return code ?? exitCodeOf(signal);
  }

  /** Returns false if the group is empty. */
  #signal(signal: NodeJS.Signals | 0): boolean {
    const { pid } = this.#leader;
    try {
      return this.#isRunning && pid !== undefined && process.kill(-pid, signal);
    } catch (error) {
      // Its processes may belong to another user.
      return (error as NodeJS.ErrnoException).code === 'EPERM';
    }
  }
}

function startGuard() {
  const guard = spawn(process.execPath, ['--eval', GUARD], {
    env: { ...process.env, NODE_OPTIONS: '' },
    stdio: ['pipe', 'ignore', 'ignore'],
    detached: true,
  });
  guard.stdin.on('error', () => {});
  return guard;
}

/** In a container whose first process reaps no orphans, these stay in their group for ever. */
function hasOnlyZombies(group: number | undefined): boolean {
  if (process.platform !== 'linux') return false;
  const states = readdirSync('/proc')
    .filter((name) => /^\d+$/.test(name))
    .map(statusOf)
    .filter((status) => status?.group === group);
  return states.length > 0 && states.every((status) => status?.state === 'Z');
}

/** Returns `undefined` if the process has exited. See proc_pid_stat(5). */
function statusOf(pid: string) {
  try {
    const text = readFileSync(`/proc/${pid}/stat`, 'latin1');
    const [state, , group] = text.slice(text.lastIndexOf(')') + 2).split(' ');
    return { state, group: Number(group) };
  } catch {
    return undefined;
  }
}

/**
 * # Programs as processes
 *
 * Runs the command line, servers and other programs as a user would, each a process of its own. They
 * run what `tsc -b` has built.
 */
import { type ChildProcess, execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { createServer } from 'node:net';
import { fileURLToPath } from 'node:url';
import { until } from './transports.ts';

/** The command line, as built, whether this runs as it is written or as it was built. */
export const CLI = fileURLToPath(
  new URL(
    import.meta.url.endsWith('.ts') ? '../../dist/harness/cli.js' : '../cli.js',
    import.meta.url,
  ),
);

/** How a process ended, and what it printed. */
export interface Ended {
  /** Its exit code, or the signal that killed it. */
  readonly code: number | string;
  readonly stdout: string;
  readonly stderr: string;
}

/** Runs `ironfleet` to its end. */
export const ironfleet = (...args: readonly string[]): Promise<Ended> =>
  new Promise((resolve) => {
    const child = execFile(process.execPath, [CLI, ...args], (_error, stdout, stderr) => {
      resolve({ code: child.exitCode ?? child.signalCode ?? 'nothing', stdout, stderr });
    });
  });

/** All processes that have been started and have not ended. */
const running = new Set<ChildProcess>();

/** Kills what a test has left running. */
export function killServers(): void {
  for (const child of running) child.kill('SIGKILL');
}

export class ServerProcess {
  stdout = '';
  stderr = '';
  readonly #child: ChildProcess;
  readonly #ended: Promise<Ended>;

  /** `prefix` is a command that runs another in its place, if there is one. */
  constructor(
    args: readonly string[],
    env: NodeJS.ProcessEnv = {},
    prefix: readonly string[] = [],
  ) {
    const [command, ...rest] = [...prefix, process.execPath, ...args] as [string, ...string[]];
    const child = spawn(command, rest, {
      env: { ...process.env, ...env },
      stdio: ['ignore', 'pipe', 'pipe'],
    });
    this.#child = child;
    running.add(child);
    child.stdout.setEncoding('utf8').on('data', (text: string) => {
      this.stdout += text;
    });
    child.stderr.setEncoding('utf8').on('data', (text: string) => {
      this.stderr += text;
    });
    child.once('exit', () => {
      if (child.stdout.isPaused()) child.stdout.destroy();
    });
    this.#ended = once(child, 'close').then(([code, signal]) => {
      running.delete(child);
      return { code: code ?? signal, stdout: this.stdout, stderr: this.stderr };
    });
  }

  get pid(): number {
    return this.#child.pid ?? 0;
  }

  /** Stops it in the midst of whatever it does, until it is resumed. */
  pause(): void {
    this.#child.kill('SIGSTOP');
  }

  resume(): void {
    this.#child.kill('SIGCONT');
  }

  /** From now on nobody reads what the server prints. */
  stopReading(): void {
    this.#child.stdout?.pause();
  }

  /** Waits until the server has printed this, or has ended. */
  async printed(text: string | RegExp): Promise<void> {
    const has = () =>
      typeof text === 'string' ? this.stdout.includes(text) : text.test(this.stdout);
    await until(() => has() || !running.has(this.#child));
    if (!has()) throw new Error(`the server ended without printing ${text}: ${this.stderr}`);
  }

  /** Sends it a signal and waits for its end. */
  stop(signal: 'SIGINT' | 'SIGTERM' | 'SIGKILL' = 'SIGTERM'): Promise<Ended> {
    this.#child.kill(signal);
    return this.#ended;
  }

  get hasEnded(): boolean {
    return !running.has(this.#child);
  }

  /** Waits for its end. */
  get ended(): Promise<Ended> {
    return this.#ended;
  }
}

/** Below the ports that systems give to outgoing connections. */
const PORTS = { first: 10_000, end: 32_000 };
/** Workers that run tests beside each other take every 16th port, each worker its own. */
const LANES = 16;
const lane = Number(process.env['VITEST_POOL_ID'] ?? 0) % LANES;
/** Other test runs on this machine most likely begin elsewhere. */
let nextPort = PORTS.first + (process.pid % 1_000) * LANES + lane;

/** Free ports of loopback, which are not given out again soon. */
export async function vacantPorts(count: number): Promise<readonly number[]> {
  const ports: number[] = [];
  while (ports.length < count) {
    const port = nextPort;
    nextPort = port + LANES < PORTS.end ? port + LANES : PORTS.first + lane;
    if (await isVacant(port)) ports.push(port);
  }
  return ports;
}

const isVacant = (port: number): Promise<boolean> =>
  new Promise((resolve, reject) => {
    const server = createServer().once('error', (error: NodeJS.ErrnoException) => {
      if (error.code === 'EADDRINUSE') resolve(false);
      else reject(error);
    });
    server.listen(port, '127.0.0.1', () => server.close(() => resolve(true)));
  });

/** The sum of what is counted under a name in the summaries of servers that have ended. */
export function summedIn(ended: readonly Ended[], name: string): number {
  const counted = new RegExp(`^Summary: .*\\b${name} (\\d+)`, 'm');
  return ended.reduce((sum, { stdout }) => sum + Number(counted.exec(stdout)?.[1] ?? 0), 0);
}

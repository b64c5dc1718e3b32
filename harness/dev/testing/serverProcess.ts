/**
 * # Running programs as child processes
 *
 * Runs the CLI, servers and other programs as a user would, each in its own process, from the output of `tsc -b`.
 */
import { type ChildProcess, execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { createServer } from 'node:net';
import { fileURLToPath } from 'node:url';
import { until } from './servers/transports.ts';

/** The path of the compiled CLI, whether this module runs from source or from `dist`. */
export const CLI = fileURLToPath(
  new URL(
    import.meta.url.endsWith('.ts') ? '../../../dist/harness/cli.js' : '../../cli.js',
    import.meta.url,
  ),
);

export interface ProcessResult {
  /** Its exit code, or the signal that killed it. */
  readonly code: number | string;
  readonly stdout: string;
  readonly stderr: string;
}

/** Runs `ironfleet` to completion. */
export const ironfleet = (...args: readonly string[]): Promise<ProcessResult> =>
  new Promise((resolve) => {
    const options = { maxBuffer: Number.POSITIVE_INFINITY };
    const child = execFile(process.execPath, [CLI, ...args], options, (_error, stdout, stderr) => {
      resolve({ code: child.exitCode ?? child.signalCode ?? 'nothing', stdout, stderr });
    });
  });

/** All child processes that are still running. */
const running = new Set<ChildProcess>();

/** Kills the processes that a test has left running. */
export function killServers(): void {
  for (const child of running) child.kill('SIGKILL');
}

export class ServerProcess {
  stdout = '';
  stderr = '';
  readonly #child: ChildProcess;
  readonly #exited: Promise<ProcessResult>;

  /** `prefix` is an optional wrapper command that execs the program, such as `taskset`. */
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
    this.#exited = once(child, 'close').then(([code, signal]) => {
      running.delete(child);
      return { code: code ?? signal, stdout: this.stdout, stderr: this.stderr };
    });
  }

  get pid(): number {
    return this.#child.pid ?? 0;
  }

  /** Suspends the process until `resume` is called. */
  pause(): void {
    this.#child.kill('SIGSTOP');
  }

  resume(): void {
    this.#child.kill('SIGCONT');
  }

  /** Stops reading the server's stdout. */
  stopReading(): void {
    this.#child.stdout?.pause();
  }

  /** Waits until `text` appears on stdout. Throws if the server exits first. */
  async printed(text: string | RegExp): Promise<void> {
    const hasPrinted = () =>
      typeof text === 'string' ? this.stdout.includes(text) : text.test(this.stdout);
    await until(() => hasPrinted() || !running.has(this.#child));
    if (!hasPrinted())
      throw new Error(`the server exited without printing ${text}: ${this.stderr}`);
  }

  /** Sends a signal and waits for the process to exit. */
  stop(signal: 'SIGINT' | 'SIGTERM' | 'SIGKILL' = 'SIGTERM'): Promise<ProcessResult> {
    this.#child.kill(signal);
    return this.#exited;
  }

  get hasExited(): boolean {
    return !running.has(this.#child);
  }

  /** Resolves when the process has exited. */
  get ended(): Promise<ProcessResult> {
    return this.#exited;
  }
}

/** Below the ephemeral port range, and above the ports that `fetch` blocks. */
const PORTS = { first: 10_096, end: 32_000 };
/** Parallel test workers use every 16th port, each at its own offset. */
const LANES = 16;
const lane = Number(process.env['VITEST_POOL_ID'] ?? 0) % LANES;
/** Depends on the pid, so that other test runs on this machine probably start elsewhere. */
let nextPort = PORTS.first + (process.pid % 1_000) * LANES + lane;

/** Returns free loopback ports, which will not be returned again soon. */
export async function freePorts(count: number): Promise<readonly number[]> {
  const ports: number[] = [];
  while (ports.length < count) {
    const port = nextPort;
    nextPort = port + LANES < PORTS.end ? port + LANES : PORTS.first + lane;
    if (await isPortFree(port)) ports.push(port);
  }
  return ports;
}

const isPortFree = (port: number): Promise<boolean> =>
  new Promise((resolve, reject) => {
    const server = createServer().once('error', (error: NodeJS.ErrnoException) => {
      if (error.code === 'EADDRINUSE') resolve(false);
      else reject(error);
    });
    server.listen(port, '127.0.0.1', () => server.close(() => resolve(true)));
  });

/** Sums a counter over the `Summary:` lines of servers that have exited. */
export function sumOfCounter(results: readonly ProcessResult[], name: string): number {
  const pattern = new RegExp(`^Summary: .*\\b${name} (\\d+)`, 'm');
  return results.reduce((sum, { stdout }) => sum + Number(pattern.exec(stdout)?.[1] ?? 0), 0);
}

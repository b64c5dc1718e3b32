/**
 * # A child process that exits when this process does
 *
 * A server, or a client of the service. It can be restarted. Its output is appended to a log file, and read back from
 * there.
 */
import { type ChildProcess, spawn } from 'node:child_process';
import { closeSync, fstatSync, readSync } from 'node:fs';
import { openPrivateFile } from '../../../impl/storage/privateFile.ts';
import { retryWhileHeld } from '../../../impl/support/heldFile.ts';
import { GUARD_FD, SHUTDOWN_TIMEOUT_MS } from './guardConstants.ts';

const GUARD = new URL('./guard.js', import.meta.url).href;

/** The number of output lines to keep, and the size of each read from the log. */
const MAX_LAST_LINES = 10;
const CHUNK_BYTES = 64 * 1024;
const NEWLINE = 0x0a;

export interface ProcessExit {
  readonly code: number | null;
  readonly signal: NodeJS.Signals | null;
  /** True if `stop` or `kill` requested the exit. */
  readonly isWanted: boolean;
}

export class GuardedProcess {
  readonly name: string;
  readonly #logFile: string;
  /** The last lines of its output. */
  readonly lastLines: string[] = [];
  /** Called for each line of output, when it is read from the log. */
  onLine: (line: string) => void = () => {};
  onExit: (exit: ProcessExit) => void = () => {};
  readonly #args: readonly string[];
  #child: ChildProcess | undefined;
  #exited: Promise<void> = Promise.resolve();
  #isExitRequested = false;
  #logFd: number | undefined;
  /** How much of its output has been read, in bytes. */
  #position = 0;

  /** `log` is the path of the output file, and `args` are the arguments for Node. */
  constructor(name: string, log: string, args: readonly string[]) {
    this.name = name;
    this.#logFile = log;
    this.#args = args;
  }

  get isRunning(): boolean {
    return this.#child !== undefined;
  }

  get pid(): number | undefined {
    return this.#child?.pid;
  }

  /** Resolves when the process exits. */
  get exited(): Promise<void> {
    return this.#exited;
  }

  start(): void {
    if (this.#child !== undefined) return;
    this.#isExitRequested = false;
    this.lastLines.length = 0;
    const log = retryWhileHeld(() => openPrivateFile(this.#logFile, 'a+'));
    this.#logFd = log;
    this.#position = fstatSync(log).size;
    const child = spawn(process.execPath, ['--import', GUARD, ...this.#args], {
      // Ctrl-C must reach only this process, which then stops the servers itself.
      detached: true,
      windowsHide: true,
      stdio: ['ignore', log, log, 'pipe'],
    });
    this.#child = child;
    // The child closes its end of the pipe when it exits.
    child.stdio[GUARD_FD]?.on('error', () => {});
    this.#exited = new Promise((resolve) => {
      const handleExit = (code: number | null, signal: NodeJS.Signals | null): void => {
        if (this.#child !== child) return;
        this.#child = undefined;
        this.readOutput();
        this.#logFd = undefined;
        closeSync(log);
        resolve();
        this.onExit({ code, signal, isWanted: this.#isExitRequested });
      };
      child.once('exit', handleExit);
      child.once('error', (error) => {
        this.lastLines.push(error.message);
        if (child.pid === undefined) handleExit(null, null);
      });
    });
  }

  /** Sends SIGTERM, then SIGKILL after a timeout, and waits for the exit. */
  async stop(): Promise<void> {
    this.#signal('SIGTERM');
    const timer = setTimeout(() => this.#signal('SIGKILL'), SHUTDOWN_TIMEOUT_MS);
    await this.#exited;
    clearTimeout(timer);
  }

  /** Sends SIGKILL to simulate a crash, and waits for the exit. */
  async kill(): Promise<void> {
    this.#signal('SIGKILL');
    await this.#exited;
  }

  /** Passes new lines of the log to `onLine`. */
  readOutput(): void {
    if (this.#logFd === undefined) return;
    const chunk = Buffer.allocUnsafe(CHUNK_BYTES);
    for (;;) {
      const length = readSync(this.#logFd, chunk, 0, CHUNK_BYTES, this.#position);
      if (length === 0) return;
      const end = chunk.lastIndexOf(NEWLINE, length - 1) + 1;
      // An incomplete line waits for its end, unless it fills the chunk or the process has exited.
      if (end === 0 && length < CHUNK_BYTES && this.isRunning) return;
      const consumed = end > 0 ? end : length;
      this.#position += consumed;
      for (const line of chunk.toString('utf8', 0, consumed).trimEnd().split('\n'))
        this.#handleLine(line);
    }
  }

  #handleLine(line: string): void {
    this.lastLines.push(line);
    if (this.lastLines.length > MAX_LAST_LINES) this.lastLines.shift();
    this.onLine(line);
  }

  #signal(signal: 'SIGTERM' | 'SIGKILL'): void {
    this.#isExitRequested = true;
    // Windows has no SIGTERM, so the guard emulates it when its pipe closes.
    if (process.platform === 'win32' && signal === 'SIGTERM')
      this.#child?.stdio[GUARD_FD]?.destroy();
    else this.#child?.kill(signal);
  }
}

/**
 * # A pseudo-terminal to run a program in
 *
 * Uses `script` from util-linux, which is widely installed.
 */
import { type ChildProcess, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { until } from './transports.ts';

export const hasTerminals = spawnSync('script', ['--version']).error === undefined;

/** Control characters that the terminal driver handles. */
export const CTRL_C = '\u0003';
export const CTRL_S = '\u0013';
export const CTRL_Q = '\u0011';

export class Terminal {
  /** Everything displayed so far. */
  output = '';
  readonly #child: ChildProcess;
  readonly #closed: Promise<unknown>;

  constructor(command: readonly string[]) {
    const line = `exec ${command.map((word) => `'${word}'`).join(' ')}`;
    this.#child = spawn('script', ['-qefc', line, '/dev/null'], {
      stdio: ['pipe', 'pipe', 'inherit'],
    });
    this.#child.stdout?.setEncoding('utf8').on('data', (text: string) => {
      this.output += text;
    });
    this.#closed = once(this.#child, 'close');
  }

  /** The pid of the program in the terminal. */
  get pid(): number {
    const { pid = 0 } = this.#child;
    return Number(readFileSync(`/proc/${pid}/task/${pid}/children`, 'utf8').split(' ')[0]);
  }

  type(keys: string): void {
    this.#child.stdin?.write(keys);
  }

  /** Waits until `text` is displayed. Throws if the program exits first. */
  async waitForOutput(text: string): Promise<void> {
    await until(() => this.output.includes(text) || this.#child.exitCode !== null);
    if (!this.output.includes(text)) throw new Error(`"${text}" is not in ${this.output}`);
  }

  /** Returns the program's exit code, or 128 plus the number of the signal that killed it. */
  async waitForExit(): Promise<number | null> {
    await this.#closed;
    return this.#child.exitCode;
  }

  /** Closes the terminal, like closing its window. */
  close(): void {
    this.#child.kill('SIGKILL');
  }
}

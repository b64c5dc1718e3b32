/** # Runs the examples of one page, as its reader would */
import { type ChildProcessWithoutNullStreams, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { ROOT } from '../testing/pages.ts';
import type { Command, FileStep, Step } from './examples.ts';
import { applyHunk, isExcerpt } from './excerpt.ts';

/** How long output may take to appear. It only ends examples that are wrong. */
const OUTPUT_TIMEOUT_MS = 120_000;
/** How long a command may run. It only ends commands that hang. */
const COMMAND_TIMEOUT_MS = 300_000;
const POLL_MS = 100;

export interface Workspace {
  readonly project: string;
  readonly clone: string;
  readonly env: NodeJS.ProcessEnv;
}

export class Shell {
  readonly #workspace: Workspace;
  readonly #exports: string[] = [];
  readonly #jobs: Job[] = [];

  constructor(workspace: Workspace) {
    this.#workspace = workspace;
  }

  /** Throws at the first step whose result differs from the page. */
  async run(steps: readonly Step[]): Promise<void> {
    for (const step of steps) {
      if ('path' in step) this.#applyFileStep(step);
      else if (step.kind === 'background') await this.#start(step).waitForOutput(step);
      else if (step.kind === 'input') await this.#type(step);
      else await this.#runToEnd(step);
    }
  }

  /** Kills the commands that still run. */
  async close(): Promise<void> {
    await Promise.all(this.#jobs.map((job) => job.stop('SIGKILL')));
  }

  #applyFileStep({ kind, path, lines, inClone }: FileStep): void {
    if (kind === 'excerpt') {
      if (isExcerpt(lines, readFileSync(join(ROOT, path), 'utf8'))) return;
      throw new Error(`${path} does not contain:\n${lines.join('\n')}`);
    }
    const { project, clone } = this.#workspace;
    const file = join(inClone ? clone : project, path);
    mkdirSync(dirname(file), { recursive: true });
    if (kind === 'save') writeFileSync(file, `${lines.join('\n')}\n`);
    else writeFileSync(file, applyHunk(lines, readFileSync(file, 'utf8')));
  }

  #start({ text, inClone }: Command): Job {
    const { project, clone, env } = this.#workspace;
    const job = new Job([...this.#exports, text].join('\n'), inClone ? clone : project, env);
    this.#jobs.push(job);
    if (text.startsWith('export ')) this.#exports.push(text);
    return job;
  }

  async #runToEnd(command: Command): Promise<void> {
    const deadline = performance.now() + OUTPUT_TIMEOUT_MS;
    for (;;) {
      const job = this.#start(command);
      if ((await job.finish()) === command.exitCode && job.hasPrinted(command)) return;
      if (command.kind !== 'retry' || performance.now() > deadline) throw job.mismatch(command);
      await pause(5 * POLL_MS);
    }
  }

  async #type(command: Command): Promise<void> {
    const job = this.#jobs.findLast(({ isRunning }) => isRunning);
    if (job === undefined) throw new Error(`No command is running that reads "${command.text}"`);
    if (command.text === '^C') await job.stop('SIGINT');
    else job.type(command.text);
    await job.waitForOutput(command);
  }
}

/** A command line in a process group of its own, like a job of an interactive shell. */
class Job {
  isRunning = true;
  #output = '';
  readonly #child: ChildProcessWithoutNullStreams;
  readonly #closed: Promise<void>;

  constructor(script: string, cwd: string, env: NodeJS.ProcessEnv) {
    this.#child = spawn('bash', ['--norc', '-c', `exec 2>&1\n${script}`], {
      cwd,
      env,
      detached: true,
    });
    this.#child.stdout.setEncoding('utf8').on('data', (text: string) => {
      this.#output += text;
    });
    // A command that exits early is reported by its output.
    this.#child.stdin.on('error', () => {});
    this.#closed = once(this.#child, 'close').then(() => {
      this.isRunning = false;
    });
  }

  /** Closes the input, and returns the exit code: `null` if the command hung and was killed. */
  async finish(): Promise<number | null> {
    this.#child.stdin.end();
    let hasTimedOut = false;
    const timer = setTimeout(() => {
      hasTimedOut = true;
      this.#output += `\n(killed after ${COMMAND_TIMEOUT_MS / 1_000} s)`;
      void this.stop('SIGKILL');
      // A process outside the group may keep the output open.
      this.#child.stdout.destroy();
    }, COMMAND_TIMEOUT_MS);
    await this.#closed;
    clearTimeout(timer);
    return hasTimedOut ? null : this.#child.exitCode;
  }

  type(line: string): void {
    this.#output = '';
    this.#child.stdin.write(`${line}\n`);
  }

  async stop(signal: 'SIGINT' | 'SIGKILL'): Promise<void> {
    const { pid } = this.#child;
    try {
      if (this.isRunning && pid !== undefined) process.kill(-pid, signal);
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'ESRCH') throw error;
    }
    await this.#closed;
  }

  hasPrinted({ output, numbersVary }: Command): boolean {
    return isExcerpt(output, this.#output, numbersVary);
  }

  async waitForOutput(command: Command): Promise<void> {
    const deadline = performance.now() + OUTPUT_TIMEOUT_MS;
    while (!this.hasPrinted(command)) {
      if (!this.isRunning || performance.now() > deadline) throw this.mismatch(command);
      await pause(POLL_MS);
    }
  }

  mismatch({ text, output, exitCode }: Command): Error {
    return new Error(
      [
        `The page is wrong about: ${text}`,
        `--- The page shows, with exit code ${exitCode}:`,
        ...output,
        `--- The command printed, with exit code ${this.#child.exitCode ?? 'none'}:`,
        this.#output,
      ].join('\n'),
    );
  }
}

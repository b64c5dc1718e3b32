/**
 * # A running Z3 executable
 *
 * Starting Z3 takes longer than most queries do, so one process answers many. `reset` gives each a fresh context.
 */
import { type ChildProcessWithoutNullStreams, spawn } from 'node:child_process';

export interface SolverReply {
  readonly output: string;
  /** Completes a sentence about the solver, such as "crashed (SIGSEGV)". */
  readonly failure?: string;
}

const END_OF_REPLY = 'end of reply';
const MAX_OUTPUT_LENGTH = 2 ** 24;

/** A query that takes longer is the last of its process, because a wrapper around Z3 may be waiting for the end of its input. */
const CLOSE_INPUT_AFTER_MS = 250;

export class Z3Program {
  readonly #child: ChildProcessWithoutNullStreams;
  #stdout = '';
  #stderr = '';
  #onReply: ((reply: SolverReply) => void) | undefined;
  #timer: NodeJS.Timeout | undefined;

  constructor(path: string, memoryMb: number) {
    this.#child = spawn(path, ['-in', `-memory:${memoryMb}`])
      .on('error', ({ message }) => this.#crashed(message))
      .on('close', (code, signal) => this.#exited(code, signal));
    // If the pipe breaks, the exit code shows why.
    this.#child.stdin.on('error', () => {});
    this.#child.stdout.setEncoding('utf8').on('data', (text: string) => this.#receive(text));
    this.#child.stderr.setEncoding('utf8').on('data', (text: string) => {
      this.#stderr = (this.#stderr + text).slice(0, MAX_OUTPUT_LENGTH);
    });
  }

  get acceptsQueries(): boolean {
    return this.#child.stdin.writable;
  }

  /** The previous script must have its reply. */
  run(script: string, onReply: (reply: SolverReply) => void): void {
    const { stdin } = this.#child;
    this.#onReply = onReply;
    this.#timer = setTimeout(() => stdin.end(), CLOSE_INPUT_AFTER_MS);
    stdin.write(`${script}(reset)\n(echo "${END_OF_REPLY}")\n`);
  }

  kill(): void {
    this.#child.kill('SIGKILL');
  }

  #receive(text: string): void {
    this.#stdout += text;
    const output = this.#stdout.trimEnd();
    if (output.endsWith(END_OF_REPLY))
      this.#reply({ output: output.slice(0, -END_OF_REPLY.length) });
    else if (this.#stdout.length > MAX_OUTPUT_LENGTH) this.#crashed('too much output');
  }

  #exited(code: number | null, signal: string | null): void {
    // Z3 exits with 1 after any `(error`, even if that only says that `unsat` has no model.
    if (code === 0 || (code === 1 && this.#stdout.includes('(error')))
      this.#reply({ output: this.#stdout });
    else this.#crashed(signal ?? `exit code ${code}`);
  }

  #crashed(cause: string): void {
    this.#reply({ output: this.#stdout + this.#stderr, failure: `crashed (${cause})` });
  }

  #reply(reply: SolverReply): void {
    clearTimeout(this.#timer);
    this.#onReply?.(reply);
    this.#onReply = undefined;
    this.#stdout = '';
    this.#stderr = '';
  }
}

/** # A child process whose last lines of output are kept */
import { type ChildProcess, spawn } from 'node:child_process';
import { setTimeout as sleep } from 'node:timers/promises';
import { stripVTControlCharacters } from 'node:util';
import { UsageError } from '../../../../impl/support/usageError.ts';

const MAX_LINES = 20;
const MAX_LINE_LENGTH = 500;
/** For how long output is still read after the exit. A process in the background may keep the pipes open. */
const DRAIN_MS = 500;

export interface Account {
  readonly uid: number;
  readonly gid: number;
}

export interface Invocation {
  readonly file: string;
  readonly args: readonly string[];
  readonly cwd?: string;
  readonly env?: NodeJS.ProcessEnv;
  readonly owner?: Account | undefined;
  /** Written to standard input, which is then closed. */
  readonly input?: string | Uint8Array;
  readonly onLine?: (line: string) => void;
}

export const prepareError = (message: string, lines: readonly string[] = []): UsageError =>
  new UsageError([message, ...lines].join('\n  '));

export class Child {
  readonly lines: string[] = [];
  /** Resolves to `undefined` on success, otherwise to a reason such as `exited with code 1`. */
  readonly ended: Promise<string | undefined>;
  readonly #process: ChildProcess;

  constructor({ file, args, cwd, env, owner, input, onLine }: Invocation) {
    const child = spawn(file, args, { cwd, env, ...owner });
    this.#process = child;
    child.stdin.on('error', () => {}).end(input);
    for (const stream of [child.stdout, child.stderr]) {
      let partial = '';
      stream.setEncoding('utf8').on('data', (text: string) => {
        const lines = (partial + text).split('\n');
        partial = (lines.pop() ?? '').slice(0, MAX_LINE_LENGTH);
        for (const line of lines) this.#recordLine(line, onLine);
      });
      stream.on('end', () => this.#recordLine(partial, onLine));
    }
    const closed = new Promise((resolve) => child.on('close', resolve));
    this.ended = new Promise((resolve) => {
      child.on('error', (error) => resolve(`could not be started (${error.message})`));
      child.on('exit', async (code, signal) => {
        await Promise.race([closed, sleep(DRAIN_MS)]);
        if (signal !== null) resolve(`was killed by ${signal}`);
        else resolve(code === 0 ? undefined : `exited with code ${code}`);
      });
    });
  }

  kill(signal: NodeJS.Signals): void {
    this.#process.kill(signal);
  }

  #recordLine(raw: string, onLine: Invocation['onLine']): void {
    const line = stripVTControlCharacters(raw).replace(/[^\P{Cc}\t]/gu, '');
    if (line.trim() === '') return;
    onLine?.(line);
    this.lines.push(line.slice(0, MAX_LINE_LENGTH).trimEnd());
    if (this.lines.length > MAX_LINES) this.lines.shift();
  }
}

export const TIMEOUT_VARIABLE = 'IRONFLEET_PREPARE_SECONDS';
const DEFAULT_SECONDS = 120;
const MAX_SECONDS = 86_400;

export function stepTimeoutSeconds(): number {
  const setting = process.env[TIMEOUT_VARIABLE] || String(DEFAULT_SECONDS);
  if (Number(setting) > 0) return Math.min(Number(setting), MAX_SECONDS);
  throw prepareError(`${TIMEOUT_VARIABLE} is ${setting}. Set it to a positive number of seconds.`);
}

/** The timeout for the simulator's own commands. A short step timeout does not lower it. */
export const internalTimeoutSeconds = (): number => Math.max(DEFAULT_SECONDS, stepTimeoutSeconds());

export const timeout = (seconds: number): Promise<string> =>
  sleep(1_000 * seconds, `did not end within ${seconds} s`, { ref: false });

/**
 * Runs a command and returns its last lines of output. On failure, throws an error whose message starts with `subject`.
 */
export async function run(subject: string, invocation: Invocation): Promise<readonly string[]> {
  const child = new Child(invocation);
  const failure = await Promise.race([child.ended, timeout(internalTimeoutSeconds())]);
  if (failure !== undefined) throw prepareError(`${subject} ${failure}:`, child.lines);
  return child.lines;
}

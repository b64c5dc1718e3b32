/** # A child process whose last lines of output are kept */
import { type ChildProcess, spawn } from 'node:child_process';
import { setTimeout as sleep } from 'node:timers/promises';
import { stripVTControlCharacters } from 'node:util';
import { UsageError } from '../../../../impl/commandLine/usageError.ts';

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
  /** Standard input, which is closed after it. */
  readonly input?: string | Uint8Array;
  readonly onLine?: (line: string) => void;
}

/** An error with a sentence, and the lines that explain it. */
export const refusal = (sentence: string, lines: readonly string[] = []): UsageError =>
  new UsageError([sentence, ...lines].join('\n  '));

export class Child {
  readonly lines: string[] = [];
  /** Undefined after a success, else such as `exited with code 1`. */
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
        for (const line of lines) this.#keep(line, onLine);
      });
      stream.on('end', () => this.#keep(partial, onLine));
    }
    const closed = new Promise((resolve) => child.on('close', resolve));
    this.ended = new Promise((resolve) => {
      child.on('error', (error) => resolve(`could not be started (${error.message})`));
      child.on('exit', async (code, signal) => {
        await Promise.race([closed, sleep(DRAIN_MS)]);
        if (signal !== null) resolve(`was ended by ${signal}`);
        else resolve(code === 0 ? undefined : `exited with code ${code}`);
      });
    });
  }

  kill(signal: NodeJS.Signals): void {
    this.#process.kill(signal);
  }

  #keep(raw: string, onLine: Invocation['onLine']): void {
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

/** The limit for one step of `prepare`. */
export function stepSeconds(): number {
  const given = process.env[TIMEOUT_VARIABLE] || String(DEFAULT_SECONDS);
  if (Number(given) > 0) return Math.min(Number(given), MAX_SECONDS);
  throw refusal(`${TIMEOUT_VARIABLE} is ${given}. Set it to a positive number of seconds.`);
}

/** The limit for the simulator's own commands, which a short limit for steps does not lower. */
export const ownSeconds = (): number => Math.max(DEFAULT_SECONDS, stepSeconds());

export const timeout = (seconds: number): Promise<string> =>
  sleep(1_000 * seconds, `did not end within ${seconds} s`, { ref: false });

/** Returns the last lines of its output. Throws if it fails, in a sentence that begins with `subject`. */
export async function run(subject: string, invocation: Invocation): Promise<readonly string[]> {
  const child = new Child(invocation);
  const failure = await Promise.race([child.ended, timeout(ownSeconds())]);
  if (failure !== undefined) throw refusal(`${subject} ${failure}:`, child.lines);
  return child.lines;
}

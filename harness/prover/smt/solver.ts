/**
 * # A pool of Z3 processes
 *
 * Every query gets a fresh context and a limit in Z3's own steps (`rlimit`). So its answer depends neither on earlier
 * queries nor on the machine's load.
 */
import { type ChildProcess, fork } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { findZ3 } from './findZ3.ts';
import type { SolverSetup } from './solverProcess.ts';
import type { SolverReply } from './z3Program.ts';

export interface Query {
  /** Names the query in files and messages. */
  readonly label: string;
  /** SMT-LIB declarations, definitions and assertions, without options or `check-sat`. */
  readonly script: string;
  /** The constants whose values are wanted after `sat`. */
  readonly symbols: readonly string[];
  /** Z3's `rlimit`. */
  readonly effort: number;
  /** Z3's random seed. Default: 0. */
  readonly seed?: number;
  /** A proof consists of the `proof` queries that were unsatisfiable. */
  readonly purpose: 'proof' | 'counterexample' | 'validation';
}

export type Answer =
  | { readonly status: 'unsat' }
  | { readonly status: 'sat'; readonly values: readonly (number | boolean)[] }
  | { readonly status: 'unknown' };

/** The solver crashed, ran out of memory, reported an error, or printed something other than an answer. */
export class SolverError extends Error {
  override readonly name = 'SolverError';
}

export interface Solver {
  readonly name: string;
  readonly jobs: number;
  /** Queues the query until a process is free. */
  check(query: Query): Promise<Answer>;
  /** Ends all processes, and rejects the pending queries. */
  close(): void;
}

export interface SolverOptions {
  /** A Z3 executable, to use instead of the package `z3-solver`. */
  readonly program?: string | undefined;
  readonly jobs?: number | undefined;
  /** The memory limit of each process. */
  readonly memoryMb?: number;
}

/** The package's heap is fixed at 2,048 MB. */
const MEMORY_MB = 1_500;

/** `rlimit` has 32 bits. */
const MAX_EFFORT = 2 ** 32 - 1;

/** A child process needs the built JavaScript, even when this module runs from source. */
const ENTRY = new URL(
  './solverProcess.js',
  import.meta.url.replace(/harness\/prover\/smt\/\w+\.ts$/, 'dist/$&'),
);

/** Throws a UsageError if Z3 is not installed. Processes start when queries need them. */
export async function openSolver(options: SolverOptions = {}): Promise<Solver> {
  const { program, jobs = 1, memoryMb = MEMORY_MB } = options;
  const { name, path } = await findZ3(program);
  return new SolverPool(name, jobs, { path, isPackage: program === undefined, memoryMb });
}

interface Task {
  readonly query: Query;
  settle(reply: SolverReply): void;
}

const CLOSED: SolverReply = { output: '', failure: 'was closed' };

class SolverPool implements Solver {
  readonly name: string;
  readonly jobs: number;
  readonly #setup: SolverSetup;
  readonly #queue: Task[] = [];
  /** Each process, with its task if it is busy. */
  readonly #children = new Map<ChildProcess, Task | undefined>();
  #isClosed = false;

  constructor(name: string, jobs: number, setup: SolverSetup) {
    this.name = name;
    this.jobs = jobs;
    this.#setup = setup;
  }

  async check(query: Query): Promise<Answer> {
    const reply = await new Promise<SolverReply>((settle) => {
      if (this.#isClosed) return settle(CLOSED);
      this.#queue.push({ query, settle });
      this.#dispatch();
    });
    if (OUT_OF_MEMORY.test(reply.output))
      throw new SolverError(`${this.name} ran out of memory (${this.#setup.memoryMb} MB)`);
    const answer = reply.failure === undefined ? parseAnswer(reply.output, query) : undefined;
    if (answer !== undefined) return answer;
    const excerpt = reply.output.trim().replace(/\s+/g, ' ').slice(0, 300);
    throw new SolverError(
      `${this.name} ${reply.failure ?? 'gave no valid answer'}${excerpt && `: ${excerpt}`}`,
    );
  }

  close(): void {
    this.#isClosed = true;
    for (const task of this.#queue.splice(0)) task.settle(CLOSED);
    for (const child of this.#children.keys()) this.#finish(child, CLOSED);
  }

  #dispatch(): void {
    const [task] = this.#queue;
    const idle = [...this.#children].find(([, current]) => current === undefined)?.[0];
    if (task === undefined || (idle === undefined && this.#children.size >= this.jobs)) return;
    this.#queue.shift();
    const child = idle ?? this.#start();
    this.#children.set(child, task);
    child.ref();
    child.channel?.ref();
    child.send(commandsFor(task.query));
  }

  #start(): ChildProcess {
    const child = fork(fileURLToPath(ENTRY), [JSON.stringify(this.#setup)], {
      execArgv: [],
      stdio: ['ignore', 'ignore', 'ignore', 'ipc'],
      // Ctrl-C must not look like a crash. The child exits when its channel closes.
      detached: process.platform !== 'win32',
    });
    const crashed = (cause: unknown): void =>
      this.#finish(child, { output: '', failure: `crashed (${cause})` });
    return child
      .on('message', (reply: SolverReply) => this.#finish(child, reply))
      .on('error', ({ message }) => crashed(message))
      .on('exit', (code, signal) => crashed(signal ?? `exit code ${code}`));
  }

  /** Settles the child's task. A child that has failed is not used again. */
  #finish(child: ChildProcess, reply: SolverReply): void {
    if (!this.#children.has(child)) return;
    this.#children.get(child)?.settle(reply);
    if (reply.failure === undefined && !OUT_OF_MEMORY.test(reply.output)) {
      this.#children.set(child, undefined);
      child.unref();
      child.channel?.unref();
    } else {
      this.#children.delete(child);
      child.ref();
      if (child.connected) child.disconnect();
    }
    this.#dispatch();
  }
}

/**
 * `push` selects Z3's incremental core. That skips the default tactics, some of which have timeouts by the clock. Older
 * versions ignore a seed after it. Options outlive a context, so the one that a script may set is reset.
 */
const commandsFor = ({
  script,
  symbols,
  effort,
  seed = 0,
}: Query): string => `(set-option :smt.random_seed ${seed})
(set-option :smt.mbqi true)
(push 1)
${script}
(set-option :rlimit ${Math.min(MAX_EFFORT, Math.max(1, Math.ceil(effort)))})
(check-sat)
(get-info :reason-unknown)
(set-option :rlimit 0)
${symbols.length === 0 ? '' : `(get-value (${symbols.join(' ')}))`}
`;

/** 101 is the exit code with which Z3 reports it. */
const OUT_OF_MEMORY = /exit\(101\)|out of memory|memory exceeded|"memout"|bad_alloc|\(OOM\)/;
const RESPONSE = /^(sat|unsat|unknown)\s+\(:reason-unknown "[^"]*"\)\s*(.*)$/s;
const NO_MODEL = /^\(error "[^"]*model is not available"\)$/;
const BINDING = /\((?:\|[^|]*\||[^\s()|]+)\s+(true|false|\d+|\(-\s+\d+\))\)/g;

/** Accepts only the exact response to {@link commandsFor}, because Z3 skips a faulty command and still answers. */
function parseAnswer(output: string, { symbols }: Query): Answer | undefined {
  const [, status, model = ''] = RESPONSE.exec(output.trim()) ?? [];
  if (status === undefined) return undefined;
  if (status === 'unknown') return { status };
  if (status === 'unsat') return model === '' || NO_MODEL.test(model) ? { status } : undefined;
  const values = [...model.matchAll(BINDING)].map(([, text = '']): number | boolean =>
    JSON.parse(text.replace(/[()\s]/g, '')),
  );
  if (values.length !== symbols.length || !/^(?:\(\s*\))?$/.test(model.replace(BINDING, '')))
    return undefined;
  const isExact = values.every((value) => Number.isSafeInteger(Number(value)));
  return isExact ? { status: 'sat', values } : { status: 'unknown' };
}

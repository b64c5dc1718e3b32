/**
 * # A pool of Z3 processes
 *
 * Every query, or session of queries, gets a fresh context. Each has a limit in Z3's own steps (`rlimit`). So an answer
 * depends neither on other queries nor on the machine's load.
 */
import { type ChildProcess, fork } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { findZ3 } from './findZ3.ts';
import type { SolverRequest, SolverSetup } from './solverProcess.ts';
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
  /** Boolean constants that are true for this query. A refutation reports those that it has used. */
  readonly assumptions?: readonly string[];
  /** Present if the script is that of the session's last query, followed by `added`. The solver keeps what it has learnt. */
  readonly increment?: { readonly session: object; readonly added: string };
}

export const checkCommand = ({ assumptions }: Query): string =>
  assumptions?.length ? `(check-sat-assuming (${assumptions.join(' ')}))` : '(check-sat)';

export type Answer =
  | { readonly status: 'unsat'; readonly core?: readonly string[] }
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
  /** The commands of each session so far. */
  readonly #histories = new WeakMap<object, readonly string[]>();
  /** The commands that each process has run in its context. */
  readonly #contexts = new WeakMap<ChildProcess, readonly string[]>();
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
    child.send(this.#requestFor(child, task.query));
  }

  /** A process that lacks the context of a session repeats its history, so the answer is the same. */
  #requestFor(child: ChildProcess, query: Query): SolverRequest {
    const { script, increment } = query;
    const context = this.#contexts.get(child);
    this.#contexts.delete(child);
    if (increment === undefined || !this.#setup.isPackage)
      return { scripts: [optionsFor(query) + script + checkFor(query)], keepsContext: false };
    const earlier = this.#histories.get(increment.session);
    const last = (earlier ? '' : optionsFor(query)) + increment.added + checkFor(query);
    const history = [...(earlier ?? []), last];
    this.#histories.set(increment.session, history);
    this.#contexts.set(child, history);
    const keepsContext = earlier !== undefined && earlier === context;
    return { scripts: keepsContext ? [last] : history, keepsContext };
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
const optionsFor = ({
  seed = 0,
  assumptions,
}: Query): string => `(set-option :smt.random_seed ${seed})
(set-option :smt.mbqi true)
(set-option :produce-unsat-cores ${assumptions !== undefined})
(push 1)
`;

const checkFor = (query: Query): string => `
(set-option :rlimit ${Math.min(MAX_EFFORT, Math.max(1, Math.ceil(query.effort)))})
${checkCommand(query)}
(get-info :reason-unknown)
(set-option :rlimit 0)
${query.assumptions?.length ? '(get-unsat-core)' : ''}
${query.symbols.length === 0 ? '' : `(get-value (${query.symbols.join(' ')}))`}
`;

/** 101 is the exit code with which Z3 reports it. */
const OUT_OF_MEMORY = /exit\(101\)|out of memory|memory exceeded|"memout"|bad_alloc|\(OOM\)/;
const RESPONSE = /^(sat|unsat|unknown)\s+\(:reason-unknown "[^"]*"\)\s*(.*)$/s;
const NO_MODEL = /^\(error "[^"]*model is not available"\)$/;
const CORE = /^\((?:error "[^"]*unsat core is not available"|([^()"]*))\)\s*(.*)$/s;
const BINDING = /\((?:\|[^|]*\||[^\s()|]+)\s+(true|false|\d+|\(-\s+\d+\))\)/g;

function parseValue(text: string): number | boolean {
  if (text === 'true' || text === 'false') return text === 'true';
  return text.startsWith('(') ? -Number(text.slice('(-'.length, -1)) : Number(text);
}

/** Accepts only the exact response to {@link checkFor}, because Z3 skips a faulty command and still answers. */
function parseAnswer(output: string, { symbols, assumptions }: Query): Answer | undefined {
  const [, status, rest = ''] = RESPONSE.exec(output.trim()) ?? [];
  const [, core, model] = assumptions?.length ? (CORE.exec(rest) ?? []) : [rest, undefined, rest];
  if (status === undefined || model === undefined) return undefined;
  if (status === 'unknown') return { status };
  if (status === 'unsat') {
    if (model !== '' && !NO_MODEL.test(model)) return undefined;
    if (!assumptions?.length) return { status };
    return core === undefined ? undefined : { status, core: core.match(/\S+/g) ?? [] };
  }
  const values = [...model.matchAll(BINDING)].map(([, text = '']) => parseValue(text));
  if (values.length !== symbols.length || !/^(?:\(\s*\))?$/.test(model.replace(BINDING, '')))
    return undefined;
  const isExact = values.every((value) => Number.isSafeInteger(Number(value)));
  return isExact ? { status: 'sat', values } : { status: 'unknown' };
}

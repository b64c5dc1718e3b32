/**
 * # The simulator's own connection to a database server
 *
 * It is open in every behaviour, so that pids and ids are the same with and without queries. An *exchange* is one
 * dialogue on it, such as a query and its result, and takes no simulated time: the server's *task* (process or thread)
 * for this connection has a private clock, which jumps ahead when the task waits for a timeout.
 */
import type { DatabaseMonitor, Login, MonitorExchange } from '../../databases/wire/wire.ts';
import type { DatabaseLink, DatabaseLinks } from './links.ts';
import type { Scheduler, ServerTask } from './scheduler.ts';

/** Called with `undefined` if the connection is lost or the server rejects the request. */
export type Callback<Result> = (outcome: { readonly result: Result } | undefined) => void;

interface Job {
  /** Consumes bytes from the server. Returns the bytes to send, or `undefined` when the exchange is complete. */
  resume(bytes: Buffer): Buffer | undefined;
  fail(): void;
}

export interface SessionOptions {
  readonly newMonitor: () => DatabaseMonitor;
  readonly login: Login;
  /** Whether a connection has a process or thread of its own. */
  readonly hasOwnTask: boolean;
}

/** The limit on how often the clock is advanced in one exchange. */
const MAX_TIMEOUTS = 100;
/** MariaDB refreshes its lock waits only 0.1 s after they were last read, by the monotonic clock. */
const EXCHANGE_GAP_MICROS = 101_000;
const CLIENT_ADDRESS = { ip: '127.0.0.1', port: 1 };
const NO_BYTES = Buffer.alloc(0);

export class MonitorSession {
  /** The latest error of the server. */
  error: string | undefined;
  readonly #links: DatabaseLinks;
  readonly #scheduler: Scheduler;
  readonly #options: SessionOptions;
  #connection:
    | { readonly link: DatabaseLink; readonly monitor: DatabaseMonitor; isLoggedIn: boolean }
    | undefined;
  #task: ServerTask | undefined;
  #jobs: Job[] = [];
  #isJobRunning = false;
  #timeouts = 0;

  constructor(links: DatabaseLinks, scheduler: Scheduler, options: SessionOptions) {
    this.#links = links;
    this.#scheduler = scheduler;
    this.#options = options;
  }

  /** Connects, unless already connected. */
  open(callback: Callback<void> = () => {}): DatabaseMonitor {
    if (this.#connection !== undefined) return this.#connection.monitor;
    const link: DatabaseLink = this.#links.connect(CLIENT_ADDRESS, (bytes) => {
      if (this.#connection?.link !== link) return;
      if (bytes === undefined) this.#close();
      else if (this.#isJobRunning) this.#resume(bytes);
    });
    const connection = { link, monitor: this.#options.newMonitor(), isLoggedIn: false };
    this.#connection = connection;
    this.#enqueue(connection.monitor.open(this.#options.login), (outcome) => {
      connection.isLoggedIn = outcome !== undefined;
      callback(outcome);
    });
    return connection.monitor;
  }

  run<Result>(
    createExchange: (monitor: DatabaseMonitor) => MonitorExchange<Result>,
    callback?: Callback<Result>,
  ): void {
    this.#enqueue(createExchange(this.open()), callback ?? (() => {}));
  }

  /** Called between turns. Returns true if the session made progress. */
  advance(): boolean {
    if (this.#connection === undefined) return false;
    const { link, isLoggedIn } = this.#connection;
    if (isLoggedIn && this.#options.hasOwnTask)
      this.#task ??= this.#scheduler.watcherOf(link.channel);
    const task = this.#task;
    if (!this.#isJobRunning && this.#jobs.length > 0) {
      if (isLoggedIn && this.#scheduler.watcherOf(link.channel) === undefined) return false;
      const { wall, uptime } = this.#scheduler.clock;
      if (task) task.clock = { wall, uptime: (task.clock?.uptime ?? uptime) + EXCHANGE_GAP_MICROS };
      this.#isJobRunning = true;
      this.#timeouts = 0;
      this.#resume(NO_BYTES);
      return true;
    }
    if (!this.#isJobRunning) return false;
    return this.#links.feed(link) || (task !== undefined && this.#skipToTimeout(task));
  }

  /** Advances the task's clock to its timeout. A task blocked on an internal lock instead waits for the holder. */
  #skipToTimeout(task: ServerTask): boolean {
    const { clock, until, isReady, reason } = task;
    if (!clock || isReady || reason === 'lock' || !Number.isFinite(until)) return false;
    if (++this.#timeouts > MAX_TIMEOUTS) return false;
    task.clock = { wall: clock.wall + until - clock.uptime, uptime: until };
    task.isReady = true;
    return true;
  }

  #enqueue<Result>(exchange: MonitorExchange<Result>, callback: Callback<Result>): void {
    this.#jobs.push({
      resume: (bytes) => {
        const next = exchange.next(bytes);
        if (!next.done) return next.value;
        this.#jobs.shift();
        this.#isJobRunning = false;
        callback({ result: next.value });
        return undefined;
      },
      fail: () => callback(undefined),
    });
  }

  #resume(bytes: Buffer): void {
    const [job] = this.#jobs;
    try {
      const reply = job?.resume(bytes);
      if (reply?.length && this.#connection) this.#links.send(this.#connection.link, reply);
    } catch (error) {
      // An error of a callback is not the server's.
      if (this.#jobs[0] !== job) throw error;
      this.error = error instanceof Error ? error.message : String(error);
      this.#close();
    }
  }

  #close(): void {
    const jobs = this.#jobs;
    if (this.#connection) this.#links.send(this.#connection.link, 'end');
    this.#connection = undefined;
    this.#task = undefined;
    this.#jobs = [];
    this.#isJobRunning = false;
    for (const job of jobs) job.fail();
  }
}

/**
 * # The simulator's own connection to a database server
 *
 * It is open in every behaviour, so that pids and ids are the same with and without queries. Its exchanges take no time
 * of the world: the task that serves it has its own clock, which is set forward when the task waits for a timeout.
 */
import type { Exchange, Login, Monitor } from '../../databases/wire/wire.ts';
import type { Link, Links } from './links.ts';
import type { Scheduler, Task } from './scheduler.ts';

/** Called with nothing if the connection is lost or the server refuses. */
export type Callback<Result> = (outcome: { readonly result: Result } | undefined) => void;

interface Job {
  /** Passes on what the server has sent, and returns the bytes to send, or nothing at the end. */
  resume(bytes: Buffer): Buffer | undefined;
  fail(): void;
}

export interface SessionOptions {
  readonly newMonitor: () => Monitor;
  readonly login: Login;
  /** Whether a connection has a process or thread of its own. */
  readonly hasOwnTask: boolean;
}

/** How often the clock is set forward in one exchange. */
const MAX_TIMEOUTS = 100;
/** MariaDB shows fresh lock waits only 0.1 s after the last look, by the monotonic clock. In microseconds. */
const BETWEEN_EXCHANGES = 101_000;
const FROM = { ip: '127.0.0.1', port: 1 };
const NOTHING = Buffer.alloc(0);

export class MonitorSession {
  /** The latest error of the server. */
  error: string | undefined;
  readonly #links: Links;
  readonly #scheduler: Scheduler;
  readonly #options: SessionOptions;
  #open: { readonly link: Link; readonly monitor: Monitor; isLoggedIn: boolean } | undefined;
  #task: Task | undefined;
  #jobs: Job[] = [];
  #hasBegun = false;
  #timeouts = 0;

  constructor(links: Links, scheduler: Scheduler, options: SessionOptions) {
    [this.#links, this.#scheduler, this.#options] = [links, scheduler, options];
  }

  /** Connects, unless it is connected. */
  open(callback: Callback<void> = () => {}): Monitor {
    if (this.#open !== undefined) return this.#open.monitor;
    const link: Link = this.#links.connect(FROM, (bytes) => {
      if (this.#open?.link !== link) return;
      if (bytes === undefined) this.#close();
      else if (this.#hasBegun) this.#resume(bytes);
    });
    const open = { link, monitor: this.#options.newMonitor(), isLoggedIn: false };
    this.#open = open;
    this.#enqueue(open.monitor.open(this.#options.login), (outcome) => {
      open.isLoggedIn = outcome !== undefined;
      callback(outcome);
    });
    return open.monitor;
  }

  run<Result>(begin: (monitor: Monitor) => Exchange<Result>, callback?: Callback<Result>): void {
    this.#enqueue(begin(this.open()), callback ?? (() => {}));
  }

  /** Called between turns. Returns whether it has made its task ready. */
  advance(): boolean {
    if (this.#open === undefined) return false;
    const { link, isLoggedIn } = this.#open;
    if (isLoggedIn && this.#options.hasOwnTask)
      this.#task ??= this.#scheduler.watcherOf(link.channel);
    const task = this.#task;
    if (!this.#hasBegun && this.#jobs.length > 0) {
      if (isLoggedIn && this.#scheduler.watcherOf(link.channel) === undefined) return false;
      const { wall, uptime } = this.#scheduler.clock;
      if (task) task.clock = { wall, uptime: (task.clock?.uptime ?? uptime) + BETWEEN_EXCHANGES };
      [this.#hasBegun, this.#timeouts] = [true, 0];
      this.#resume(NOTHING);
      return true;
    }
    if (!this.#hasBegun) return false;
    return this.#links.feed(link) || (task !== undefined && this.#skipToTimeout(task));
  }

  /** A task that waits for a lock inside of the server goes on when its holder does. */
  #skipToTimeout(task: Task): boolean {
    const { clock, until, isReady, reason } = task;
    if (!clock || isReady || reason === 'lock' || !Number.isFinite(until)) return false;
    if (++this.#timeouts > MAX_TIMEOUTS) return false;
    task.clock = { wall: clock.wall + until - clock.uptime, uptime: until };
    task.isReady = true;
    return true;
  }

  #enqueue<Result>(exchange: Exchange<Result>, callback: Callback<Result>): void {
    this.#jobs.push({
      resume: (bytes) => {
        const next = exchange.next(bytes);
        if (!next.done) return next.value;
        this.#jobs.shift();
        this.#hasBegun = false;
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
      if (reply?.length && this.#open) this.#links.send(this.#open.link, reply);
    } catch (error) {
      // An error of a callback is not the server's.
      if (this.#jobs[0] !== job) throw error;
      this.error = error instanceof Error ? error.message : String(error);
      this.#close();
    }
  }

  #close(): void {
    const jobs = this.#jobs;
    if (this.#open) this.#links.send(this.#open.link, 'end');
    [this.#open, this.#task, this.#jobs, this.#hasBegun] = [undefined, undefined, [], false];
    for (const job of jobs) job.fail();
  }
}

/**
 * # Runs the tasks of a database server, one turn at a time
 *
 * A *task* is a process or a thread, and a *turn* runs one until it blocks. It is ready when its timer is due, it has a
 * signal, or a *channel* that it watches has changed: a connection, a pipe or a lock. Simulated time does not advance
 * during a turn. A preloaded library reports the task's system calls as *records*: see `records.ts`.
 */
import { constants } from 'node:os';
import { EVENT_COUNT } from '../../worldMessages.ts';
import { hashOf } from '../core/hash.ts';
import { shared } from '../core/reply.ts';
import { type Clock, Fifos, REASONS, SIGNALS, type TaskRecord } from './records.ts';

export interface ServerTask {
  readonly id: number;
  readonly pid: number;
  readonly parentPid: number | undefined;
  readonly fifos: Fifos;
  isReady: boolean;
  signals: number;
  /** The task's current wait: its deadline, its reason, and the channels that it watches. */
  until: number;
  reason: (typeof REASONS)[number];
  channels: number[];
  /**
   * A private clock, for a task that runs outside simulated time. Such a task has priority, and its timers never fire
   * by themselves.
   */
  clock?: Clock;
}

/** Handles the records that do not concern scheduling, such as those of sockets and files. */
export interface Kernel {
  readonly reportsWrites: boolean;
  /** Whether each reading of the wall clock advances it by a microsecond. */
  readonly hasTickingClock: boolean;
  /** Handles a record, and returns the reply if it is a request. It may close the scheduler. */
  handle(record: TaskRecord, task: ServerTask): readonly number[] | undefined;
  /** Called after a process has exited and its sockets are closed. */
  afterExit(): void;
}

export class Scheduler {
  clock: Clock = { wall: 0, uptime: 0 };
  readonly #folder: string;
  readonly #firstPid: number;
  readonly #seed: number;
  readonly #kernel: Kernel;
  readonly #tasks = new Map<number, ServerTask>();
  /** Tasks whose flush does not complete yet. */
  readonly #held = new Set<ServerTask>();
  #lastId = 0;

  constructor(folder: string, firstPid: number, seed: number, kernel: Kernel) {
    [this.#folder, this.#firstPid, this.#seed, this.#kernel] = [folder, firstPid, seed, kernel];
    this.#add(0, firstPid, undefined);
  }

  /** True if the server's first process has exited. */
  get hasExited(): boolean {
    return !this.#tasks.has(0);
  }

  /** The uptime at which the next timer fires. */
  get until(): number {
    let until = Number.POSITIVE_INFINITY;
    for (const task of this.#tasks.values())
      if (!task.clock && !this.#held.has(task)) until = Math.min(until, task.until);
    return until;
  }

  get flushes(): number {
    return this.#flushing.length;
  }

  get #flushing(): readonly ServerTask[] {
    return [...this.#tasks.values()].filter(({ reason }) => reason === 'flush');
  }

  /** True if a task waits for a flush that is not held. */
  get isFlushing(): boolean {
    return this.#flushing.some((task) => !this.#held.has(task));
  }

  /** Keeps the current flushes from completing until the returned function is called. */
  holdFlushes(): () => void {
    const tasks = this.#flushing.filter((task) => !this.#held.has(task));
    for (const task of tasks) this.#held.add(task);
    return () => {
      for (const task of tasks) this.#held.delete(task);
    };
  }

  has(task: ServerTask): boolean {
    return this.#tasks.has(task.id);
  }

  watcherOf(channel: number): ServerTask | undefined {
    for (const task of this.#tasks.values()) if (task.channels.includes(channel)) return task;
    return undefined;
  }

  wake(channel: number): void {
    for (const task of this.#tasks.values()) task.isReady ||= task.channels.includes(channel);
  }

  /** The signal goes to the thread that waits for signals, or else to the main thread. */
  signal(signal: number, pid = this.#firstPid): void {
    const threads = this.#threadsOf(pid);
    this.#signalTask(
      threads.find(({ channels }) => channels.includes(SIGNALS)) ?? threads[0],
      signal,
    );
  }

  /**
   * Runs a task that is ready, if there is one, and returns it. The order is a hash of the time and the task, so a
   * turn in which nothing happens does not change the order of the others.
   */
  runNext(): ServerTask | undefined {
    const { uptime } = this.clock;
    const ready = [...this.#tasks.values()].filter(
      (task) => (task.isReady || (!task.clock && task.until <= uptime)) && !this.#held.has(task),
    );
    if (ready.length === 0) return undefined;
    const rankOf = ({ id, clock }: ServerTask) =>
      clock ? -1 : hashOf(`${id} ${uptime}`, this.#seed);
    const next = ready.reduce((a, b) => (rankOf(b) < rankOf(a) ? b : a));
    this.#run(next);
    return next;
  }

  close(): void {
    for (const task of this.#tasks.values()) this.#remove(task);
  }

  #add(id: number, pid: number, parentPid: number | undefined): void {
    this.#tasks.set(id, {
      ...{ id, pid, parentPid, fifos: new Fifos(this.#folder, id), isReady: true, signals: 0 },
      ...{ until: Number.POSITIVE_INFINITY, reason: 'event', channels: [] },
    });
  }

  #remove(task: ServerTask): void {
    if (this.#tasks.delete(task.id)) task.fifos.close();
  }

  #threadsOf(pid: number | undefined): readonly ServerTask[] {
    return [...this.#tasks.values()].filter((task) => task.pid === pid);
  }

  #signalTask(task: ServerTask | undefined, signal: number): void {
    if (task === undefined) return;
    task.signals = (task.signals | (1 << signal)) >>> 0;
    task.isReady = true;
  }

  #run(task: ServerTask, ended = 0): void {
    const { signals, clock = this.clock, fifos } = task;
    const { reportsWrites } = this.#kernel;
    // The simulator's own queries must not change the times that programs see.
    const hasTickingClock = this.#kernel.hasTickingClock && task.clock === undefined;
    Object.assign(task, { isReady: false, signals: 0, channels: [] });
    const seed = hashOf(`task ${task.id}`, this.#seed);
    fifos.send({ clock, signals, ended, reportsWrites, hasTickingClock, results: [seed] });
    for (let records = fifos.receive(); records.length > 0; records = fifos.receive()) {
      for (const record of records) {
        const results = this.#handle(record, task);
        if (record.kind === 'wait' || !this.has(task)) return;
        if (results !== undefined) fifos.send({ clock, reportsWrites, hasTickingClock, results });
      }
    }
    this.#afterExit(task);
  }

  /** The parent runs immediately, and waits until the real kernel has finished with its child. */
  #afterExit({ pid, parentPid }: ServerTask): void {
    for (const thread of this.#threadsOf(pid)) this.#remove(thread);
    const [parent] = this.#threadsOf(parentPid);
    if (parent === undefined) return;
    this.#signalTask(parent, constants.signals.SIGCHLD);
    this.#run(parent, pid);
    if (!this.hasExited) this.#kernel.afterExit();
  }

  #handle(record: TaskRecord, task: ServerTask): readonly number[] | undefined {
    const { kind, a, b } = record;
    if (kind === 'watch') task.channels.push(a);
    else if (kind === 'wait') [task.until, task.reason] = [a, REASONS[b] ?? 'event'];
    else if (kind === 'wake') this.wake(a);
    else if (kind === 'wakePipe') this.#wakePipe(a, task);
    else if (kind === 'signal') this.signal(b, a);
    else if (kind === 'signalThread') this.#signalTask(this.#tasks.get(a), b);
    else if (kind === 'spawn') return [++this.#lastId, this.#firstPid + this.#lastId];
    else if (kind === 'spawned' && b) this.#add(a, task.pid, task.parentPid);
    else if (kind === 'spawned') this.#add(a, this.#firstPid + a, task.pid);
    else if (kind === 'threadEnd') this.#remove(task);
    else if (kind === 'exists') return [this.#threadsOf(a).length];
    // The server's supervisor aborts a turn that takes too long, so the world's watchdog need not.
    else if (kind === 'heartbeat') Atomics.add(shared, EVENT_COUNT, 1);
    else return this.#kernel.handle(record, task);
    return undefined;
  }

  /**
   * Does not wake siblings: no server uses a pipe between them, and each new PostgreSQL child closes one that they all
   * watch.
   */
  #wakePipe(channel: number, { pid, parentPid }: ServerTask): void {
    for (const task of this.#tasks.values()) {
      const isRelated = task.pid === pid || task.pid === parentPid || task.parentPid === pid;
      task.isReady ||= isRelated && task.channels.includes(channel);
    }
  }
}

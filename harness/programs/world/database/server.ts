/**
 * # One run of a real database server, as a program of the world
 *
 * Each event sets the server's clock, and runs its *tasks* (processes and threads) one at a time until all of them
 * block. One such run is a *turn*: see `scheduler.ts`. The *monitor* is the simulator's own session with the server.
 */

import { DATABASES } from '../../databases/definitions.ts';
import { mayCommitWithin } from '../../databases/wire/monitor.ts';
import type { DatabaseMonitor, MonitorExchange } from '../../databases/wire/wire.ts';
import { WIRES } from '../../databases/wire/wires.ts';
import { STATEMENTS_FINISH_CLAUSE } from '../../worldMessages.ts';
import { asSimulator } from '../core/caller.ts';
import type { SimProgram } from '../core/simProgram.ts';
import { print } from '../process/globals.ts';
import { DatabaseConnections } from './connections.ts';
import { SERVER_PROFILES } from './kinds.ts';
import { DatabaseLinks } from './links.ts';
import { MonitorSession } from './monitorSession.ts';
import { DatabaseObserver } from './observer.ts';
import type { TaskRecord } from './records.ts';
import { type Kernel, Scheduler, type ServerTask } from './scheduler.ts';
import type { ServerExitStatus, ServerHost } from './serverHost.ts';
import type { ServerState } from './serverState.ts';

/** Simulated pids are above all real ones. */
const FIRST_PID = 5_000_000;
/** A server that takes more turns than this at one instant is considered livelocked. */
const MAX_TURNS = 200_000;
/** How many lines of its log are shown if it does not start. */
const MAX_LOG_LINES = 10;

const HANG_MESSAGES: Readonly<Record<NonNullable<ServerExitStatus['cause']> | 'spins', string>> = {
  computes:
    'It has computed for 10 seconds without a pause. Computing takes no simulated time, so no timeout ends it: look for a query or script that never ends, or use less data.',
  blocks:
    'It waits for something outside of the simulation. Look for an extension or a setting that uses the real system, and leave it out in the test.',
  spins:
    'Its processes wake each other endlessly, and no time passes. Look for a query that never ends.',
};

export class DatabaseServer implements Kernel {
  readonly #program: SimProgram;
  readonly #machine: ServerState;
  readonly #host: ServerHost;
  readonly #scheduler: Scheduler;
  readonly #links: DatabaseLinks;
  readonly #session: MonitorSession;
  readonly #connections: DatabaseConnections;
  readonly #observer: DatabaseObserver;
  /** The callback that completes each task's pending flush. */
  readonly #flushes = new Map<ServerTask, () => void>();
  /** The log until the server is ready. Shown only if startup fails. */
  #startLog: string | undefined = '';
  #exitStatus: ServerExitStatus | undefined;

  constructor(program: SimProgram, machine: ServerState, host: ServerHost) {
    const { kind, login } = machine.config;
    const pid = FIRST_PID + 10_000 * program.random.below(100);
    [this.#program, this.#machine, this.#host] = [program, machine, host];
    host.start(pid);
    this.#scheduler = new Scheduler(host.folder, pid, program.random.below(2 ** 31), this);
    this.#links = new DatabaseLinks(host, this.#scheduler);
    this.#session = new MonitorSession(this.#links, this.#scheduler, {
      ...{ login, hasOwnTask: SERVER_PROFILES[kind].hasOwnTasks },
      newMonitor: () => WIRES[kind].newMonitor(),
    });
    this.#connections = new DatabaseConnections(program, machine, this.#links, {
      settle: () => this.#settle(),
      mayHaveCommitted: () => this.#observer.requestEvaluation(),
    });
    this.#observer = new DatabaseObserver(program, machine, this.#session, this.#connections);
    program.handles.add({ hasRef: () => true, release: () => void this.#stop() });
  }

  begin(): void {
    process.on('SIGTERM', () => {
      this.#scheduler.signal(SERVER_PROFILES[this.#machine.config.kind].stopSignal);
      this.#settle();
    });
    this.#settle();
  }

  disconnect(peer: string | undefined): void {
    this.#runIfListening(() => {
      for (const session of this.#connections.sessionsOf(peer)) {
        this.#program.world.faults.encountered.add('disconnect');
        this.#session.run((monitor) => monitor.terminate(session));
      }
    });
  }

  promote(): void {
    this.#runIfListening(() => this.#session.run((monitor) => monitor.promote()));
  }

  administer<Result>(
    exchange: (monitor: DatabaseMonitor) => MonitorExchange<Result>,
    done: (result: Result | undefined) => void,
  ): void {
    if (this.#program.isTerminated || !this.#connections.isListening) done(undefined);
    else
      this.#runIfListening(() => this.#session.run(exchange, (outcome) => done(outcome?.result)));
  }

  get isFlushing(): boolean {
    return this.#scheduler.isFlushing;
  }

  holdFlushes(): () => void {
    const release = this.#scheduler.holdFlushes();
    return () => {
      release();
      this.#runIfListening(() => {});
    };
  }

  #runIfListening(action: () => void): void {
    this.#program.world.schedule(this.#program, 0, 'administer', () => {
      if (!this.#connections.isListening) return;
      asSimulator(action);
      this.#settle();
    });
  }

  get reportsWrites(): boolean {
    return this.#machine.disk.reportsWrites;
  }

  /** Off for Redis, where one thread also serves the monitor, whose queries must not advance the programs' clock. */
  get hasTickingClock(): boolean {
    return SERVER_PROFILES[this.#machine.config.kind].hasOwnTasks;
  }

  handle({ kind, a, b, text }: TaskRecord, task: ServerTask): readonly number[] | undefined {
    const [program, { disk }] = [this.#program, this.#machine];
    if (kind === 'accept') return this.#connections.accept();
    if (kind === 'connect') return [this.#connections.connect(a, b)];
    if (kind === 'resolve') return [this.#connections.resolve(text)];
    if (kind === 'write') return [Number(disk.beforeWrite(program, text, a, b))];
    if (kind === 'truncate') {
      disk.beforeTruncate(text, a);
      return [];
    }
    if (kind === 'flush') {
      if (task.clock) return [0];
      const { ms, complete } = disk.beginFlush(program, a ? 'disk' : { path: text });
      this.#flushes.set(task, complete);
      // MariaDB makes a commit visible and releases its locks before the flush; PostgreSQL does so after it.
      this.#observer.requestEvaluation();
      return [Math.ceil(ms * 1_000)];
    }
    if (kind === 'output' || kind === 'close')
      this.#links.recordChange(a, kind === 'close' ? kind : b);
    if (kind === 'flushed') this.#flushes.get(task)?.();
    if (kind === 'flushed' && this.#flushes.delete(task)) this.#observer.requestEvaluation();
    return undefined;
  }

  afterExit(): void {
    this.#links.recordExit();
  }

  #settle(): void {
    const program = this.#program;
    if (program.isTerminated) return;
    this.#setClock();
    let turns = 0;
    do {
      while (asSimulator(() => this.#takeTurn()) && !program.isTerminated) {
        for (const [link, bytes] of asSimulator(() => this.#links.takeOutput()))
          link.receive(bytes);
        this.#connections.openOutgoing();
        if (this.#scheduler.hasExited) this.#handleExit();
        if (++turns > MAX_TURNS) this.#reportHang(HANG_MESSAGES.spins);
        if (program.isTerminated) return;
      }
    } while (
      !program.isTerminated
      && (this.#readLog() || this.#observer.checkLockWaits(this.#scheduler.flushes))
    );
    if (!program.isTerminated) this.#setAlarm();
  }

  /** The monitor comes first, so that it sees the state after each turn. New input comes last. */
  #takeTurn(): boolean {
    this.#observer.betweenTurns();
    return this.#session.advance() || this.#runTask() || this.#links.feed();
  }

  /** Runs one turn. Queries follow it while a procedure runs, whose commits send no reply and may not flush. */
  #runTask(): boolean {
    const task = this.#scheduler.runNext();
    if (task && !task.clock && this.#connections.statements.some(mayCommitWithin))
      this.#observer.requestEvaluation();
    return task !== undefined;
  }

  #setClock(): void {
    const { world, machine, startedAt } = this.#program;
    const microseconds = (ms: number): number => Math.round(ms * 1_000);
    const uptime = microseconds((world.time - startedAt) * machine.rate);
    const hasTimePassed = uptime > this.#scheduler.clock.uptime;
    if (hasTimePassed && SERVER_PROFILES[this.#machine.config.kind].expires)
      this.#observer.requestEvaluation();
    this.#scheduler.clock = { wall: microseconds(this.#program.wallAtStart()) + uptime, uptime };
  }

  #setAlarm(): void {
    const [program, { until, clock }] = [this.#program, this.#scheduler];
    const { world, machine } = program;
    const time = world.timeAfter((until - clock.uptime) / 1_000 / machine.rate);
    world.alarms.set(program, { time, run: () => this.#settle() });
  }

  #takeLog(): string {
    const { volatileLog } = SERVER_PROFILES[this.#machine.config.kind];
    const log = asSimulator(() => this.#host.takeLog());
    return volatileLog ? log.replace(volatileLog, '…') : log;
  }

  /** Processes new log output. Returns true if that created more work. */
  #readLog(): boolean {
    const { ready, promoted } = SERVER_PROFILES[this.#machine.config.kind];
    const log = this.#takeLog();
    if (log === '') return false;
    if (this.#startLog === undefined) print(this.#program, 2, log);
    else this.#startLog += log;
    const isReady = this.#startLog !== undefined && ready.test(log);
    if (isReady) this.#listen();
    const { failedPrimary } = this.#machine;
    const isPromoted =
      failedPrimary !== undefined && !failedPrimary.successor && promoted?.test(log) === true;
    if (isPromoted) {
      failedPrimary.successor = this.#program.machine;
      this.#program.addOutput({
        type: 'note',
        text: `takes over from ${failedPrimary.config.name}`,
      });
      this.#observer.requestEvaluation();
    }
    return isReady || isPromoted;
  }

  /** Connects the monitor, then starts accepting connections from programs. */
  #listen(): void {
    this.#startLog = undefined;
    asSimulator(() =>
      this.#session.open((outcome) => {
        if (outcome === undefined && this.#program.machine.starts === 1 && !this.#hasFaults) {
          const reason = this.#session.error ?? 'the connection was closed';
          this.#program.reportViolation('starts', [`The simulator cannot log in: ${reason}`]);
          return;
        }
        this.#connections.listen();
        this.#observer.begin();
        if (this.#machine.failedPrimary) this.promote();
      }),
    );
  }

  get #hasFaults(): boolean {
    const { world, machine } = this.#program;
    return world.config.faults.some(({ program }) => program === machine.config.name);
  }

  #stop(): ServerExitStatus {
    this.#program.world.alarms.delete(this.#program);
    this.#exitStatus ??= asSimulator(() => {
      const status = this.#host.stop();
      this.#scheduler.close();
      this.#links.close();
      return status;
    });
    return this.#exitStatus;
  }

  #reportHang(reason: string): void {
    const running = this.#connections.statements.map((text) => `It was executing: ${text}`);
    // This action name prevents the step from being rerun to find its source line.
    Object.assign(this.#program.world.step ?? {}, { action: 'hang' });
    this.#program.reportViolation(STATEMENTS_FINISH_CLAUSE, [reason, ...running]);
  }

  /** Called when the server has exited by itself, or its supervisor has killed it. */
  #handleExit(): void {
    const { code, cause } = this.#stop();
    const log = (this.#startLog ?? '') + this.#takeLog();
    const lines = log.trimEnd().split('\n').slice(-MAX_LOG_LINES);
    const { title } = DATABASES[this.#machine.config.kind];
    if (cause !== undefined) this.#reportHang(HANG_MESSAGES[cause]);
    else if (this.#startLog !== undefined && !this.#hasFaults)
      this.#program.reportViolation('starts', [
        `${title} exits with code ${code}. Its log ends:`,
        ...lines,
      ]);
    else {
      if (log !== '') print(this.#program, 2, `${lines.join('\n')}\n`);
      this.#program.exitImmediately(code);
    }
  }
}

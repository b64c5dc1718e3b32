/**
 * # One run of a real database server, as a program of the world
 *
 * Each event sets the server's clock, and lets its tasks take turns until all of them wait.
 */
import { DATABASES } from '../../databases/definitions.ts';
import { WIRES } from '../../databases/wire/wires.ts';
import { print } from '../globals.ts';
import { ENDS_STATEMENTS } from '../messages.ts';
import type { Program } from '../program.ts';
import { outside } from '../seams.ts';
import { Connections } from './connections.ts';
import type { DatabaseMachine } from './databaseMachine.ts';
import { KINDS } from './kinds.ts';
import { Links } from './links.ts';
import { MonitorSession } from './monitorSession.ts';
import { Observer } from './observer.ts';
import type { TaskRecord } from './records.ts';
import { type Kernel, Scheduler, type Task } from './scheduler.ts';
import type { Ending, ServerHost } from './serverHost.ts';

/** Simulated pids are above all real ones. */
const FIRST_PID = 5_000_000;
/** A server that takes more turns at one instant never comes to rest. */
const MAX_TURNS = 200_000;
/** How many lines of its log are shown if it does not start. */
const MAX_LINES = 10;

const STUCK: Readonly<Record<NonNullable<Ending['cause']> | 'spins', string>> = {
  computes:
    'It has computed for 10 seconds without a pause. Computing takes no simulated time, so no timeout ends it: look for a query or script that never ends, or use less data.',
  blocks:
    'It waits for something outside of the simulation. Look for an extension or a setting that uses the real system, and leave it out in the test.',
  spins:
    'Its processes wake each other without end, and no time passes. Look for a query that never ends.',
};

export class Server implements Kernel {
  readonly #program: Program;
  readonly #machine: DatabaseMachine;
  readonly #host: ServerHost;
  readonly #scheduler: Scheduler;
  readonly #links: Links;
  readonly #session: MonitorSession;
  readonly #connections: Connections;
  readonly #observer: Observer;
  /** What completes the flush of each task. */
  readonly #flushes = new Map<Task, () => void>();
  /** Its log until it is ready, which is shown only if it never is. */
  #startLog: string | undefined = '';
  #ending: Ending | undefined;

  constructor(program: Program, machine: DatabaseMachine, host: ServerHost) {
    const { kind, login } = machine.order;
    const pid = FIRST_PID + 10_000 * program.random.below(100);
    [this.#program, this.#machine, this.#host] = [program, machine, host];
    host.start(pid);
    this.#scheduler = new Scheduler(host.folder, pid, program.random.below(2 ** 31), this);
    this.#links = new Links(host, this.#scheduler);
    this.#session = new MonitorSession(this.#links, this.#scheduler, {
      ...{ login, hasOwnTask: KINDS[kind].hasOwnTasks },
      newMonitor: () => WIRES[kind].newMonitor(),
    });
    this.#connections = new Connections(program, machine, this.#links, {
      settle: () => this.#settle(),
      mayHaveCommitted: () => this.#observer.evaluateQueries(),
    });
    this.#observer = new Observer(program, machine, this.#session, this.#connections);
    program.handles.add({ hasRef: () => true, release: () => void this.#stop() });
  }

  begin(): void {
    process.on('SIGTERM', () => {
      this.#scheduler.signal(KINDS[this.#machine.order.kind].stopSignal);
      this.#settle();
    });
    this.#settle();
  }

  disconnect(peer: string | undefined): void {
    this.#whenListening(() => {
      for (const session of this.#connections.sessionsOf(peer)) {
        this.#program.world.faults.encountered.add('disconnect');
        this.#session.run((monitor) => monitor.terminate(session));
      }
    });
  }

  promote(): void {
    this.#whenListening(() => this.#session.run((monitor) => monitor.promote()));
  }

  #whenListening(act: () => void): void {
    this.#program.world.schedule(this.#program, 0, 'administer', () => {
      if (!this.#connections.isListening) return;
      outside(act);
      this.#settle();
    });
  }

  get reportsWrites(): boolean {
    return this.#machine.disk.reportsWrites;
  }

  handle({ kind, a, b, text }: TaskRecord, task: Task): readonly number[] | undefined {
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
      // MariaDB shows a commit and releases its locks before the flush, and PostgreSQL after it.
      this.#observer.evaluateQueries();
      return [Math.ceil(ms * 1_000)];
    }
    if (kind === 'output' || kind === 'close')
      this.#links.noteChange(a, kind === 'close' ? kind : b);
    if (kind === 'flushed') this.#flushes.get(task)?.();
    if (kind === 'flushed' && this.#flushes.delete(task)) this.#observer.evaluateQueries();
    return undefined;
  }

  afterExit(): void {
    this.#links.noteExit();
  }

  #settle(): void {
    const program = this.#program;
    if (program.isOver) return;
    this.#setClock();
    let turns = 0;
    do {
      while (outside(() => this.#takeTurn()) && !program.isOver) {
        for (const [link, bytes] of outside(() => this.#links.takeOutput())) link.receive(bytes);
        this.#connections.openOutgoing();
        if (this.#scheduler.isOver) this.#end();
        if (++turns > MAX_TURNS) this.#refuse(STUCK.spins);
        if (program.isOver) return;
      }
    } while (
      !program.isOver
      && (this.#readLog() || this.#observer.atRest(this.#scheduler.flushes))
    );
    if (!program.isOver) this.#setAlarm();
  }

  /** The monitor comes first, so that it sees the state after each turn. New input comes last. */
  #takeTurn(): boolean {
    this.#observer.betweenTurns();
    return this.#session.advance() || this.#scheduler.runNext() || this.#links.feed();
  }

  #setClock(): void {
    const { world, machine, startedAt } = this.#program;
    const microseconds = (ms: number): number => Math.round(ms * 1_000);
    const uptime = microseconds((world.time - startedAt) * machine.rate);
    const hasPassed = uptime > this.#scheduler.clock.uptime;
    if (hasPassed && KINDS[this.#machine.order.kind].expires) this.#observer.evaluateQueries();
    this.#scheduler.clock = { wall: microseconds(this.#program.wallAtStart()) + uptime, uptime };
  }

  #setAlarm(): void {
    const [program, { until, clock }] = [this.#program, this.#scheduler];
    const { world, machine } = program;
    const time = world.after((until - clock.uptime) / 1_000 / machine.rate);
    world.alarms.set(program, { time, run: () => this.#settle() });
  }

  #takeLog(): string {
    const { volatileLog } = KINDS[this.#machine.order.kind];
    const log = outside(() => this.#host.takeLog());
    return volatileLog ? log.replace(volatileLog, '…') : log;
  }

  /** Returns whether the log has led to more work. */
  #readLog(): boolean {
    const { ready, promoted } = KINDS[this.#machine.order.kind];
    const log = this.#takeLog();
    if (log === '') return false;
    if (this.#startLog === undefined) print(this.#program, 2, log);
    else this.#startLog += log;
    const isReady = this.#startLog !== undefined && ready.test(log);
    if (isReady) this.#listen();
    const { replaces } = this.#machine;
    const isPromoted =
      replaces !== undefined && !replaces.successor && promoted?.test(log) === true;
    if (isPromoted) {
      replaces.successor = this.#program.machine;
      this.#program.tell({ type: 'note', text: `takes the place of ${replaces.order.name}` });
      this.#observer.evaluateQueries();
    }
    return isReady || isPromoted;
  }

  /** Programs can connect once the monitor has. */
  #listen(): void {
    this.#startLog = undefined;
    outside(() =>
      this.#session.open((outcome) => {
        if (outcome === undefined && this.#program.machine.starts === 1 && !this.#hasFaults) {
          const why = this.#session.error ?? 'the connection was closed';
          this.#program.refuse('starts', [`The simulator cannot log in: ${why}`]);
          return;
        }
        this.#connections.listen();
        this.#observer.begin();
        if (this.#machine.replaces) this.promote();
      }),
    );
  }

  get #hasFaults(): boolean {
    const { world, machine } = this.#program;
    return world.order.faults.some(({ program }) => program === machine.order.name);
  }

  #stop(): Ending {
    this.#program.world.alarms.delete(this.#program);
    this.#ending ??= outside(() => {
      const ending = this.#host.stop();
      this.#scheduler.close();
      this.#links.close();
      return ending;
    });
    return this.#ending;
  }

  #refuse(why: string): void {
    const running = this.#connections.statements.map((text) => `It was executing: ${text}`);
    // The name keeps the step from being run again for its source line.
    Object.assign(this.#program.world.step ?? {}, { action: 'hang' });
    this.#program.refuse(ENDS_STATEMENTS, [why, ...running]);
  }

  /** The server has ended by itself, or its supervisor has killed it. */
  #end(): void {
    const { code, cause } = this.#stop();
    const log = (this.#startLog ?? '') + this.#takeLog();
    const lines = log.trimEnd().split('\n').slice(-MAX_LINES);
    const { title } = DATABASES[this.#machine.order.kind];
    if (cause !== undefined) this.#refuse(STUCK[cause]);
    else if (this.#startLog !== undefined && !this.#hasFaults)
      this.#program.refuse('starts', [`${title} exits with code ${code}. Its log ends:`, ...lines]);
    else {
      if (log !== '') print(this.#program, 2, `${lines.join('\n')}\n`);
      this.#program.exitAtOnce(code);
    }
  }
}

/** # One run of a program, from its start to its end */
import { Random } from '../../simulation/random.ts';
import { framesOf } from './compile.ts';
import type { OpenFile } from './disk.ts';
import { EventLoop } from './eventLoop.ts';
import { hashOf } from './hash.ts';
import { type Command, type Exit, formatUnknownHost, type Output } from './messages.ts';
import { Modules } from './modules.ts';
import { unsupportedMessage } from './packageFrames.ts';
import { dropPatches } from './patches.ts';
import { Pool } from './pool.ts';
import type { Machine, World } from './world.ts';

/** A timer, a socket or a request. The program ends when none of them has a reference. */
export interface Handle {
  hasRef(): boolean;
  /** What the operating system does with it when the program ends. */
  release?(hasPower: boolean): void;
}

/** Starts work on a real thread, and calls back at its end, with a function that delivers the result. */
export type RealJob = (done: (deliver?: () => void) => void) => void;

/** What a command has printed, and how it has ended. */
export interface Ended {
  code: number | undefined;
  readonly stdout: string[];
  readonly stderr: string[];
}

/** Thrown to leave the code of a program that has ended. */
const ENDED = new Error('the program has ended');

/** Time zero of every behaviour. */
const EPOCH = Date.UTC(2030, 0, 1);

/** A supervisor starts a program again after a time that doubles, until the program has run steadily. */
const [RESTART_MS, LONGEST_RESTART_MS, STEADY_MS] = [100, 3_200, 3_000];

/** How many missing variables, or patches, are named. */
const NAMED = 5;

export class Program {
  readonly world: World;
  readonly machine: Machine;
  readonly command: Command;
  readonly pid: number;
  readonly random: Random;
  readonly loop: EventLoop;
  readonly pool: Pool = new Pool(this);
  readonly modules: Modules = new Modules(this);
  readonly handles = new Set<Handle>();
  readonly files = new Map<number, OpenFile>();
  /** Work for real threads. The current step waits for it, one job at a time. */
  readonly jobs: RealJob[] = [];
  /** Variables of the environment that its own code has looked for in it, with the place. */
  readonly missing = new Map<string, string | undefined>();
  readonly startedAt: number;
  /** Only for a command that runs beside the machine's program. */
  result: Ended | undefined;
  readonly onEnd: (() => void)[] = [];
  /** Whether it was told to stop. */
  isStopping = false;
  folder: string;
  /** The permission bits that its new files do not get. */
  umask = 0o022;
  exitCode: number | string | undefined;
  isOver = false;
  /** Whether `exit` has been emitted. */
  #isExiting = false;

  constructor(world: World, machine: Machine, command: Command) {
    this.world = world;
    this.machine = machine;
    this.command = command;
    this.random = new Random(hashOf(machine.order.name, world.order.seed + machine.processes));
    this.pid = 100 + ++machine.processes;
    this.loop = new EventLoop(this, hashOf(`${machine.order.name} ${this.pid}`, world.order.seed));
    this.folder = command.folder ?? world.order.folder;
    this.startedAt = world.time;
  }

  /** The monotonic clock, in milliseconds since the start. */
  uptime(): number {
    return (this.loop.readClock() - this.startedAt) * this.machine.rate;
  }

  /** The wall clock. */
  now(): number {
    return Math.floor(this.wallAtStart() + this.uptime());
  }

  /** The wall clock minus the monotonic one. */
  wallAtStart(): number {
    const { rate, offset } = this.machine;
    return EPOCH + offset + this.startedAt * rate;
  }

  tell(output: Output): void {
    if (!this.isOver) this.world.tell(output);
  }

  print(descriptor: number, line: string): void {
    if (this.isOver) return;
    this.tell({ type: 'line', text: line });
    this.result?.[descriptor === 1 ? 'stdout' : 'stderr'].push(line);
    for (const read of this.machine.readers) read(line);
  }

  /** It arrives in a step of its own, and ends a program that does not handle it. */
  signal(signal: NodeJS.Signals): void {
    const pending = { hasRef: () => true };
    this.handles.add(pending);
    this.world.schedule(this, 0, 'signal', () => {
      this.handles.delete(pending);
      this.tell({ type: 'note', text: `gets ${signal}` });
      if (!process.emit(signal, signal)) this.endBy(signal);
    });
  }

  endBy(signal: NodeJS.Signals): void {
    const text = `is ended by ${signal}`;
    this.#end({ text, signal, detail: [`It ${text}.`] }, 'does not exit');
  }

  /** Calls a function in a later step, in the present asynchronous context. */
  later(delay: number, action: string, run: () => void): void {
    const request = { hasRef: () => true };
    const complete = this.world.bind(run);
    this.handles.add(request);
    this.world.schedule(this, delay, action, () => {
      this.handles.delete(request);
      complete();
    });
  }

  /** Ends it as Node does if there is nothing left to wait for. Gives whether the program has more to do first. */
  endIfIdle(isAgain: boolean): boolean {
    if (this.isOver) return false;
    for (const handle of this.handles) if (handle.hasRef()) return false;
    if (!isAgain && process.emit('beforeExit', 0)) return true;
    const why = this.modules.isLoading
      ? 'its top-level await never ends'
      : 'it has nothing to wait for';
    this.#exit(this.modules.isLoading ? 13 : undefined, [`It ends because ${why}.`]);
    return false;
  }

  exit(code?: number | string): never {
    this.#exit(code, framesOf(new Error(), this.world.order.folder));
    throw ENDED;
  }

  /** Without the listeners of `exit`. */
  exitAtOnce(code?: number): never {
    this.#isExiting = true;
    return this.exit(code);
  }

  #exit(wanted: number | string | undefined, detail: readonly string[]): void {
    if (this.isOver) return;
    if (wanted !== undefined) process.exitCode = wanted;
    this.#emitExit();
    const code = Number(process.exitCode ?? 0) & 255;
    const text = `exits with code ${code}`;
    this.#end({ text, code, detail: [`It ${text}.`, ...detail] }, 'does not exit');
  }

  #emitExit(): void {
    if (this.#isExiting) return;
    this.#isExiting = true;
    process.emit('exit', Number(process.exitCode ?? 0));
  }

  /** An error of its main module is an uncaught one like any other. */
  failToLoad(error: unknown): void {
    this.modules.isLoading = false;
    process.nextTick(() => {
      throw error;
    });
  }

  /** An error that the program has not caught. Node emits no `exit` if the error comes from a handler of such errors. */
  crash(error: unknown, emitsExit = true): void {
    if (this.isOver) return;
    try {
      process.exitCode = 1;
      if (emitsExit) this.#emitExit();
    } catch {
      // Node ignores these, too.
    }
    const replaced = dropPatches(this).slice(0, NAMED).join(', ');
    const { name = 'value', code = name } = Object(error) as { name?: string; code?: unknown };
    const { cause } = Object(error) as { cause?: unknown };
    const [first = ''] = String(error).split('\n');
    const detail = [
      ...String(error).split('\n').slice(0, 10),
      ...framesOf(error, this.world.order.folder),
      ...(cause === undefined ? [] : [`caused by ${String(cause)}`]),
      ...(replaced
        ? [
            `It has replaced ${replaced}, which the simulator may call too. If that is the cause, leave the patch out in the test.`,
          ]
        : []),
    ];
    this.#end(
      { text: `ends with ${first}`, detail },
      `does not end with an uncaught ${String(code)}`,
    );
  }

  /**
   * A supervisor starts it again, if it has one; that would not help a program that fails at its first start. An end that
   * is not expected is refused with this clause.
   */
  #end(end: Omit<Exit, 'type' | 'isAsked' | 'file'>, clause: string): void {
    if (this.isOver) return;
    const { machine, world, result, isStopping: isAsked } = this;
    const { exit } = machine.order;
    const isAtOnce =
      machine.starts === 1
      && world.time === this.startedAt
      && !world.faults.of(['fullDisk'], machine);
    const isRestarted = exit === 'restart' && !isAtOnce && !isAsked;
    const hasThrown = end.code === undefined && end.signal === undefined;
    // All JavaScript of a database server is the simulator's, so a restart would hide a bug of ours.
    if (hasThrown && machine.database) this.refuse('can be simulated', end.detail);
    else if (result !== undefined && !hasThrown) {
      result.code = end.code;
      this.#finish({ type: 'note', text: `its command ${end.text}` });
    } else if (
      result === undefined
      && (isRestarted
        || (exit === 'done' && end.code === 0)
        || (isAsked && (!hasThrown || exit === 'restart')))
    ) {
      this.#finish({ type: 'exit', ...end, isAsked, file: this.command.file });
      if (isRestarted) world.restart(machine, this.#restartDelay());
    } else this.#refuseEnd(clause, end.detail, isAtOnce || result !== undefined);
  }

  #restartDelay(): number {
    const { machine } = this;
    const isSteady = this.world.time - this.startedAt >= STEADY_MS;
    machine.failures = isSteady ? 1 : machine.failures + 1;
    return Math.min(RESTART_MS * 2 ** (machine.failures - 1), LONGEST_RESTART_MS);
  }

  #refuseEnd(clause: string, detail: readonly string[], isNeverAllowed: boolean): void {
    const missing = [...this.missing].filter(([, place]) => place !== undefined).slice(-NAMED);
    this.refuse(clause, [
      ...detail,
      ...[...this.machine.unknownHosts].map((host) => `It ${formatUnknownHost(host)}.`),
      ...missing.map(
        ([name, place]) => `It read the variable ${name} at ${place}, and \`env\` has none.`,
      ),
      ...(isNeverAllowed ? [] : ["If it may end, say so: `exit: 'done'` or `exit: 'restart'`."]),
    ]);
  }

  /** Ends the behaviour. */
  refuse(clause: string, detail: readonly string[]): void {
    this.#finish({ type: 'refused', clause: `${this.machine.order.group} ${clause}`, detail });
  }

  /** Refuses the call that is being made. */
  refuseCall(clause: string, ...detail: readonly string[]): never {
    dropPatches(this);
    this.refuse(clause, [...detail, ...framesOf(new Error(), this.world.order.folder)]);
    throw ENDED;
  }

  cannot(what: string): never {
    return this.refuseCall('uses only what can be simulated', unsupportedMessage(what));
  }

  #finish(last: Output): void {
    this.tell(last);
    this.kill();
  }

  /** Without power, peers are not told that its connections end. */
  kill(hasPower = true): void {
    if (this.isOver) return;
    for (const handle of [...this.handles]) handle.release?.(hasPower);
    this.isOver = true;
    this.jobs.length = 0;
    this.machine.running.delete(this);
    for (const tell of this.onEnd) tell();
  }
}

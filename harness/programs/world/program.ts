/** # One run of a program, from its start to its end */
import { Random } from '../../simulation/random.ts';
import { framesOf } from './compile.ts';
import type { OpenFile } from './disk.ts';
import type { Output } from './messages.ts';
import { Modules } from './modules.ts';
import type { Machine, World } from './world.ts';

/** A timer, a socket or a request. The program ends when none of them has a reference. */
export interface Handle {
  hasRef(): boolean;
  /** What the operating system does with it when the program ends. */
  release?(): void;
}

/** Thrown to leave the code of a program that has ended. */
const ENDED = new Error('the program has ended');

/** Time zero of every behaviour. */
const EPOCH = Date.UTC(2030, 0, 1);

/** A program that waits for the clock in a loop sees a millisecond pass after this many readings in one step. */
const READINGS = 10_000;

/** How many missing variables are named. */
const NAMED = 5;

export class Program {
  readonly world: World;
  readonly machine: Machine;
  readonly random: Random;
  readonly modules: Modules = new Modules(this);
  readonly handles = new Set<Handle>();
  readonly files = new Map<number, OpenFile>();
  /** What it has added to `globalThis`. */
  readonly globals = new Map<PropertyKey, PropertyDescriptor>();
  /** Work for Node's thread pool. It runs when the program is at rest, one job at a time. */
  readonly jobs: ((done: () => void) => void)[] = [];
  /** Variables of the environment that its own code has looked for in it, with the place. */
  readonly missing = new Map<string, string | undefined>();
  readonly startedAt: number;
  folder: string;
  exitCode: number | string | undefined;
  isOver = false;
  /** How often the clock was read in this step. */
  readings = 0;

  constructor(world: World, machine: Machine, seed: number) {
    this.world = world;
    this.machine = machine;
    this.random = new Random(seed);
    this.folder = world.order.folder;
    this.startedAt = world.time;
  }

  /** The monotonic clock, in milliseconds since the start. */
  uptime(): number {
    if (++this.readings % READINGS === 0) this.machine.spun++;
    return (this.world.time - this.startedAt) * this.machine.rate + this.machine.spun;
  }

  /** The wall clock. */
  now(): number {
    const { rate, offset } = this.machine;
    return Math.floor(EPOCH + offset + this.startedAt * rate + this.uptime());
  }

  tell(output: Output): void {
    if (!this.isOver) this.world.tell(output);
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

  #exit(wanted: number | string | undefined, detail: readonly string[]): void {
    if (this.isOver) return;
    const code = Number(wanted ?? process.exitCode ?? 0);
    const listeners = process.listeners('exit');
    process.removeAllListeners('exit');
    for (const listener of listeners) listener(code);
    const how = `exits with code ${code}`;
    if (code === 0 && this.machine.order.exit === 'done') this.#end({ type: 'exit' });
    else this.#fail(how, 'does not exit', [`It ${how}.`, ...detail]);
  }

  /** An error that the program has not caught. */
  crash(error: unknown): void {
    const { name = 'value', code = name } = Object(error) as { name?: string; code?: unknown };
    const { cause } = Object(error) as { cause?: unknown };
    const [first = ''] = String(error).split('\n');
    this.#fail(`ends with ${first}`, `does not end with an uncaught ${String(code)}`, [
      ...String(error).split('\n').slice(0, 10),
      ...framesOf(error, this.world.order.folder),
      ...(cause === undefined ? [] : [`caused by ${String(cause)}`]),
    ]);
  }

  /** A supervisor starts it again, if it has one. That would not help a program that fails at its first start. */
  #fail(how: string, clause: string, detail: readonly string[]): void {
    if (this.isOver) return;
    const isAtOnce = this.machine.starts === 1 && this.world.time === this.startedAt;
    if (this.machine.order.exit === 'restart' && !isAtOnce) {
      this.#end({ type: 'note', text: how });
      this.world.restart(this.machine);
      return;
    }
    const missing = [...this.missing].filter(([, place]) => place !== undefined).slice(-NAMED);
    this.refuse(clause, [
      ...detail,
      ...missing.map(
        ([name, place]) => `It read the variable ${name} at ${place}, and \`env\` has none.`,
      ),
      ...(isAtOnce ? [] : ["If it may end, say so: `exit: 'done'` or `exit: 'restart'`."]),
    ]);
  }

  /** Ends the behaviour. */
  refuse(clause: string, detail: readonly string[]): void {
    this.#end({ type: 'refused', clause: `${this.machine.order.group} ${clause}`, detail });
  }

  /** Refuses the call that is being made. */
  refuseCall(clause: string, ...detail: readonly string[]): never {
    this.refuse(clause, [...detail, ...framesOf(new Error(), this.world.order.folder)]);
    throw ENDED;
  }

  cannot(what: string): never {
    const way = 'Turn that off in the test, or give that part a stand-in.';
    return this.refuseCall('uses only what can be simulated', `It uses ${what}. ${way}`);
  }

  #end(last: Output): void {
    this.tell(last);
    this.kill();
  }

  kill(): void {
    if (this.isOver) return;
    for (const handle of [...this.handles]) handle.release?.();
    this.isOver = true;
    this.jobs.length = 0;
  }
}

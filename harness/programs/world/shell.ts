/** # What a script may do on the machines, as an operator does with ssh and scp */
import type { Command, Output } from './messages.ts';
import type { Ended, Program } from './program.ts';
import type { Machine } from './world.ts';

/** How long news of another machine takes, in milliseconds. */
const NEWS_MS = 1;

export class Shell {
  readonly #program: Program;

  constructor(program: Program) {
    this.#program = program;
  }

  /** The name of the script's own machine. */
  get name(): string {
    return this.#program.machine.order.name;
  }

  tell(output: Output): void {
    this.#program.tell(output);
  }

  /** Runs a command beside the machine's program. It has no exit code if the machine loses its power. */
  run(name: string, command: Command): Promise<Ended> {
    return this.#when((done) => this.#program.world.run(this.#machine(name), command, done));
  }

  /** From now on this is the machine's program. The one before must have been stopped. */
  start(name: string, command: Command): void {
    const machine = this.#machine(name);
    machine.command = command;
    this.#program.world.restart(machine, NEWS_MS);
  }

  /** Stops the machine's program with SIGTERM. It is not started again. */
  stop(name: string): Promise<void> {
    const machine = this.#machine(name);
    machine.command = undefined;
    this.#program.world.stop(machine);
    return this.ended(name);
  }

  /** Waits until the machine's program does not run. */
  ended(name: string): Promise<void> {
    const { program } = this.#machine(name);
    return this.#when((done) =>
      program?.isOver === false ? program.onEnd.push(() => done()) : done(),
    );
  }

  signal(name: string, signal: NodeJS.Signals): void {
    this.#machine(name).program?.signal(signal);
  }

  /** The next such line that a process on the machine prints. */
  line(name: string, pattern: RegExp): Promise<string> {
    const { readers } = this.#machine(name);
    return this.#when((done) => {
      const read = (line: string): void => {
        if (pattern.test(line) && readers.delete(read)) done(line);
      };
      readers.add(read);
    });
  }

  read(name: string, path: string): Buffer | undefined {
    const file = this.#machine(name).disk.find(path);
    return file && Buffer.from(file.bytes);
  }

  /** No fault keeps the file from the disk. */
  write(name: string, path: string, bytes: Uint8Array): void {
    this.#machine(name).disk.put(path, Uint8Array.from(bytes));
  }

  #machine(name: string): Machine {
    const found = this.#program.world.machines.find(({ order }) => order.name === name);
    if (found === undefined) throw new Error(`there is no machine ${name}`);
    return found;
  }

  /** The result comes in a step of the script, which does not end while it waits. */
  #when<Result = void>(begin: (done: (result: Result) => void) => void): Promise<Result> {
    const { handles, world } = this.#program;
    const waiting = { hasRef: () => true };
    handles.add(waiting);
    return new Promise((resolve) =>
      begin((result) =>
        world.schedule(this.#program, NEWS_MS, 'shell', () => {
          handles.delete(waiting);
          resolve(result);
        }),
      ),
    );
  }
}

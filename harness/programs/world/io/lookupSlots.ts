/**
 * # The slots for the name look-ups of one process
 *
 * libuv gives look-ups half of its threads. Further ones wait in order, and none can be cancelled. Here only a look-up
 * that waits for a silent name server takes a slot, since the others end within milliseconds.
 */
import { Fifo } from '../../../../impl/framework/fifo.ts';
import { NO_LOOKUP_SLOT } from '../../worldMessages.ts';
import type { SimProgram } from '../core/simProgram.ts';

interface Lookup {
  readonly name: string;
  /** Queries the name server. Returns for how long that is silent, and the callback. */
  start(): { readonly silentMs: number; readonly done: () => void };
}

export class LookupSlots {
  static readonly #byProgram = new WeakMap<SimProgram, LookupSlots>();
  readonly #program: SimProgram;
  readonly #queue = new Fifo<() => void>();
  readonly #knownNames = new Set<string>();
  #free: number;

  static of(program: SimProgram): LookupSlots {
    const slots = LookupSlots.#byProgram.get(program) ?? new LookupSlots(program);
    LookupSlots.#byProgram.set(program, slots);
    return slots;
  }

  private constructor(program: SimProgram) {
    this.#program = program;
    this.#free = Math.ceil(program.pool.threads / 2);
  }

  submit(lookup: Lookup): void {
    if (this.#free > 0) this.#start(lookup);
    else this.#queue.push(this.#program.world.bind(() => this.#start(lookup)));
  }

  #start({ name, start }: Lookup): void {
    const { silentMs, done } = start();
    const slots = silentMs > 0 ? 1 : 0;
    this.#free -= slots;
    if (this.#free === 0) {
      const note = NO_LOOKUP_SLOT[this.#knownNames.has(name) ? 'repeated' : 'first'];
      this.#program.addOutput({ type: 'note', text: `${note} ${name}` });
    }
    this.#knownNames.add(name);
    const end = (): void => {
      this.#free += slots;
      while (this.#free > 0 && this.#queue.length > 0) this.#queue.shift()?.();
      done();
    };
    this.#program.pool.submit('lookup', () => {}, end, { minMs: silentMs });
  }
}

/**
 * # The slots for the name look-ups of one process
 *
 * libuv lets DNS look-ups occupy half of its threads, the *slots*. Further ones queue, and none can be cancelled. Here
 * only a look-up whose name server does not respond takes a slot, since the others end within milliseconds.
 */
import { Fifo } from '../../../../impl/framework/fifo.ts';
import { NO_LOOKUP_SLOT } from '../../worldMessages.ts';
import type { SimProgram } from '../core/simProgram.ts';

interface Lookup {
  readonly name: string;
  /** Starts the query. Returns how long the name server fails to respond, and the callback that delivers the result. */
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

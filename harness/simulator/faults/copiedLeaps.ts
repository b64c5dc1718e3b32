/**
 * # A leap of a counter that other hosts only copy
 *
 * No packet can raise a coordinator's transaction number, so the system never counts on from a leap. The description
 * alone then shows that it would: when all values of the counter are shifted across the next limit, its handlers treat
 * a few real increments alike, and its invariants hold. One host then receives a number just past that limit.
 */
import { equal } from '../../../spec/framework/equal.ts';
import type { SimWorld } from '../world.ts';
import type { SimPacket } from '../worldEvent.ts';
import { type Counter, type CountingPhase, mapNumbers, maximaOf } from './counters.ts';
import { limitsAbove, MARGIN, sizeOf, timeoutStepsOf } from './leaps.ts';
import { hasSkippedBound, inputOf, type ModelInput, resultsOf } from './modelSteps.ts';

/** Steps are recorded from this value on. Other numbers in a state are mostly smaller or much larger. */
const FIRST_VALUE = 13;
/** A state that grows by more items in one leap grows with the counter. */
const MAX_GROWTH = 200;

export class CopiedLeapPhase<Payload, P extends SimPacket<Payload>>
  implements CountingPhase<Payload, P>
{
  readonly maxSteps: number;
  readonly #world: SimWorld<Payload, P>;
  readonly #counter: Counter;
  /** The inputs of the steps in which the counter has grown from `#first` to `#last`. */
  readonly #inputs: ModelInput[] = [];
  #first = 0;
  #last = 0;
  #hasTried = false;
  /** The leap, with its receiver and the size of that host's state before it. */
  #leap: { readonly to: number; readonly host: number; readonly size: number } | undefined;

  constructor(world: SimWorld<Payload, P>, counter: Counter) {
    this.#world = world;
    this.#counter = counter;
    this.maxSteps = timeoutStepsOf(counter);
  }

  /** The counter has passed the limit once the receiver's state holds the raised number. */
  get counters(): readonly Counter[] {
    if (this.#leap === undefined) return [];
    const { to, host, size } = this.#leap;
    const state = this.#world.stateOf(host);
    const isStored = [...maximaOf(state).values()].includes(to);
    return isStored && sizeOf(state) <= size + MAX_GROWTH
      ? [{ ...this.#counter, reached: to }]
      : [];
  }

  isDone(): boolean {
    return this.#hasTried && (this.#leap === undefined || this.counters.length > 0);
  }

  beforeStep(host: number, packet: P | undefined, clock: number): void {
    if (this.#first === 0 || this.#hasTried) return;
    this.#inputs.push(inputOf(this.#world, host, packet, clock));
  }

  hasSkippedBound(limit: number): boolean {
    return hasSkippedBound(this.#world, this.#inputs, (value) => this.#isCounter(value), limit);
  }

  observe({ src, dst, msg }: P): P | undefined {
    const world = this.#world;
    const { names } = world;
    const { field } = this.#counter;
    if (this.#hasTried || !names.includes(src) || !names.includes(dst)) return undefined;
    const message = world.messageOf(msg);
    this.#last = maximaOf(message).get(field) ?? 0;
    if (this.#last < FIRST_VALUE) return undefined;
    this.#first ||= this.#last;
    if (this.#last < this.#first + names.length + 2 * MARGIN) return undefined;
    this.#hasTried = true;
    const [limit = 0] = limitsAbove(this.#counter);
    // A multiple of the number of hosts, because a view or a ballot often names its leader by its remainder.
    const shift = names.length * Math.floor((limit - MARGIN - this.#first) / names.length);
    const raise = { field, to: this.#last + shift, limit };
    // From here on, a handler that does not return is no violation.
    world.raises.push(raise);
    if (!this.#allowsShift(shift)) return undefined;
    const payload = world.payloadOf(
      mapNumbers(message, (value, at) => (at === field && value === this.#last ? raise.to : value)),
    );
    if (payload === undefined) return undefined;
    const host = names.indexOf(dst);
    this.#leap = { to: raise.to, host, size: sizeOf(world.stateOf(host)) };
    return world.send(src, dst, payload, raise);
  }

  #isCounter(value: number): boolean {
    return value >= this.#first - MARGIN && value <= this.#last + this.#world.names.length + MARGIN;
  }

  #allowsShift(shift: number): boolean {
    const shifted = <Data>(data: Data): Data =>
      mapNumbers(data, (value) => (this.#isCounter(value) ? value + shift : value)) as Data;
    const results = (input: ModelInput) => resultsOf(this.#world.protocol, { ...input, now: 0 });
    return (
      this.#inputs.every((input) => equal(shifted(results(input)), results(shifted(input))))
      && this.#world.invariantsHoldAfter(shifted)
    );
  }
}

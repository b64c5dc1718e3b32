/**
 * # Faults that wait for an event
 *
 * An event is a machine's name followed by a line that it prints, `call`, `reply`, `sends to MACHINE`, or a text that
 * it passes to `Shell.mark`.
 */
import type { Fault } from '../scenario.ts';
import type { ProgramStep } from '../worldMessages.ts';

export const eventsOf = ({ output, sent }: ProgramStep): readonly string[] => [
  ...output.map((each) => (each.type === 'line' ? each.text : each.type)),
  ...sent.map(({ to }) => `sends to ${to}`),
];

export class Trigger {
  /** The fault, with its current victim. */
  fault: Fault;
  readonly delay: number;
  readonly #event: RegExp;
  readonly #victim: RegExp | undefined;
  #remaining: number;

  constructor(fault: Fault, { event, victim, count, delay }: NonNullable<Fault['after']>) {
    [this.fault, this.delay, this.#remaining] = [fault, delay, count];
    this.#event = new RegExp(event);
    this.#victim = victim === undefined ? undefined : new RegExp(victim);
  }

  /** Takes the events of a step, which count as one. Returns true if the fault is due. */
  observe({ program, time }: ProgramStep, events: readonly string[]): boolean {
    if (events.some((each) => this.#victim?.test(each))) this.fault = { ...this.fault, program };
    return (
      time >= this.fault.at
      && events.some((each) => this.#event.test(each))
      && --this.#remaining === 0
    );
  }
}

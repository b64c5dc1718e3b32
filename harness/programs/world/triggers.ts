/**
 * # Faults that wait for an event
 *
 * An event is a machine's name followed by a line that it prints, `call`, `reply`, `sends to MACHINE`, or a text that
 * it passes to `Shell.mark`.
 */
import type { Fault } from '../scenario.ts';
import type { ProgramStep } from '../worldMessages.ts';

export interface MachineEvent {
  readonly program: string;
  readonly text: string;
}

export const machineEvent = (program: string, text: string): MachineEvent => ({
  program,
  text: `${program} ${text}`,
});

export const eventsOf = ({ program, output, sent }: ProgramStep): readonly MachineEvent[] => [
  ...output.map((each) => machineEvent(program, each.type === 'line' ? each.text : each.type)),
  ...sent.map(({ to }) => machineEvent(program, `sends to ${to}`)),
];

export class Trigger {
  /** The fault, with its current victim. */
  fault: Fault;
  readonly delay: number;
  readonly #event: RegExp;
  readonly #victim: RegExp | undefined;
  #remaining: number;

  constructor(fault: Fault, { event, victim, count, delay }: NonNullable<Fault['after']>) {
    this.fault = fault;
    this.delay = delay;
    this.#remaining = count;
    this.#event = new RegExp(event);
    this.#victim = victim === undefined ? undefined : new RegExp(victim);
  }

  /** Takes the events of one step, which count as at most one match. Returns true if the fault is due. */
  observe(time: number, events: readonly MachineEvent[]): boolean {
    const victim = events.findLast(({ text }) => this.#victim?.test(text));
    if (victim) this.fault = { ...this.fault, program: victim.program };
    return (
      time >= this.fault.at
      && events.some(({ text }) => this.#event.test(text))
      && --this.#remaining === 0
    );
  }
}

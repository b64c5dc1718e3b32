/** # How a script reports to the checker */
import type { Shell } from '../../../programs/world/shell.ts';
import { recordCall } from '../../cluster/scripts/script.ts';
import { GOALS, type GoalName } from '../goals.ts';
import { REPORT, type Report, type TimedCall } from '../reports.ts';
import { CLAUSES } from '../requirements.ts';

export class Reporter {
  readonly #shell: Shell;

  constructor(shell: Shell) {
    this.#shell = shell;
  }

  /** The checker gives each call a deadline. Returns true if the call has succeeded. */
  call(text: string, call: TimedCall, execute: () => Promise<unknown>): Promise<boolean> {
    const formatReply = (): string => `${call.bytes} bytes`;
    const executeForEffect = async (): Promise<void> => void (await execute());
    return recordCall(this.#shell, [text.split(' ')], call, executeForEffect, formatReply);
  }

  /** `bytes` is the data that servers have to copy for the task. */
  async task(text: string, work: () => Promise<unknown>, bytes = 0): Promise<void> {
    await this.call(text, { op: 'task', bytes, route: 'direct' }, work);
  }

  report(value: Report): void {
    this.#shell.addOutput({ type: 'observed', name: REPORT, value });
  }

  note(text: string): void {
    this.#shell.addOutput({ type: 'note', text });
  }

  meet(goal: GoalName): void {
    this.note(GOALS[goal].text);
  }

  /** Ends the behaviour. */
  violate(clause: keyof typeof CLAUSES, detail: string): void {
    this.#shell.addOutput({ type: 'violation', clause: CLAUSES[clause], detail: [detail] });
  }
}

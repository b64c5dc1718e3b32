/** # Coverage goals: which of them a behaviour has met */

import { checkOne } from '../../refinement/framework/viewRefinement.ts';
import { SystemViolation } from '../../refinement/framework/violation.ts';

export class Goals<Args extends readonly unknown[]> {
  readonly met: Record<string, boolean> = {};
  open: readonly string[];
  readonly #checks: Readonly<Record<string, (...args: Args) => boolean>>;

  constructor(checks: Readonly<Record<string, (...args: Args) => boolean>>) {
    this.#checks = checks;
    this.open = Object.keys(checks);
    for (const goal of this.open) this.met[goal] = false;
  }

  look(...args: Args): void {
    if (this.open.length === 0) return;
    for (const goal of this.open) if (this.#holds(goal, args)) this.met[goal] = true;
    if (this.open.some((goal) => this.met[goal])) {
      this.open = this.open.filter((goal) => !this.met[goal]);
    }
  }

  #holds(goal: string, args: Args): boolean {
    const verdict = checkOne(goal, this.#checks[goal] as (...args: Args) => boolean, ...args);
    if (verdict?.because === undefined) return verdict === undefined;
    throw new SystemViolation({ host: 'the system', step: 0, action: 'is looked at' }, verdict);
  }
}

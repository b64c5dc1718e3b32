/**
 * # Running hosts meet their duties
 *
 * A *duty* is an assumption of a liveness theorem that the servers must ensure, such as not suspecting a live leader.
 * After the faults have healed, each step is checked against each duty: a predicate on the `step`, one on the new
 * `state`, or `takesTurns`, which requires that a repeated action chooses every eligible peer eventually.
 */
import type {
  Assumption,
  Liveness,
  Types,
  World,
} from '../../../refinement/framework/liveness/theorem.ts';
import type { SystemStep } from '../../../refinement/framework/systemRefinement.ts';
import type { Waiver } from '../waivers.ts';
import type { HealedPhase, PhaseObserver } from './healedPhase.ts';

/** A host may skip an eligible peer `MAX_ROUNDS * hosts.length` times in a row, because its candidates change. */
const MAX_ROUNDS = 2;

type Step<T extends Types> = SystemStep<T['host'], T['message']>;
type Turns<T extends Types> = NonNullable<Assumption<T>['takesTurns']>;

export interface DutyRules<T extends Types> {
  readonly theorems: Liveness<T>['theorems'];
  readonly world: World<unknown>;
  /** The values of the theorems' constants for which a step is checked. Default: only `world`. */
  constantsFor?(step: Step<T>): readonly T['constants'][];
  /** By action name: for how long the action may still violate a duty, once the healed phase has settled. */
  readonly graceMs?: Readonly<Record<string, number>>;
  readonly exceptions?: readonly DutyException<T>[];
}

/** Excuses a step from all duties if `holds` is true. Each step is counted under `waiver`, as excused or not. */
export interface DutyException<T extends Types> {
  readonly waiver: Waiver;
  holds(step: Step<T>): boolean;
  /** The actions that it excuses. Default: all. */
  readonly actions?: readonly string[];
}

export class Duties<T extends Types> implements PhaseObserver<T['host'], T['message']> {
  readonly #phase: HealedPhase<T['host']>;
  readonly #rules: DutyRules<T>;
  readonly #duties: readonly (readonly [sentence: string, duty: Assumption<T>])[];
  /** By duty, host and peer: how often in a row the peer was eligible and not chosen. */
  readonly #passedOver = new Map<string, number>();

  constructor(phase: HealedPhase<T['host']>, rules: DutyRules<T>) {
    this.#phase = phase;
    this.#rules = rules;
    this.#duties = Object.values(rules.theorems)
      .flatMap(({ assumes }) => Object.entries(assumes))
      .filter(([, { isDuty }]) => isDuty)
      .filter(([, duty], index, all) => all.findIndex(([, other]) => other === duty) === index);
  }

  step(step: Step<T>, time: number): void {
    for (const { waiver, holds } of this.#rules.exceptions ?? [])
      this.#phase.waived.count(waiver, holds(step));
    const constants = this.#rules.constantsFor?.(step) ?? [this.#rules.world];
    for (const [sentence, duty] of this.#duties) {
      for (const c of constants) {
        if (duty.step?.(step, c) === false || duty.state?.(step.step.state, c) === false)
          this.#onViolation(sentence, step, time, `takes ${step.action}`);
      }
      if (duty.takesTurns?.action === step.action)
        this.#countTurn(sentence, duty.takesTurns, step, time);
    }
  }

  #onViolation(sentence: string, step: Step<T>, time: number, deed: string): void {
    const { graceMs, exceptions = [] } = this.#rules;
    const grace = graceMs?.[step.action];
    if (grace !== undefined && time <= grace + this.#phase.settlingMs) return;
    const isExcused = exceptions.some(
      ({ holds, actions = [step.action] }) => actions.includes(step.action) && holds(step),
    );
    if (!isExcused)
      this.#phase.violate(step.host, sentence, `it ${deed}, ${time} ms after healing`);
  }

  #countTurn(sentence: string, turns: Turns<T>, step: Step<T>, time: number): void {
    const { hosts, isLive } = this.#rules.world;
    for (const peer of hosts.filter(isLive)) {
      const key = `${sentence} ${step.host} ${peer}`;
      const isChosen = turns.chooses(step.choice as never, peer);
      const isPassedOver = !isChosen && turns.isEligible(step.before, peer);
      const count = isPassedOver ? (this.#passedOver.get(key) ?? 0) + 1 : 0;
      this.#passedOver.set(key, count);
      if (count > MAX_ROUNDS * hosts.length)
        this.#onViolation(sentence, step, time, `has passed over ${peer} ${count} times in a row`);
    }
  }
}

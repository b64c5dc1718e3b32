/**
 * # Interprets all actions until their types are a fixpoint
 *
 * Loop invariants take half of the time and rarely matter to types. So an action is first interpreted without them, as a *draft*.
 *
 * A type at first omits `undefined` and `null`. Where a value may be one of them, `inferredTypes.ts` records a failure
 * whose `position` names that alternative. Unless the solver rules the failure out, the type gets the alternative.
 */
import { and, type Bool } from '../smt/terms.ts';
import { type Execution, type Failure, reject } from '../symbolic/context.ts';
import type { Discharger } from './discharge.ts';
import type { SymbolicAction } from './symbolicProtocol.ts';
import type { RecordedStep, Situation, SymbolicSystem } from './symbolicSystem.ts';

const MAX_ROUNDS = 20;

/** An arbitrary history and host of the current types, and the steps of the actions that were interpreted on them. */
interface Attempt extends Omit<Situation, 'steps'> {
  readonly version: number;
  readonly steps: Map<SymbolicAction, readonly Execution<RecordedStep>[]>;
  readonly drafts: Set<SymbolicAction>;
}

/** Whether a loop invariant may rule out an alternative that would widen a type. */
const dependsOnInvariant = ({ failures }: Execution<RecordedStep>): boolean =>
  failures.some(({ position, iteration }) => position !== undefined && iteration !== undefined);

class TypeInference {
  readonly #system: SymbolicSystem;
  readonly #discharger: Discharger;
  #attempt: Attempt | undefined;

  constructor(system: SymbolicSystem, discharger: Discharger) {
    this.#system = system;
    this.#discharger = discharger;
  }

  /** Widens the types by each omitted `undefined` or `null` that the solver cannot rule out. True if any grew. */
  async allowPossible(failures: readonly Failure[], premises: Bool): Promise<boolean> {
    const { version } = this.#system.types;
    await Promise.all(
      failures.map(async ({ position, condition }) => {
        const formula = and(this.#system.premises, premises, condition);
        if (position !== undefined && !(await this.#discharger.isObviouslyFalse(position, formula)))
          this.#system.types.allow(position);
      }),
    );
    return version !== this.#system.types.version;
  }

  /** Starts again if a type has grown. */
  async current(): Promise<Attempt> {
    const system = this.#system;
    while (this.#attempt?.version !== this.#system.types.version) {
      const { version } = this.#system.types;
      const me = system.actingHost();
      const history = system.anyHistory('');
      this.#attempt = { version, history, me, steps: new Map(), drafts: new Set() };
      await this.allowPossible(system.init(me.name).failures, system.hosts.has(me.name));
    }
    return this.#attempt;
  }

  /** If a type grows meanwhile, the steps are left in an attempt that is no longer current. */
  async interpret(action: SymbolicAction, allowsDraft: boolean): Promise<void> {
    const attempt = await this.current();
    const isDone = attempt.steps.has(action) && (allowsDraft || !attempt.drafts.has(action));
    if (isDone) return;
    const run = () =>
      this.#system.inputsOf(action).map((message) => this.#system.step(attempt, action, message));
    const { result: steps, isDraft } = allowsDraft
      ? this.#system.annotations.withoutLoopInvariants(run)
      : { result: run(), isDraft: false };
    if (isDraft && steps.some(dependsOnInvariant)) return this.interpret(action, false);
    if (isDraft) attempt.drafts.add(action);
    else attempt.drafts.delete(action);
    attempt.steps.set(
      action,
      steps.filter(({ result, failures }) => result.isEnabled !== false || failures.length > 0),
    );
    const failures = steps.flatMap((step) => step.failures);
    if (await this.allowPossible(failures, this.#system.hosts.has(attempt.me.name)))
      await this.interpret(action, allowsDraft);
  }
}

/** Returns the steps of the selected actions. They start from arbitrary values of the final types, and no action widens any of them. */
export async function inferTypes(
  system: SymbolicSystem,
  discharger: Discharger,
  selected: readonly SymbolicAction[],
): Promise<Situation> {
  const inference = new TypeInference(system, discharger);
  const { types, annotations } = system;
  const { actions } = system.protocol;
  for (let round = 0; round < MAX_ROUNDS; round++) {
    for (const action of actions) await inference.interpret(action, true);
    for (const { failures = [] } of annotations.contracts.parts())
      await inference.allowPossible(failures, true);
    const { history, me, steps, version } = await inference.current();
    // A type that grew in this round began a new attempt, which lacks the earlier actions.
    const hasAllActions = steps.size >= actions.length;
    if (!hasAllActions) continue;
    for (const action of selected)
      if (version === types.version) await inference.interpret(action, false);
    if (version === types.version)
      return { history, me, steps: selected.flatMap((action) => steps.get(action) ?? []) };
  }
  return reject(
    'a state whose type keeps growing',
    'Keep recursive data out of states and messages.',
  );
}

/** # Interprets all actions until their types are a fixpoint */
import { and, type Bool } from '../smt/terms.ts';
import { type Execution, type Failure, reject } from '../symbolic/context.ts';
import type { Contracts } from './contracts.ts';
import type { InferredTypes } from './inferredTypes.ts';
import type { SymbolicAction } from './symbolicProtocol.ts';
import type { RecordedStep, Situation, SymbolicSystem } from './symbolicSystem.ts';

const MAX_ROUNDS = 20;

/** Whether a formula is proved false, with little effort. */
type Refute = (label: string, formula: Bool) => Promise<boolean>;

/** An arbitrary history and host of the current types, and the steps of the actions that were interpreted on them. */
interface Attempt extends Omit<Situation, 'steps'> {
  readonly version: number;
  readonly steps: Map<SymbolicAction, readonly Execution<RecordedStep>[]>;
}

class TypeInference {
  readonly #system: SymbolicSystem;
  readonly #types: InferredTypes;
  readonly #refutes: Refute;
  #attempt: Attempt | undefined;

  constructor(system: SymbolicSystem, types: InferredTypes, refutes: Refute) {
    this.#system = system;
    this.#types = types;
    this.#refutes = refutes;
  }

  /** Widens the types by the alternatives that are not impossible. Returns whether there were any. */
  async allowPossible(failures: readonly Failure[], premises: Bool): Promise<boolean> {
    const { version } = this.#types;
    await Promise.all(
      failures.map(async ({ position, condition }) => {
        const formula = and(this.#system.premises, premises, condition);
        if (position !== undefined && !(await this.#refutes(position, formula)))
          this.#types.allow(position);
      }),
    );
    return version !== this.#types.version;
  }

  /** Starts again if a type has grown. */
  async current(): Promise<Attempt> {
    const system = this.#system;
    while (this.#attempt?.version !== this.#types.version) {
      const { version } = this.#types;
      const me = system.actingHost();
      this.#attempt = { version, history: system.anyHistory(''), me, steps: new Map() };
      await this.allowPossible(system.init(me.name).failures, system.hosts.has(me.name));
    }
    return this.#attempt;
  }

  /** If a type grows meanwhile, the steps are left in an attempt that is no longer current. */
  async interpret(action: SymbolicAction): Promise<void> {
    const attempt = await this.current();
    if (attempt.steps.has(action)) return;
    const steps = this.#system
      .inputsOf(action)
      .map((message) => this.#system.step(attempt, action, message));
    attempt.steps.set(
      action,
      steps.filter(({ result, failures }) => result.isEnabled !== false || failures.length > 0),
    );
    const failures = steps.flatMap((step) => step.failures);
    if (await this.allowPossible(failures, this.#system.hosts.has(attempt.me.name)))
      await this.interpret(action);
  }
}

/** Returns steps that start from arbitrary values of the final types, and that widen none of them. */
export async function inferTypes(
  system: SymbolicSystem,
  types: InferredTypes,
  contracts: Contracts,
  refutes: Refute,
): Promise<Situation> {
  const inference = new TypeInference(system, types, refutes);
  const { actions } = system.protocol;
  for (let round = 0; round < MAX_ROUNDS; round++) {
    for (const action of actions) await inference.interpret(action);
    for (const { failures } of contracts.parts()) await inference.allowPossible(failures, true);
    const { history, me, steps } = await inference.current();
    if (steps.size === actions.length)
      return { history, me, steps: actions.flatMap((action) => steps.get(action) ?? []) };
  }
  return reject(
    'a state whose type keeps growing',
    'Keep recursive data out of states and messages.',
  );
}

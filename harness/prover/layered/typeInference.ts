/** # Interprets all actions until their types are a fixpoint */
import { and, type Bool } from '../smt/terms.ts';
import { type Execution, type Failure, reject } from '../symbolic/context.ts';
import type { Contracts } from './contracts.ts';
import type { InferredTypes } from './inferredTypes.ts';
import type { RecordedStep, Situation, SymbolicSystem } from './symbolicSystem.ts';

const MAX_ROUNDS = 20;

/** Whether a formula is proved false, with little effort. */
type Refute = (label: string, formula: Bool) => Promise<boolean>;

/** Returns the last round, in which no type has grown. Its steps start from arbitrary values of the final types. */
export async function inferTypes(
  system: SymbolicSystem,
  types: InferredTypes,
  contracts: Contracts,
  refutes: Refute,
): Promise<Situation> {
  /** Widens the types by the alternatives that are not impossible. Returns whether there were any. */
  async function allowPossible(failures: readonly Failure[], premises: Bool): Promise<boolean> {
    const { version } = types;
    await Promise.all(
      failures.map(async ({ position, condition }) => {
        if (
          position !== undefined
          && !(await refutes(position, and(system.premises, premises, condition)))
        )
          types.allow(position);
      }),
    );
    return version !== types.version;
  }

  for (let round = 0; round < MAX_ROUNDS; round++) {
    const { version } = types;
    let seen: { readonly version: number; readonly start: Omit<Situation, 'steps'> } | undefined;
    const start = async (): Promise<Omit<Situation, 'steps'>> => {
      while (seen?.version !== types.version) {
        const current = {
          version: types.version,
          start: { history: system.anyHistory(''), me: system.anyHost('me') },
        };
        const { name } = current.start.me;
        await allowPossible(system.init(name).failures, system.hosts.has(name));
        seen = current;
      }
      return seen.start;
    };
    const steps: Execution<RecordedStep>[] = [];
    for (const action of system.protocol.actions) {
      for (const message of system.inputsOf(action)) {
        for (let isWider = true; isWider; ) {
          const situation = await start();
          const step = system.step(situation, action, message);
          isWider = await allowPossible(step.failures, system.hosts.has(situation.me.name));
          if (step.result.isEnabled !== false || step.failures.length > 0) steps.push(step);
        }
      }
    }
    for (const { failures } of contracts.parts()) await allowPossible(failures, true);
    if (version === types.version) return { ...(await start()), steps };
  }
  return reject(
    'a state whose type keeps growing',
    'Keep recursive data out of states and messages.',
  );
}

/**
 * # The formulas of a protocol, against its real steps
 *
 * The symbolic step starts from arbitrary values of the inferred types. Its hosts, settings, state, packet, clock and choice
 * are pinned to those of a real step. The solver must not refute that it is enabled, fails nowhere, and has the real result.
 * That includes that the real values have the inferred types. The history stays arbitrary.
 */
import { inspect } from 'node:util';
import { Discharger } from '../../../../prover/layered/discharge.ts';
import { withReading } from '../../../../prover/layered/reading.ts';
import type { LayeredSubject } from '../../../../prover/layered/subject.ts';
import type {
  RecordedStep,
  Situation,
  SymbolicSystem,
} from '../../../../prover/layered/symbolicSystem.ts';
import type { Solver } from '../../../../prover/smt/solver.ts';
import { and, type Bool, cached, eq, not, or } from '../../../../prover/smt/terms.ts';
import type { Execution } from '../../../../prover/symbolic/context.ts';
import { getProperty } from '../../../../prover/symbolic/members.ts';
import { NO_VALUE } from '../../../../prover/symbolic/values.ts';
import { denotes, isRefuted } from './pinning.ts';
import { HOSTS, isStutter, type RealStep } from './realSteps.ts';

export interface StepsComparison {
  /** The actions of the protocol for which no step was given. */
  readonly notCompared: readonly string[];
  /** The real steps that the solver refutes. */
  readonly disagreements: readonly string[];
  /** The control: the actions of the steps for which a wrong result is not refuted either. */
  readonly imprecise: readonly string[];
}

/** Half a second at most. */
const EFFORT = 500_000;

/** A step that does nothing or, if the real one does nothing, one that sends a packet. */
function wrongStep(real: RealStep): RealStep['step'] {
  const { me, before } = real;
  const sends = isStutter(real) ? [{ src: me, dst: me, msg: { type: 'invalid' } }] : [];
  return { state: before, sends };
}

class PinnedSystem {
  readonly #system: SymbolicSystem;
  readonly #start: Omit<Situation, 'steps'>;
  readonly #steps = new Map<string, readonly Execution<RecordedStep>[]>();

  constructor(system: SymbolicSystem) {
    this.#system = system;
    this.#start = { history: system.anyHistory(''), me: system.actingHost() };
  }

  /** Whether the input of the real step may have this result. */
  allows(real: RealStep, result: RealStep['step']): Bool {
    const { hosts, premises, protocol } = this.#system;
    const { me } = this.#start;
    const isTaken = ({ result: symbolic, failures }: Execution<RecordedStep>): Bool =>
      symbolic.step !== NO_VALUE
      && and(
        ...failures.map(({ condition }) => not(condition)),
        symbolic.isEnabled,
        eq(symbolic.now, real.now),
        denotes(symbolic.packet, real.packet),
        denotes(symbolic.choice, real.choice),
        denotes(getProperty(symbolic.step, 'state'), result.state),
        denotes(getProperty(symbolic.step, 'sends'), result.sends),
      );
    return and(
      premises,
      denotes(hosts.names, HOSTS),
      ...Object.values(protocol.settings).map((settings) => denotes(settings, real.settings)),
      eq(me.name, real.me),
      denotes(me.state, real.before),
      or(...this.#stepsOf(real).map(isTaken)),
    );
  }

  #stepsOf({ action, packet }: RealStep): readonly Execution<RecordedStep>[] {
    const system = this.#system;
    return cached(this.#steps, `${action} ${packet?.msg.type}`, () =>
      system.protocol.actions
        .filter(({ name }) => name === action)
        .flatMap((each) =>
          system
            .inputsOf(each)
            .filter((message) => message?.name === packet?.msg.type && !message?.isOversized)
            .map((message) => system.step(this.#start, each, message)),
        ),
    );
  }
}

export function compareSteps(
  subject: LayeredSubject,
  steps: readonly RealStep[],
  solver: Solver,
): Promise<StepsComparison> {
  return withReading({ subject, discharger: new Discharger(solver, 1) }, async ({ system }) => {
    const pinned = new PinnedSystem(system);
    const disagreements: string[] = [];
    const imprecise: string[] = [];
    for (const real of steps) {
      if (await isRefuted(solver, pinned.allows(real, real.step), EFFORT))
        disagreements.push(inspect(real, { depth: 9 }));
      else if (!(await isRefuted(solver, pinned.allows(real, wrongStep(real)), EFFORT)))
        imprecise.push(real.action);
    }
    const notCompared = system.protocol.actions
      .map(({ name }) => name)
      .filter((name) => !steps.some(({ action }) => action === name));
    return { notCompared, disagreements, imprecise };
  });
}

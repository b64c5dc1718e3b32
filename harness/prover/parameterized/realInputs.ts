/** # Real states and steps as the inputs of formulas for any number of hosts */
import { forEveryChoice } from '../../../protocol/framework/described/choices.ts';
import { hostContextOf } from '../../../protocol/framework/described/handlerRunner.ts';
import { equal } from '../../../spec/framework/equal.ts';
import type { RealStep } from '../proof/concrete.ts';
import type { Sample } from '../proof/samples.ts';
import { NAMES } from '../smt/erasure.ts';
import type { Model } from '../smt/model.ts';
import type { Constant } from '../smt/terms.ts';
import { mayCount } from '../symbolic/captures.ts';
import { type Failure, reject } from '../symbolic/context.ts';
import { modelOf } from '../symbolic/inputs.ts';
import { TIE, type TieBreak } from '../symbolic/ties.ts';
import {
  type AnyPacket,
  type Choice,
  type ConcreteState,
  chosenValueOf,
} from '../systems/subject.ts';
import { FLEXIBLE_COUNT, type Role } from './hosts.ts';
import type { Hypothesis, Obligation } from './obligations.ts';
import { type Provenance, pastStatesOf } from './provenance.ts';
import type { Run } from './samples.ts';
import { INPUTS, type StepScope } from './system.ts';

type Inputs = Map<string, unknown>;
type Choices = Pick<RealStep, 'picks' | 'chose' | 'used'>;

const NO_OP = (): undefined => undefined;

export class RealInputs {
  readonly #hypothesis: Hypothesis;
  readonly #run: Run;
  readonly #state: ConcreteState;
  readonly #inputs: Inputs;
  readonly #isDense: boolean;

  constructor(hypothesis: Hypothesis, run: Run, state: ConcreteState, isDense: boolean) {
    const { ids, roles, subject } = run;
    const { hosts, ghost, view, packets } = state;
    this.#hypothesis = hypothesis;
    this.#run = run;
    this.#state = state;
    this.#isDense = isDense;
    // Negative ids count from the end.
    const byId = [...ids.keys()].toSorted(
      (a, b) => Number(this.#idOf(a) < 0) - Number(this.#idOf(b) < 0),
    );
    this.#inputs = new Map<string, unknown>([
      [NAMES, new Map(ids.map((id, host) => [id, subject.hosts[host]]))],
      [FLEXIBLE_COUNT, ids.filter((id) => id >= 0).length],
      ['ghost', ghost],
      ['view', view],
    ]);
    for (const role of new Set(roles))
      this.#inputs.set(
        INPUTS.states(role),
        byId.map((host) => (roles[host] === role ? hosts[host] : undefined)),
      );
    for (const type of hypothesis.system.network.keys())
      this.#inputs.set(
        INPUTS.packets(type),
        packets.map((each) => (each.msg.type === type ? each : undefined)),
      );
  }

  /** The domain of its quantifiers also covers `results`. */
  model(results?: unknown): Model {
    return modelOf(this.#inputs, results, this.#isDense);
  }

  breakTies(tieBreak: TieBreak): this {
    this.#inputs.set(TIE, tieBreak);
    return this;
  }

  /** Adds a step from this state. */
  addStep({ step }: Obligation, sample: Sample): this {
    this.#inputs.set(INPUTS.me, this.#idOf(sample.step.host));
    this.#addPacket(this.#inputs, sample, 0);
    this.#addChoices(this.#inputs, step.choices, sample.step, () => this.model(sample.step));
    return this;
  }

  /** Adds the choices with which the hosts have started in these states. */
  addStarts(states: ConcreteState['hosts']): this {
    const { system, starts } = this.#hypothesis;
    const { configuration, roles, subject } = this.#run;
    for (const [host, me] of subject.hosts.entries()) {
      const { program, index } = system.hosts.roles[roles[host] as number] as Role;
      const runs = forEveryChoice(
        (pick) => {
          const choices = { picks: [] as number[], chose: [] as unknown[], used: [] };
          const choose = (options: readonly unknown[]): unknown => {
            choices.picks.push(pick([...options.keys()]));
            choices.chose.push(options[choices.picks.at(-1) as number]);
            return choices.chose.at(-1);
          };
          const start = { ...hostContextOf(configuration, me), choose, set: NO_OP, cancel: NO_OP };
          return { ...choices, state: program.initial(start as never) };
        },
        () => reject('so many choices in `initial`', 'Pass fewer options to `choose`.'),
      );
      const real = runs.find(({ state }) => equal(state, states[host]));
      const start = starts[index];
      if (real && start)
        this.#addScope(
          { kind: 'start', variables: [start.id] },
          [this.#idOf(host)],
          start.choices,
          real,
        );
    }
    return this;
  }

  /** Adds the steps that have led to this state. */
  addHistory(provenance: Provenance, history: readonly Sample[]): this {
    const { roles } = this.#run;
    for (const role of new Set(roles))
      this.#inputs.set(
        pastStatesOf(role),
        history.map(({ state, step: { host } }) =>
          roles[host] === role ? state.hosts[host] : undefined,
        ),
      );
    for (const [number, sample] of history.entries()) {
      const { transition } = obligationOf(this.#hypothesis, this.#run, sample) ?? {};
      const own: Inputs = new Map();
      this.#addPacket(own, sample, number);
      const values = [number, this.#idOf(sample.step.host)];
      this.#addScope(provenance.scope, values, provenance.choicesOf(transition), sample.step, own);
    }
    return this;
  }

  #idOf(host: number): number {
    return this.#run.ids[host] as number;
  }

  #numberOf(packet: AnyPacket | undefined): number {
    const { packets } = this.#state;
    const same = packets.indexOf(packet as AnyPacket);
    return same >= 0 ? same : packets.findIndex((each) => equal(each, packet));
  }

  #addPacket(own: Inputs, { transition, packet }: Sample, event: number): void {
    own.set(INPUTS.received, transition.isExternal ? event : this.#numberOf(packet));
    if (!transition.isExternal) return;
    const name = `${INPUTS.forged}.${transition.type}`;
    const forged = (this.#inputs.get(name) ?? []) as unknown[];
    forged[event] = packet;
    this.#inputs.set(name, forged);
  }

  #addScope(
    { kind, variables }: StepScope,
    values: readonly Constant[],
    choices: readonly Choice[],
    real: Choices,
    own: Inputs = new Map(),
  ): void {
    this.#inputs.set(INPUTS.scope(kind, values[0]), own);
    this.#addChoices(own, choices, real, () => this.model(real).where(variables, values));
  }

  #addChoices(
    own: Inputs,
    choices: readonly Choice[],
    real: Choices & { host?: number },
    model: () => Model,
  ): void {
    const picks = [...real.picks];
    const used = [...real.used];
    const chose = [...real.chose];
    const dst = this.#run.subject.hosts[real.host ?? 0] as string;
    for (const { input, guard, size } of choices) {
      if (picks.length === 0 || (guard !== true && !model().holds(guard))) continue;
      const count = size === undefined ? 1 : (model().evaluate(size) as number);
      const [pick] = picks.splice(0, count);
      const quorum = used
        .splice(0, size === undefined ? 0 : count)
        .map(
          ({ from, message }) => [from, this.#numberOf({ src: from, dst, msg: message })] as const,
        );
      own.set(input, size === undefined ? pick : new Map(quorum));
      own.set(chosenValueOf(input), chose.shift());
    }
  }
}

export const obligationOf = (
  { obligations }: Hypothesis,
  { roles }: Run,
  { transition: { host, action, type, isExternal } }: Sample,
): Obligation | undefined =>
  obligations.find(
    ({ transition: each }) =>
      each !== undefined
      && each.host === roles[host]
      && each.action === action
      && each.type === type
      && each.isExternal === isExternal,
  );

/** For each transition and number of hosts. */
const EXAMINED_STEPS = 5;

/** Code outside the subset that runs in a real step. No invariant can rule it out. */
export function findReachedUnsupported(
  hypothesis: Hypothesis,
  runs: readonly Run[],
): Failure | undefined {
  for (const run of runs) {
    const isDense = mayCount(run.subject.code);
    const steps = run.samples.filter(({ step }) => !step.hasThrown);
    for (const [obligation, own] of Map.groupBy(steps, (each) =>
      obligationOf(hypothesis, run, each),
    )) {
      const failures = new Set(obligation?.goals.flatMap((goal) => goal.failures));
      const unsupported = [...failures].filter(({ kind }) => kind === 'unsupported');
      if (obligation === undefined || unsupported.length === 0) continue;
      for (const sample of own.slice(-EXAMINED_STEPS)) {
        const inputs = new RealInputs(hypothesis, run, sample.state, isDense);
        const model = inputs.addStep(obligation, sample).model(sample.step);
        const reached = unsupported.find(({ condition }) => model.holds(condition));
        if (reached) return reached;
      }
    }
  }
  return undefined;
}

/** # Random situations for validation: reachable ones, and disturbed ones that have the same types */
import { ValueMutator } from '../../simulator/mutation/valueMutator.ts';
import { Random } from '../../simulator/random.ts';
import { Model } from '../smt/model.ts';
import { FOREIGN_STRING } from '../smt/script.ts';
import { cached, subterms } from '../smt/terms.ts';
import { conformed } from '../symbolic/conformance.ts';
import { lift, lower } from '../symbolic/heap.ts';
import { arbitrary } from '../symbolic/inputs.ts';
import type { Type } from '../symbolic/types.ts';
import { itemOf } from '../symbolic/values.ts';
import type { AnyPacket, ConcreteState, Fields } from '../systems/subject.ts';
import type { Situation } from './concrete.ts';
import type { Goal, Hypothesis } from './obligations.ts';
import { haveTypes, type Sample } from './samples.ts';

const TRAINING_STEPS = 100;
const OTHER_PACKETS = 2;
const MAX_ELEMENTS = 3;
/** Real code may loop up to a number. */
const MAX_NUMBER = 1_000_000;

/** Small numbers, and those around the constants of the proof, which random behaviours may never reach. */
function notableNumbers(goals: readonly Goal[]): readonly number[] {
  const constants = goals.flatMap(({ conclusion }) =>
    subterms(conclusion).flatMap(({ args }) => args.filter((arg) => typeof arg === 'number')),
  );
  const near = [...new Set([0, 3, ...constants])].flatMap((each) => [each - 1, each, each + 1]);
  return [...new Set(near)].filter((each) => Math.abs(each) <= MAX_NUMBER);
}

export class Situations {
  readonly #hypothesis: Pick<Hypothesis, 'subject' | 'types'>;
  readonly #random = new Random(1);
  readonly #mutator = new ValueMutator({ negative: true });
  readonly #byAction: readonly (readonly Sample[])[];
  readonly #numbers: readonly number[];

  constructor(
    hypothesis: Pick<Hypothesis, 'subject' | 'types'>,
    goals: readonly Goal[],
    samples: readonly Sample[],
  ) {
    this.#hypothesis = hypothesis;
    this.#numbers = notableNumbers(goals);
    const byAction = new Map<string, Sample[]>();
    for (const sample of samples) cached(byAction, sample.transition.action, () => []).push(sample);
    this.#byAction = [...byAction.values()];
    for (let count = 0; count < TRAINING_STEPS && samples.length > 0; count++)
      this.#mutator.learn(this.reachable().state);
  }

  /** Keeps only a few of the packets. All actions are equally likely. */
  reachable(): Situation {
    const { step, ...situation } = this.#random.pick(this.#random.pick(this.#byAction));
    const { state, packet } = situation;
    const packets = state.packets.filter(
      (each) =>
        each === packet
        || step.used.some(({ message }) => message === each.msg)
        || this.#random.happens(OTHER_PACKETS / state.packets.length),
    );
    return { ...situation, state: { ...state, packets } };
  }

  disturbed(): Situation {
    const situation = this.reachable();
    let { state } = situation;
    const position = state.packets.indexOf(situation.packet as AnyPacket);
    for (let changes = this.#random.pick([1, 2, 6]); changes > 0; changes--) {
      const next = this.#change(state);
      const [before, after] = [state, next].map(({ packets }) => packets[position]);
      if (
        after?.dst === before?.dst
        && after?.msg.type === before?.msg.type
        && this.#isWellTyped(next)
      )
        state = next;
    }
    const packets = state.packets.map((packet) => ({ ...packet }));
    return {
      ...situation,
      state: { ...state, packets },
      packet: packets[position] ?? situation.packet,
    };
  }

  #isWellTyped({ hosts, ghost, view, packets }: ConcreteState): boolean {
    const { types } = this.#hypothesis;
    const state = {
      hosts: hosts.map((fields, host) => conformed(lift(fields), types.hosts[host] as Type)),
      ghost: conformed(lift(ghost), types.ghost),
      view: lift(view),
    };
    const items = packets.map((each) => itemOf(lift(each)));
    return haveTypes(types, state, items) === true;
  }

  #change(state: ConcreteState): ConcreteState {
    const random = this.#random;
    const { types } = this.#hypothesis;
    if (random.happens(0.6)) return this.#mutator.alter(state, random);
    const host = random.below(state.hosts.length);
    const other = random.happens(0.5) ? this.reachable().state : undefined;
    if (state.view !== undefined && random.happens(0.3))
      return { ...state, view: other?.view ?? this.#generate(types.view) };
    if (state.ghost !== undefined && random.happens(0.5))
      return { ...state, ghost: other?.ghost ?? this.#generate(types.ghost) };
    return {
      ...state,
      hosts: state.hosts.with(
        host,
        other?.hosts[host] ?? (this.#generate(types.hosts[host] as Type) as Fields),
      ),
    };
  }

  #generate(type: Type): unknown {
    const options = {
      boolean: [true, true, false],
      number: this.#numbers,
      bigint: [0n],
      string: [...this.#hypothesis.subject.hosts, FOREIGN_STRING],
    };
    return lower(
      arbitrary(type, 'random', MAX_ELEMENTS),
      new Model(({ sort }) => this.#random.pick<unknown>(options[sort])),
    );
  }
}

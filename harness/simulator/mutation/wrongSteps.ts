/**
 * # Wrong steps
 *
 * An invariant that nothing violates may be vacuous. So while a behaviour is checked, altered copies of its steps are
 * made, and all invariants are evaluated after each. Altered steps are generally wrong, so an invariant that holds
 * after all of them is too weak.
 */
import {
  type GlobalState,
  RESTART,
  type SystemRefinement,
  type SystemStep,
} from '../../../refinement/framework/systemRefinement.ts';
import { GENERAL_INVARIANTS, hasThrown } from '../../../refinement/framework/viewRefinement.ts';
import type { Packet } from '../../../spec/framework/environment.ts';
import type { Verdict, Violation } from '../../../spec/framework/verdict.ts';
import type { Random } from '../random.ts';
import { ValueMutator } from './valueMutator.ts';

/** The first steps of each action are always altered. After that the rate falls, down to `MIN_ALTER_RATE`. */
const ALWAYS_ALTER_FIRST = 100;
const MIN_ALTER_RATE = 0.05;
const ALTERATIONS_PER_STEP = 8;
/** The share of states and messages kept as samples for altering other steps. */
const LEARN_RATE = 0.1;
/** The probability of evaluating the expensive invariants. */
const SAMPLED_INVARIANT_RATE = 0.1;

/** The field name under which the mutator stores messages. */
const MESSAGE_FIELD = 'message';

export class WrongSteps {
  /** The number of wrong steps that violated each invariant (by number or name) and each clause. */
  readonly invariants = new Map<string, number>();
  readonly clauses = new Map<string, number>();
  readonly #random: Random;
  readonly #mutator = new ValueMutator({ negative: true });
  readonly #invariantNames = new Set<string>();
  readonly #actionCounts = new Map<string, number>();

  constructor(random: Random) {
    this.#random = random;
  }

  /** A coverage goal for each invariant, and whether it was met. */
  get goals(): Readonly<Record<string, boolean>> {
    return Object.fromEntries(
      Array.from(this.#invariantNames, (name) => [wrongStepGoal(name), this.invariants.has(name)]),
    );
  }

  /** Wraps a refinement so that altered copies of its steps are checked too. */
  beside<State, Message, Ghost, Spec>(
    refinement: SystemRefinement<State, Message, Ghost, Spec>,
  ): SystemRefinement<State, Message, Ghost, Spec> {
    const { protocol } = refinement;
    for (const name of invariantsOf(refinement)) this.#invariantNames.add(name);
    let states: readonly State[] = [];
    return {
      ...refinement,
      begin: () => {
        states = protocol.hosts.map((me) => protocol.init(me));
        return refinement.begin();
      },
      hear: (ghost, packet) => {
        this.#mutator.learn(packet.msg, MESSAGE_FIELD);
        return refinement.hear(ghost, packet);
      },
      act: (ghost, original) => {
        if (this.#shouldAlter(original)) {
          for (let left = ALTERATIONS_PER_STEP; left > 0; left--)
            this.#checkAltered(refinement, { states, ghost }, original);
        }
        states = states.with(original.host, original.step.state);
        return refinement.act(ghost, original);
      },
    };
  }

  #shouldAlter<State, Message>({ action, before, step }: SystemStep<State, Message>): boolean {
    const random = this.#random;
    if (step.state === before && step.sends.length === 0) return false;
    if (random.happens(LEARN_RATE)) this.#mutator.learn(step.state);
    for (const { msg } of step.sends) {
      if (random.happens(LEARN_RATE)) this.#mutator.learn(msg, MESSAGE_FIELD);
    }
    const count = (this.#actionCounts.get(action) ?? 0) + 1;
    this.#actionCounts.set(action, count);
    return random.happens(Math.max(MIN_ALTER_RATE, ALWAYS_ALTER_FIRST / count));
  }

  #checkAltered<State, Message, Ghost, Spec>(
    refinement: SystemRefinement<State, Message, Ghost, Spec>,
    { states, ghost: before }: GlobalState<State, Ghost>,
    original: SystemStep<State, Message>,
  ): void {
    const step = tryCompute(() => this.#alterStep(original, refinement.protocol.hosts));
    if (step === undefined) return;
    const { host } = original;
    const altered = { ...original, step };
    const ghost = tryCompute(() => refinement.act(refinement.copy(before), altered));
    if (ghost === undefined) return;
    const globalState = { states: states.with(host, step.state), ghost };
    const evaluate = <Subject extends readonly unknown[]>(
      invariants: Readonly<Record<string, (...subject: Subject) => Verdict>> = {},
      ...subject: Subject
    ): void => {
      for (const [name, holds] of Object.entries(invariants)) {
        const violation = tryCompute(() => holds(...subject));
        // An invariant that throws on the altered state does not count as detecting it.
        if (violation !== undefined && !hasThrown(name, violation))
          this.#recordViolation(name, violation);
      }
    };
    const { stepInvariants, restartInvariants } = refinement;
    evaluate(
      altered.action === RESTART ? restartInvariants : stepInvariants,
      altered.before,
      step.state,
    );
    evaluate(refinement.hostInvariants, step.state, globalState, host);
    evaluate(refinement.systemInvariants, globalState);
    if (this.#random.happens(SAMPLED_INVARIANT_RATE))
      evaluate(refinement.sampledInvariants, globalState);
    for (const packet of step.sends) {
      evaluate({ B4: refinement.correspondence }, packet, ghost);
      evaluate(refinement.packetInvariants, packet, globalState);
    }
  }

  /** Alters a step: reverts or mutates a part of its state, or drops, adds or mutates packets. */
  #alterStep<State, Message>(
    { host, before, step }: SystemStep<State, Message>,
    hosts: readonly string[],
  ): SystemStep<State, Message>['step'] {
    const random = this.#random;
    const mutator = this.#mutator;
    const { state, sends } = step;
    switch (random.below(6)) {
      case 0: {
        const part = random.pick(Object.keys(Object(state))) as keyof State;
        return { ...step, state: { ...state, [part]: before[part] } };
      }
      case 1:
        return { ...step, sends: sends.slice(1) };
      case 2: {
        const sample = mutator.sample(random, MESSAGE_FIELD);
        if (sample === undefined) return step;
        const msg = mutator.alter(sample as Message, random, MESSAGE_FIELD);
        const packet: Packet<Message> = { src: hosts[host] ?? '', dst: random.pick(hosts), msg };
        return { ...step, sends: [...sends, packet] };
      }
      case 3:
        return {
          ...step,
          sends: sends.map((sent) => ({
            ...sent,
            msg: mutator.alter(sent.msg, random, MESSAGE_FIELD),
          })),
        };
      default:
        return { ...step, state: mutator.alter(state, random, '', before) };
    }
  }

  #recordViolation(invariant: string, violation: Violation): void {
    increment(this.invariants, invariant);
    const clauses = [violation];
    for (const { failed, because = [] } of clauses) {
      increment(this.clauses, failed);
      clauses.push(...because);
    }
  }
}

/** The names of the invariants that were written for this system. */
const invariantsOf = <State, Message, Ghost, Spec>(
  refinement: SystemRefinement<State, Message, Ghost, Spec>,
): readonly string[] =>
  [
    refinement.stepInvariants,
    refinement.restartInvariants ?? {},
    refinement.hostInvariants,
    refinement.systemInvariants,
    refinement.sampledInvariants,
    refinement.packetInvariants,
  ]
    .flatMap(Object.keys)
    .filter((name) => !GENERAL_INVARIANTS.includes(name));

/** Returns `undefined` if `compute` throws. Altered data may be invalid for an invariant or a map. */
function tryCompute<T>(compute: () => T): T | undefined {
  try {
    return compute();
  } catch {
    return undefined;
  }
}

const increment = (counts: Map<string, number>, name: string): void => {
  counts.set(name, (counts.get(name) ?? 0) + 1);
};

/** The coverage goal that an invariant detects an altered step. */
export const wrongStepGoal = (invariant: string): string => `a wrong step violates: ${invariant}`;

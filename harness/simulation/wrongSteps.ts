/**
 * # Wrong steps
 *
 * An invariant that nothing violates may say nothing. So while a behaviour is checked, its steps are also altered, and
 * all invariants are evaluated after each altered step. Most of these are wrong: an invariant that holds after all of
 * them is too weak.
 */
import {
  type GlobalState,
  RESTART,
  type SystemRefinement,
  type SystemStep,
} from '../../refinement/framework/systemRefinement.ts';
import { GENERAL_INVARIANTS, hasThrown } from '../../refinement/framework/viewRefinement.ts';
import type { Packet } from '../../spec/framework/environment.ts';
import type { Verdict, Violation } from '../../spec/framework/verdict.ts';
import { Alterations } from './alterations.ts';
import type { Random } from './random.ts';

/** How many steps of each action are all altered, what share of later ones at least, and how many times each. */
const ALL_ALTERED = 100;
const ALTERED = 0.05;
const TIMES = 8;
/** What share of states and messages is remembered, to be put into other steps. */
const LEARNED = 0.1;
/** How often the invariants are evaluated that take long. */
const SAMPLED = 0.1;

/** The field of messages. */
const MESSAGE = 'message';

export class WrongSteps {
  /** How many wrong steps each invariant has refused, by its number or name, and each clause. */
  readonly invariants = new Map<string, number>();
  readonly clauses = new Map<string, number>();
  readonly #random: Random;
  readonly #alterations = new Alterations({ negative: true });
  readonly #names = new Set<string>();
  readonly #taken = new Map<string, number>();

  constructor(random: Random) {
    this.#random = random;
  }

  /** A coverage goal for each invariant, and whether it was met. */
  get goals(): Readonly<Record<string, boolean>> {
    return Object.fromEntries(
      Array.from(this.#names, (name) => [
        `a wrong step violates: ${name}`,
        this.invariants.has(name),
      ]),
    );
  }

  /** The same refinement. Each step that it is told of is altered, too. */
  beside<State, Message, Ghost, Spec>(
    refinement: SystemRefinement<State, Message, Ghost, Spec>,
  ): SystemRefinement<State, Message, Ghost, Spec> {
    const { protocol } = refinement;
    for (const name of invariantsOf(refinement)) this.#names.add(name);
    let states: readonly State[] = [];
    return {
      ...refinement,
      begin: () => {
        states = protocol.hosts.map((me) => protocol.init(me));
        return refinement.begin();
      },
      hear: (ghost, packet) => {
        this.#alterations.learn(packet.msg, MESSAGE);
        return refinement.hear(ghost, packet);
      },
      act: (ghost, act) => {
        if (this.#isChosen(act)) {
          for (let left = TIMES; left > 0; left--) this.#try(refinement, { states, ghost }, act);
        }
        states = states.with(act.host, act.step.state);
        return refinement.act(ghost, act);
      },
    };
  }

  #isChosen<State, Message>({ action, before, step }: SystemStep<State, Message>): boolean {
    const random = this.#random;
    if (step.state === before && step.sends.length === 0) return false;
    if (random.happens(LEARNED)) this.#alterations.learn(step.state);
    for (const { msg } of step.sends) {
      if (random.happens(LEARNED)) this.#alterations.learn(msg, MESSAGE);
    }
    const taken = (this.#taken.get(action) ?? 0) + 1;
    this.#taken.set(action, taken);
    return random.happens(Math.max(ALTERED, ALL_ALTERED / taken));
  }

  #try<State, Message, Ghost, Spec>(
    refinement: SystemRefinement<State, Message, Ghost, Spec>,
    { states, ghost: before }: GlobalState<State, Ghost>,
    right: SystemStep<State, Message>,
  ): void {
    const step = resultOf(() => this.#altered(right, refinement.protocol.hosts));
    if (step === undefined) return;
    const { host } = right;
    const act = { ...right, step };
    const ghost = resultOf(() => refinement.act(refinement.copy(before), act));
    if (ghost === undefined) return;
    const whole = { states: states.with(host, step.state), ghost };
    const ask = <Subject extends readonly unknown[]>(
      laws: Readonly<Record<string, (...subject: Subject) => Verdict>> = {},
      ...subject: Subject
    ): void => {
      for (const [name, holds] of Object.entries(laws)) {
        const refusal = resultOf(() => holds(...subject));
        // An invariant that cannot read the altered state has not refused it.
        if (refusal !== undefined && !hasThrown(name, refusal)) this.#note(name, refusal);
      }
    };
    const { stepInvariants, restartInvariants } = refinement;
    ask(act.action === RESTART ? restartInvariants : stepInvariants, act.before, step.state);
    ask(refinement.hostInvariants, step.state, whole, host);
    ask(refinement.systemInvariants, whole);
    if (this.#random.happens(SAMPLED)) ask(refinement.sampledInvariants, whole);
    for (const packet of step.sends) {
      ask({ B4: refinement.correspondence }, packet, ghost);
      ask(refinement.packetInvariants, packet, whole);
    }
  }

  /** The step leaves another state, does not change a part, or sends something else. */
  #altered<State, Message>(
    { host, before, step }: SystemStep<State, Message>,
    hosts: readonly string[],
  ): SystemStep<State, Message>['step'] {
    const [random, alterations] = [this.#random, this.#alterations];
    const { state, sends } = step;
    switch (random.below(6)) {
      case 0: {
        const part = random.pick(Object.keys(Object(state))) as keyof State;
        return { ...step, state: { ...state, [part]: before[part] } };
      }
      case 1:
        return { ...step, sends: sends.slice(1) };
      case 2: {
        const seen = alterations.draw(random, MESSAGE);
        if (seen === undefined) return step;
        const msg = alterations.alter(seen as Message, random, MESSAGE);
        const packet: Packet<Message> = { src: hosts[host] ?? '', dst: random.pick(hosts), msg };
        return { ...step, sends: [...sends, packet] };
      }
      case 3:
        return {
          ...step,
          sends: sends.map((sent) => ({
            ...sent,
            msg: alterations.alter(sent.msg, random, MESSAGE),
          })),
        };
      default:
        return { ...step, state: alterations.alter(state, random, '', before) };
    }
  }

  #note(invariant: string, refusal: Violation): void {
    increase(this.invariants, invariant);
    const clauses = [refusal];
    for (const { failed, because = [] } of clauses) {
      increase(this.clauses, failed);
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

/** Nothing where the function throws: altered data may be more than an invariant can read, or a map can have. */
function resultOf<T>(compute: () => T): T | undefined {
  try {
    return compute();
  } catch {
    return undefined;
  }
}

const increase = (counts: Map<string, number>, name: string): void => {
  counts.set(name, (counts.get(name) ?? 0) + 1);
};

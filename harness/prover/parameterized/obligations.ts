/**
 * # Proof obligations for any number of hosts
 *
 * One for the initial states, and one for each transition of each role. Unlike in a proof for a fixed number, the network is
 * part of the state, and invariants are quantified over its packets.
 */
import { RESTART } from '../../../refinement/framework/systemRefinement.ts';
import { type Goal, sufficient } from '../proof/obligations.ts';
import { stringAt } from '../smt/erasure.ts';
import {
  and,
  apply,
  type Bool,
  cached,
  eq,
  exists,
  forall,
  type Int,
  implies,
  le,
  not,
  type Term,
  variable,
} from '../smt/terms.ts';
import { execute, type Failure } from '../symbolic/context.ts';
import { interpret } from '../symbolic/heap.ts';
import type { Items } from '../symbolic/items.ts';
import { isTruthy } from '../symbolic/operators.ts';
import { type Item, instantiate, itemOf, RecordValue, renamed } from '../symbolic/values.ts';
import {
  type Choice,
  CORRESPONDS,
  type Condition,
  FORGE,
  NO_EXCEPTION,
  type SymbolicStep,
} from '../systems/subject.ts';
import { SymbolicGhost } from '../systems/symbolicGhost.ts';
import { failuresIfBlocked, mayCrash } from '../systems/symbolicProgram.ts';
import { SymbolicSpec } from '../systems/symbolicSpec.ts';
import { isInRole, type Role } from './hosts.ts';
import {
  allOf,
  evaluate,
  type Formulas,
  forAll,
  formulasOf,
  type Invariant,
  invariantsOf,
  type Network,
  shareChannel,
  typeOfPacket,
} from './invariants.ts';
import {
  type Act,
  INPUTS,
  type ParameterizedSystem,
  type RoleTransition,
  type State,
  within,
} from './system.ts';

interface Step extends SymbolicStep {
  readonly after: State;
  readonly network: Network;
  /** What is known of the host and of the packet that it receives. */
  readonly premise: Bool;
  readonly packet?: RecordValue | undefined;
}

/** The first state of the hosts of a role. */
interface Start {
  readonly id: Term;
  readonly state: RecordValue;
  readonly choices: readonly Choice[];
}

/** Any state of the given types, in which the invariants of the description hold. */
export class Hypothesis {
  readonly system: ParameterizedSystem;
  readonly spec: SymbolicSpec;
  readonly invariants: readonly Invariant[];
  readonly starts: Start[] = [];
  /** The initial state comes first. */
  readonly obligations: readonly [Obligation, ...Obligation[]];
  readonly #ghost: SymbolicGhost;
  readonly #premises = new Map<Invariant, Formulas>();
  readonly #me = apply({ name: 'me', sort: 'number', read: (inputs) => inputs.get(INPUTS.me) });
  #facts: Bool | undefined;

  constructor(system: ParameterizedSystem) {
    const { compiled, hosts } = system;
    this.system = system;
    this.spec = new SymbolicSpec(compiled.spec, (state) => system.snapshot(state));
    this.#ghost = new SymbolicGhost(compiled, hosts.configuration);
    this.invariants = invariantsOf(compiled);
    this.obligations = [
      new Obligation(this, undefined, this.#initial()),
      ...system.transitions.map((each) => new Obligation(this, each, this.#step(each))),
    ];
  }

  get state(): State {
    return this.system.state;
  }

  /** For the ranges of numbers, each role is one host. */
  get subject() {
    const hosts = this.system.hosts.roles.map(({ index }) => `${index}`);
    return { hosts, roles: hosts.map((role) => [role]) };
  }

  get network(): Network {
    return { old: [...this.system.network.values()], sent: [] };
  }

  get facts(): Bool {
    this.#facts ??= and(
      this.system.typeFacts,
      ...this.spec.invariants(this.state).map((each) => formulasOf(each).premise),
      ...this.invariants.map((each) => this.before(each).premise),
    );
    return this.#facts;
  }

  before(invariant: Invariant): Formulas {
    return cached(this.#premises, invariant, () =>
      evaluate(this.system, invariant, this.state, this.network),
    );
  }

  #initial(): Step {
    const { system } = this;
    const failures: Failure[] = [];
    const areEnabled = system.hosts.roles.map((role) => {
      const id = variable('number');
      const { result, failures: own } = within([id], () => system.start(role, id));
      const { turn, state } = result;
      this.starts.push({ id, state, choices: turn.choices });
      for (const failure of turn.effective(own))
        failures.push({
          ...failure,
          condition: exists([id], and(isInRole(id, role), failure.condition)),
        });
      return forall([id], implies(isInRole(id, role), turn.isEnabled));
    });
    const stateOf = ({ index }: Role, at: Int): RecordValue => {
      const { id, state } = this.starts[index] as Start;
      return instantiate({ variables: [id], guard: true, value: state }, [at]).value as RecordValue;
    };
    const { initially } = system.compiled;
    const isStarted = and(...areEnabled);
    const { result, failures: ofRest } = execute(() => {
      const after = system.stateWith(stateOf, { ghost: this.#ghost.initial() });
      const isAllowed = !initially || isTruthy(interpret(initially, system.snapshot(after)));
      return { after, isEnabled: and(isStarted, isAllowed) };
    });
    const { after, failures: ofView } = this.spec.remember(result);
    return {
      premise: true,
      isEnabled: result.isEnabled,
      after: after as State,
      network: { old: [], sent: [] },
      sends: [],
      choices: [],
      failures: [
        ...failures,
        ...ofRest.map((each) => ({ ...each, condition: and(isStarted, each.condition) })),
        ...ofView,
      ],
      conditions: () => this.spec.initial(after, system.hosts.configuration),
    };
  }

  #step(transition: RoleTransition): Step {
    const { system, state } = this;
    const { role, action } = transition;
    const me = role.count === 1 ? role.firstId : this.#me;
    const name = stringAt(me);
    const before = state.stateOf(role, me);
    const { result, failures } = execute(() => {
      const act = system.act(transition, me, before);
      const change = { name, before, after: act.after };
      const ghost = this.#ghost.after(state.ghost, change, act.sends);
      return {
        act,
        after: system.stateWith(system.stateAfter(role, me, before, act.after), { ghost }),
      };
    });
    const { act } = result;
    const { turn, premise, packet, sends } = act;
    const crash = execute(
      () =>
        action !== RESTART
        || mayCrash(system.compiled, new RecordValue({ name, state: before }), () =>
          system.snapshot(state),
        ),
    );
    const isEnabled = and(turn.isEnabled, crash.result);
    const remembered =
      action === FORGE
        ? { after: state, failures: [] }
        : this.spec.remember({ ...result, isEnabled }, state);
    const after = remembered.after as State;
    return {
      premise,
      packet,
      isEnabled,
      after,
      network: { old: this.network.old.map((item) => this.#remaining(item, act)), sent: sends },
      sends,
      choices: turn.choices,
      failures: [
        ...turn.effective(failures),
        ...failuresIfBlocked(turn, act.repeat),
        ...crash.failures,
        ...remembered.failures,
      ],
      conditions: () =>
        action === FORGE ? [] : this.spec.next(state, after, system.hosts.configuration),
    };
  }

  /** Unless the network is lossy, a received packet is gone, and so are those that it has overtaken on an in-order channel. */
  #remaining(item: Item, { packet, received }: Act): Item {
    const { channels, compiled } = this.system;
    const isCollected = compiled.collects.includes(typeOfPacket(item) as string);
    if (channels === undefined || received === undefined || isCollected) return item;
    const number = item.variables[0] as Term;
    const isOvertaken = and(
      channels.isInOrder && shareChannel(item, { value: packet }),
      le(number, received),
    );
    const isReceived = typeOfPacket(item) === typeOfPacket(itemOf(packet)) && eq(number, received);
    return { ...item, guard: and(item.guard, not(isReceived), not(isOvertaken)) };
  }
}

export class Obligation {
  readonly hypothesis: Hypothesis;
  readonly transition: RoleTransition | undefined;
  readonly step: Step;
  readonly #kept = new Map<Invariant, Goal>();
  #goals: readonly Goal[] | undefined;

  constructor(hypothesis: Hypothesis, transition: RoleTransition | undefined, step: Step) {
    this.hypothesis = hypothesis;
    this.transition = transition;
    this.step = step;
  }

  get label(): string {
    return this.transition?.label ?? 'the initial state';
  }

  get packet(): RecordValue | undefined {
    return this.step.packet;
  }

  /** The packets that the step and its goals may read. */
  get used(): Items {
    return this.hypothesis.network.old;
  }

  get facts(): Bool {
    const { hypothesis, transition, step } = this;
    return and(hypothesis.system.hosts.axiom, step.premise, !transition || hypothesis.facts);
  }

  /** All goals of the description, except that of the types. */
  get goals(): readonly Goal[] {
    const { hypothesis, step, transition } = this;
    const { spec, invariants } = hypothesis;
    const ofCondition = (each: Condition): Goal => this.goal(each.name, formulasOf(each));
    const isSafe = sufficient({ name: NO_EXCEPTION, result: true, failures: step.failures });
    this.#goals ??= [
      {
        name: NO_EXCEPTION,
        premise: true,
        conclusion: isSafe,
        others: [],
        failures: step.failures,
      },
      ...(step.isEnabled === false
        ? []
        : [
            ...(transition?.action === FORGE ? [] : spec.invariants(step.after).map(ofCondition)),
            ...invariants.map((each) => this.keeps(each)),
            ...step.conditions().map(ofCondition),
            this.goal(CORRESPONDS, this.#correspondence()),
          ]),
    ].filter(({ name }) => name !== CORRESPONDS || hypothesis.system.compiled.spec?.packets);
    return this.#goals;
  }

  /** The same obligation with other facts. */
  assuming(facts: Bool) {
    const { hypothesis, transition, step, label, packet, used, goals } = this;
    return { hypothesis, transition, step, label, packet, used, goals, facts };
  }

  /** The goal that an invariant holds after the step. */
  keeps(invariant: Invariant): Goal {
    return cached(this.#kept, invariant, () => this.goal(invariant.name, this.after(invariant)));
  }

  isKeeping(invariant: Invariant, goal: Goal): boolean {
    return this.#kept.get(invariant) === goal;
  }

  /** The packets of clients and strangers must satisfy only the packet invariants of the description. */
  after(invariant: Invariant, applies?: (chosen: readonly Item[]) => Bool): Formulas {
    const { hypothesis, transition, step } = this;
    if (transition?.action !== FORGE)
      return evaluate(hypothesis.system, invariant, step.after, step.network, applies);
    if (invariant.packets !== 1 || !hypothesis.invariants.includes(invariant)) return allOf([]);
    return evaluate(hypothesis.system, invariant, step.after, {
      old: [],
      sent: [itemOf(step.packet)],
    });
  }

  goal(name: string, { conclusion, failures }: Omit<Formulas, 'premise'>): Goal {
    return { name, premise: this.step.isEnabled, conclusion, others: [], failures };
  }

  #correspondence(): Formulas {
    const { hypothesis, transition, step } = this;
    const { configuration } = hypothesis.system.hosts;
    const packets = transition?.action === FORGE ? [itemOf(step.packet)] : step.sends;
    return allOf(
      packets
        .map(renamed)
        .map(({ variables, guard, value }) =>
          forAll(variables, guard, () =>
            allOf(hypothesis.spec.packets(value, step.after, configuration.fields).map(formulasOf)),
          ),
        ),
    );
  }
}

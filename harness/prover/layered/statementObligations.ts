/**
 * # The obligations of a service's statement: see refinement/framework/proof/statement.ts
 *
 * The other parts show that every real step follows the rules, and that the invariants always hold. These parts are an
 * induction of their own, over the steps of the abstract protocol. They show that the invariants of the abstraction's
 * ghost state hold, and then the three tables of the theorem: `initially`, `inEachStep` and `always`.
 */
import { ghostOf, type StatedProof } from '../../../refinement/framework/proof/conditions.ts';
import { observationOf, theoremOf } from '../../../refinement/framework/proof/statement.ts';
import { and, type Bool } from '../smt/terms.ts';
import { type Execution, execute, type Failure, inProof, reject } from '../symbolic/context.ts';
import { havoc } from '../symbolic/encoding.ts';
import { interpret } from '../symbolic/heap.ts';
import type { CollectionType, Type } from '../symbolic/types.ts';
import { Collection, RecordValue, tuple, type Value } from '../symbolic/values.ts';
import { joinTypes, NEVER, type TypePolicy, typeOfValue } from '../symbolic/valueTypes.ts';
import { assumptionsOf, goalsOf, isTrue, locationOf, type Part, premiseOf } from './checks.ts';
import { anyFacts } from './factSets.ts';
import type { Premises } from './premises.ts';
import { recordOf } from './symbolicProtocol.ts';
import type { SymbolicSystem } from './symbolicSystem.ts';

const STATEMENT = 'the statement';
const GHOST_STATE = 'the ghost state';
/** The name under which `uses` lists what the code of the abstraction needs. */
const ADVANCES = 'the ghost state advances';

const MAX_ROUNDS = 10;

/** A history with its ghost state, and the observation that the statement sees. */
interface Abstracted {
  readonly history: RecordValue;
  readonly ghost: Value;
  readonly observation: RecordValue;
}

/** The arguments of the ghost state's invariants. */
const argumentsOf = ({ ghost, history, observation }: Abstracted): readonly Value[] => [
  ghost,
  history,
  observation.fields['samples'],
];

export class StatementObligations {
  readonly #proof: StatedProof;
  readonly #system: SymbolicSystem;
  readonly #premises: Premises;
  readonly #policy: TypePolicy;
  /** No action depends on these types, so they are inferred apart from the others. */
  readonly #types: Record<'ghost' | 'sample', Type> = { ghost: NEVER, sample: NEVER };
  /** The initial state, and the states before and after an arbitrary step. */
  readonly #first: Execution<Abstracted>;
  readonly #before: Execution<Abstracted>;
  readonly #after: Execution<Abstracted>;

  constructor(proof: StatedProof, system: SymbolicSystem, premises: Premises) {
    this.#proof = proof;
    this.#system = system;
    this.#premises = premises;
    this.#policy = { covers: () => true, boundOf: (...args) => system.types.boundOf(...args) };
    const { initialHistory } = system.protocol;
    this.#first = execute(() =>
      this.#abstractAndWiden(
        initialHistory,
        this.#run(this.#ghost.initial, initialHistory),
        tuple(),
      ),
    );
    [this.#before, this.#after] = this.#anyStep();
  }

  /** The names that `uses` may refer to. */
  get names(): readonly string[] {
    const { inEachStep, always } = theoremOf(this.#proof.statement);
    return [ADVANCES, ...Object.keys({ ...this.#ghost.invariants, ...inEachStep, ...always })];
  }

  get parts(): readonly Part[] {
    const { initially, inEachStep, always } = theoremOf(this.#proof.statement);
    const { invariants } = this.#ghost;
    const first = this.#first;
    const { premises } = this.#system;
    return [
      this.#ghostPart(premises, first.failures, goalsOf(invariants, ...argumentsOf(first.result))),
      // Code that the interpreter can read for the result of a step may leave the subset for an arbitrary state.
      this.#ghostPart(this.#statePremises(ADVANCES), this.#before.failures, []),
      this.#ghostPart(this.#stepPremises(ADVANCES), this.#after.failures, []),
      ...Object.entries(invariants).map((entry) => this.#preserved(...entry)),
      ...Object.entries(initially).map((entry) => this.#claim(entry, premises, [first])),
      ...Object.entries(inEachStep).map((entry) => this.#inEachStep(entry)),
      ...Object.entries(always).map((entry) => this.#always(entry)),
    ];
  }

  get #ghost() {
    return ghostOf(this.#proof.abstraction);
  }

  /** Each function runs in a region of its own, so it can change nothing that another one has made. */
  #run(code: object, ...args: readonly unknown[]): Value {
    return this.#system.inClaim(() => inProof(() => interpret(code, ...args)));
  }

  #abstract(history: RecordValue, ghost: Value, earlierSamples: Value): Abstracted {
    const { abstraction, statement } = this.#proof;
    const state = this.#run(abstraction.stateOf, history, ghost);
    // This rejects functions, with which a state could answer the specification as it likes.
    typeOfValue(state, this.#policy);
    const observation = this.#run(observationOf, statement, history, state, earlierSamples);
    return { history, ghost, observation: recordOf(observation, 'an observation') };
  }

  #abstractAndWiden(history: RecordValue, ghost: Value, earlierSamples: Value): Abstracted {
    const reached = this.#abstract(history, ghost, earlierSamples);
    const { fields } = reached.observation;
    const samples = typeOfValue(fields['samples'], this.#policy) as CollectionType;
    const types = this.#types;
    types.ghost = joinTypes([types.ghost, typeOfValue(ghost, this.#policy)]);
    types.sample = joinTypes([types.sample, samples.element]);
    return reached;
  }

  /** Interprets a step from an arbitrary ghost state, and repeats that until it widens no type. */
  #anyStep(): readonly [before: Execution<Abstracted>, after: Execution<Abstracted>] {
    const { history, anyStep } = this.#premises;
    for (let round = 0; round < MAX_ROUNDS; round++) {
      const types = { ...this.#types };
      const ghost = havoc(types.ghost, 'ghost');
      const samples = new Collection('array', anyFacts(types.sample, 'samples'));
      const after = execute(() => {
        const advanced = this.#run(this.#ghost.advance, ghost, history, anyStep.next);
        return this.#abstractAndWiden(anyStep.next, advanced, samples);
      });
      if (types.ghost !== this.#types.ghost || types.sample !== this.#types.sample) continue;
      const before = execute(() => {
        const { observation } = this.#abstract(history, ghost, tuple());
        return { history, ghost, observation: new RecordValue({ ...observation.fields, samples }) };
      });
      return [before, after];
    }
    return reject('a ghost state whose type keeps growing', 'Keep recursive data out of it.');
  }

  #invariantsFor(name: string, { result }: Execution<Abstracted>): Bool {
    return premiseOf(this.#premises.usedBy(name, this.#ghost.invariants), ...argumentsOf(result));
  }

  #statePremises(name: string): Bool {
    return and(this.#premises.invariantsFor(name), this.#invariantsFor(name, this.#before));
  }

  #stepPremises(name: string): Bool {
    const premises = this.#premises;
    return and(
      premises.stepFor(name),
      premiseOf(premises.usedBy(name, this.#proof.invariants), premises.anyStep.next),
      this.#invariantsFor(name, this.#before),
    );
  }

  #ghostPart(premises: Bool, failures: readonly Failure[], goals: Part['goals']): Part {
    const locate = () => locationOf(this.#proof.abstraction.stateOf);
    return { name: GHOST_STATE, locate, premises, failures, goals };
  }

  /** An invariant may also use that the earlier ones hold after the step. */
  #preserved(name: string, invariant: object): Part {
    const after = argumentsOf(this.#after.result);
    const earlier = this.#premises.earlierUsedBy(name, this.#ghost.invariants);
    return this.#ghostPart(
      and(this.#stepPremises(name), premiseOf(earlier, ...after)),
      assumptionsOf(this.#after),
      goalsOf({ [name]: invariant }, ...after),
    );
  }

  #inEachStep(entry: readonly [string, object]): Part {
    const [name] = entry;
    const premises = and(this.#stepPremises(name), this.#invariantsFor(name, this.#after));
    return this.#claim(entry, premises, [this.#before, this.#after]);
  }

  #always(entry: readonly [string, object]): Part {
    const [name, condition] = entry;
    const { hosts, sent, premises } = this.#premises.systemFor(condition);
    const known = this.#statePremises(name);
    const theorems = this.#premises.namedBy(name, this.#proof.theorems);
    const proved = premiseOf(theorems, this.#premises.history, hosts, sent);
    return this.#claim(entry, and(known, premises, proved), [this.#before], hosts, sent);
  }

  /** The part for one condition of the theorem. Its failures include the loop invariants of the specification. */
  #claim(
    [name, condition]: readonly [string, object],
    premises: Bool,
    observations: readonly Execution<Abstracted>[],
    ...others: readonly Value[]
  ): Part {
    const args = [...observations.map(({ result }) => result.observation), ...others];
    const { result: holds, failures } = execute(() =>
      this.#system.inClaim(() => isTrue(condition, ...args)),
    );
    return {
      name: STATEMENT,
      premises,
      failures: [...assumptionsOf(...observations), ...failures],
      goals: [{ name, locate: () => locationOf(condition), holds }],
    };
  }
}

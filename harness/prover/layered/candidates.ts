/**
 * # Candidates for a counterexample
 *
 * When an obligation is not proved, `counterexample.ts` calls `candidates`. It interprets one action again, for a few
 * hosts and small collections. Loops are unrolled and quantifiers become finite, so the solver finds models. `anyStart`
 * makes the inputs, `#stepProblem` states that the invariants hold and the step violates a goal, and `solutionsOf`
 * solves that. A model is only a candidate: `confirmation.ts` runs the real code on it.
 */

import { and, type Bool, eq, implies, not, or, type Term } from '../smt/terms.ts';
import { execute } from '../symbolic/context.ts';
import { interpret, lift } from '../symbolic/heap.ts';
import { arbitrary } from '../symbolic/inputs.ts';
import { type CollectionType, constant, type Type, union } from '../symbolic/types.ts';
import {
  Collection,
  itemOf,
  NO_VALUE,
  newRecord,
  RecordValue,
  type Value,
} from '../symbolic/values.ts';
import { INITIAL_STATE } from '../systems/subject.ts';
import type { Annotations } from './annotations.ts';
import { type Goal, holdsFor } from './checks.ts';
import type { Candidate } from './confirmation.ts';
import { withConstantsOf } from './hostSettings.ts';
import { initialGoals, stepGoals } from './obligations.ts';
import { DECLARES_PERSISTS, persistenceGoal } from './persistence.ts';
import { anyValue, type Bounds, hasSortedKeys, occurs, type SmallModels } from './smallModels.ts';
import type { LayeredSubject, WireFormat } from './subject.ts';
import { SymbolicProtocol } from './symbolicProtocol.ts';

/** The step to try, with the inferred types of its message and of the fields that steps change. */
export interface Target {
  readonly state: ReadonlyMap<string, Type>;
  readonly history: ReadonlyMap<string, Type>;
  /** The name of an action, or `INITIAL_STATE`. */
  readonly action: string;
  readonly message: Type | undefined;
  /** The goal that is tried first. */
  readonly condition: string;
}

const HOST_NAMES = ['a', 'b', 'c'];

/** An array of the history: up to `bounds.facts` arbitrary elements, each of which may be absent. */
function anyFacts({ element }: CollectionType, name: string, bounds: Bounds): Value {
  const facts = Array.from({ length: bounds.facts }, (_, index) =>
    itemOf(
      anyValue(element, `${name}.${index}`, bounds),
      arbitrary({ kind: 'boolean' }, `${name}.has${index}`) as Bool,
    ),
  );
  return new Collection('array', facts);
}

const allHoldFor = (conditions: object, ...args: Value[]): Bool =>
  and(...Object.values(conditions).map((condition) => holdsFor(condition, ...args)));

/** The symbolic fields of a candidate, without those that `solutionsOf` adds. */
type Values<Found = Candidate> = Readonly<Record<Exclude<keyof Found, SystemField>, Value>>;
type SystemField = 'hosts' | 'host' | 'settings' | 'hostSettings' | 'restartSettings';

/** The formulas of a violation, the most specific first, and the values to read from a model. */
interface Problem {
  readonly violations: readonly Bool[];
  readonly values: Values;
}

export class CandidateSearch {
  readonly subject: LayeredSubject;
  readonly #models: SmallModels;
  readonly #bounds: Bounds;
  readonly hosts: readonly string[];
  readonly me: Value;
  readonly protocol: SymbolicProtocol;

  constructor(
    subject: LayeredSubject,
    annotations: Annotations,
    models: SmallModels,
    bounds: Bounds,
  ) {
    this.subject = subject;
    this.#models = models;
    this.#bounds = bounds;
    this.hosts = HOST_NAMES.slice(0, bounds.hosts);
    this.me = arbitrary(union(this.hosts.map(constant)), 'me');
    this.protocol = new SymbolicProtocol(
      subject,
      annotations,
      lift(this.hosts) as Collection,
      // The last argument bounds the size of collections. Those in the settings have at most one element.
      (type, label) => arbitrary(type, label, type === subject.settings ? 1 : bounds.entries),
    );
  }

  *#problems(target: Target): Generator<Problem> {
    if (target.action === INITIAL_STATE) yield this.#initialProblem();
    for (const action of this.protocol.actions)
      if (action.name === target.action) yield this.#stepProblem(target, action);
  }

  #initialProblem(): Problem {
    const { result: initial, failures } = execute(() => this.protocol.init(this.me));
    const goals = initialGoals(this.subject.proof, this.protocol.initialHistory, initial);
    const none = new RecordValue({});
    return {
      violations: [or(occurs(failures, ['throws']), ...goals.map(({ holds }) => not(holds)))],
      values: { state: none, history: none, packet: undefined, now: 0, choice: undefined },
    };
  }

  /** Any small host state (`before`), history (`h`) and packet. `values` omits the fields that no step changes. */
  anyStart(target: Pick<Target, 'state' | 'history' | 'message'>, dst: Value) {
    const bounds = this.#bounds;
    const { result: initial } = execute(() => this.protocol.init(this.me));
    const recordOf = (types: Target['state'], build: (type: Type, name: string) => Value) =>
      new RecordValue(
        Object.fromEntries([...types].map(([name, type]) => [name, build(type, name)])),
      );
    const stateVariables = recordOf(target.state, (type, name) => anyValue(type, name, bounds));
    const historyVariables = recordOf(target.history, (type, name) =>
      type.kind === 'array'
        ? anyFacts(type, name, bounds)
        : anyValue(type, name, { ...bounds, entries: bounds.facts }),
    );
    const before = newRecord({ ...initial.fields, ...stateVariables.fields }, false);
    const h = new RecordValue({
      ...this.protocol.initialHistory.fields,
      ...historyVariables.fields,
    });
    const src = arbitrary({ kind: 'string' }, 'src') as Term;
    const packet =
      target.message && new RecordValue({ src, dst, msg: anyValue(target.message, 'msg', bounds) });
    const decodes = ({ guarantees }: WireFormat): Bool =>
      !guarantees || holdsFor(guarantees, packet?.fields['msg']);
    const isDecodable = packet === undefined || or(...this.subject.wire.map(decodes));
    return {
      before,
      h,
      packet,
      isFromHost: or(...this.hosts.map((host) => eq(src, host))),
      isWellFormed: and(
        isDecodable,
        ...[stateVariables, historyVariables, packet].map(hasSortedKeys),
      ),
      values: { state: stateVariables, history: historyVariables, packet },
    };
  }

  #stepProblem(target: Target, action: SymbolicProtocol['actions'][number]): Problem {
    const { proof } = this.subject;
    const { me } = this;
    const { before, h, packet, isFromHost, isWellFormed, values } = this.anyStart(target, me);
    let goals: readonly Goal[] = [];
    // A restart may change the host's tunable settings. For other actions this is `before`.
    const retuned = withConstantsOf(this.protocol.initAfter(action, me), before);
    const { result, failures } = this.protocol.take(action, retuned, packet, (step) => {
      // The step is unreachable or always fails, so it has no goals.
      if (step === NO_VALUE) return;
      const hostStep = new RecordValue({ action: action.name, before, packet, step });
      goals = stepGoals(proof, h, me, hostStep, interpret(proof.record, h, hostStep));
      if (target.condition === DECLARES_PERSISTS)
        goals = [persistenceGoal(this.protocol, action, before, step)];
    });
    const premises = and(
      allHoldFor(proof.lemmas, h),
      allHoldFor(proof.hostInvariants, h, before),
      // Packet invariants cover only what hosts send. Others may send anything that decodes.
      packet === undefined || implies(isFromHost, allHoldFor(proof.packetInvariants, h, packet)),
      isWellFormed,
      not(occurs(failures, ['unsupported', 'excluded'])),
    );
    const fails = (some: readonly Goal[]): Bool =>
      and(result.isEnabled, or(...some.map(({ holds }) => not(holds))));
    // First the target's goal, then any exception or goal.
    const violations = [
      fails(goals.filter(({ name }) => name === target.condition)),
      or(occurs(failures, ['throws']), fails(goals)),
    ];
    return {
      violations: violations.map((violation) => and(premises, violation)),
      values: { ...values, now: result.now, choice: result.choice },
    };
  }

  /** Yields the real values in some models of a violation, with their hosts and settings. */
  async *solutionsOf<Found extends Candidate>(
    part: string,
    violation: Bool,
    values: Values<Found>,
  ): AsyncGenerator<Found> {
    const { premises, failures, hostFailures, settings } = this.protocol;
    const isAccepted = and(
      premises,
      not(occurs([...failures, ...hostFailures], ['unsupported', 'excluded'])),
    );
    const all = new RecordValue({
      settings: settings.reference,
      hostSettings: settings.acting,
      restartSettings: settings.restarted,
      host: this.me,
      ...values,
    });
    const label = `a counterexample for ${part}`;
    for await (const real of this.#models.valuesFor(label, and(isAccepted, violation), all))
      yield { ...(real as Found), hosts: this.hosts };
  }

  async *candidates(target: Target): AsyncGenerator<Candidate> {
    for (const { violations, values } of this.#problems(target))
      for (const violation of violations)
        yield* this.solutionsOf<Candidate>(target.action, violation, values);
  }
}

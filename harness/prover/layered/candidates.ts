/**
 * # Candidates for a counterexample
 *
 * Interprets one action again, for a few hosts and small collections. Loops are unrolled and quantifiers become finite, so the
 * solver finds models. A model is only a candidate: `confirmation.ts` runs the real code on it.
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
import type { Annotations } from './annotations.ts';
import { asGoal, type Goal, goalsOf, isTrue } from './checks.ts';
import type { Candidate } from './confirmation.ts';
import { withConstantsOf } from './hostSettings.ts';
import { INITIAL_STATE, stepGoals } from './obligations.ts';
import { DECLARES_PERSISTS, persistenceGoal } from './persistence.ts';
import { anyValue, type Bounds, hasSortedKeys, occurs, type SmallModels } from './smallModels.ts';
import type { LayeredSubject } from './subject.ts';
import { SymbolicProtocol } from './symbolicProtocol.ts';

/** The inferred types, and the step to try. */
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

function anyFacts({ element }: CollectionType, name: string, bounds: Bounds): Value {
  const facts = Array.from({ length: bounds.facts }, (_, index) =>
    itemOf(
      anyValue(element, `${name}.${index}`, bounds),
      arbitrary({ kind: 'boolean' }, `${name}.has${index}`) as Bool,
    ),
  );
  return new Collection('array', facts);
}

/** The formulas of a violation, the most specific first, and the values to read from a model. */
interface Problem {
  readonly violations: readonly Bool[];
  readonly values: Readonly<Record<Exclude<keyof Candidate, 'hosts'>, Value>>;
}

export class CandidateSearch {
  readonly #subject: LayeredSubject;
  readonly #models: SmallModels;
  readonly #bounds: Bounds;
  readonly #hosts: readonly string[];
  readonly #me: Value;
  readonly #protocol: SymbolicProtocol;

  constructor(
    subject: LayeredSubject,
    annotations: Annotations,
    models: SmallModels,
    bounds: Bounds,
  ) {
    this.#subject = subject;
    this.#models = models;
    this.#bounds = bounds;
    this.#hosts = HOST_NAMES.slice(0, bounds.hosts);
    this.#me = arbitrary(union(this.#hosts.map(constant)), 'me');
    this.#protocol = new SymbolicProtocol(
      subject,
      annotations,
      lift(this.#hosts) as Collection,
      (type, label) => arbitrary(type, label, type === subject.settings ? 1 : bounds.entries),
    );
  }

  *#problems(target: Target): Generator<Problem> {
    const protocol = this.#protocol;
    const { lemmas, invariants, hostInvariants } = this.#subject.proof;
    const { result: initial, failures } = execute(() => protocol.init(this.#me));
    const isBuilt = and(
      protocol.premises,
      not(occurs([...protocol.failures, ...protocol.hostFailures], ['unsupported', 'excluded'])),
    );
    const none = new RecordValue({});
    const values = {
      settings: protocol.settings.reference,
      hostSettings: protocol.settings.acting,
      restartSettings: protocol.settings.restarted,
      host: this.#me,
      state: none,
      history: none,
      packet: undefined,
      now: 0,
      choice: undefined,
    };
    if (target.action === INITIAL_STATE) {
      const first = protocol.initialHistory;
      const goals = [
        ...goalsOf(lemmas, first),
        ...goalsOf(invariants, first),
        ...goalsOf(hostInvariants, first, initial),
      ];
      yield {
        violations: [
          and(isBuilt, or(occurs(failures, ['throws']), ...goals.map(({ holds }) => not(holds)))),
        ],
        values,
      };
    }
    for (const action of protocol.actions) {
      if (action.name !== target.action) continue;
      const problem = this.#stepProblem(target, action, initial);
      yield {
        violations: problem.violations.map((violation) => and(isBuilt, violation)),
        values: { ...values, ...problem.values },
      };
    }
  }

  #stepProblem(target: Target, action: SymbolicProtocol['actions'][number], initial: RecordValue) {
    const { proof } = this.#subject;
    const bounds = this.#bounds;
    const me = this.#me;
    const recordOf = (types: Target['state'], build: (type: Type, name: string) => Value) =>
      new RecordValue(
        Object.fromEntries([...types].map(([name, type]) => [name, build(type, name)])),
      );
    const state = recordOf(target.state, (type, name) => anyValue(type, name, bounds));
    const history = recordOf(target.history, (type, name) =>
      type.kind === 'array'
        ? anyFacts(type, name, bounds)
        : anyValue(type, name, { ...bounds, entries: bounds.facts }),
    );
    const before = newRecord({ ...initial.fields, ...state.fields }, false);
    const h = new RecordValue({ ...this.#protocol.initialHistory.fields, ...history.fields });
    const src = arbitrary({ kind: 'string' }, 'src') as Term;
    const packet =
      target.message
      && new RecordValue({ src, dst: me, msg: anyValue(target.message, 'msg', bounds) });
    let goals: readonly Goal[] = [];
    const retuned = withConstantsOf(this.#protocol.initAfter(action, me), before);
    const { result, failures } = this.#protocol.take(action, retuned, packet, (step) => {
      if (step === NO_VALUE) return;
      const hostStep = new RecordValue({ action: action.name, before, packet, step });
      goals = stepGoals(proof, h, me, hostStep, interpret(proof.record, h, hostStep));
      if (target.condition === DECLARES_PERSISTS)
        goals = [persistenceGoal(this.#protocol, action, before, step)];
    });
    const hold = (conditions: object, ...args: Value[]): Bool =>
      and(
        ...Object.values(conditions).map((condition) =>
          asGoal(execute(() => isTrue(condition, ...args))),
        ),
      );
    const isFromHost = or(...this.#hosts.map((host) => eq(src, host)));
    const premises = and(
      hold(proof.lemmas, h),
      hold(proof.hostInvariants, h, before),
      packet === undefined || implies(isFromHost, hold(proof.packetInvariants, h, packet)),
      packet === undefined
        || or(
          ...this.#subject.wire.map(({ guarantees }) =>
            hold(guarantees ? { guarantees } : {}, packet.fields['msg']),
          ),
        ),
      ...[state, history, packet].map(hasSortedKeys),
      not(occurs(failures, ['unsupported', 'excluded'])),
    );
    const fails = (some: readonly Goal[]): Bool =>
      and(result.isEnabled, or(...some.map(({ holds }) => not(holds))));
    const violations = [
      fails(goals.filter(({ name }) => name === target.condition)),
      or(occurs(failures, ['throws']), fails(goals)),
    ];
    return {
      violations: violations.map((violation) => and(premises, violation)),
      values: { state, history, packet, now: result.now, choice: result.choice },
    };
  }

  async *candidates(target: Target): AsyncGenerator<Candidate> {
    for (const { violations, values } of this.#problems(target)) {
      for (const violation of violations) {
        const label = `a counterexample for ${target.action}`;
        for await (const real of this.#models.valuesFor(label, violation, new RecordValue(values)))
          yield { ...(real as Omit<Candidate, 'hosts'>), hosts: this.#hosts };
      }
    }
  }
}

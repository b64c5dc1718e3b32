/**
 * # Candidates for a counterexample
 *
 * Interprets one action again, for a few hosts and small collections. Loops are unrolled and quantifiers become finite, so the
 * solver finds models. A model is only a candidate: `confirmation.ts` runs the real code on it.
 */
import { Model } from '../smt/model.ts';
import { withDefinitions } from '../smt/quantifiers.ts';
import { Script } from '../smt/script.ts';
import type { Solver } from '../smt/solver.ts';
import {
  and,
  type Bool,
  eq,
  type Int,
  implies,
  isTerm,
  ite,
  le,
  lt,
  not,
  or,
  subterms,
  type Term,
} from '../smt/terms.ts';
import { STARTS_WITH, STRING_LENGTH } from '../symbolic/approximation.ts';
import { execute, type Failure } from '../symbolic/context.ts';
import { interpret, lift, lower } from '../symbolic/heap.ts';
import { arbitrary } from '../symbolic/inputs.ts';
import { type CollectionType, constant, type Type, union } from '../symbolic/types.ts';
import {
  alternativesOf,
  Collection,
  isBigInteger,
  itemOf,
  NO_VALUE,
  newRecord,
  RecordValue,
  type Value,
} from '../symbolic/values.ts';
import type { Annotations } from './annotations.ts';
import { asGoal, type Goal, goalsOf, isTrue } from './checks.ts';
import type { Candidate } from './confirmation.ts';
import { INITIAL_STATE, stepGoals } from './obligations.ts';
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

export interface Bounds {
  readonly hosts: number;
  readonly entries: number;
  readonly facts: number;
}

const HOST_NAMES = ['a', 'b', 'c'];
/** For the strings that a model invents. Like the names of hosts, they have length 1. */
const OTHER_STRINGS = [...'xyzuvwpqstklmnefghij'];
/** Small numbers are easier to read, so they are tried first. */
const MAX_NUMBERS = [9, 2 ** 40];
const EFFORT = 10_000_000;

function anyValue(type: Type, name: string, bounds: Bounds): Value {
  if (type.kind === 'record')
    return newRecord(
      Object.fromEntries(
        type.fields.map(([field, part]) => [field, anyValue(part, `${name}.${field}`, bounds)]),
      ),
      false,
    );
  const mayBePerHost = type.kind === 'array' && type.element.kind === 'integer';
  return arbitrary(type, name, mayBePerHost ? bounds.hosts : bounds.entries);
}

function anyFacts({ element }: CollectionType, name: string, bounds: Bounds): Value {
  const facts = Array.from({ length: bounds.facts }, (_, index) =>
    itemOf(
      anyValue(element, `${name}.${index}`, bounds),
      arbitrary({ kind: 'boolean' }, `${name}.has${index}`) as Bool,
    ),
  );
  return new Collection('array', facts);
}

/** A Map with bigint keys stands for a sorted one. */
function hasSortedKeys(value: Value): Bool {
  return and(
    ...alternativesOf(value).flatMap(({ value: single }) => {
      if (single instanceof RecordValue) return Object.values(single.fields).map(hasSortedKeys);
      if (!(single instanceof Collection)) return [];
      return single.items.map(({ guard, key, value: element }, index, items) => {
        const isSorted = !isBigInteger(key) || not(le(key, (items[index - 1]?.key ?? -1n) as Term));
        return and(implies(guard, isSorted), hasSortedKeys(element));
      });
    }),
  );
}

/** Gives the unknown functions of strings their real values. An invented string has length 1. */
function stringAxioms(formula: Bool): Bool {
  const terms = subterms(formula);
  const strings = [
    ...new Set(terms.flatMap(({ args }) => args.filter((arg) => typeof arg === 'string'))),
  ];
  return and(
    ...terms.map((term) => {
      const [text, prefix] = term.args as [Term | string, Term | string];
      if (term.unknown === STRING_LENGTH)
        return eq(
          term,
          strings.reduce<Int>((length, each) => ite(eq(text, each), each.length, length), 1),
        );
      if (term.unknown !== STARTS_WITH || isTerm(prefix)) return true;
      return eq(
        term,
        or(...strings.filter((each) => each.startsWith(prefix)).map((each) => eq(text, each))),
      );
    }),
  );
}

const occurs = (failures: readonly Failure[], kinds: readonly Failure['kind'][]): Bool =>
  or(...failures.filter(({ kind }) => kinds.includes(kind)).map(({ condition }) => condition));

/** The formulas of a violation, the most specific first, and the values to read from a model. */
interface Problem {
  readonly violations: readonly Bool[];
  readonly values: Readonly<Record<Exclude<keyof Candidate, 'hosts'>, Value>>;
}

export class CandidateSearch {
  readonly #subject: LayeredSubject;
  readonly #bounds: Bounds;
  readonly #hosts: readonly string[];
  readonly #settings: Value;
  readonly #me: Value;
  readonly #protocol: SymbolicProtocol;

  constructor(subject: LayeredSubject, annotations: Annotations, bounds: Bounds) {
    this.#subject = subject;
    this.#bounds = bounds;
    this.#hosts = HOST_NAMES.slice(0, bounds.hosts);
    this.#settings = arbitrary(subject.settings, 'settings', 1);
    this.#me = arbitrary(union(this.#hosts.map(constant)), 'me');
    this.#protocol = new SymbolicProtocol(
      subject,
      annotations,
      lift(this.#hosts) as Collection,
      this.#settings,
    );
  }

  *#problems(target: Target): Generator<Problem> {
    const protocol = this.#protocol;
    const { lemmas, invariants, hostInvariants } = this.#subject.proof;
    const { result: initial, failures } = execute(() => protocol.init(this.#me));
    const isBuilt = and(
      protocol.premises,
      not(occurs(protocol.failures, ['unsupported', 'excluded'])),
    );
    const none = new RecordValue({});
    const values = {
      settings: this.#settings,
      host: this.#me,
      state: none,
      history: none,
      packet: undefined,
      now: 0,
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
    const { result, failures } = this.#protocol.take(action, before, packet, (step) => {
      if (step === NO_VALUE) return;
      const hostStep = new RecordValue({ action: action.name, before, packet, step });
      goals = stepGoals(proof, h, me, hostStep, interpret(proof.record, h, hostStep));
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
      values: { state, history, packet, now: result.now },
    };
  }

  async *candidates(target: Target, solver: Solver, effort: number): AsyncGenerator<Candidate> {
    for (const { violations, values } of this.#problems(target)) {
      for (const violation of violations) {
        for (const max of MAX_NUMBERS) {
          const model = await solve(
            solver,
            `a counterexample for ${target.action}`,
            violation,
            max,
            effort,
          );
          if (model === undefined) continue;
          const real = lower(new RecordValue(values), model, (collection, entries) =>
            this.#sortedMap(collection, entries),
          );
          yield { ...(real as Omit<Candidate, 'hosts'>), hosts: this.#hosts };
        }
      }
    }
  }

  #sortedMap({ items }: Collection, entries: Iterable<unknown>): unknown {
    const { real } = this.#subject.unread.find(({ methods }) => methods !== undefined) ?? {};
    return real && items.some(({ key }) => isBigInteger(key))
      ? Reflect.apply(Reflect.get(real, 'from'), real, [entries])
      : undefined;
  }
}

async function solve(
  solver: Solver,
  label: string,
  formula: Bool,
  max: number,
  effort: number,
): Promise<Model | undefined> {
  if (formula === false) return undefined;
  const complete = withDefinitions(formula);
  const isInRange = (term: Term): Bool => {
    const { unknown, args, sort } = term;
    if (unknown === undefined || args.length > 0 || unknown.search || unknown.axioms) return true;
    if (sort === 'bigint') return and(le(-1n, term), le(term, BigInt(max)));
    // A parameter may have to be the largest number, which stands for no limit.
    const limit = unknown.name.startsWith('settings') ? Number.MAX_SAFE_INTEGER : max;
    return sort !== 'number' || and(le(0, term), not(lt(limit, term)));
  };
  const script = new Script(
    and(complete, stringAxioms(complete), ...subterms(complete).map(isInRange)),
  );
  const symbols = [...script.constants.values()];
  const answer = await solver.check({
    label,
    script: script.text,
    symbols,
    purpose: 'counterexample',
    effort: effort * EFFORT,
  });
  if (answer.status !== 'sat') return undefined;
  const values = script.decode(
    answer.values,
    (number) => OTHER_STRINGS[number - 1] ?? `s${number}`,
  );
  return new Model(
    (unknown) => values.get(unknown) ?? (unknown.sort === 'string' ? 'o' : undefined),
  );
}

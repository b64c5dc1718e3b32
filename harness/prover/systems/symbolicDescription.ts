/**
 * # A description on symbolic values
 *
 * Interprets a system made with `defineSystem`, for the proof by induction: its initial state, steps, invariants and
 * specification. A `Turn` collects the effects of one handler: the next state, packets and choices. This mirrors
 * refinement/framework/viewRefinement.ts, which checks the same on real values.
 */

import type { AnyNode } from 'acorn';
import {
  type ChoiceIndices,
  hostContextOf,
} from '../../../protocol/framework/described/handlerRunner.ts';
import { durableFields } from '../../../protocol/framework/described/handlers.ts';
import { handlerOfAction } from '../../../protocol/framework/described/names.ts';
import { RESTART } from '../../../refinement/framework/systemRefinement.ts';
import { snapshotOf } from '../../../refinement/framework/viewRefinement.ts';
import type { AnyDescription } from '../../system/description.ts';
import { type AnyConfiguration, programOf } from '../../system/roles.ts';
import { and, type Bool, not, or } from '../smt/terms.ts';
import { context, type Execution, execute, recovering, reject } from '../symbolic/context.ts';
import { asBool, branch, split, stored, throws, under } from '../symbolic/control.ts';
import { foldExactly } from '../symbolic/exactLoops.ts';
import { interpret, lift, reflect } from '../symbolic/heap.ts';
import { equalValues, type Items, isBounded, isSingle, segmentsOf } from '../symbolic/items.ts';
import { isTruthy, strictEquals } from '../symbolic/operators.ts';
import { THROW_WITH_EFFECT } from '../symbolic/statements.ts';
import { childrenOf } from '../symbolic/syntax.ts';
import { Collection, NO_VALUE, Opaque, RecordValue, type Value } from '../symbolic/values.ts';
import { messageTypes } from './messageTypes.ts';
import {
  CORRESPONDS,
  type Condition,
  condition,
  type Finding,
  NO_EXCEPTION,
  REFINES,
  type SymbolicInput,
  type SymbolicState,
  type SymbolicStep,
  type SymbolicSystem,
  type Transition,
} from './subject.ts';
import { Turn } from './turn.ts';

const PREVIOUS_VIEW = new Opaque(
  'the second argument of `spec.view`',
  'Record the past in `ghost`, and compute the view from that.',
);

const BLOCKED_HINT = 'Or return at once after `defer`, and if `quorum` gives an empty list.';

const evaluateAll = (checks: object = {}, ...args: readonly unknown[]): readonly Condition[] =>
  Object.entries(checks).map(([name, holds]) =>
    condition(name, () => strictEquals(interpret(holds, ...args), true)),
  );

/** Whether a function has a `return` with a value, or an expression as its body. */
function returnsValue(callee: object): boolean {
  const returns = (node: AnyNode): boolean =>
    node.type === 'ReturnStatement'
      ? Boolean(node.argument)
      : !('params' in node) && childrenOf(node).some(returns);
  const body = reflect().closureOf(callee)?.node.body;
  return body?.type !== 'BlockStatement' || returns(body);
}

/** What a function without `return` gives, also as the callback of `map`. */
function hasOnlyUndefined(value: Value): boolean {
  const parts =
    value instanceof RecordValue
      ? Object.values(value.fields)
      : value instanceof Collection
          && value.items.every((item) => isSingle(item) && item.guard === true)
        ? value.items.map((item) => item.value)
        : [];
  return value === undefined || (parts.length > 0 && parts.every(hasOnlyUndefined));
}

/** For each host, the choices that it makes in the initial states that `initially` allows. */
export type InitialChoicesByHost = readonly (readonly ChoiceIndices[])[];

export class SymbolicDescription implements SymbolicSystem {
  readonly pairInvariants?: NonNullable<SymbolicSystem['pairInvariants']>;
  readonly #system: AnyDescription;
  readonly #configuration: AnyConfiguration;
  readonly #initialChoices: InitialChoicesByHost;
  /** The relations that are functions, and whether each may throw. See `findEmptyCheck`. */
  readonly #relations = new Map<object, boolean>();
  readonly #views = new WeakMap<SymbolicState, Execution<Value>>();

  constructor(
    system: AnyDescription,
    configuration: AnyConfiguration,
    initialChoices: InitialChoicesByHost,
  ) {
    this.#initialChoices = initialChoices;
    this.#system = system;
    this.#configuration = configuration;
    if (system.pairInvariants)
      this.pairInvariants = (first, second, state) =>
        evaluateAll(system.pairInvariants, first, second, this.#snapshot(state));
  }

  initial(): SymbolicStep {
    const { ghost, initially, spec } = this.#system;
    const { result, failures } = execute(() => {
      const after = {
        hosts: this.#configuration.hosts.map((_, host) => this.#start(host, this.#turn(host))),
        ghost: ghost && this.#callGhost(ghost.initial),
      };
      return {
        after,
        isEnabled: !initially || isTruthy(interpret(initially, this.#snapshot(after))),
      };
    });
    const conditions = () =>
      this.#clausesOf(spec?.initial).map((holds) =>
        condition(REFINES, () => holds(this.#view(result.after), this.#configuration)),
      );
    return { ...result, failures, sends: [], choices: [], conditions };
  }

  step(state: SymbolicState, transition: Transition, input: SymbolicInput): SymbolicStep {
    const {
      result: { turn, after },
      failures,
    } = execute(() => {
      const turn = this.#turn(transition.host);
      const hosts = state.hosts.with(transition.host, this.#act(state, transition, turn, input));
      return {
        turn,
        after: { hosts, ghost: this.#ghostAfter(state, hosts, transition.host, turn.sends) },
      };
    });
    // The framework discards the effects of a blocked handler, but code outside the subset may have others, or hang.
    const hidden = turn
      .failuresIfBlocked((blocked) => this.#act(state, transition, blocked, input))
      .filter(({ kind, what }) => kind === 'unsupported' || what === THROW_WITH_EFFECT)
      .map((failure) => ({ ...failure, hint: `${failure.hint} ${BLOCKED_HINT}` }));
    const conditions = () =>
      this.#clausesOf(this.#system.spec?.next).map((holds) =>
        condition(REFINES, () => {
          const before = this.#view(state);
          const next = this.#view(after);
          const isStutter = equalValues(before, next);
          return or(
            isStutter,
            asBool(under(not(isStutter), () => holds(before, next, this.#configuration))),
          );
        }),
      );
    return {
      isEnabled: turn.isEnabled,
      after,
      sends: turn.sends,
      choices: turn.choices,
      failures: [...turn.effective(failures), ...hidden],
      conditions,
    };
  }

  invariants(state: SymbolicState): readonly Condition[] {
    return [
      { name: NO_EXCEPTION, result: true, failures: this.#executeView(state).failures },
      ...evaluateAll(this.#system.invariants, this.#snapshot(state)),
    ];
  }

  packetInvariants(packet: Value, state: SymbolicState): readonly Condition[] {
    return evaluateAll(this.#system.packetInvariants, packet, this.#snapshot(state));
  }

  correspondence(packet: Value, state: SymbolicState): readonly Condition[] {
    return this.#clausesOf(this.#system.spec?.packets).map((holds) =>
      condition(CORRESPONDS, () =>
        holds(packet, this.#view(state), { ...this.#configuration, time: 0 }),
      ),
    );
  }

  runUnproved(state: SymbolicState): void {
    const { sometimes, eventually, exploreWhile, spec } = this.#system;
    const snapshot = this.#snapshot(state);
    const run = (callee: unknown, ...args: readonly unknown[]) =>
      callee && recovering(() => execute(() => interpret(callee, ...args)), undefined);
    for (const goal of Object.values({ ...sometimes })) run(goal, snapshot);
    for (const goal of Object.values({ ...eventually })) run(goal, snapshot, snapshot);
    run(exploreWhile, snapshot, NO_VALUE);
    run(spec?.show, this.#executeView(state).result);
  }

  findEmptyCheck(state: SymbolicState): Finding | undefined {
    const { spec } = this.#system;
    const findingAt = (callee: object, message: string, hint: string): Finding => {
      const closure = reflect().closureOf(callee);
      return { message, hint, location: closure?.source.locate(closure.node) };
    };
    const hasSteps = typeof spec?.next === 'function' || Object.keys(spec?.next ?? {}).length > 0;
    if (spec && hasSteps && hasOnlyUndefined(this.#executeView(state).result))
      return findingAt(
        spec.view,
        '`spec.view` is always `undefined`, so `spec.next` checks nothing.',
        'Return the view.',
      );
    const [empty] =
      [...this.#relations].find(([each, mayFail]) => !mayFail && !returnsValue(each)) ?? [];
    return (
      empty
      && findingAt(
        empty,
        'This relation returns nothing, which means that it holds.',
        "Return a verdict, or write it as a table: `{ 'a sentence': (…) => condition }`.",
      )
    );
  }

  #clausesOf(relation: object = {}): readonly ((...args: readonly unknown[]) => Bool)[] {
    if (typeof relation !== 'function') {
      const checks: unknown[] = [];
      for (const name in relation) checks.push(Reflect.get(relation, name));
      return checks.map(
        (holds) =>
          (...args) =>
            strictEquals(interpret(holds, ...args), true),
      );
    }
    const holds = (...args: readonly unknown[]): Bool => {
      const start = context.failures.length;
      const verdict = interpret(relation, ...args);
      const mayThrow = context.failures.slice(start).some(({ kind }) => kind === 'throws');
      if (!this.#relations.get(relation)) this.#relations.set(relation, mayThrow);
      return strictEquals(verdict, undefined);
    };
    return [holds];
  }

  #constantsOf(host: number) {
    return hostContextOf(this.#configuration, this.#configuration.hosts[host] as string);
  }

  #turn(host: number): Turn {
    const { messages, collects = [], strangers } = this.#system;
    const constants = this.#constantsOf(host);
    return new Turn({
      constants,
      messages: messageTypes(messages, { kind: 'integer' }),
      timers: Object.keys(programOf(this.#system, constants).timers ?? {}),
      collects: collects.map(String),
      hasStrangers: Boolean(strangers),
    });
  }

  #start(host: number, turn: Turn): RecordValue {
    const state = stored(
      interpret(programOf(this.#system, this.#constantsOf(host)).initial, turn.startArgument()),
    );
    if (state instanceof RecordValue) return state;
    const { what, hint } = context.failures.find(({ kind }) => kind !== 'overflow') ?? {
      what: 'an initial state whose fields vary',
      hint: 'Return one plain object.',
    };
    return reject(what, hint);
  }

  /** Returns the next state of the host. */
  #act(
    { hosts }: SymbolicState,
    { host, action, type }: Transition,
    turn: Turn,
    input: SymbolicInput,
  ): RecordValue {
    const before = hosts[host] as RecordValue;
    const constants = this.#constantsOf(host);
    const program = programOf(this.#system, constants);
    if (action === RESTART) {
      const durable = durableFields(program, constants).map((name) => [name, before.fields[name]]);
      if (typeof program.durable === 'function') interpret(program.durable, constants);
      const { fields } = this.#start(host, turn);
      if (durable.some(([name]) => !(String(name) in fields)))
        reject(
          'a durable field that a host does not have',
          'Give hosts with different fields different roles.',
        );
      if (this.#system.initially) turn.requireChoices(this.#initialChoices[host] ?? []);
      return new RecordValue({ ...fields, ...Object.fromEntries(durable) });
    }
    const name = handlerOfAction(action);
    const handlers = type === undefined ? { ...program.actions, ...program.timers } : program.on;
    const handler = handlers?.[name];
    const result = interpret(
      typeof handler === 'object' && handler === program.actions?.[name] ? handler.do : handler,
      turn.handlerArgument(before, input),
    );
    throws('returning a value from a handler', not(strictEquals(result, undefined)));
    return turn.state;
  }

  #callGhost(update: unknown, ...args: readonly unknown[]): Value {
    return split(stored(interpret(update, ...args, this.#configuration)), (ghost) =>
      ghost === undefined ? throws('returning no ghost state') : ghost,
    );
  }

  #ghostAfter(
    state: SymbolicState,
    hosts: SymbolicState['hosts'],
    host: number,
    sends: Items,
  ): Value {
    const { changed, sent } = this.#system.ghost ?? {};
    const change = {
      name: this.#constantsOf(host).me,
      before: state.hosts[host],
      after: hosts[host],
    };
    const record = (ghost: Value, when: Bool, update: unknown, event: unknown): Value =>
      branch(
        when,
        () => this.#callGhost(update, ghost, event),
        () => ghost,
      );
    const isSame = (before: Value, name: string): Bool =>
      before === change.after?.fields[name] || equalValues(before, change.after?.fields[name]);
    const isChanged =
      changed !== undefined
      && not(
        and(
          ...Object.entries(change.before?.fields ?? {}).map(([name, value]) =>
            isSame(value, name),
          ),
        ),
      );
    return segmentsOf(sent ? sends : []).reduce(
      (ghost, segment) =>
        isBounded(segment)
          ? record(ghost, segment[0].guard, sent, segment[0].value)
          : foldExactly(segment, ghost, (total, { value }) => this.#callGhost(sent, total, value)),
      record(state.ghost, isChanged, changed, change),
    );
  }

  #snapshot({ hosts, ghost }: SymbolicState): Value {
    return lift(
      snapshotOf(
        this.#configuration,
        this.#configuration.hosts.map((name, index) => ({ name, state: hosts[index] as never })),
        0,
        ghost,
      ),
    );
  }

  #executeView(state: SymbolicState): Execution<Value> {
    const { spec } = this.#system;
    const view =
      this.#views.get(state)
      ?? execute(
        () => spec && stored(interpret(spec.view, this.#snapshot(state), PREVIOUS_VIEW), true),
      );
    this.#views.set(state, view);
    return view;
  }

  /** That the view does not throw is an invariant of its own. */
  #view(state: SymbolicState): Value {
    const { result, failures } = this.#executeView(state);
    context.failures.push(...failures.filter(({ kind }) => kind === 'unsupported'));
    return result;
  }
}

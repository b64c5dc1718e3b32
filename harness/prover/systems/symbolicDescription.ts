/**
 * # A description on symbolic values
 *
 * Interprets a system made with `defineSystem`, for the proof by induction: its initial state, steps, invariants and
 * specification. A `Turn` collects the effects of one handler: the next state, packets and choices. This mirrors
 * refinement/framework/viewRefinement.ts, which checks the same on real values.
 */

import {
  type ChoiceIndices,
  hostContextOf,
} from '../../../protocol/framework/described/handlerRunner.ts';
import { durableFields } from '../../../protocol/framework/described/handlers.ts';
import { handlerOfAction } from '../../../protocol/framework/described/names.ts';
import { RESTART } from '../../../refinement/framework/systemRefinement.ts';
import { snapshotOf, withLive } from '../../../refinement/framework/viewRefinement.ts';
import { type CompiledSystem, hasChecks } from '../../models/compile/compiledSystem.ts';
import { type AnyConfiguration, programOf } from '../../models/compile/roles.ts';
import { and, type Bool, not } from '../smt/terms.ts';
import { context, execute, recovering, reject } from '../symbolic/context.ts';
import { branch, split, stored, throws } from '../symbolic/control.ts';
import { foldExactly } from '../symbolic/exactLoops.ts';
import { interpret, lift } from '../symbolic/heap.ts';
import { equalValues, type Items, isBounded, segmentsOf } from '../symbolic/items.ts';
import { isTruthy, strictEquals } from '../symbolic/operators.ts';
import { THROW_WITH_EFFECT } from '../symbolic/statements.ts';
import { NO_VALUE, RecordValue, type Value } from '../symbolic/values.ts';
import { messageTypes } from './messageTypes.ts';
import {
  type Condition,
  condition,
  type Finding,
  type SymbolicInput,
  type SymbolicState,
  type SymbolicStep,
  type SymbolicSystem,
  type Transition,
} from './subject.ts';
import { SymbolicSpec } from './symbolicSpec.ts';
import { Turn } from './turn.ts';

const BLOCKED_HINT = 'Or return at once after `defer`, and if `quorum` gives an empty list.';

const evaluateAll = (checks: object, ...args: readonly unknown[]): readonly Condition[] =>
  Object.entries(checks).map(([name, holds]) =>
    condition(name, () => strictEquals(interpret(holds, ...args), true)),
  );

/** For each host, the choices that it makes in the initial states that `initially` allows. */
export type InitialChoicesByHost = readonly (readonly ChoiceIndices[])[];

export class SymbolicDescription implements SymbolicSystem {
  readonly pairInvariants?: NonNullable<SymbolicSystem['pairInvariants']>;
  readonly #system: CompiledSystem;
  readonly #configuration: AnyConfiguration;
  readonly #initialChoices: InitialChoicesByHost;
  readonly #spec: SymbolicSpec;

  constructor(
    system: CompiledSystem,
    configuration: AnyConfiguration,
    initialChoices: InitialChoicesByHost,
  ) {
    this.#initialChoices = initialChoices;
    this.#system = system;
    this.#configuration = configuration;
    this.#spec = new SymbolicSpec(system.spec, (state) => this.#snapshot(state));
    if (hasChecks(system.pairInvariants))
      this.pairInvariants = (first, second, state) =>
        evaluateAll(system.pairInvariants, first, second, this.#snapshot(state));
  }

  initial(): SymbolicStep {
    const { ghost, initially } = this.#system;
    const { result, failures } = execute(() => {
      const hosts = this.#configuration.hosts.map((_, host) => this.#start(host, this.#turn(host)));
      const after = { hosts, ghost: ghost && this.#callGhost(ghost.initial) };
      const isEnabled = !initially || isTruthy(interpret(initially, this.#snapshot(after)));
      return { after, isEnabled };
    });
    const { after, failures: ofView } = this.#spec.remember(result);
    return {
      isEnabled: result.isEnabled,
      after,
      sends: [],
      choices: [],
      failures: [...failures, ...ofView],
      conditions: () => this.#spec.initial(after, this.#configuration),
    };
  }

  step(state: SymbolicState, transition: Transition, input: SymbolicInput): SymbolicStep {
    const { host, action } = transition;
    const before = state.hosts[host] as RecordValue;
    const act = (turn: Turn): RecordValue =>
      action === RESTART
        ? this.#restart(host, before, turn)
        : this.#handle(transition, before, turn, input);
    const { result, failures } = execute(() => {
      const turn = this.#turn(host);
      const change = { name: this.#constantsOf(host).me, before, after: act(turn) };
      const ghost = this.#ghostAfter(state.ghost, change, turn.sends);
      return { turn, after: { hosts: state.hosts.with(host, change.after), ghost } };
    });
    const { turn } = result;
    // The framework discards the effects of a blocked handler, but code outside the subset may have others, or hang.
    const ifBlocked = turn
      .failuresIfBlocked(act)
      .filter(({ kind, what }) => kind === 'unsupported' || what === THROW_WITH_EFFECT)
      .map((failure) => ({ ...failure, hint: `${failure.hint} ${BLOCKED_HINT}` }));
    const crash = execute(() => action !== RESTART || this.#mayCrash(host, state));
    const isEnabled = and(turn.isEnabled, crash.result);
    const { after, failures: ofView } = this.#spec.remember({ ...result, isEnabled }, state);
    return {
      isEnabled,
      after,
      sends: turn.sends,
      choices: turn.choices,
      failures: [...turn.effective(failures), ...ifBlocked, ...crash.failures, ...ofView],
      conditions: () => this.#spec.next(state, after, this.#configuration),
    };
  }

  invariants(state: SymbolicState): readonly Condition[] {
    return [
      ...this.#spec.invariants(state),
      ...evaluateAll(this.#system.invariants, this.#snapshot(state)),
    ];
  }

  packetInvariants(packet: Value, state: SymbolicState): readonly Condition[] {
    return evaluateAll(this.#system.packetInvariants, packet, this.#snapshot(state));
  }

  correspondence(packet: Value, state: SymbolicState): readonly Condition[] {
    return this.#spec.packets(packet, state, this.#configuration);
  }

  runUnproved(state: SymbolicState): void {
    const { sometimes, eventually, eventuallyAlways, leadsTo, exploreWhile, spec } = this.#system;
    const snapshot = this.#snapshot(state);
    const run = (callee: unknown, ...args: readonly unknown[]) =>
      callee && recovering(() => execute(() => interpret(callee, ...args)), undefined);
    for (const goal of Object.values(sometimes)) run(goal, snapshot);
    const live = this.#snapshot(state, true);
    for (const goal of Object.values({ ...eventually, ...eventuallyAlways })) run(goal, live, live);
    for (const { when, later } of Object.values(leadsTo)) {
      run(when, live);
      run(later, live, NO_VALUE);
    }
    run(exploreWhile, snapshot, NO_VALUE);
    run(spec?.show, this.#spec.executeView(state).result);
  }

  findEmptyCheck(state: SymbolicState): Finding | undefined {
    return this.#spec.findEmptyCheck(state);
  }

  #constantsOf(host: number) {
    return hostContextOf(this.#configuration, this.#configuration.hosts[host] as string);
  }

  #turn(host: number): Turn {
    const { messages, collects, strangers, clients } = this.#system;
    const constants = this.#constantsOf(host);
    return new Turn({
      constants,
      messages: messageTypes(messages, { kind: 'integer' }),
      timers: Object.keys(programOf(this.#system, constants).timers),
      collects,
      hasExternalSenders: Boolean(strangers || clients),
    });
  }

  /** The initial state of a host. */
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

  /** Evaluates the conditions of the failure model in turn, until one is false. */
  #mayCrash(host: number, state: SymbolicState): Bool {
    const named = { name: this.#configuration.hosts[host], state: state.hosts[host] };
    let isAllowed: Bool = true;
    for (const holds of Object.values(this.#system.faults.mayCrash)) {
      const evaluate = () => interpret(holds, named, this.#snapshot(state));
      const result = branch(isAllowed, evaluate, () => false);
      isAllowed = strictEquals(result, true);
      throws('returning no boolean', and(not(isAllowed), not(strictEquals(result, false))));
    }
    return isAllowed;
  }

  /** The initial state of the host, except for its durable fields. */
  #restart(host: number, before: RecordValue, turn: Turn): RecordValue {
    const constants = this.#constantsOf(host);
    const program = programOf(this.#system, constants);
    const durable = durableFields(program, constants).map((name) => [name, before.fields[name]]);
    // Node has computed the names. This call only shows that the function is in the subset.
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

  /** Runs the handler of a message, an action or a timer. Returns the next state of the host. */
  #handle(transition: Transition, before: RecordValue, turn: Turn, input: SymbolicInput) {
    const { actions, timers, on } = programOf(this.#system, this.#constantsOf(transition.host));
    const name = handlerOfAction(transition.action);
    const handler = transition.type === undefined ? { ...actions, ...timers }[name] : on[name];
    const run = typeof handler === 'object' && handler === actions[name] ? handler.do : handler;
    const result = interpret(run, turn.handlerArgument(before, input));
    throws('returning a value from a handler', not(strictEquals(result, undefined)));
    return turn.state;
  }

  /** Calls `ghost.changed` if the state of the host has changed, and then `ghost.sent` for each packet. */
  #ghostAfter(before: Value, change: HostChange, sends: Items): Value {
    const { changed, sent } = this.#system.ghost ?? {};
    const isChanged = changed !== undefined && not(isUnchanged(change));
    const segments = segmentsOf(sent ? sends : []);
    let ghost = this.#updateGhostIf(isChanged, changed, before, change);
    for (const segment of segments)
      ghost = isBounded(segment)
        ? this.#updateGhostIf(segment[0].guard, sent, ghost, segment[0].value)
        : foldExactly(segment, ghost, (total, { value }) => this.#callGhost(sent, total, value));
    return ghost;
  }

  #updateGhostIf(when: Bool, update: unknown, ghost: Value, event: unknown): Value {
    const updated = () => this.#callGhost(update, ghost, event);
    return branch(when, updated, () => ghost);
  }

  #callGhost(update: unknown, ...args: readonly unknown[]): Value {
    return split(stored(interpret(update, ...args, this.#configuration)), (ghost) =>
      ghost === undefined ? throws('returning no ghost state') : ghost,
    );
  }

  /** The state as invariants and the view receive it. Its time is 0. */
  #snapshot({ hosts, ghost }: SymbolicState, hasLive = false): Value {
    const names = this.#configuration.hosts;
    const named = names.map((name, index) => ({ name, state: hosts[index] as never }));
    const snapshot = snapshotOf(this.#configuration, named, 0, ghost);
    return lift(hasLive ? withLive(snapshot, () => true) : snapshot);
  }
}

type HostChange = Readonly<Record<'before' | 'after', RecordValue>>;

function isUnchanged({ before, after }: HostChange): Bool {
  const stays = ([name, value]: [string, Value]): Bool =>
    value === after.fields[name] || equalValues(value, after.fields[name]);
  return and(...Object.entries(before.fields).map(stays));
}

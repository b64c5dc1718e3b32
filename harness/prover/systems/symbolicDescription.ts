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
import { RESTART } from '../../../refinement/framework/systemRefinement.ts';
import { snapshotOf, withLive } from '../../../refinement/framework/viewRefinement.ts';
import { type CompiledSystem, hasChecks } from '../../models/compile/compiledSystem.ts';
import { type AnyConfiguration, programOf } from '../../models/compile/roles.ts';
import { and, type Bool } from '../smt/terms.ts';
import { execute } from '../symbolic/context.ts';
import { interpret, lift } from '../symbolic/heap.ts';
import { isTruthy } from '../symbolic/operators.ts';
import type { RecordValue, Value } from '../symbolic/values.ts';
import { messageTypes } from './messageTypes.ts';
import type {
  Condition,
  Finding,
  SymbolicInput,
  SymbolicState,
  SymbolicStep,
  SymbolicSystem,
  Transition,
} from './subject.ts';
import { SymbolicGhost } from './symbolicGhost.ts';
import {
  evaluateAll,
  failuresIfBlocked,
  mayCrash,
  restartedState,
  runHandler,
  runUnproved,
  startState,
} from './symbolicProgram.ts';
import { SymbolicSpec } from './symbolicSpec.ts';
import { Turn } from './turn.ts';

/** For each host, the choices that it makes in the initial states that `initially` allows. */
export type InitialChoicesByHost = readonly (readonly ChoiceIndices[])[];

export class SymbolicDescription implements SymbolicSystem {
  readonly pairInvariants?: NonNullable<SymbolicSystem['pairInvariants']>;
  readonly #system: CompiledSystem;
  readonly #configuration: AnyConfiguration;
  readonly #initialChoices: InitialChoicesByHost;
  readonly #spec: SymbolicSpec;
  readonly #ghost: SymbolicGhost;

  constructor(
    system: CompiledSystem,
    configuration: AnyConfiguration,
    initialChoices: InitialChoicesByHost,
  ) {
    this.#initialChoices = initialChoices;
    this.#system = system;
    this.#configuration = configuration;
    this.#ghost = new SymbolicGhost(system, configuration);
    this.#spec = new SymbolicSpec(system.spec, (state) => this.#snapshot(state));
    if (hasChecks(system.pairInvariants))
      this.pairInvariants = (first, second, state) =>
        evaluateAll(system.pairInvariants, first, second, this.#snapshot(state));
  }

  initial(): SymbolicStep {
    const { initially } = this.#system;
    const { result, failures } = execute(() => {
      const hosts = this.#configuration.hosts.map((_, host) => this.#start(host, this.#turn(host)));
      const after = { hosts, ghost: this.#ghost.initial() };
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
    const program = programOf(this.#system, this.#constantsOf(host));
    const act = (turn: Turn): RecordValue =>
      action === RESTART
        ? this.#restart(host, before, turn)
        : runHandler(program, transition, before, turn, input);
    const { result, failures } = execute(() => {
      const turn = this.#turn(host);
      const change = { name: this.#constantsOf(host).me, before, after: act(turn) };
      const ghost = this.#ghost.after(state.ghost, change, turn.sends);
      return { turn, after: { hosts: state.hosts.with(host, change.after), ghost } };
    });
    const { turn } = result;
    const ifBlocked = failuresIfBlocked(turn, act);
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
    const view = this.#spec.executeView(state).result;
    runUnproved(this.#system, this.#snapshot(state), this.#snapshot(state, true), view);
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
    return startState(programOf(this.#system, this.#constantsOf(host)), turn);
  }

  #mayCrash(host: number, state: SymbolicState): Bool {
    const named = { name: this.#configuration.hosts[host], state: state.hosts[host] };
    return mayCrash(this.#system, named, () => this.#snapshot(state));
  }

  /** The initial state of the host, except for its durable fields. */
  #restart(host: number, before: RecordValue, turn: Turn): RecordValue {
    const constants = this.#constantsOf(host);
    const program = programOf(this.#system, constants);
    const durable = durableFields(program, constants);
    // Node has computed the names. This call only shows that the function is in the subset.
    if (typeof program.durable === 'function') interpret(program.durable, constants);
    const after = restartedState(program, durable, before, turn);
    if (this.#system.initially) turn.requireChoices(this.#initialChoices[host] ?? []);
    return after;
  }

  /** The state as invariants and the view receive it. Its time is 0. */
  #snapshot({ hosts, ghost }: SymbolicState, hasLive = false): Value {
    const names = this.#configuration.hosts;
    const named = names.map((name, index) => ({ name, state: hosts[index] as never }));
    const snapshot = snapshotOf(this.#configuration, named, 0, ghost);
    return lift(hasLive ? withLive(snapshot, () => true) : snapshot);
  }
}

/**
 * # A system that follows a model
 *
 * Drives the hosts of a system through the steps of a model's trace, and compares the states after each step. A trace
 * found by a model checker thus tests the implementation.
 *
 * The trace specifies which host took which action, and which packet it received. The rest is inferred: the clock
 * advances until the action is enabled, and nondeterministic choices are resolved to match the model's next state.
 */

import { storedActionNames } from '../../../impl/trace/storedActionNames.ts';
import { type Action, IDLE } from '../../../protocol/framework/action.ts';
import { handlerOfAction } from '../../../protocol/framework/described/names.ts';
import { choicesOf, guardOf, type StepInput, stepOf } from '../../../protocol/framework/steps.ts';
import { RESTART } from '../../../refinement/framework/systemRefinement.ts';
import type { Difference } from '../../../spec/framework/difference.ts';
import { equal } from '../../../spec/framework/equal.ts';
import type { Verdict } from '../../../spec/framework/verdict.ts';
import type { SimWorld } from '../../simulator/world.ts';
import type { ActionChoice, SimPacket } from '../../simulator/worldEvent.ts';
import { firstDifference } from './compareModel.ts';
import { fromItfValue, toItfValue } from './itfValue.ts';
import { isFields, type ModelFields, type ModelState, type ModelStep } from './modelTrace.ts';
import { type TraceSnapshot, unwrapState } from './snapshot.ts';

/** The point at which a system diverges from a trace. */
export interface TraceDivergence {
  /** The index of the state in the trace. */
  readonly state: number;
  readonly reason: string;
  readonly difference?: Difference;
}

/** The clock advances to try, in order, until an action is enabled. */
const DELAYS_MS = [0, 100, 1_000, 10_000, 100_000, 1_000_000, 10_000_000];

/** Parameters that describe the step itself, and not the received message. */
const STEP_FIELDS = ['host', 'to', 'from', 'action'];

const NOT_SENT: Verdict = { failed: 'such a message has been sent' };

export class ModelFollower<Payload, P extends SimPacket<Payload>> {
  readonly #world: SimWorld<Payload, P>;
  readonly #sent: P[] = [];
  readonly #received = new Set<P>();
  #clock = 0;
  /** Why the last action that was tried is disabled. */
  #disabledReason: Verdict;

  constructor(world: SimWorld<Payload, P>) {
    this.#world = world;
  }

  get snapshot(): TraceSnapshot {
    const { protocol, spec } = this.#world;
    const hosts = protocol.hosts.map((name, host) => [
      name,
      unwrapState(this.#world.stateOf(host)),
    ]);
    return { hosts: Object.fromEntries(hosts), spec };
  }

  /** Replays a trace. Returns the first divergence, if any. */
  follow(states: readonly ModelState[]): TraceDivergence | undefined {
    for (const [state, { variables, step }] of states.entries()) {
      const reason = step && this.#takeStep(step, variables);
      if (reason !== undefined) return { state, reason };
      const mismatch = firstDifference(variables, this.snapshot);
      if (mismatch !== undefined)
        return { state, reason: 'the states differ', difference: mismatch };
    }
    return undefined;
  }

  /** Takes a step of the model. Returns the reason if the system cannot. */
  #takeStep({ action: name, given: parameters }: ModelStep, next: ModelFields): string | undefined {
    const { protocol, restart } = this.#world;
    const me = parameters['host'] ?? parameters['to'];
    // A step of the environment, such as the loss of a packet.
    if (me === undefined) return undefined;
    const host = protocol.hosts.indexOf(String(me));
    if (host < 0) return `there is no host ${me}, only ${protocol.hosts.join(', ')}`;
    if (name === RESTART && restart !== undefined) {
      if (protocol.failureModel && !this.#world.mayCrashNow(host))
        return `the failure model does not let ${me} crash`;
      this.#world.restart?.(host);
      return undefined;
    }
    const declared = storedActionNames(protocol.name).decode(name);
    const action = protocol.actions.find((each) => handlerOfAction(each.name) === declared);
    if (action === undefined) {
      const known = protocol.actions.map((each) => each.name);
      return `hosts have no action ${name}, only ${known.join(', ')}`;
    }
    return action.takes === 'packet'
      ? this.#receive(action, host, parameters, next)
      : this.#act(action, host, next);
  }

  #receive(
    action: AnyAction,
    host: number,
    parameters: ModelFields,
    next: ModelFields,
  ): string | undefined {
    this.#disabledReason = NOT_SENT;
    const candidates = this.#matchingPackets(host, parameters);
    for (const simPacket of candidates) {
      if (!this.#tryStep(action, host, simPacket, this.#clock, next)) continue;
      this.#received.add(simPacket);
      return this.#checkLastAction(action, host);
    }
    // A handler without effect is not a protocol step, and leaves the host unchanged.
    const isHandled = candidates.some(
      ({ msg }) => Object(this.#world.messageOf(msg)).type === handlerOfAction(action.name),
    );
    return isHandled && this.#disabledReason === NOT_SENT
      ? undefined
      : this.#formatDisabled(action, host);
  }

  #act(action: AnyAction, host: number, next: ModelFields): string | undefined {
    const startTime = this.#clock;
    for (const delay of DELAYS_MS) {
      if (!this.#tryStep(action, host, undefined, startTime + delay, next)) continue;
      if (this.#world.lastAction !== IDLE) return this.#checkLastAction(action, host);
      this.#disabledReason = { failed: 'the implementation has something to do' };
    }
    return this.#formatDisabled(action, host);
  }

  /** An implementation schedules its own actions. Returns a message if it took a different one. */
  #checkLastAction({ name }: AnyAction, host: number): string | undefined {
    const { lastAction, names } = this.#world;
    return lastAction === name ? undefined : `${names[host]} does not ${name}, but ${lastAction}`;
  }

  #formatDisabled({ name }: AnyAction, host: number): string {
    const reason =
      this.#disabledReason === undefined
        ? ' now'
        : `, because this is false: ${this.#disabledReason.failed}`;
    return `${this.#world.names[host]} cannot ${name}${reason}`;
  }

  /** Takes the step if it is enabled. Returns true if it was taken. */
  #tryStep(
    action: AnyAction,
    host: number,
    simPacket: P | undefined,
    now: number,
    next: ModelFields,
  ): boolean {
    const world = this.#world;
    const packet = simPacket && { ...simPacket, msg: world.messageOf(simPacket.msg) };
    const move = this.#choose(action, host, { packet, now }, next);
    const sent = move && world.again(host, simPacket, now, move);
    if (sent === undefined) return false;
    this.#clock = now;
    this.#sent.push(...sent);
    return true;
  }

  /** Returns the enabled move that leads to the model's next state, or else the first enabled one. */
  #choose(
    action: AnyAction,
    host: number,
    input: StepInput<unknown>,
    { spec: _, ...next }: ModelFields,
  ): ActionChoice | undefined {
    const { names, spec } = this.#world;
    const state = this.#world.stateOf(host);
    let fallback: ActionChoice | undefined;
    for (const choice of choicesOf(action, state, input)) {
      this.#disabledReason = guardOf(action, state, input, choice);
      if (this.#disabledReason !== undefined) continue;
      const move = { action: action.name, ...(action.choices && { choice }) };
      const after = unwrapState(stepOf(action, state, input, choice).state);
      if (!firstDifference(next, { hosts: { [names[host] as string]: after }, spec })) return move;
      fallback ??= move;
    }
    return fallback;
  }

  /**
   * Returns the packets to `host` that match the parameters: undelivered ones in sending order, then delivered ones,
   * newest first.
   */
  #matchingPackets(host: number, { from, ...parameters }: ModelFields): readonly P[] {
    const { names } = this.#world;
    const matching = this.#sent.filter(({ src, dst, msg }) => {
      if (dst !== names[host] || (from !== undefined && src !== from)) return false;
      const message = fromItfValue(toItfValue(this.#world.messageOf(msg)));
      return Object.entries(isFields(message) ? message : {}).every(
        ([name, value]) =>
          STEP_FIELDS.includes(name) || !(name in parameters) || equal(value, parameters[name]),
      );
    });
    return [
      ...matching.filter((simPacket) => !this.#received.has(simPacket)),
      ...matching.filter((simPacket) => this.#received.has(simPacket)).reverse(),
    ];
  }
}

type AnyAction = Action<unknown, unknown>;

/**
 * # A system that follows a model
 *
 * Lets the hosts of a system take the steps of a model's trace, and compares their states after each
 * step. So a trace that a model checker has found tests the program that runs.
 *
 * The trace says which host took which action and which packet it received.
 * What it leaves open is filled in: the time passes that an action waits for, and of the choices that
 * a protocol has, the one is taken that the model's next state shows.
 */
import { type Action, IDLE } from '../../../protocol/framework/action.ts';
import { choicesOf, guardOf, type StepInput, stepOf } from '../../../protocol/framework/steps.ts';
import { RESTART } from '../../../refinement/framework/systemRefinement.ts';
import type { Difference } from '../../../spec/framework/difference.ts';
import { equal } from '../../../spec/framework/equal.ts';
import type { Verdict } from '../../../spec/framework/verdict.ts';
import type { ActionChoice, SimPacket, SimWorld } from '../../simulation/world.ts';
import { partingOf } from './compareModel.ts';
import { fromItfValue, toItfValue } from './itfValue.ts';
import { type Fields, isFields, type ModelState, type ModelStep } from './modelTrace.ts';
import { ownState, type Snapshot } from './snapshot.ts';

/** Where a system does not do as the trace says. */
export interface Parting {
  /** The state of the trace. */
  readonly state: number;
  readonly reason: string;
  readonly difference?: Difference;
}

/** How long a host may have to wait for what it does next, in milliseconds. */
const WAITS = [0, 100, 1_000, 10_000, 100_000, 1_000_000, 10_000_000];

/** Fields of a step that say who took it, and not what was received. */
const ROLES = ['host', 'to', 'from', 'action'];

const NOT_SENT: Verdict = { failed: 'such a message has been sent' };

export class ModelFollower<Said, P extends SimPacket<Said>> {
  readonly #world: SimWorld<Said, P>;
  readonly #sent: P[] = [];
  readonly #received = new Set<P>();
  #clock = 0;
  /** Why the latest action that was looked at could not be taken. */
  #refusal: Verdict;

  constructor(world: SimWorld<Said, P>) {
    this.#world = world;
  }

  get snapshot(): Snapshot {
    const { protocol, spec } = this.#world;
    const hosts = protocol.hosts.map((name, host) => [name, ownState(this.#world.stateOf(host))]);
    return { hosts: Object.fromEntries(hosts), spec };
  }

  /** Goes through a trace, as far as the system does the same. */
  follow(states: readonly ModelState[]): Parting | undefined {
    for (const [state, { variables, step }] of states.entries()) {
      const reason = step && this.#take(step, variables);
      if (reason !== undefined) return { state, reason };
      const found = partingOf(variables, this.snapshot);
      if (found !== undefined) return { state, reason: 'the states differ', difference: found };
    }
    return undefined;
  }

  /** Takes a step of the model. Gives the reason if the system does not. */
  #take({ action: name, given }: ModelStep, next: Fields): string | undefined {
    const { protocol, restart } = this.#world;
    const me = given['host'] ?? given['to'];
    // Such as the loss of a packet: that is no step of a host.
    if (me === undefined) return undefined;
    const host = protocol.hosts.indexOf(String(me));
    if (host < 0) return `there is no host ${me}, only ${protocol.hosts.join(', ')}`;
    if (name === RESTART && restart !== undefined) {
      this.#world.restart?.(host);
      return undefined;
    }
    const action = protocol.actions.find((each) => each.name === name);
    if (action === undefined) {
      const known = protocol.actions.map((each) => each.name);
      return `hosts have no action ${name}, only ${known.join(', ')}`;
    }
    return action.takes === 'packet'
      ? this.#receive(action, host, given, next)
      : this.#act(action, host, next);
  }

  #receive(action: AnyAction, host: number, given: Fields, next: Fields): string | undefined {
    this.#refusal = NOT_SENT;
    const parcels = this.#parcelsFor(host, given);
    for (const parcel of parcels) {
      if (!this.#step(action, host, parcel, this.#clock, next)) continue;
      this.#received.add(parcel);
      return this.#instead(action, host);
    }
    // A handler that does nothing is no step of a protocol: the host stays as it was.
    const isHandled = parcels.some(
      ({ msg }) => Object(this.#world.messageOf(msg)).type === action.name,
    );
    return isHandled && this.#refusal === NOT_SENT ? undefined : this.#impossible(action, host);
  }

  #act(action: AnyAction, host: number, next: Fields): string | undefined {
    const began = this.#clock;
    for (const wait of WAITS) {
      if (!this.#step(action, host, undefined, began + wait, next)) continue;
      if (this.#world.lastAction !== IDLE) return this.#instead(action, host);
      this.#refusal = { failed: 'the host that runs has something to do' };
    }
    return this.#impossible(action, host);
  }

  /** Hosts that run decide for themselves what they do. */
  #instead({ name }: AnyAction, host: number): string | undefined {
    const { lastAction, names } = this.#world;
    return lastAction === name ? undefined : `${names[host]} does not ${name}, but ${lastAction}`;
  }

  #impossible({ name }: AnyAction, host: number): string {
    const why =
      this.#refusal === undefined ? ' now' : `, because this is false: ${this.#refusal.failed}`;
    return `${this.#world.names[host]} cannot ${name}${why}`;
  }

  /** Whether the host can take a step. */
  #step(
    action: AnyAction,
    host: number,
    parcel: P | undefined,
    now: number,
    next: Fields,
  ): boolean {
    const world = this.#world;
    const packet = parcel && { ...parcel, msg: world.messageOf(parcel.msg) };
    const move = this.#choose(action, host, { packet, now }, next);
    const sent = move && world.again(host, parcel, now, move);
    if (sent === undefined) return false;
    this.#clock = now;
    this.#sent.push(...sent);
    return true;
  }

  /** The action, with the choice that leads to the model's next state, if there is one. */
  #choose(
    action: AnyAction,
    host: number,
    given: StepInput<unknown>,
    { spec: _, ...next }: Fields,
  ): ActionChoice | undefined {
    const { names, spec } = this.#world;
    const state = this.#world.stateOf(host);
    let instead: ActionChoice | undefined;
    for (const choice of choicesOf(action, state, given)) {
      this.#refusal = guardOf(action, state, given, choice);
      if (this.#refusal !== undefined) continue;
      const move = { action: action.name, ...(action.choices && { choice }) };
      const after = ownState(stepOf(action, state, given, choice).state);
      if (!partingOf(next, { hosts: { [names[host] as string]: after }, spec })) return move;
      instead ??= move;
    }
    return instead;
  }

  /** What was sent to a host and fits, first what has not arrived, in its order. */
  #parcelsFor(host: number, { from, ...given }: Fields): readonly P[] {
    const { names } = this.#world;
    const fitting = this.#sent.filter(({ src, dst, msg }) => {
      if (dst !== names[host] || (from !== undefined && src !== from)) return false;
      const message = fromItfValue(toItfValue(this.#world.messageOf(msg)));
      return Object.entries(isFields(message) ? message : {}).every(
        ([name, value]) => ROLES.includes(name) || !(name in given) || equal(value, given[name]),
      );
    });
    return [
      ...fitting.filter((parcel) => !this.#received.has(parcel)),
      ...fitting.filter((parcel) => this.#received.has(parcel)).reverse(),
    ];
  }
}

type AnyAction = Action<unknown, unknown>;

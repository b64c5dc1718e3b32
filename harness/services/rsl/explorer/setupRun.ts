/**
 * # What happens before an instance begins
 *
 * An instance need not begin in the protocol's initial state. The steps that lead to where it does begin
 * are taken here one after the other, and each must be possible. So every instance begins in a reachable state.
 */
import { choicesOf } from '../../../../protocol/framework/steps.ts';
import type {
  SystemRefinement,
  SystemStep,
} from '../../../../refinement/framework/systemRefinement.ts';
import type { Packet } from '../../../../spec/framework/environment.ts';
import type { Beginning } from '../../../search/explorer/systemModel.ts';
import { restart, stateAfter, take } from '../../../search/induction/event.ts';
import {
  initialState,
  type SystemState,
  withPackets,
} from '../../../search/induction/systemState.ts';

export class SetupRun<State, Message extends object, Ghost, Spec> {
  readonly #refinement: SystemRefinement<State, Message, Ghost, Spec>;
  readonly #now: number;
  #s: SystemState<State, Message>;

  /** All clocks read `now`. */
  constructor(refinement: SystemRefinement<State, Message, Ghost, Spec>, now: number) {
    this.#refinement = refinement;
    this.#now = now;
    this.#s = initialState(refinement.protocol);
  }

  state(place: number): State {
    return this.#s.hosts[place] as State;
  }

  /** The packets sent so far. */
  get sent(): readonly Packet<Message>[] {
    return this.#s.sent;
  }

  /** A client sends a packet. */
  send(packet: Packet<Message>): void {
    this.#s = withPackets(this.#s, [packet]);
  }

  restart(place: number): void {
    this.#follow(restart(this.#refinement.protocol, this.#s, place), 'restart');
  }

  /** A host takes actions of its own accord. */
  act(place: number, ...names: readonly string[]): void {
    for (const name of names) this.#act(place, name, undefined);
  }

  /** A host takes an action on the packets sent to it that fit, one after the other. */
  receive(place: number, name: string, fits: (packet: Packet<Message>) => boolean): void {
    const host = this.#refinement.protocol.hosts[place];
    for (const packet of this.sent) {
      if (packet.dst === host && fits(packet)) this.#act(place, name, packet);
    }
  }

  /**
   * Where all this leads, if only the packets that fit may still arrive. The ghost has been told of
   * all packets, and of no step, so that laws look at everything.
   */
  end(arrives: (packet: Packet<Message>) => boolean): Beginning<State, Message, Ghost> {
    let ghost = this.#refinement.begin();
    for (const packet of this.sent) ghost = this.#refinement.hear(ghost, packet);
    return { states: this.#s.hosts, packets: this.sent.filter(arrives), ghost };
  }

  #act(place: number, name: string, packet: Packet<Message> | undefined): void {
    const action = this.#refinement.protocol.actions.find((other) => other.name === name);
    const given = { packet, now: this.#now };
    const [choice] = action ? choicesOf(action, this.state(place), given) : [];
    this.#follow(action && take(this.#s, place, action, given, choice), name);
  }

  #follow(act: SystemStep<State, Message> | undefined, name: string): void {
    if (act === undefined) throw new Error(`the setup run fails: ${name} cannot happen`);
    this.#s = stateAfter(this.#s, act);
  }
}

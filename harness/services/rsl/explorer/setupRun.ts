/**
 * # Scripted steps that lead to an instance's initial state
 *
 * An instance need not start in the protocol's initial state. Its setup run takes the preceding steps one by one, and
 * each must be enabled. So every instance starts in a reachable state.
 */
import { choicesOf } from '../../../../protocol/framework/steps.ts';
import type {
  SystemRefinement,
  SystemStep,
} from '../../../../refinement/framework/systemRefinement.ts';
import type { Packet } from '../../../../spec/framework/environment.ts';
import type { InitialSystemState } from '../../../explorer/hosts/systemModel.ts';
import { restart, stateAfter, tryAction } from '../../../induction/event.ts';
import { type InductionState, initialState, withPackets } from '../../../induction/systemState.ts';

export class SetupRun<State, Message extends object, Ghost, Spec> {
  readonly #refinement: SystemRefinement<State, Message, Ghost, Spec>;
  readonly #now: number;
  #system: InductionState<State, Message>;

  /** All clocks read `now`. */
  constructor(refinement: SystemRefinement<State, Message, Ghost, Spec>, now: number) {
    this.#refinement = refinement;
    this.#now = now;
    this.#system = initialState(refinement.protocol);
  }

  state(index: number): State {
    return this.#system.hosts[index] as State;
  }

  /** The packets sent so far. */
  get sent(): readonly Packet<Message>[] {
    return this.#system.sent;
  }

  /** A client sends a packet. */
  send(packet: Packet<Message>): void {
    this.#system = withPackets(this.#system, [packet]);
  }

  restart(index: number): void {
    this.#apply(restart(this.#refinement.protocol, this.#system, index), 'restart');
  }

  /** A host takes spontaneous actions, in order. */
  act(index: number, ...names: readonly string[]): void {
    for (const name of names) this.#act(index, name, undefined);
  }

  /** A host takes the action once for each matching packet that was sent to it. */
  receive(index: number, name: string, matches: (packet: Packet<Message>) => boolean): void {
    const host = this.#refinement.protocol.hosts[index];
    for (const packet of this.sent) {
      if (packet.dst === host && matches(packet)) this.#act(index, name, packet);
    }
  }

  /**
   * Returns the resulting state, with only the selected packets in flight. The ghost state has seen all packets but no
   * steps, so the invariants check everything.
   */
  end(mayArrive: (packet: Packet<Message>) => boolean): InitialSystemState<State, Message, Ghost> {
    let ghost = this.#refinement.begin();
    for (const packet of this.sent) ghost = this.#refinement.hear(ghost, packet);
    return { states: this.#system.hosts, packets: this.sent.filter(mayArrive), ghost };
  }

  #act(index: number, name: string, packet: Packet<Message> | undefined): void {
    const action = this.#refinement.protocol.actions.find((other) => other.name === name);
    const input = { packet, now: this.#now };
    const [choice] = action ? choicesOf(action, this.state(index), input) : [];
    this.#apply(action && tryAction(this.#system, index, action, input, choice), name);
  }

  #apply(step: SystemStep<State, Message> | undefined, name: string): void {
    if (step === undefined) throw new Error(`the setup run fails: ${name} cannot happen`);
    this.#system = stateAfter(this.#system, step);
  }
}

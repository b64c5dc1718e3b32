/**
 * # States and packets that no behaviour need lead to
 *
 * Random behaviours show what each part of a state and of a packet can be. One part is changed a little, or replaced by
 * another that was seen there. What hosts never change, such as their names, stays with them.
 */
import type { Protocol } from '../../../protocol/framework/action.ts';
import type { EndPoint, Packet } from '../../../spec/framework/environment.ts';
import { equal } from '../../../spec/framework/equal.ts';
import { kindOf } from '../../../spec/framework/kind.ts';
import { contentsOf } from '../../simulation/contents.ts';
import type { Random } from '../../simulation/random.ts';
import { ValueMutator } from '../../simulation/valueMutator.ts';
import { initialState, type SystemState } from './systemState.ts';

/** The fields of packets: who sends and receives them, and what they say. */
const NAME = 'name';
const MESSAGE = 'message';

export class AlteredStates<State, Message> {
  readonly #alterations = new ValueMutator();
  readonly #initial: readonly State[];
  /** The parts of a state that some host has changed. */
  readonly #parts = new Set<string>();

  /** `names` are all who may send packets. */
  constructor(protocol: Protocol<State, Message>, names: readonly EndPoint[]) {
    this.#initial = initialState(protocol).hosts;
    for (const name of names) this.#alterations.learn(name, NAME);
  }

  learn({ hosts, sent }: SystemState<State, Message>): void {
    for (const [place, state] of hosts.entries()) {
      this.#alterations.learn(state);
      for (const [part, value] of Object.entries(Object(state))) {
        if (!equal(value, Object(this.#initial[place])[part])) this.#parts.add(part);
      }
    }
    for (const { msg } of sent) this.#alterations.learn(msg, MESSAGE);
  }

  host(state: State, random: Random): State {
    const parts = Object.entries(Object(state)).filter(([part]) => this.#parts.has(part));
    if (parts.length === 0) return state;
    return { ...state, ...this.#alterations.alter(Object.fromEntries(parts), random) };
  }

  packet(packet: Packet<Message>, random: Random): Packet<Message> {
    const alterations = this.#alterations;
    switch (random.below(5)) {
      case 0:
        return { ...packet, src: alterations.sample(random, NAME) as EndPoint };
      case 1:
        return { ...packet, dst: alterations.sample(random, NAME) as EndPoint };
      default:
        return { ...packet, msg: alterations.alter(packet.msg, random, MESSAGE) };
    }
  }

  /** Any packet, of each type as often as of any other. */
  draw(random: Random): Packet<Message> {
    const draw = (field: string): unknown => this.#alterations.sample(random, field);
    // Hosts that never send anything ignore what strangers send.
    const msg = draw(MESSAGE) ?? { type: '' };
    return { src: draw(NAME), dst: draw(NAME), msg } as Packet<Message>;
  }
}

/**
 * Values on the way from `value` to `origin`, those that differ most from `value` first. Without an origin, smaller ones.
 * The way always ends.
 */
export function* nearer<T>(value: T, origin?: T): Iterable<T> {
  if (equal(value, origin)) return;
  if (origin !== undefined) yield origin;
  if (typeof value === 'number' && origin === undefined && value > 0) yield 0 as T;
  const contents = contentsOf(value);
  if (contents === undefined) return;
  const { entries, make } = contents;
  const goals = new Map(contentsOf(origin)?.entries);
  for (const [place, [key, part]] of entries.entries()) {
    if (kindOf(value) !== 'record' && !goals.has(key)) yield make(entries.toSpliced(place, 1)) as T;
    for (const other of nearer(part, goals.get(key)))
      yield make(entries.with(place, [key, other])) as T;
  }
}

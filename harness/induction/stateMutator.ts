/**
 * # Generating states and packets that may be unreachable
 *
 * The mutator learns the possible values of each field of states and packets from random behaviours. It then changes
 * one field slightly, or replaces it with another observed value. Fields that hosts never change, such as their names,
 * are left alone.
 */
import type { Protocol } from '../../protocol/framework/action.ts';
import type { EndPoint, Packet } from '../../spec/framework/environment.ts';
import { equal } from '../../spec/framework/equal.ts';
import { kindOf } from '../../spec/framework/kind.ts';
import { contentsOf } from '../simulator/mutation/contents.ts';
import { ValueMutator } from '../simulator/mutation/valueMutator.ts';
import type { Random } from '../simulator/random.ts';
import { type InductionState, initialState } from './systemState.ts';

/** The keys under which end points and messages are learned. */
const NAME = 'name';
const MESSAGE = 'message';

export class StateMutator<State, Message> {
  readonly #alterations = new ValueMutator();
  readonly #initial: readonly State[];
  /** The fields that some host has been seen to change. */
  readonly #mutableFields = new Set<string>();

  /** `names` lists all possible senders. */
  constructor(protocol: Protocol<State, Message>, names: readonly EndPoint[]) {
    this.#initial = initialState(protocol).hosts;
    for (const name of names) this.#alterations.learn(name, NAME);
  }

  learn({ hosts, sent }: InductionState<State, Message>): void {
    for (const [index, state] of hosts.entries()) {
      this.#alterations.learn(state);
      for (const [part, value] of Object.entries(Object(state))) {
        if (!equal(value, Object(this.#initial[index])[part])) this.#mutableFields.add(part);
      }
    }
    for (const { msg } of sent) this.#alterations.learn(msg, MESSAGE);
  }

  mutateHost(state: State, random: Random): State {
    const parts = Object.entries(Object(state)).filter(([part]) => this.#mutableFields.has(part));
    if (parts.length === 0) return state;
    return { ...state, ...this.#alterations.alter(Object.fromEntries(parts), random) };
  }

  mutatePacket(packet: Packet<Message>, random: Random): Packet<Message> {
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

  /** All message types are equally likely. */
  randomPacket(random: Random): Packet<Message> {
    const sample = (field: string): unknown => this.#alterations.sample(random, field);
    // Hosts that never send anything ignore what strangers send.
    const msg = sample(MESSAGE) ?? { type: '' };
    return { src: sample(NAME), dst: sample(NAME), msg } as Packet<Message>;
  }
}

/**
 * Yields values between `value` and `origin`, the largest change first. Without an origin, yields smaller values.
 * Repeated shrinking always terminates.
 */
export function* shrinkTowards<T>(value: T, origin?: T): Iterable<T> {
  if (equal(value, origin)) return;
  if (origin !== undefined) yield origin;
  if (typeof value === 'number' && origin === undefined && value > 0) yield 0 as T;
  const contents = contentsOf(value);
  if (contents === undefined) return;
  const { entries, make } = contents;
  const originParts = new Map(contentsOf(origin)?.entries);
  for (const [index, [key, part]] of entries.entries()) {
    if (kindOf(value) !== 'record' && !originParts.has(key))
      yield make(entries.toSpliced(index, 1)) as T;
    for (const other of shrinkTowards(part, originParts.get(key)))
      yield make(entries.with(index, [key, other])) as T;
  }
}

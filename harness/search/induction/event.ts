/**
 * # What can happen next
 *
 * From a state of the system, every step that some host can take: each action, on each packet sent to the
 * host, with each choice, and with each of a few readings of its clock; and a restart. Besides, anyone who
 * is not a host may send a packet.
 */
import type { Action, Protocol } from '../../../protocol/framework/action.ts';
import { choicesOf, type Given, guardOf, stepOf } from '../../../protocol/framework/steps.ts';
import { RESTART, type SystemStep } from '../../../refinement/framework/systemRefinement.ts';
import type { Packet } from '../../../spec/framework/environment.ts';
import type { Random } from '../../simulation/random.ts';
import { type SystemState, withHost, withPackets } from './systemState.ts';

/** A packet of someone who is not a host. */
export interface Sending<Message> {
  readonly action: 'a stranger sends';
  readonly packet: Packet<Message>;
}

export type Event<State, Message> = SystemStep<State, Message> | Sending<Message>;

export const isAct = <State, Message>(
  event: Event<State, Message>,
): event is SystemStep<State, Message> => 'step' in event;

/** Every step that hosts can take. */
export function* actsIn<State, Message>(
  protocol: Protocol<State, Message>,
  s: SystemState<State, Message>,
  times: readonly number[],
): Iterable<SystemStep<State, Message>> {
  for (const host of protocol.hosts.keys()) {
    for (const action of protocol.actions) {
      for (const packet of packetsFor(action, protocol, s, host)) {
        for (const now of action.readsClock ? times : times.slice(0, 1)) {
          const given = { packet, now };
          for (const choice of choicesOf(action, s.hosts[host] as State, given)) {
            const act = take(s, host, action, given, choice);
            if (act !== undefined) yield act;
          }
        }
      }
    }
    const act = restart(protocol, s, host);
    if (act !== undefined) yield act;
  }
}

const NO_PACKET: readonly undefined[] = [undefined];

const packetsFor = <State, Message>(
  { takes }: Action<State, Message>,
  { hosts }: Protocol<State, Message>,
  { sent }: SystemState<State, Message>,
  host: number,
): readonly (Packet<Message> | undefined)[] =>
  takes === 'nothing' ? NO_PACKET : sent.filter(({ dst }) => dst === hosts[host]);

/** How often chance looks for a step before it gives up. */
const TRIES = 12;

/** One of the steps that hosts which are `awake` can take now, each action about as likely. */
export function someAct<State, Message>(
  protocol: Protocol<State, Message>,
  s: SystemState<State, Message>,
  now: number,
  random: Random,
  awake: readonly number[] = [...s.hosts.keys()],
): SystemStep<State, Message> | undefined {
  for (let left = TRIES; left > 0; left--) {
    const host = random.pick(awake);
    if (protocol.restart && random.below(2_000) === 0) return restart(protocol, s, host);
    const action = random.pick(protocol.actions);
    const packets = packetsFor(action, protocol, s, host);
    if (packets.length === 0) continue;
    for (let tries = action.takes === 'packet' ? TRIES : 1; tries > 0; tries--) {
      const given = { packet: random.pick(packets), now };
      const choices = [...choicesOf(action, s.hosts[host] as State, given)];
      const act = choices.length > 0 && take(s, host, action, given, random.pick(choices));
      if (act) return act;
    }
  }
  return undefined;
}

/** A host takes an action with this input, if it may. */
export function take<State, Message>(
  { hosts }: SystemState<State, Message>,
  host: number,
  action: Action<State, Message>,
  given: Given<Message>,
  choice: unknown,
): SystemStep<State, Message> | undefined {
  const before = hosts[host] as State;
  if (guardOf(action, before, given, choice) !== undefined) return undefined;
  const step = stepOf(action, before, given, choice);
  const now = action.readsClock ? given.now : undefined;
  return { host, action: action.name, before, packet: given.packet, now, choice, step };
}

/** A host stops and starts again, if its protocol lets it. */
export function restart<State, Message>(
  protocol: Protocol<State, Message>,
  { hosts }: SystemState<State, Message>,
  host: number,
): SystemStep<State, Message> | undefined {
  const before = hosts[host] as State;
  const state = protocol.restart?.(before);
  if (state === undefined) return undefined;
  return { host, action: RESTART, before, packet: undefined, step: { state, sends: [] } };
}

/** The same event in another state, if it can happen there. */
export function again<State, Message extends object>(
  protocol: Protocol<State, Message>,
  s: SystemState<State, Message>,
  event: Event<State, Message>,
): Event<State, Message> | undefined {
  if (!isAct(event)) return event;
  const { host, action: name, packet, now = 0, choice } = event;
  if (name === RESTART) return restart(protocol, s, host);
  if (packet !== undefined && withPackets(s, [packet]) !== s) return undefined;
  const action = protocol.actions.find((each) => each.name === name);
  return action && take(s, host, action, { packet, now }, choice);
}

/** The state after an event; the very same one if it changes nothing. */
export function stateAfter<State, Message extends object>(
  s: SystemState<State, Message>,
  event: Event<State, Message>,
): SystemState<State, Message> {
  if (!isAct(event)) return withPackets(s, [event.packet]);
  const { host, before, step } = event;
  return withPackets(step.state === before ? s : withHost(s, host, step.state), step.sends);
}

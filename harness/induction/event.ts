/**
 * # The events that are enabled in a state
 *
 * A host may take any action, on any packet sent to it, with any choice and any of a few clock readings. It may also
 * restart. In addition, a stranger may send a packet.
 */
import type { Action, Protocol } from '../../protocol/framework/action.ts';
import { choicesOf, guardOf, type StepInput, stepOf } from '../../protocol/framework/steps.ts';
import { RESTART, type SystemStep } from '../../refinement/framework/systemRefinement.ts';
import type { EndPoint, Packet } from '../../spec/framework/environment.ts';
import type { Random } from '../simulator/random.ts';
import { type InductionState, withHost, withPackets } from './systemState.ts';

/** A packet from a sender that is not a host. */
export interface StrangerSend<Message> {
  readonly action: 'a stranger sends';
  readonly packet: Packet<Message>;
}

export type InductionEvent<State, Message> = SystemStep<State, Message> | StrangerSend<Message>;

export const isHostStep = <State, Message>(
  event: InductionEvent<State, Message>,
): event is SystemStep<State, Message> => 'step' in event;

export function* enabledSteps<State, Message>(
  protocol: Protocol<State, Message>,
  s: InductionState<State, Message>,
  times: readonly number[],
): Iterable<SystemStep<State, Message>> {
  for (const host of protocol.hosts.keys()) {
    for (const action of protocol.actions) {
      for (const packet of packetsFor(action, protocol, s, host)) {
        for (const now of action.readsClock ? times : times.slice(0, 1)) {
          const input = { packet, now };
          for (const choice of choicesOf(action, s.hosts[host] as State, input)) {
            const hostStep = tryAction(s, host, action, input, choice);
            if (hostStep !== undefined) yield hostStep;
          }
        }
      }
    }
    const hostStep = allowedRestart(protocol, s, host);
    if (hostStep !== undefined) yield hostStep;
  }
}

const NO_PACKET: readonly undefined[] = [undefined];

const packetsFor = <State, Message>(
  { takes }: Action<State, Message>,
  { hosts }: Protocol<State, Message>,
  { sent }: InductionState<State, Message>,
  host: number,
): readonly (Packet<Message> | undefined)[] =>
  takes === 'nothing' ? NO_PACKET : sent.filter(({ dst }) => dst === hosts[host]);

/** The number of random attempts to find an enabled step. */
const MAX_ATTEMPTS = 12;

/** Picks a random enabled step of a host in `awake`. All actions are about equally likely. */
export function randomStep<State, Message>(
  protocol: Protocol<State, Message>,
  s: InductionState<State, Message>,
  now: number,
  random: Random,
  awake: readonly number[] = [...s.hosts.keys()],
): SystemStep<State, Message> | undefined {
  for (let attemptsLeft = MAX_ATTEMPTS; attemptsLeft > 0; attemptsLeft--) {
    const host = random.pick(awake);
    if (protocol.restart && random.below(2_000) === 0) return restart(protocol, s, host);
    const action = random.pick(protocol.actions);
    const packets = packetsFor(action, protocol, s, host);
    if (packets.length === 0) continue;
    for (let tries = action.takes === 'packet' ? MAX_ATTEMPTS : 1; tries > 0; tries--) {
      const input = { packet: random.pick(packets), now };
      const choices = [...choicesOf(action, s.hosts[host] as State, input)];
      const hostStep =
        choices.length > 0 && tryAction(s, host, action, input, random.pick(choices));
      if (hostStep) return hostStep;
    }
  }
  return undefined;
}

/** Returns the host's step for this action and input, or `undefined` if the action is disabled. */
export function tryAction<State, Message>(
  { hosts }: InductionState<State, Message>,
  host: number,
  action: Action<State, Message>,
  input: StepInput<Message>,
  choice: unknown,
): SystemStep<State, Message> | undefined {
  const before = hosts[host] as State;
  if (guardOf(action, before, input, choice) !== undefined) return undefined;
  const step = stepOf(action, before, input, choice);
  const now = action.readsClock ? input.now : undefined;
  return { host, action: action.name, before, packet: input.packet, now, choice, step };
}

/** Returns the host's restart step, or `undefined` if the protocol never restarts this host. */
export function restart<State, Message>(
  protocol: Protocol<State, Message>,
  { hosts }: InductionState<State, Message>,
  host: number,
): SystemStep<State, Message> | undefined {
  if (protocol.mayRestart?.(protocol.hosts[host] as EndPoint) === false) return undefined;
  const before = hosts[host] as State;
  const state = protocol.restart?.(before);
  if (state === undefined) return undefined;
  return { host, action: RESTART, before, packet: undefined, step: { state, sends: [] } };
}

/** Random walks do not ask the failure model, because it may throw in their malformed states. */
const allowedRestart: typeof restart = (protocol, s, host) =>
  protocol.failureModel?.allows(host, s.hosts) === false ? undefined : restart(protocol, s, host);

/** Recomputes an event in another state. Returns `undefined` if it is disabled there. */
export function replayEvent<State, Message extends object>(
  protocol: Protocol<State, Message>,
  s: InductionState<State, Message>,
  event: InductionEvent<State, Message>,
): InductionEvent<State, Message> | undefined {
  if (!isHostStep(event)) return event;
  const { host, action: name, packet, now = 0, choice } = event;
  if (name === RESTART) return allowedRestart(protocol, s, host);
  if (packet !== undefined && withPackets(s, [packet]) !== s) return undefined;
  const action = protocol.actions.find((each) => each.name === name);
  return action && tryAction(s, host, action, { packet, now }, choice);
}

/** Returns the state after an event, or `s` itself if nothing changes. */
export function stateAfter<State, Message extends object>(
  s: InductionState<State, Message>,
  event: InductionEvent<State, Message>,
): InductionState<State, Message> {
  if (!isHostStep(event)) return withPackets(s, [event.packet]);
  const { host, before, step } = event;
  return withPackets(step.state === before ? s : withHost(s, host, step.state), step.sends);
}

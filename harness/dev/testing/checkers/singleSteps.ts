/** # Single steps of hosts, for tests of actions */
import { expect } from 'vitest';
import type { LocalAction, PacketAction, Step } from '../../../../protocol/framework/action.ts';
import type { EndPoint, Packet } from '../../../../spec/framework/environment.ts';
import { deepFreeze } from '../../../../spec/framework/support/deepFreeze.ts';
import type { Verdict } from '../../../../spec/framework/verdict.ts';

/** The state of a host that knows its own name. */
interface NamedHost {
  readonly constants: { readonly me: EndPoint };
}

/** The time passed to actions that must not read the clock. */
export const NOW = Number.NaN;

export const sentFrom = <Message>(src: EndPoint, msg: Message, dst = 'b'): Packet<Message> =>
  deepFreeze({ src, dst, msg });

export const packetGuard = <State extends NamedHost, Message>(
  action: PacketAction<State, Message>,
  host: State,
  src: EndPoint,
  msg: Message,
): Verdict =>
  action.guard(host, {
    packet: sentFrom(src, msg, host.constants.me),
    now: NOW,
    choice: undefined,
  });

/** Asserts that a packet action is enabled, and returns its step. */
export function receive<State extends NamedHost, Message>(
  action: PacketAction<State, Message>,
  host: State,
  src: EndPoint,
  msg: Message,
  now = NOW,
): Step<State, Message> {
  expect(packetGuard(action, host, src, msg)).toBeUndefined();
  return action.step(host, {
    packet: sentFrom(src, msg, host.constants.me),
    now,
    choice: undefined,
  });
}

export const localGuard = <State, Message, Choice>(
  action: LocalAction<State, Message, Choice>,
  host: State,
  now = NOW,
  choice = undefined as Choice,
): Verdict => action.guard(host, { now, choice });

/** Asserts that a local action is enabled, and returns its step. */
export function take<State, Message, Choice>(
  action: LocalAction<State, Message, Choice>,
  host: State,
  now = NOW,
  choice = undefined as Choice,
): Step<State, Message> {
  expect(localGuard(action, host, now, choice)).toBeUndefined();
  return action.step(host, { now, choice });
}

/**
 * # The lock refines the lock service
 *
 * The abstraction function: the history begins with the first host of the ring, and each grant appends its
 * destination. It is not computed from the set of packets. A host that kept the lock after a grant could send the
 * same transfer twice, which is one element of the set, and the bug would be missed.
 *
 * Follows `Protocol/Lock/RefinementProof/Refinement.i.dfy` of IronFleet, and its history variable `GLS_State`.
 */
import type { LockState } from '../../impl/lock/host.ts';
import { parse } from '../../impl/lock/messages.ts';
import type { Step } from '../../protocol/framework/action.ts';
import type { Host, Message, Parameters } from '../../protocol/lock/host.ts';
import { lock } from '../../protocol/lock/host.ts';
import type { EndPoint, Packet } from '../../spec/framework/environment.ts';
import { Log } from '../../spec/framework/log.ts';
import type { Verdict } from '../../spec/framework/verdict.ts';
import * as service from '../../spec/lock/service.ts';
import { compareFields, same } from '../framework/comparison.ts';
import type { Refinement } from '../framework/monitor.ts';
import type { SystemRefinement } from '../framework/systemRefinement.ts';
import { invariants } from './invariants.ts';
import { INVALID, readMessage } from './wire.ts';

/** Decodes bytes with the implementation's parser. */
export const readMessageAsImpl = (bytes: Uint8Array): Message => {
  const msg = parse(bytes);
  return msg === undefined ? INVALID : { type: msg.type, epoch: msg.epoch };
};

/** Finds where the state of a running host differs from that of the protocol. */
export const compareHost = compareFields<LockState, Host>({
  constants: 'constant',
  held: same,
  epoch: same,
  offeredAt: same,
});

/** The initial state of the service. */
export const initialService = (ring: readonly EndPoint[]): service.State => ({
  hosts: new Set(ring),
  history: ring[0] === undefined ? Log.of() : Log.of(ring[0]),
});

/** The state of the service after a step: every grant adds its destination to the history. */
export function advanceService(
  s: service.State,
  action: string,
  { sends }: Pick<Step<Host, Message>, 'sends'>,
): service.State {
  const destination = sends[0]?.dst;
  return action === 'grant' && destination !== undefined
    ? { hosts: s.hosts, history: s.history.append(destination) }
    : s;
}

/** B4 for one packet: only a holder sends `locked`. */
export const corresponds = ({ src, dst, msg }: Packet<Message>, s: service.State): Verdict =>
  msg.type === 'locked' ? service.announcedByHolder({ src, dst, msg }, s) : undefined;

/**
 * All checks of a system of lock hosts in `ring`. The ghost state is the service's state, because the only history
 * needed is the sequence of holders.
 */
export const lockSystem = (
  ring: readonly EndPoint[],
  parameters: Parameters,
  protocol = lock(ring, parameters),
): SystemRefinement<Host, Message, service.State, service.State> => ({
  protocol,
  begin: () => initialService(ring),
  copy: (s) => s,
  act: (s, { action, step }) => advanceService(s, action, step),
  hear: (s) => s,
  spec: (s) => s,
  init: (s) => service.init(s, new Set(ring)),
  next: service.next,
  correspondence: corresponds,
  ...invariants,
  // Everything is evaluated after each step.
  sampledInvariants: {},
});

/** All checks of a running lock service on the hosts of `ring`. */
export const lockRefinement = (
  ring: readonly EndPoint[],
  parameters: Parameters,
): Refinement<LockState, Host, Message, service.State, service.State> => ({
  ...lockSystem(ring, parameters),
  read: readMessage,
  readAsImpl: readMessageAsImpl,
  invalid: INVALID,
  compare: compareHost,
});

/**
 * # The sharded hash table refines the hash table
 *
 * The abstraction function maps each key to the value at its current location: its owner's table, or a delegation in
 * flight. A request takes effect when a host replies to it. A move does not change any value, so it is a stuttering
 * step.
 *
 * ## Departures from IronFleet
 *
 * Follows `Protocol/SHT/RefinementProof/Refinement.i.dfy`. Here a request and its reply form one row of the log, and no
 * request has two replies.
 */
import type { ShtHostState } from '../../impl/sht/hostState.ts';
import type { Parameters, ShtConfiguration } from '../../protocol/sht/configuration.ts';
import type { Host } from '../../protocol/sht/host.ts';
import type { Message } from '../../protocol/sht/messages.ts';
import { sht } from '../../protocol/sht/sht.ts';
import type { Packet } from '../../spec/framework/environment.ts';
import { forAll, type Verdict } from '../../spec/framework/verdict.ts';
import * as service from '../../spec/sht/service.ts';
import type { HostRefinement } from '../framework/hostStep.ts';
import type { Refinement } from '../framework/monitor.ts';
import { onlyRow } from '../framework/onlyRow.ts';
import type { SystemRefinement } from '../framework/systemRefinement.ts';
import { singlesIn } from './definitions.ts';
import { Ghost, isReply, type SingleReply } from './ghost.ts';
import { hostComparison } from './host.ts';
import { invariants } from './invariants.ts';
import { readMessageAsImpl } from './messages.ts';
import { INVALID, readMessage } from './wire.ts';

/**
 * B4 for one packet: the specification's `correspondence`, restricted to what the last step has added.
 * `refinement/correspondence.long.test.ts` compares the two forms.
 */
export function corresponds(packet: Packet<Message>, ghost: Ghost): Verdict {
  if (ghost.indexOf(packet.src) === undefined) return undefined;
  const replies = singlesIn(packet).filter(isReply);
  if (replies.length === 0) return undefined;
  return (
    forAll(replies, (reply) => wasExecuted(packet, reply, ghost))
    ?? forAll(ghost.history.state.executed.from(ghost.executedBefore), (row) =>
      service.requestWasSent(row, ghost.requestsFor(row)),
    )
  );
}

/** Whether a reply is in the log. */
function wasExecuted(
  { src, dst }: Packet<Message>,
  { seqno, content }: SingleReply,
  ghost: Ghost,
): Verdict {
  const { state } = ghost.history;
  const executed = onlyRow(state.executed, ghost.history.positionOf(src, dst, seqno));
  const msg = { seqno, ...content };
  return service.replyWasExecuted({ src, dst, msg }, { ...state, executed });
}

/**
 * All checks of a system of hosts. Throws a RangeError with the reason if the configuration or the parameters are not
 * valid.
 */
export function shtSystem(
  configuration: ShtConfiguration,
  parameters: Parameters,
): SystemRefinement<Host, Message, Ghost, service.State> {
  const protocol = sht(configuration, parameters);
  const servers = new Set(configuration.hosts);
  return {
    protocol,
    begin: () => new Ghost({ configuration, parameters }, protocol.hosts.map(protocol.init)),
    copy: (ghost) => ghost.copy(),
    act: (ghost, act) => {
      ghost.onStep(act);
      return ghost;
    },
    hear: (ghost, packet) => {
      ghost.onExternalPacket(packet);
      return ghost;
    },
    spec: (ghost) => ghost.history.state,
    init: (s) => service.init(s, servers),
    next: service.next,
    correspondence: corresponds,
    ...invariants,
    // A restart changes none of the state that the step invariants constrain.
    restartInvariants: invariants.stepInvariants,
  };
}

type MessageReaders = Pick<
  HostRefinement<unknown, Host, Message>,
  'read' | 'readAsImpl' | 'invalid'
>;

/** The two parsers: the wire format's definition, and the implementation's. */
export const messageReaders = ({ compatible }: Parameters): MessageReaders => ({
  read: (bytes) => readMessage(bytes, compatible),
  readAsImpl: (bytes) => readMessageAsImpl(bytes, compatible),
  invalid: INVALID,
});

/**
 * All checks of running hosts with these parameters. Throws a RangeError with the reason if the configuration or the
 * parameters are not valid.
 */
export const shtRefinement = (
  configuration: ShtConfiguration,
  parameters: Parameters,
): Refinement<ShtHostState, Host, Message, Ghost, service.State> => ({
  ...shtSystem(configuration, parameters),
  ...messageReaders(parameters),
  compare: hostComparison(),
});

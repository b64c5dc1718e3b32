/**
 * # Receiving
 *
 * Dispatches a packet to the action that handles its message, or ignores it. Requests are accepted from any sender,
 * other messages only from current members. Acceptors count no quorums, so they also accept messages from former
 * members. Newcomers may send what this replica needs to catch up.
 *
 * Follows Impl/RSL/ReplicaModel.i.dfy of IronFleet.
 */
import type { Io, ReceivedPacket } from '../framework/io.ts';
import { handle1a, repeatVotes, vote } from './acceptor.ts';
import { completeCheckpoint, completeTruncation } from './backgroundWrites.ts';
import { type CatchUpContext, receiveDecisions, supplyDecisions } from './catchUp.ts';
import { handleForwardedRequest, handleRequest } from './clientRequests.ts';
import { onForwarded } from './forwarding.ts';
import { type HeartbeatContext, updateLinks } from './heartbeat.ts';
import { learn, learnAccepted } from './learner.ts';
import {
  CASE_OFFSET,
  isBackgroundWrite,
  isRequest,
  type Message,
  PROPOSAL_CASE,
  parse,
  wireTypeOf,
} from './messages.ts';
import { collectPromise } from './proposer.ts';
import { collectConfirmation, confirm, handleRead, type ReadContext } from './reads.ts';
import {
  adoptState,
  isSupply,
  requestState,
  type StateTransferContext,
  supplyState,
} from './stateTransfer.ts';

/** The part of a replica that receives packets: the contexts of all roles. */
export type ReceiveContext = ReadContext
  & HeartbeatContext
  & CatchUpContext
  & StateTransferContext & {
    readonly counters: {
      /** Packets from non-members that are not requests. They are dropped without being parsed. */
      uncalledFor: number;
    };
    /**
     * Packets that were not logged because their sender was unknown. They must be ignored even if the sender has become
     * a replica by the time they are received.
     */
    readonly unwritten: WeakSet<Uint8Array>;
  };

/** Receives a packet and returns the name of the action. */
export function receive(r: ReceiveContext, io: Io): string {
  const packet = io.receive();
  if (packet === undefined) return 'idle';
  const { src, bytes } = packet;
  r.links.disk.onReceived(bytes, r.links.now);
  const from = r.unwritten.has(bytes) ? undefined : senderIndex(r, packet);
  if (from === undefined && !isRequest(bytes)) {
    r.counters.uncalledFor++;
    // This may be the awaited snapshot, logged while its sender was still a member.
    const isKnown = r.membership.indices.has(src) || r.membership.newcomers.has(src);
    if (isKnown && isSupply(bytes)) r.retry.isSnapshotPending = false;
    return 'ignore';
  }
  const msg = parsePacket(r, bytes);
  if (msg === undefined) {
    r.counters.malformed++;
    r.retry.isSnapshotPending = false; // This may have been the awaited snapshot.
    return 'ignore';
  }
  if (msg.type === 'request') return handleRead(r, src, msg) ?? handleRequest(r, io, src, msg);
  return from === undefined ? 'ignore' : handleReplicaMessage(r, io, packet, from, msg);
}

/** Returns the sender's index, if it is a replica that may send this type of message. */
export function senderIndex(
  { membership }: ReceiveContext,
  { src, bytes }: ReceivedPacket,
): number | undefined {
  if (isForAcceptor(bytes) || isBackgroundWrite(bytes)) return membership.indices.get(src);
  return isForCatchUp(bytes) ? membership.admitForCatchUp(src) : membership.sources.get(src);
}

function isForCatchUp(bytes: Uint8Array): boolean {
  const type = wireTypeOf(bytes);
  return (
    type === 'heartbeat'
    || type === 'heartbeatWithReport'
    || type === 'decisions'
    || isSupply(bytes)
  );
}

/** Parses a packet. A known batch is compared instead of decoded. */
export const parsePacket = (r: ReceiveContext, bytes: Uint8Array): Message | undefined =>
  parse(bytes, r.constants.parameters.compatible, (operation) => knownBatch(r, operation));

/** True if the case number is that of a 1a or a 2a. */
export const isForAcceptor = (bytes: Uint8Array): boolean =>
  bytes[0] === 0
  && (bytes[CASE_OFFSET] === 1 || bytes[CASE_OFFSET] === 3 || bytes[CASE_OFFSET] === PROPOSAL_CASE);

/** The batch that messages about this operation are likely to carry. */
const knownBatch = ({ acceptor, proposer, learner }: ReceiveContext, operation: number) =>
  acceptor.votes.get(operation)?.batch
  ?? proposer.proposed.get(operation)
  ?? learner.tallies.get(operation)?.batch;

function handleReplicaMessage(
  r: ReceiveContext,
  io: Io,
  packet: ReceivedPacket,
  from: number,
  msg: Message,
): string {
  const { src } = packet;
  r.links.onPacket(from);
  switch (msg.type) {
    case '1a':
      return handle1a(r, io, src, msg.ballot);
    case '1b':
      return collectPromise(r, src, from, msg);
    case '2a':
      return vote(r, io, src, msg);
    case '2b':
      return learn(r, packet, from, msg);
    case 'accepted':
      return learnAccepted(r, from, msg);
    case 'chosen':
      return r.learner.noteChosen(msg.ballot, msg.operation) ? 'onChosen' : 'ignore';
    case 'heartbeat':
      return handleHeartbeat(r, io, from, msg);
    case 'startingPhase2':
      return requestState(r, io, msg);
    case 'appStateRequest':
      return supplyDecisions(r, io, src, msg) ?? supplyState(r, io, src, msg);
    case 'decisions':
      return receiveDecisions(r, msg);
    case 'appStateSupply': {
      const action = adoptState(r, msg, r.preparedStates.get(packet.bytes));
      if (action === 'adoptState') r.catchUp.follow(r.membership.indices.get(src));
      return action;
    }
    case 'voteRequest':
      return repeatVotes(r, io, src, msg.operation);
    case 'passedRequest':
      onForwarded(r, from);
      return handleForwardedRequest(r, msg.request);
    case 'confirm':
      return confirm(r, io, src, msg);
    case 'confirmed':
      return collectConfirmation(r, from, msg);
    case 'checkpoint':
      return completeCheckpoint(r, src, msg.operation);
    case 'truncate':
      return completeTruncation(r, src, msg.operation);
    default:
      return 'ignore';
  }
}

/** Records the sender's links and checkpoint, and follows it into a later view. */
function handleHeartbeat(
  r: ReceiveContext,
  io: Io,
  from: number,
  heartbeat: Message & { type: 'heartbeat' },
): string {
  const { election, proposer, acceptor, retry } = r;
  const { view, suspicious, checkpoint } = heartbeat;
  const now = io.readClock();
  retry.onHeartbeat(from, now, heartbeat.report?.period);
  if (election.observeView(from, view, suspicious, now)) proposer.stepDown();
  acceptor.recordCheckpoint(from, checkpoint);
  r.links.onHeartbeat(from, heartbeat, now);
  updateLinks(r, now);
  return 'onHeartbeat';
}

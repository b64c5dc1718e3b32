/**
 * # Receiving
 *
 * One packet, and what is done with it: the action that takes such a message, or none. But for
 * requests, messages are taken from replicas only: from members, where these may change. Acceptors
 * count nothing, so they listen to all that ever were replicas.
 *
 * Follows Impl/RSL/ReplicaModel.i.dfy of IronFleet.
 */
import type { Io, ReceivedPacket } from '../framework/io.ts';
import { handle1a, repeatVotes, vote } from './acceptor.ts';
import { handleForwardedRequest, handleRequest } from './clientRequests.ts';
import { learn, learnAccepted } from './learner.ts';
import { CASE_OFFSET, isRequest, type Message, PROPOSAL_CASE, parse } from './messages.ts';
import { collectPromise } from './proposer.ts';
import { collectConfirmation, confirm, hearRead, type Reading } from './reads.ts';
import {
  adoptState,
  isSupply,
  requestState,
  supplyState,
  type Transferring,
} from './stateTransfer.ts';

/** What is seen of a replica when it receives: what its roles see, for each is handed its messages. */
export type Receiving = Reading &
  Transferring & {
    readonly counters: {
      /** Packets from strangers that are no requests; they are not even read. */
      uncalledFor: number;
    };
    /**
     * Messages of strangers that leave no record. A stranger may turn out to be a new replica before they
     * are received; then they must not count.
     */
    readonly unwritten: WeakSet<Uint8Array>;
  };

/** Receives a packet and returns the name of the action. */
export function receive(r: Receiving, io: Io): string {
  const packet = io.receive();
  if (packet === undefined) return 'idle';
  const { src, bytes } = packet;
  const { places, heard } = r.membership;
  const listened = isForAcceptor(bytes) ? places : heard;
  const from = r.unwritten.has(bytes) ? undefined : listened.get(src);
  if (from === undefined && !isRequest(bytes)) {
    r.counters.uncalledFor++;
    // It may be the state that was written down when its sender was still a member.
    if (places.has(src) && isSupply(bytes)) r.retry.isStateOnItsWay = false;
    return 'ignore';
  }
  const msg = messageIn(r, bytes);
  if (msg === undefined) {
    r.counters.malformed++;
    r.retry.isStateOnItsWay = false; // It may have been this.
    return 'ignore';
  }
  if (msg.type === 'request') return hearRead(r, src, msg) ?? handleRequest(r, io, src, msg);
  return from === undefined ? 'ignore' : hearReplica(r, io, packet, from, msg);
}

/** Parses a packet. A batch that the replica knows is compared instead of read. */
export const messageIn = (r: Receiving, bytes: Uint8Array): Message | undefined =>
  parse(bytes, r.constants.parameters.compatible, (operation) => knownBatch(r, operation));

/** Whether these bytes, if they are a message, are a 1a or a 2a. */
export const isForAcceptor = (bytes: Uint8Array): boolean =>
  bytes[0] === 0
  && (bytes[CASE_OFFSET] === 1 || bytes[CASE_OFFSET] === 3 || bytes[CASE_OFFSET] === PROPOSAL_CASE);

/** The batch that others are likely to name for an operation. */
const knownBatch = ({ acceptor, proposer, learner }: Receiving, operation: number) =>
  acceptor.votes.get(operation)?.batch
  ?? proposer.proposed.get(operation)
  ?? learner.tallies.get(operation)?.batch;

function hearReplica(
  r: Receiving,
  io: Io,
  packet: ReceivedPacket,
  from: number,
  msg: Message,
): string {
  const { src } = packet;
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
      return r.learner.noteChosen(msg.ballot, msg.operation) ? 'hearChosen' : 'ignore';
    case 'heartbeat':
      return hearHeartbeat(r, io, from, msg);
    case 'startingPhase2':
      return requestState(r, io, msg);
    case 'appStateRequest':
      return supplyState(r, io, src, msg);
    case 'appStateSupply':
      return adoptState(r, msg, r.preparedStates.get(packet.bytes));
    case 'voteRequest':
      return repeatVotes(r, io, src, msg.operation);
    case 'passedRequest':
      return handleForwardedRequest(r, msg.request);
    case 'confirm':
      return confirm(r, io, src, msg);
    case 'confirmed':
      return collectConfirmation(r, from, msg);
    default:
      return 'ignore';
  }
}

/** Hears how another replica is, and follows it into a later view. */
function hearHeartbeat(
  { election, proposer, acceptor, retry }: Receiving,
  io: Io,
  from: number,
  { view, suspicious, checkpoint }: Message & { type: 'heartbeat' },
): string {
  const now = io.readClock();
  retry.noteHeard(from, now);
  if (election.observeView(from, view, suspicious, now)) proposer.stepDown();
  acceptor.recordCheckpoint(from, checkpoint);
  return 'hearHeartbeat';
}

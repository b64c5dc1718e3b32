/**
 * # Single delivery
 *
 * Why everything that a host sends to a host is accepted once and in order. A sequence number stands for one message
 * (S11), which the sender keeps until it is acknowledged (S9, S10). The receiver has accepted no number that was not
 * sent (S13), and acknowledges only what it has accepted (S19). None of these numbers ever decreases (S17).
 *
 * ## Departures from IronFleet
 *
 * Follows `Protocol/SHT/RefinementProof/{InvDefs,InvProof}.i.dfy`. S17, S19 and S22 are new. They are about
 * acknowledgements and repeated messages.
 */
import { differingKeys } from '../../../spec/framework/insertionOrderMap.ts';
import { clause, forAll } from '../../../spec/framework/verdict.ts';
import { bytesOf, hasNoGaps, lastSent, peerOf } from '../definitions.ts';
import {
  everyBatch,
  everyHost,
  everyMessage,
  everyPeer,
  everySingle,
  everyStep,
  everyTwoHosts,
  type ShtInvariants,
} from './quantifiers.ts';

export const delivery: ShtInvariants = {
  /**
   * The waiting message was sent to this host, and is the last one accepted from its sender.
   * IronFleet: `BufferedPacketsInv`.
   */
  S7: [
    everyHost(['constants', 'received'], ({ constants, received }, { sent }) =>
      received === undefined
        ? undefined
        : (clause('the waiting message is for this host', received.dst === constants.me)
          ?? clause(
            'the waiting message was sent',
            sent.has(received.src, received.dst, received.msg),
          )),
    ),
    everyHost(['constants', 'received', 'peers', 'forgotten'], (host) =>
      clause(
        'the waiting message is the last one accepted',
        host.received === undefined
          || host.received.msg.seqno === peerOf(host, host.received.src).accepted,
      ),
    ),
  ],

  /** A message names its destination. IronFleet: `DestinationsConsistent`. */
  S8: everySingle((msg, dst) => clause('a message names its destination', msg.dst === dst)),

  /** The numbers of unacknowledged messages have no gaps. IronFleet: `UnAckedListProperties`. */
  S9: everyPeer(
    ({ acked, unacked, unackedBytes }, id) =>
      clause('the numbers of unacknowledged messages have no gaps', hasNoGaps({ acked, unacked }))
      ?? clause(
        'the unacknowledged messages are for this peer',
        unacked.every(({ dst }) => dst === id),
      )
      ?? clause(
        'the bytes of unacknowledged messages are counted',
        unackedBytes === unacked.reduce((sum, { content }) => sum + bytesOf(content), 0),
      ),
  ),

  /** Every unacknowledged message was sent. IronFleet: `UnAckedListInNetwork`. */
  S10: everyPeer(({ unacked }, dst, { constants }, { sent }) =>
    clause(
      'the unacknowledged messages were sent',
      unacked.every((msg) => sent.has(constants.me, dst, msg)),
    ),
  ),

  /** A sequence number stands for one message. IronFleet: `PacketsHaveSenderUniqueSeqnos`. */
  S11: everySingle(({ seqno }, dst, { constants }, { sent }) =>
    clause(
      'a sequence number stands for one message',
      sent.withSeqno(constants.me, dst, seqno).length === 1,
    ),
  ),

  /** A host knows the last number that it has sent. IronFleet: `NoPacketContainsUnsentSeqno`. */
  S12: everySingle(({ seqno }, dst, sender) =>
    clause('a host knows the last number that it sent', seqno <= lastSent(peerOf(sender, dst))),
  ),

  /**
   * A host has accepted only messages that were sent. IronFleet:
   * `ReceiverHasCanceledNoUnsentSeqnos`.
   */
  S13: everyTwoHosts((mine, theirs) =>
    clause('a message accepted from a host was sent by it', mine.accepted <= lastSent(theirs)),
  ),

  /** Sequence numbers never decrease, and other hosts are never forgotten. */
  S17: [
    everyStep(['numDelegations'], (before, after) =>
      clause(
        'the number of delegations never decreases',
        before.numDelegations <= after.numDelegations,
      ),
    ),
    everyStep(['forgotten'], (before, after) =>
      clause(
        'the numbers of forgotten clients are never used again',
        before.forgotten <= after.forgotten,
      ),
    ),
    everyStep(['constants', 'peers', 'forgotten'], (before, after) =>
      forAll(differingKeys(before.peers, after.peers), (id) => {
        const old = peerOf(before, id);
        const peer = peerOf(after, id);
        const isForgotten = !after.peers.has(id);
        return (
          clause('no host is forgotten', !isForgotten || !after.constants.hosts.includes(id))
          ?? clause('the last accepted number never decreases', old.accepted <= peer.accepted)
          ?? clause(
            'one message is accepted at a time, or as many as are answered',
            isForgotten
              || peer.accepted <= old.accepted + 1
              || peer.accepted - old.accepted === lastSent(peer) - lastSent(old),
          )
          ?? clause('the last acknowledged number never decreases', old.acked <= peer.acked)
          ?? clause('the last sent number never decreases', lastSent(old) <= lastSent(peer))
        );
      }),
    ),
    // So a client that sends only batches can predict the sequence number of each answer.
    everyBatch((_batch, old, peer) =>
      clause(
        'each accepted request of an ask has one answer',
        peer.accepted - old.accepted === lastSent(peer) - lastSent(old),
      ),
    ),
  ],

  /** Accepted messages are acknowledged, and no others. */
  S19: [
    everyMessage('ack', ({ seqno }, dst, sender) =>
      clause('a host acknowledges only accepted messages', seqno <= peerOf(sender, dst).accepted),
    ),
    everyMessage('numbers', ({ accepted }, dst, sender) =>
      clause(
        'a host acknowledges only accepted messages',
        accepted <= peerOf(sender, dst).accepted,
      ),
    ),
    everyTwoHosts((mine, theirs) =>
      clause('a message acknowledged by a host was accepted by it', mine.acked <= theirs.accepted),
    ),
    everyBatch(({ arrived }, old, { acked }) =>
      clause(
        'an ask acknowledges the answers that have arrived',
        acked === (arrived <= lastSent(old) ? Math.max(old.acked, arrived) : old.acked),
      ),
    ),
  ],

  /** A host resends only to other hosts, and the sequence numbers that it recorded for this (`noted`) were sent. */
  S22: everyHost(['constants', 'peers', 'forgotten', 'noted'], (host) =>
    forAll(
      host.noted,
      ([id, seqno]) =>
        clause('messages are sent again only to hosts', host.constants.hosts.includes(id))
        ?? clause('a message noted to be sent again was sent', seqno <= lastSent(peerOf(host, id))),
    ),
  ),
};

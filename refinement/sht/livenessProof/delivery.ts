/**
 * # Why a message between hosts is delivered
 *
 * By contradiction: if the channel stalled, the sender would keep resending the next message, and a copy would arrive.
 * Each line is a sentence with its formal claim about the host `at`: see refinement/framework/liveness/proof.ts.
 */
import type { Line, Proof } from '../../framework/liveness/proof.ts';
import { peerOf } from '../definitions.ts';
import { channelOf } from '../proof/history.ts';
import type { Sht } from './types.ts';

/** For `using`: these constants cite invariants of `../proof/link.ts`, each by some words of its sentence. */
const SENT = 'counts the delegations that it has sent';
const ACCEPTED = 'counts the delegations that it has accepted';
export const NO_BATCHES = 'only clients send batches';
export const ONLY_DELEGATIONS = 'a pending message from a host is a delegation';

const acknowledgementsStop: Proof<Sht> = {
  'the sender gets no new acknowledgement from some time on': {
    at: 'sender',
    settles: (host, c) => peerOf(host, c.recipient).acked,
    upTo: (c) => c.seqno,
    as: 'acked',
    using: [NO_BATCHES],
  },
};

type Seqno = (c: Sht['constants']) => number;

const firstUnacked: Seqno = (c) => c.acked + 1;
const nextToAccept: Seqno = (c) => c.accepted + 1;

const retains = (seqnoOf: Seqno): Line<Sht> => ({
  at: 'sender',
  hence: {
    state: (host, c) =>
      peerOf(host, c.recipient).unacked[seqnoOf(c) - firstUnacked(c)]?.seqno === seqnoOf(c),
  },
  using: [SENT, 'have no gaps'],
});

/** The sender keeps resending a message. `rank` is 1 until `resend` has noted the oldest unacknowledged number. */
const resends = (seqnoOf: Seqno): Line<Sht> => ({
  at: 'sender',
  to: 'recipient',
  sends: (msg, c) => msg.type === 'single' && msg.seqno === seqnoOf(c),
  by: {
    fair: 'resends',
    due: ({ resentAt, constants }) => Math.max(0, resentAt) + constants.parameters.resendPeriod,
  },
  rank: ({ noted }, c) => (noted.get(c.recipient) === firstUnacked(c) ? 0 : 1),
  using: [SENT, 'have no gaps'],
});

/** Refutes that message `seqno` was sent, and stays unacknowledged. */
export const acknowledgement: Proof<Sht> = {
  ...acknowledgementsStop,
  'the recipient has accepted all messages that are acknowledged': {
    at: 'sender',
    hence: { history: (h, c) => c.acked <= channelOf(h, c.sender, c.recipient).accepted },
    using: [SENT],
  },
  'the sender still has the first message that is not acknowledged': retains(firstUnacked),
  'the sender resends that message again and again': resends(firstUnacked),
  'the recipient acknowledges each copy that arrives, as the next message or as a duplicate': {
    at: 'recipient',
    to: 'sender',
    sends: (msg, c) => msg.type === 'ack' && msg.seqno === firstUnacked(c),
    by: 'delivery',
    using: [ACCEPTED],
  },
  'one of these acknowledgements reaches the sender, and is new to it': {
    at: 'sender',
    repeats: 'impossible',
    by: 'delivery',
  },
};

/** Refutes that delegation `seqno` was sent, and is never adopted. A full host acknowledges nothing. */
export const adoption: Proof<Sht> = {
  'the recipient accepts no new message of the sender from some time on': {
    at: 'recipient',
    settles: (host, c) => peerOf(host, c.sender).accepted,
    upTo: (c) => c.seqno,
    as: 'accepted',
    using: [NO_BATCHES],
  },
  'the recipient has not accepted the delegation': {
    holds: (c) => c.accepted < c.seqno,
    otherwise: {
      'the delegation is pending, so the recipient adopts it': {
        at: 'recipient',
        repeats: 'impossible',
        by: { fair: 'processes' },
        using: [ACCEPTED, ONLY_DELEGATIONS],
      },
    },
  },
  'the channel between the two hosts stops at the last accepted message': {
    at: 'recipient',
    hence: { history: (h, c) => c.accepted === channelOf(h, c.sender, c.recipient).accepted },
    using: [ACCEPTED],
  },
  ...acknowledgementsStop,
  'the sender still has the message that the recipient expects next': retains(nextToAccept),
  'the sender keeps resending all unacknowledged messages, including that one':
    resends(nextToAccept),
  'a copy of that message arrives, and the recipient accepts it': {
    at: 'recipient',
    repeats: 'impossible',
    by: 'delivery',
  },
};

export const delegationIsAdopted: Proof<Sht> = {
  'delegations are adopted in order, so the recipient adopts no later one either': {
    invariant: { history: (h, c) => channelOf(h, c.sender, c.recipient).adopted < c.seqno },
    using: [ACCEPTED, 'is the last one accepted'],
  },
  ...adoption,
};

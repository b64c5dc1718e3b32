/**
 * # Why moves finish
 *
 * A *move* is an entry of a host's `orders`: a range of keys that it delegates to a recipient, one *chunk* at a time.
 * The proof is by contradiction, and starts at `movesFinish`. refinement/framework/liveness/proof.ts explains the
 * lines.
 */
import type { Host } from '../../../protocol/sht/host.ts';
import type { Proof } from '../../framework/liveness/proof.ts';
import { lastSent, peerOf } from '../definitions.ts';
import { acknowledgement, NO_BATCHES, ONLY_DELEGATIONS } from './delivery.ts';
import type { Sht } from './types.ts';

const VALID_ORDERS = 'an order moves';

/** The number of keys, with or without a value, that a move has yet to delegate. */
function remainingKeys({ orders }: Host, index: number): bigint {
  const range = orders[index]?.range;
  return range === undefined ? 0n : range.high - range.low;
}

/** Refutes that the sender has an unfinished move, and delegates nothing. */
const nextChunk: Proof<Sht> = {
  'the oldest move stays the same, and its recipient is live': {
    at: 'sender',
    pick: 'recipient',
    sort: 'host',
    among: ({ orders }) => [orders[0]?.recipient],
    suchThat: ({ orders }, c) => orders[0]?.recipient === c.recipient,
  },
  'the sender does not move keys to itself': {
    at: 'sender',
    hence: { constants: (c) => c.recipient !== c.sender },
    using: [VALID_ORDERS],
  },
  'the sender sends no new message to that recipient': {
    at: 'sender',
    pick: 'seqno',
    sort: 'number',
    among: (host, c) => [lastSent(peerOf(host, c.recipient))],
    suchThat: (host, c) => lastSent(peerOf(host, c.recipient)) === c.seqno,
    using: [NO_BATCHES, ONLY_DELEGATIONS, 'a compatible host has none'],
  },
  'the recipient acknowledges all messages that are in flight': {
    at: 'sender',
    eventually: (host, c) => peerOf(host, c.recipient).acked >= c.seqno,
    otherwise: acknowledgement,
    using: [NO_BATCHES],
  },
  'nothing is then in flight to the recipient, so the sender delegates a chunk': {
    at: 'sender',
    repeats: 'impossible',
    by: { fair: 'delegates' },
    using: ['a compatible host has none'],
  },
};

export const movesFinish: Proof<Sht> = {
  'no move begins, so the number of unfinished moves stops changing': {
    at: 'sender',
    settles: ({ orders }) => 0 - orders.length,
    upTo: () => 0,
    as: 'negatedCount',
  },
  'the sender delegates chunks again and again': {
    at: 'sender',
    repeats: ({ action }) => action === 'delegate',
    otherwise: nextChunk,
  },
  'each chunk shortens the range of a move, so one of the ranges gets shorter again and again': {
    pigeonhole: ({ before, step }, c) =>
      remainingKeys(step.state, c.index) < remainingKeys(before, c.index),
    as: 'index',
    below: (c) => 0 - c.negatedCount,
    using: [VALID_ORDERS],
  },
  'that range never grows, and has only finitely many keys': {
    at: 'sender',
    repeats: 'impossible',
    by: 'event',
    rank: (host, c) => remainingKeys(host, c.index),
    using: [VALID_ORDERS],
  },
};

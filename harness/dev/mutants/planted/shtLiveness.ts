/** # Bugs of `protocol/sht` that lose no data, but stop progress. All act only at numbers that no campaign reaches. */
import { type PlantedChange, plant } from './change.ts';

const BUG = { service: 'sht', isBug: true } as const;

const delivery = plant(BUG, {
  receiving: {
    'does not acknowledge a duplicate of message 77,777': [
      '[...ack(h, src, seqno), ...answers]',
      '[...(seqno === 77_777 ? [] : ack(h, src, seqno)), ...answers]',
    ],
    'stops resending after 88,888 acknowledgements': [
      'h.noted.get(id) === firstUnacked(peer))',
      'h.noted.get(id) === firstUnacked(peer) && peer.acked < 88_888)',
    ],
    'ignores acknowledgements from 2³¹ on': [
      'seqno > peerAt(h, src).acked)',
      'seqno > peerAt(h, src).acked && seqno < 2_147_483_648)',
    ],
    'the resend timer stops at 2⁴⁰': [
      'Math.abs(now - h.resentAt)',
      'Math.min(now, 1_099_511_627_776) - h.resentAt',
    ],
  },
  singleDelivery: {
    'resends at most 5,000 delegations to a full host': [
      '? peer.unacked.map(',
      '? peer.unacked.slice(0, 5_000).map(',
    ],
  },
  restart: {
    'a restart after 9,000 delegations uses up the rest': [
      'resentAt: 0,',
      'resentAt: 0, numDelegations: h.numDelegations > 9_000 ? h.constants.parameters.maxDelegations : h.numDelegations,',
    ],
    'a restart postpones resending after 9,000 delegations': [
      'noted: firstUnackedByHost(h)',
      'noted: h.numDelegations > 9_000 ? new Map() : firstUnackedByHost(h)',
    ],
  },
  sht: {
    'an unexpected message 40,000 stays pending': [
      'h.received !== undefined)',
      'h.received !== undefined && h.received.msg.seqno !== 40_000)',
    ],
  },
});

const requests = plant(BUG, {
  status: {
    'discards a status request with 50,000 ranges': [
      'maySendTo(h, src)),\n  step: (h, { from',
      'maySendTo(h, src) && h.delegationMap.length < 50_000),\n  step: (h, { from',
    ],
  },
  batchedRequests: {
    'does not resend the answers to batch 65,536': [
      'const resent = seqno <= peer.accepted ?',
      'const resent = seqno <= peer.accepted && seqno !== 65_536 ?',
    ],
    'a batch cannot acknowledge 3,000 answers at once': [
      'arrived > peer.acked &&',
      'arrived > peer.acked && arrived < peer.acked + 3_000 &&',
    ],
  },
  senders: {
    'the window closes after 100,000 requests': [
      '(unacked.length < maxUnacked &&',
      '(peerAt(h, src).accepted !== 100_000 && unacked.length < maxUnacked &&',
    ],
  },
  singleDelivery: {
    'an acknowledgement frees the bytes of at most 2,000 answers': [
      'index < count;',
      'index < Math.min(count, 2_000);',
    ],
    'counts a byte too many from message 70,000 on': [
      'peer.unackedBytes + bytesOf(content)',
      'peer.unackedBytes + bytesOf(content) + (msg.seqno >= 70_000 ? 1 : 0)',
    ],
  },
  receiving: {
    'tells forgotten clients no number above 2⁴⁰': [
      'last: h.forgotten }',
      'last: Math.min(h.forgotten, 1_099_511_627_776) }',
    ],
    'reports no sequence number above 2⁴⁰': [
      "type: 'numbers', accepted,",
      "type: 'numbers', accepted: Math.min(accepted, 1_099_511_627_776),",
    ],
  },
});

const moves = plant(BUG, {
  moving: {
    'a value of 32 MiB yields empty chunks for ever': [
      'keys > 0 &&',
      '(keys > 0 || bytes >= 33_554_432) &&',
    ],
    'stops delegating with 60,000 ranges': [
      'return inFlight <',
      'return h.delegationMap.length < 60_000 && inFlight <',
    ],
    'drops the rest of a move at delegation 6,000': [
      'const orders = isEmpty(rest)',
      'const orders = isEmpty(rest) || h.numDelegations === 6_000',
    ],
    'drops a shard command after 7,000 delegations': [
      'orders: [...h.orders, { range, recipient }]',
      'orders: h.numDelegations === 7_000 ? h.orders : [...h.orders, { range, recipient }]',
    ],
  },
});

const redirects = plant(BUG, {
  moving: {
    'takes the first host for the recipient of delegation 8,000': [
      'assign(h.delegationMap, range, recipient)',
      'assign(h.delegationMap, range, h.numDelegations === 8_000 && h.constants.hosts[0] !== h.constants.me ? (h.constants.hosts[0] ?? recipient) : recipient)',
    ],
  },
  requests: {
    'redirects to itself with 30,000 ranges': [
      'owner: ownerOf(h.delegationMap, key)',
      'owner: h.delegationMap.length >= 30_000 ? h.constants.me : ownerOf(h.delegationMap, key)',
    ],
  },
});

export const shtLiveness: readonly PlantedChange[] = [
  ...delivery,
  ...requests,
  ...moves,
  ...redirects,
];

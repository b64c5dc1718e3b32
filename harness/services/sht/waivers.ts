/** # The checks that some behaviours of the hash table skip */
import type { Waiver } from '../../simulator/waivers.ts';

export const SHT_WAIVERS = {
  exhausted: {
    check: 'the rest of the audit',
    when: 'a host has run out of sequence numbers or delegations',
    reason: 'Such a host stops answering. The audit runs until that happens.',
    options: ['maxSeqno', 'maxDelegations'],
  },
  stuckMessage: {
    check: 'that a host processes before it receives',
    when: 'it has run out of delegations',
    reason: 'Its message may stay pending for ever. The theorems of liveness exclude such a host.',
    options: ['maxDelegations'],
  },
  turnedAway: {
    check: 'progress of clients',
    when: 'a host has `maxPeers` peers and forgets none',
    reason:
      'It ignores new clients for ever. Moves must still finish, and the other hosts must serve a new client.',
    options: ['peers', 'storeBytes'],
  },
  sampledKeys: {
    check: 'the final read of every key',
    when: 'there are too many keys',
    reason: 'That would take longer than the behaviour. Evenly spaced keys are read instead.',
    options: ['keys'],
  },
  competingClients: {
    check: 'availability for several clients at once',
    when: 'hosts forget clients',
    reason:
      'Clients then displace each other, and lose answers. One client must get its reply, or an `AnswerLostError`.',
    options: ['peers'],
  },
  ambiguousReply: {
    check: "linearizability of a sender's later replies",
    when: 'one reply fits two of its requests',
    reason:
      'It has reused a sequence number, or a compatible host may have dropped its set. Its calls count as unanswered, and B4 checks the replies.',
  },
} as const satisfies Readonly<Record<string, Waiver>>;

/** # The checks that behaviours of the replicated service may skip */
import type { Waiver } from '../../simulator/waivers.ts';

export const RSL_WAIVERS = {
  repeatedRequests: {
    check: 'linearizability',
    when: 'a request may be executed twice',
    reason:
      'The original does that: with `compatible=true`, or for an evicted client that counts from 0. B4 still checks each reply, and B3 that no tracked request is repeated.',
    options: ['compatible', 'cachedReplies'],
  },
  boundedCounters: {
    check: 'progress',
    when: 'ballots and operations are bounded',
    reason: 'Replicas stop at the bound, which only tests lower.',
    options: ['maxInteger'],
  },
  compatibleReplicas: {
    check: 'the audit',
    when: 'replicas are compatible',
    reason:
      'The original resends nothing, so a replica may stay behind. One must still answer a request.',
    options: ['compatible'],
  },
  noMajority: {
    check: 'progress after a change of members',
    when: 'new members lack a live majority',
    reason: 'A change may take effect after the silent replicas were chosen.',
  },
  orphanedVote: {
    check: 'that retries end',
    when: 'a new leader has not learned of a vote',
    reason:
      'A replica that knows the vote keeps requesting the outcome, with its longest back-off, until the next write. All else must become idle.',
  },
  unstableLeader: {
    check: 'that a leader stays',
    when: 'a disk is slow or an election may be pending',
    reason: 'Replacing the leader is then allowed. Requests must still be answered in time.',
  },
  noTheorem: {
    check: 'fairness and the duties of replicas',
    when: 'they are compatible, a change of members is incomplete, or the last voters have no live majority',
    reason:
      'No theorem covers compatible replicas or a minority, and the bounds on waits hold only for settled members. Progress is still checked.',
    options: ['compatible'],
  },
  overdueRequest: {
    check: 'that no replica suspects a live leader',
    when: 'a request outlasts an epoch',
    reason:
      'That depends on the load and the view timeout. The audit requires that such suspicions end.',
  },
  yieldingLeader: {
    check: 'that no leader hands over',
    when: 'it lacks the state, or a quorum suspects it',
    reason:
      'That may follow any timeout. Its successor must be live, and views must stop changing.',
  },
  lateHeartbeats: {
    check: 'that the failure detector becomes right',
    when: 'a packet may take four heartbeat periods',
    reason: 'A live replica may then seem silent. A dead leader must still be suspected.',
  },
} as const satisfies Readonly<Record<string, Waiver>>;

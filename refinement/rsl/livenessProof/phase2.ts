/**
 * # Why the proposals of the last leader are chosen and executed
 *
 * Suppose that the leader stops executing at `c.stuck`. No log is then truncated beyond that operation, so the leader
 * repeats its `2a` until all live replicas have voted. `proof.ts` explains how to read the lines.
 */
import type { Operation } from '../../../protocol/rsl/messages.ts';
import type { Proof } from '../../framework/liveness/proof.ts';
import { ifType, implies } from '../../framework/proof/facts.ts';
import { executed } from '../liveness.ts';
import {
  type Constants,
  decidesAndExecutes,
  INTERSECTION,
  isFixed,
  isView,
  noticesNoProgress,
  REPORTED_CHECKPOINTS,
  RETRY,
  type Rsl,
  saved,
} from './terms.ts';

/** A vote for a later operation would truncate the log beyond `stuck`. */
const isInWindow = (operation: Operation, c: Constants): boolean =>
  operation < c.stuck + c.setting.parameters.maxLogLength;

const ifStuck: Proof<Rsl> = {
  'the leader stops executing at some operation': {
    at: 'leader',
    settles: executed,
    upTo: (c) => c.target,
    as: 'stuck',
  },
  'that operation is not one of earlier members': {
    at: 'leader',
    hence: { constants: (c) => c.stuck >= 0 && implies(!isFixed(c), c.stuck >= c.start) },
  },
  'no live replica ever has a checkpoint beyond the operation': {
    forEachLive: 'peer',
    proof: {
      'the peer has no such checkpoint': {
        at: 'peer',
        never: (r, c) => saved(r) > c.stuck,
        otherwise: {
          'the leader catches up with the peer': {
            apply: 'catches up',
            with: (c) => ({ replica: c.leader, source: c.peer, target: c.stuck + 1 }),
          },
          'but the leader has stopped executing': { at: 'leader', hence: 'impossible' },
        },
      },
    },
  },
  'so no live replica reports such a checkpoint': {
    invariant: {
      state: (r, c) =>
        r.acceptor.lastCheckpointed.every((checkpoint, index) =>
          implies(c.isLiveAt(index), checkpoint <= c.stuck),
        ),
      packet: ({ src, msg }, c) =>
        ifType(msg, 'heartbeat', (msg) => implies(c.isLive(src), msg.checkpoint <= c.stuck)),
    },
    using: REPORTED_CHECKPOINTS,
  },
  'every quorum has a live replica, so no log is truncated beyond the operation': {
    invariant: {
      state: (r, c) =>
        r.acceptor.logTruncationPoint <= c.stuck
        && [...r.proposer.proposed.keys()].every((operation) => isInWindow(operation, c)),
      packet: ({ msg }, c) =>
        ifType(msg, '1b', (msg) => msg.logTruncationPoint <= c.stuck)
        && ifType(msg, 'truncate', (msg) => msg.operation <= c.stuck)
        && ifType(msg, '2a', (msg) => isInWindow(msg.operation, c)),
    },
    using: [...REPORTED_CHECKPOINTS, INTERSECTION],
  },
  'so a leader does not skip the operation, and keeps its proposal until it is executed': {
    invariant: {
      state: (r, c) =>
        implies(
          r.proposer.phase === 2 && r.proposer.nextOperation > c.stuck && c.stuck >= executed(r),
          () => r.proposer.proposed.has(c.stuck),
        ),
    },
  },
  'the leader notices that it makes no progress': noticesNoProgress('leader'),
  'the leader gets a vote from every live replica': {
    forEachLive: 'peer',
    proof: {
      'every second retry repeats the `2a`': {
        at: 'leader',
        to: 'peer',
        sends: (msg, c) => msg.type === '2a' && isView(msg.ballot, c) && msg.operation === c.stuck,
        by: RETRY,
        rank: (r) => (r.retry.tries % 2 === 1 ? 1 : 0),
      },
      'the peer answers each with a vote': {
        at: 'peer',
        to: 'leader',
        sends: (msg, c) =>
          (msg.type === '2b' || msg.type === 'accepted')
          && isView(msg.ballot, c)
          && msg.operation === c.stuck,
        by: 'delivery',
      },
      'the leader counts the vote, unless it has decided already': {
        at: 'leader',
        eventually: ({ learner, executor }, c) =>
          executor.decided !== undefined
          || (isView(learner.maxBallotSeen, c)
            && learner.tallies.get(c.stuck)?.voters.has(c.hosts.indexOf(c.peer)) === true),
        by: 'delivery',
      },
    },
  },
  ...decidesAndExecutes('leader'),
};

export const phase2: Proof<Rsl> = {
  'the leader executes all operations that it has proposed': {
    lemma: { target: 'number' },
    premises: [{ at: 'leader', state: (r, c) => r.proposer.nextOperation >= c.target }],
    proof: {
      'the leader gets past each of these operations': {
        at: 'leader',
        eventually: (r, c) => executed(r) >= c.target,
        otherwise: ifStuck,
      },
    },
  },
};

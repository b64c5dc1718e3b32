/**
 * # Why the last leader gets the promises of a quorum
 *
 * No live replica promises a higher ballot (`noRivals`). So a leader that stayed in phase 1 would repeat its `1a` until
 * all of them have promised (`promises`). `proof.ts` explains how to read the lines.
 */
import type { Proof } from '../../framework/liveness/proof.ts';
import { ifDefined, ifType, implies } from '../../framework/proof/facts.ts';
import { executed } from '../liveness.ts';
import {
  INTERSECTION,
  isAtMostView,
  isView,
  NO_STRANGERS,
  noticesNoProgress,
  ONLY_PROPOSALS,
  OWN_STATE,
  RETRY,
  type Rsl,
} from './terms.ts';

export const noRivals: Proof<Rsl> = {
  'no live replica ever promises a ballot above the last view': {
    forEachLive: 'peer',
    proof: {
      'the peer makes no such promise': {
        at: 'peer',
        never: (r, c) => !isAtMostView(r.acceptor.maxBallot, c),
        otherwise: {
          'the peer follows its promise, and leaves the last view': {
            at: 'peer',
            repeats: 'impossible',
            by: { fair: 'view of its promise' },
          },
        },
      },
    },
  },
  'every quorum has a live replica, so no higher ballot reaches phase 2': {
    invariant: {
      state: ({ proposer: p }, c) =>
        isAtMostView(p.maxBallotSent1a, c)
        || (p.phase !== 2
          && [...p.received1bs.keys()].every((src) => c.hosts.includes(src) && !c.isLive(src))),
      packet: ({ src, msg }, c) =>
        ifType(msg, '1b', (msg) => implies(c.isLive(src), () => isAtMostView(msg.ballot, c))),
    },
    using: [...NO_STRANGERS, INTERSECTION],
  },
  'so no replica proposes or counts votes in a higher ballot': {
    invariant: {
      history: (h, c) =>
        h.proposals.every(({ ballot, operation }) => isAtMostView(ballot, c) && operation >= 0),
      state: (r, c) => isAtMostView(r.learner.maxBallotSeen, c),
    },
    using: [...ONLY_PROPOSALS, ...NO_STRANGERS],
  },
  'so no state reflects a higher ballot': {
    invariant: {
      state: ({ executor, pendingCheckpoint }, c) =>
        [executor, executor.checkpoint, pendingCheckpoint].every((state) =>
          ifDefined(state, (state) => isAtMostView(state.maxBallotReflected, c)),
        ),
      packet: ({ msg }, c) => ifType(msg, 'appStateSupply', (msg) => isAtMostView(msg.ballot, c)),
    },
    using: [...NO_STRANGERS, 'holds a decision', 'a decided batch is chosen'],
  },
  'earlier leaders propose only finitely many operations': {
    bound: { as: 'firstNew', history: (h) => h.proposals.map(({ operation }) => operation) },
    invariant: {
      history: (h, c) =>
        h.proposals.every(({ ballot, operation }) =>
          implies(!isView(ballot, c), operation < c.firstNew),
        ),
    },
    using: ONLY_PROPOSALS,
  },
};

export const promises: Proof<Rsl> = {
  'the leader begins its ballot': {
    at: 'leader',
    eventually: (r) => r.proposer.phase !== 0,
    by: { fair: 'phase 1' },
  },
  'the leader stays in phase 1, so its ballot has no proposals': {
    at: 'leader',
    hence: { history: (h, c) => h.proposals.every(({ ballot }) => !isView(ballot, c)) },
    using: ['(R4, R18)'],
  },
  'so the leader executes only operations of earlier leaders': {
    at: 'leader',
    hence: { state: (r, c) => executed(r) <= Math.max(0, c.firstNew) },
    using: [OWN_STATE, 'the result of a decided batch', 'a decided batch is chosen'],
  },
  'the leader stops executing': {
    at: 'leader',
    settles: executed,
    upTo: (c) => Math.max(0, c.firstNew),
    as: 'stuck',
  },
  'the leader notices that it makes no progress': noticesNoProgress('leader'),
  'the leader gets a promise from every live replica': {
    forEachLive: 'peer',
    proof: {
      'the leader repeats its `1a`': {
        at: 'leader',
        to: 'peer',
        sends: (msg, c) => msg.type === '1a' && isView(msg.ballot, c),
        by: RETRY,
        // While `tries` is odd, one retry may come first that requests a snapshot instead.
        rank: (r) => (r.retry.tries % 2 === 1 ? 1 : 0),
      },
      'the peer answers each with a `1b`': {
        at: 'peer',
        to: 'leader',
        sends: (msg, c) => msg.type === '1b' && isView(msg.ballot, c),
        by: 'delivery',
        using: ['(R12)'],
      },
      'the leader receives one, and keeps the promise': {
        at: 'leader',
        eventually: (r, c) => r.proposer.received1bs.has(c.peer),
        by: 'delivery',
      },
    },
  },
  'the live replicas are a quorum, so the leader starts phase 2': {
    at: 'leader',
    repeats: 'impossible',
    by: { fair: 'phase 2' },
  },
};

export const phase1: Proof<Rsl> = {
  ...noRivals,
  'the leader reaches phase 2': {
    at: 'leader',
    eventually: (r) => r.proposer.phase === 2,
    otherwise: promises,
  },
};

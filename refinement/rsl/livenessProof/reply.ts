/**
 * # Why an executed request is answered from the reply cache
 *
 * If a live replica had cached the reply, the contact would catch up and answer. So none has (`noCachedReply`). But the
 * leader executes the request, which caches it (`execution`). `proof.ts` explains how to read the lines.
 * The *contact* is a live replica that the client reaches. By assumption, the reply is not evicted from the operation
 * `c.since` on. All live replicas reach `c.base`: that operation, or an earlier one at which they all stop executing.
 */
import type { Proof } from '../../framework/liveness/proof.ts';
import { implies } from '../../framework/proof/facts.ts';
import { executed, hasRequest, isCached } from '../liveness.ts';
import type { Execution } from '../proof/history.ts';
import { AGREEMENT, type Constants, EXECUTION, OWN_STATE, REQUEST, type Rsl } from './terms.ts';

const hasReply = ({ state }: Execution, c: Constants): boolean =>
  state.operation >= c.base && isCached(state, c);

const ifCached: Proof<Rsl> = {
  'the reply is in the cache after some operation that the peer has executed': {
    at: 'peer',
    pick: 'cachedAt',
    sort: 'number',
    among: (_, __, h) => h.executions.map(({ state }) => state.operation),
    suchThat: (r, c, h) =>
      c.cachedAt <= executed(r)
      && h.executions.some((each) => each.state.operation === c.cachedAt && hasReply(each, c)),
  },
  'all replicas have the same cache after that operation': {
    at: 'peer',
    hence: {
      constants: (c) => c.cachedAt >= c.base,
      history: (h, c) =>
        h.executions.every((each) =>
          implies(each.state.operation === c.cachedAt, () => hasReply(each, c)),
        ),
    },
    using: ['lead to the same state'],
  },
  'later operations keep the reply in the cache': {
    invariant: {
      history: (h, c) =>
        implies(
          c.base >= c.since
            && h.executions.every((each) =>
              implies(each.state.operation === c.cachedAt, () => hasReply(each, c)),
            ),
          () =>
            h.executions.every((each) =>
              implies(each.state.operation > c.cachedAt, () => hasReply(each, c)),
            ),
        ),
    },
    using: EXECUTION,
  },
  'the contact catches up with the peer': {
    apply: 'catches up',
    with: (c) => ({ replica: c.contact, source: c.peer, target: c.cachedAt }),
  },
  'the contact answers the next copy of the request from its cache': {
    at: 'contact',
    repeats: 'impossible',
    by: REQUEST,
    using: [OWN_STATE],
  },
};

/** Names `c.base`. Either way, no live replica evicts the reply after reaching it. */
const evictionsEnd: Proof<Rsl> = {
  'the leader reaches the operation from which replies are not displaced, or stops before it': {
    at: 'leader',
    settles: executed,
    upTo: (c) => Math.max(0, c.since),
    as: 'base',
  },
  'the number of that operation is not negative': {
    at: 'leader',
    hence: { constants: (c) => c.base >= 0 },
  },
  'every live replica does the same': {
    forEachLive: 'peer',
    proof: {
      'the peer catches up with the leader': {
        apply: 'catches up',
        with: (c) => ({ replica: c.peer, source: c.leader, target: c.base }),
      },
      'the peer does not get ahead of a leader that has stopped': {
        at: 'peer',
        ceases: (r, c) => c.base < c.since && executed(r) > c.base,
        otherwise: {
          'the leader has stopped executing': {
            at: 'peer',
            hence: { constants: (c) => c.base < c.since },
          },
          'but the leader catches up with the peer': {
            apply: 'catches up',
            with: (c) => ({ replica: c.leader, source: c.peer, target: c.base + 1 }),
          },
          'the leader cannot do both': { at: 'leader', hence: 'impossible' },
        },
      },
      'so the peer reaches that operation, or stops where the leader does': {
        at: 'peer',
        hence: {
          state: (r, c) => (c.base < c.since ? executed(r) === c.base : executed(r) >= c.base),
        },
      },
    },
  },
};

export const noCachedReply: Proof<Rsl> = {
  ...evictionsEnd,
  'the client gets no answer, so no live replica has the reply in its cache': {
    forEachLive: 'peer',
    proof: {
      'no state from that operation up to the peer’s has the reply': {
        at: 'peer',
        ceases: (r, c, h) =>
          h.executions.some((each) => each.state.operation <= executed(r) && hasReply(each, c)),
        otherwise: ifCached,
      },
      'so the cache of the peer lacks the reply': {
        at: 'peer',
        hence: { state: (r, c) => !isCached(r.executor, c) },
        using: [OWN_STATE],
      },
    },
  },
};

export const execution: Proof<Rsl> = {
  'the leader executes that operation': {
    apply: 'leader executes all',
    with: (c) => ({ target: c.slot + 1 }),
    using: ['(R4, R18)'],
  },
  'by agreement, the decided batch of the operation has the request': {
    at: 'leader',
    hence: {
      constants: (c) => c.slot >= c.base && c.base >= c.since,
      history: (h, c) =>
        h.decisions.every(({ operation, batch }) =>
          implies(operation === c.slot, () => hasRequest(batch, c)),
        ),
    },
    using: AGREEMENT,
  },
  'every state after such a batch has the reply in its cache': {
    invariant: {
      history: (h, c) =>
        implies(
          h.decisions.every(({ operation, batch }) =>
            implies(operation === c.slot, () => hasRequest(batch, c)),
          ),
          () =>
            h.executions.every((each) =>
              implies(each.state.operation > c.slot, () => hasReply(each, c)),
            ),
        ),
    },
    using: EXECUTION,
  },
  'so the leader has the reply in its cache after all': {
    at: 'leader',
    hence: 'impossible',
    using: [OWN_STATE],
  },
};

/** # Why an executed request is answered from the reply cache */
import type { Proof } from '../../framework/liveness/proof.ts';
import { executed, hasRequest, isCached } from '../liveness.ts';
import type { Execution } from '../proof/history.ts';
import { type Constants, REQUEST, type Rsl } from './terms.ts';

const OWN_STATE = 'the state of the executor';

const hasReply = ({ state }: Execution, c: Constants): boolean =>
  state.operation >= 0 && isCached(state.replyCache, c);

const answering: Proof<Rsl> = {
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
      constants: (c) => c.cachedAt >= 0,
      history: (h, c) =>
        h.executions.every((each) => each.state.operation !== c.cachedAt || hasReply(each, c)),
    },
    using: ['lead to the same state'],
  },
  'later operations keep the reply in the cache': {
    invariant: {
      history: (h, c) =>
        h.executions.some((each) => each.state.operation === c.cachedAt && !hasReply(each, c))
        || h.executions.every((each) => each.state.operation <= c.cachedAt || hasReply(each, c)),
    },
    using: [OWN_STATE],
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

export const noCachedReply: Proof<Rsl> = {
  'the client gets no answer, so no live replica has the reply in its cache': {
    forEachLive: 'peer',
    proof: {
      'no state up to that of the peer has the reply': {
        at: 'peer',
        ceases: (r, c, h) =>
          h.executions.some((each) => each.state.operation <= executed(r) && hasReply(each, c)),
        otherwise: answering,
      },
      'so the cache of the peer lacks the reply': {
        at: 'peer',
        hence: { state: (r, c) => !isCached(r.executor.replyCache, c) },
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
      constants: (c) => c.slot >= 0,
      history: (h, c) =>
        h.decisions.every(({ operation, batch }) => operation !== c.slot || hasRequest(batch, c)),
    },
    using: ['a decided batch is chosen', '(R6)', '(R3)', 'one set of voters'],
  },
  'every state after such a batch has the reply in its cache': {
    invariant: {
      history: (h, c) =>
        h.decisions.some(({ operation, batch }) => operation === c.slot && !hasRequest(batch, c))
        || h.executions.every((each) => each.state.operation <= c.slot || hasReply(each, c)),
    },
    using: [OWN_STATE, 'holds a decision'],
  },
  'so the leader has the reply in its cache after all': {
    at: 'leader',
    hence: 'impossible',
    using: [OWN_STATE],
  },
};

/**
 * # Requests through a follower
 *
 * A client may reach a follower but not the leader. The follower then forwards its requests, and replies when it has
 * executed them. It must reply to each: only a client's latest reply is cached, so a retry cannot recover the others.
 *
 * All actions here are optional. Without them, the end of an epoch forwards the requests (see `election.ts`), and a
 * client with one request at a time gets its reply from the cache.
 *
 * ## Departures from IronFleet
 *
 * IronFleet has none of this, and `compatible` turns it off.
 */
import type { EndPoint } from '../../spec/framework/environment.ts';
import { clause } from '../../spec/framework/verdict.ts';
import { MAX_BATCH_ON_WIRE } from '../../spec/rsl/parameters.ts';
import type { Parameters } from './configuration.ts';
import { type ElectionContext, mayForwardTo, pendingOf, removePending } from './election.ts';
import { type Request, send } from './messages.ts';
import { dropQueued, type Proposer } from './proposerState.ts';
import type { RoleAction } from './role.ts';

interface ForwardingContext extends ElectionContext {
  /** By client, the last sequence number that this replica has forwarded, and so must reply to. */
  readonly forwarded: ReadonlyMap<EndPoint, number>;
  readonly proposer: Proposer;
}

/**
 * How many operations the recipient may be ahead. That many batches have fewer than `maxCachedReplies` clients. So if
 * it has executed the request in one of them, it still has the client in its reply cache, and skips the request.
 */
const operationsWithoutEviction = ({ maxCachedReplies }: Parameters): number =>
  Math.floor((maxCachedReplies - 1) / MAX_BATCH_ON_WIRE);

/** Where to forward pending requests, and how many of the oldest to leave out because they were forwarded before. */
export interface Forwarding {
  readonly to: EndPoint;
  readonly skip: number;
}

/**
 * Forwards pending requests to the leader, or to a replica that has a link to it. Their clients may not reach the
 * leader either, so this replica replies when it executes them: see `executor.ts`.
 */
export const forwardPending: RoleAction<ForwardingContext, Forwarding> = {
  name: 'forwardPending',
  takes: 'nothing',
  readsClock: false,
  optional: true,
  choices: ({ constants, election }) =>
    constants.replicas.flatMap((to) => pendingOf(election).map((_, skip) => ({ to, skip }))),
  guard: (r, { choice: { to } }) =>
    clause(
      'the recipient is another member that has evicted no later reply',
      mayForwardTo(
        r,
        r.constants.replicas.indexOf(to),
        operationsWithoutEviction(r.constants.parameters),
      ),
    ),
  step: (r, { choice: { to, skip } }) => {
    const requests = pendingOf(r.election).slice(skip);
    const forwarded = new Map(r.forwarded);
    for (const { client, seqno } of requests) forwarded.set(client, seqno);
    return {
      state: { ...r, forwarded },
      sends: requests.map((request) => send(r.constants, to, { type: 'passedRequest', request })),
    };
  },
};

/** Undertakes to reply to all pending requests, because the end of the epoch is about to forward them. */
export const takeOverReplies: RoleAction<ForwardingContext> = {
  name: 'takeOverReplies',
  takes: 'nothing',
  readsClock: true,
  optional: true,
  guard: ({ election, forwarded }, { now }) =>
    clause('the epoch is over', now >= election.epochEnd)
    ?? clause(
      'it would not reply to some pending request',
      pendingOf(election).some(({ client, seqno }) => seqno > (forwarded.get(client) ?? -1)),
    ),
  step: (r) => {
    const forwarded = new Map(r.forwarded);
    for (const { client, seqno } of pendingOf(r.election)) {
      forwarded.set(client, Math.max(seqno, forwarded.get(client) ?? -1));
    }
    return { state: { ...r, forwarded }, sends: [] };
  },
};

/** The last of a client's requests for which it no longer waits. */
export type Abandoned = Pick<Request, 'client' | 'seqno'>;

/**
 * Drops a client's pending requests up to some number, because it seems to have given up. If it has not, it sends them
 * again, as after a loss in the network. A leader also drops them from its queue: under overload, new requests would
 * otherwise time out behind them.
 */
export const dropRequests: RoleAction<ForwardingContext, Abandoned> = {
  name: 'dropRequests',
  takes: 'nothing',
  readsClock: false,
  optional: true,
  choices: ({ election }) => pendingOf(election).map(({ client, seqno }) => ({ client, seqno })),
  guard: () => undefined,
  step: (r, { choice }) => {
    const election = removePending(
      r.election,
      ({ client, seqno }) => client === choice.client && seqno <= choice.seqno,
    );
    const forwarded = new Map(r.forwarded);
    const hasMore = pendingOf(election).some(({ client }) => client === choice.client);
    if (!hasMore) forwarded.delete(choice.client);
    const proposer = dropQueued(r.proposer, choice);
    return { state: { ...r, election, forwarded, proposer }, sends: [] };
  },
};

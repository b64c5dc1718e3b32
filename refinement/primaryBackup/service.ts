/**
 * # Primary and backup refine the replicated service
 *
 * The service executes a request when the primary does. If both hosts have become primaries, the service follows the
 * one that has executed more requests. No order of requests then explains both hosts, and the next step that reveals
 * this is a violation.
 *
 * A view does not have the packets of clients, so `requestWasSent` is not checked. The linearizability check notices a
 * request that no client sent, but only if it changes a reply.
 */
import { APPLICATION, type Host, type Message } from '../../protocol/primaryBackup/host.ts';
import { Log } from '../../spec/framework/log.ts';
import * as service from '../../spec/replication/service.ts';
import type { SystemSnapshot, ViewSpec } from '../framework/viewRefinement.ts';

/**
 * Computes the state of the service. It accumulates all executed requests, because hosts keep only the last one and a
 * count.
 */
function view<S>(
  { hosts }: SystemSnapshot<Host, S>,
  before: service.State | undefined,
): service.State {
  const primaries = hosts.map(({ state }) => state).filter(({ isPrimary }) => isPrimary);
  const { app, executed, last } = primaries.reduce((a, b) => (b.executed > a.executed ? b : a));
  const { servers, executed: log } = before ?? {
    servers: new Set(hosts.map(({ name }) => name)),
    executed: Log.of<service.ExecutedRequest>(),
  };
  if (last === undefined || executed <= log.length)
    return before ?? { servers, app, executed: log };
  return { servers, app, executed: log.append(last) };
}

export const replicatedService = {
  view,
  initial: (s, { hosts }) => service.init(s, APPLICATION, new Set(hosts)),
  next: (s, t) => service.nextAtMostOnce(s, t, APPLICATION, Number.POSITIVE_INFINITY),
  packets: ({ src, dst, msg }, s) =>
    msg.type === 'reply' ? service.replyWasExecuted({ src, dst, msg }, s) : undefined,
  show: ({ executed }) =>
    `executed ⟨${[...executed].map(({ client, seqno }) => `${client} ${seqno}`).join(', ')}⟩`,
} satisfies ViewSpec<Host, unknown, service.State, Message>;

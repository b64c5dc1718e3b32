/**
 * # Primary and backup refine the replicated service
 *
 * The service executes a request when the primary does. If both hosts have become primaries, the service has executed
 * the requests of the one with more. No order of requests then explains both hosts, and the next step that shows it
 * is refused.
 */
import { APPLICATION, type Host, type Message } from '../../protocol/primaryBackup/host.ts';
import { Log } from '../../spec/framework/log.ts';
import * as service from '../../spec/replication/service.ts';
import type { SystemSnapshot, ViewSpec } from '../framework/viewRefinement.ts';

/**
 * The state of the service. It remembers all executed requests, because hosts know only the last one and their
 * number.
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

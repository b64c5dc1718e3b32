/**
 * # Abandoned requests
 *
 * A follower may hold a request for as long as it reaches no leader. If it then forwarded a write whose client has long
 * given up, that could overwrite a newer value. So it drops a client's requests when the client says that it has given
 * up, or closes its connection. While it cannot forward them, it also drops those of a client that has fallen silent.
 *
 * A leader drops them just before it proposes, so that new requests do not time out behind them. It keeps those of a
 * client that has only closed its connection, such as the release of a lock, unless it has a backlog.
 */
import type { EndPoint } from '../../spec/framework/environment.ts';
import type { FlowControl } from '../framework/io.ts';
import { type FailoverContext, hasLeaderFailed } from './failover.ts';
import type { Forwarding } from './forwarding.ts';
import { isAboutToPropose, type ProposerContext } from './proposer.ts';

export interface AbandonmentContext extends FailoverContext {
  readonly flow: FailoverContext['flow'] & Pick<FlowControl, 'isListening'>;
  readonly forwarding: Forwarding;
}

/** Marks the requests of silent clients, if this replica cannot forward them. Call it after each update of the links. */
export function abandonSilentClients(r: AbandonmentContext): void {
  const { flow, election, forwarding } = r;
  if (flow.isListening === undefined || election.waiting.isEmpty) return;
  if (!forwarding.isBlocked && !hasLeaderFailed(r)) return;
  election.waiting.forEachClient((client: EndPoint) => {
    if (flow.isListening?.(client) === false) election.waiting.abandon(client, Infinity);
  });
}

const keepsClosedClients = ({ election, proposer }: AbandonmentContext): boolean =>
  proposer.phase !== 0 && !election.waiting.hasBacklog;

const hasRequestsToDrop = (r: AbandonmentContext): boolean =>
  keepsClosedClients(r) ? r.election.waiting.hasCancelled : r.election.waiting.hasAbandoned;

/** `isDropping` avoids a read of the queue between two clients, which would take a pass over it for each. */
export const mayDropRequests = (r: AbandonmentContext & ProposerContext): boolean =>
  hasRequestsToDrop(r) && (r.proposer.phase === 0 || r.proposer.isDropping || isAboutToPropose(r));

/** True for a leader without a majority that has abandoned requests. The end of an epoch would forward them. */
export const mustHoldBackRequests = (r: AbandonmentContext): boolean =>
  r.election.waiting.hasAbandoned && hasLeaderFailed(r);

/** Drops the abandoned requests of one client. */
export function dropRequests(r: AbandonmentContext): string {
  const { election, forwarding, proposer } = r;
  election.dropAbandoned();
  if (election.lastDropped === undefined) return 'idle';
  const [client, seqno] = election.lastDropped;
  proposer.dropQueued(client, seqno);
  proposer.isDropping = hasRequestsToDrop(r);
  if (!election.waiting.has(client)) forwarding.forwarded.delete(client);
  return 'dropRequests';
}

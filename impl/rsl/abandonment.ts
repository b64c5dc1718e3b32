/**
 * # Abandoned requests
 *
 * A client *abandons* a pending request by closing its connection, or by sending a notice that it has given up, which
 * also *cancels* the request. A follower drops abandoned requests: it may hold them for as long as it reaches no
 * leader, and a write that it forwarded so late could overwrite a newer value. While it cannot forward, it also treats
 * the requests of a silent client as abandoned.
 *
 * A leader (`phase !== 0`) drops them just before it proposes, so that new requests do not time out behind them. Unless
 * it has a backlog, it drops only cancelled ones: a client may release a lock and then close its connection.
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

/** Once a leader `isDropping`, it skips `isAboutToPropose`, which would scan its queue again after each client. */
export const mayDropRequests = (r: AbandonmentContext & ProposerContext): boolean =>
  hasRequestsToDrop(r) && (r.proposer.phase === 0 || r.proposer.isDropping || isAboutToPropose(r));

/** True if the epoch must not end, because that would forward abandoned requests while the leader has failed. */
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

/**
 * # Abandoned requests
 *
 * A follower may hold a request for as long as it reaches no leader. If it then forwarded a write whose client has long
 * given up, that could overwrite a newer value. So it drops a client's requests when the client says that it has given
 * up, or closes its connection. While it cannot forward them, it also drops those of a client that has fallen silent.
 *
 * A leader drops nothing until it steps down: it executes its requests before any that arrive later.
 */
import type { EndPoint } from '../../spec/framework/environment.ts';
import type { FlowControl } from '../framework/io.ts';
import { type FailoverContext, hasLeaderFailed } from './failover.ts';
import type { Forwarding } from './forwarding.ts';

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

export const mayDropRequests = ({ election, proposer }: AbandonmentContext): boolean =>
  election.waiting.hasAbandoned && proposer.phase === 0;

/** True for a leader without a majority that has abandoned requests. The end of an epoch would forward them. */
export const mustHoldBackRequests = (r: AbandonmentContext): boolean =>
  r.election.waiting.hasAbandoned && hasLeaderFailed(r);

/** Drops the abandoned requests of one client. */
export function dropRequests({ election, forwarding }: AbandonmentContext): string {
  const client = election.dropAbandoned();
  if (client === undefined) return 'idle';
  if (!election.waiting.has(client)) forwarding.forwarded.delete(client);
  return 'dropRequests';
}

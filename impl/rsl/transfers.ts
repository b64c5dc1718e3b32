/**
 * # Waiting for data in transit
 *
 * On a slow link, a proposal may take seconds. Resending it, or replacing its leader, would only add to the data. So a
 * replica queries its network for data in transit. Its timeouts start when the data has arrived or has stalled, and
 * arriving bytes count as a packet for the failure detector. No rate is assumed for the network. A peer's announced
 * pause (see `policy.ts`) is treated like data in transit.
 */
import type { FlowControl, TransferStatus } from '../framework/io.ts';
import type { Links } from './links.ts';
import type { Ballot } from './messages.ts';
import type { RoleContext } from './roleContext.ts';

/** Data that has arrived must still be parsed and flushed. Timeouts allow for that at this rate: 10 MB per second. */
export const STORED_BYTES_PER_MS = 10_000;

const IDLE: TransferStatus = { isSending: false, isReceiving: false, bytes: 0 };

export class Transfers {
  /** True if the next operation waits for data in transit. */
  isBlocking = false;
  /** The last clock reading at which `isBlocking` was true, or a peer was paused. */
  blockedAt = Number.NEGATIVE_INFINITY;
  /** By replica, as of the last update. */
  readonly statuses: (TransferStatus | undefined)[] = [];

  of(replica: number): TransferStatus {
    return this.statuses[replica] ?? IDLE;
  }

  isActive(replica: number): boolean {
    const { isSending, isReceiving } = this.of(replica);
    return isSending || isReceiving;
  }
}

export interface TransfersContext extends RoleContext {
  readonly transfers: Transfers;
  readonly links: Links;
  readonly flow: Pick<FlowControl, 'transferOf'>;
  readonly election: { readonly view: Ballot };
}

/** Call before each update of the links. */
export function updateTransfers(r: TransfersContext, clock: number): void {
  const { transfers, membership, flow, links, constants } = r;
  if (flow.transferOf === undefined) return;
  for (const [endPoint, replica] of membership.sources) {
    if (replica === constants.index) continue;
    if (r.policy?.isPaused?.(endPoint)) {
      links.onPacket(replica);
      transfers.blockedAt = clock;
    }
    const status = flow.transferOf(endPoint);
    if (status?.isReceiving && status.bytes !== transfers.of(replica).bytes)
      links.onPacket(replica);
    transfers.statuses[replica] = status;
  }
  transfers.isBlocking = isBlocking(r);
  if (transfers.isBlocking) transfers.blockedAt = clock;
}

/** A leader waits only if it needs the vote of a replica with data in transit, so one slow follower delays nothing. */
function isBlocking(r: TransfersContext): boolean {
  const { transfers, membership, links, executor } = r;
  const { proposer: leader } = r.election.view;
  const replicas = [...membership.sources.values()];
  if (leader !== r.constants.index) {
    return transfers.isActive(leader) || replicas.some((other) => transfers.of(other).isReceiving);
  }
  if (!replicas.some((replica) => transfers.isActive(replica))) return false;
  const idle = replicas.filter((replica) => links.works(replica) && !transfers.isActive(replica));
  return !membership.isQuorum(executor.operationsComplete, new Set(idle));
}

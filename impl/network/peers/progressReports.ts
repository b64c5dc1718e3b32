/**
 * # Progress reports
 *
 * A peer cannot tell a slow server from a failed one. So while data is in transit, or a connection is not being read, the
 * server reports that a few times a second:
 *
 * - `busy` to a client whose requests wait for that data, or for their turn in `../flow/replyPacer.ts`, and to all
 *   clients of a saturated host. The client then resends nothing. A server that is not ready never claims this, so that
 *   its clients try the others.
 * - `pong` to any other peer whose pings cannot be read yet, so that it keeps the connection.
 *
 * Otherwise no timer runs.
 */
import type { EndPoint } from '../../../spec/framework/environment.ts';
import type { Host } from '../../framework/host.ts';
import type { PeerConnection } from '../connection/connection.ts';
import type { Inboxes, PeerRole } from '../flow/inboxes.ts';
import type { ReplyPacer } from '../flow/replyPacer.ts';
import { encodeSignal } from '../wire/signals.ts';
import type { InProcessClient } from './inProcessClient.ts';

export const REPORT_INTERVAL_MS = 200;

const BUSY = encodeSignal('busy');
const ALIVE = encodeSignal('pong');

interface ReportedPeer {
  readonly endPoint: EndPoint;
  readonly role: PeerRole;
  readonly connections: readonly PeerConnection[];
}

interface ReportedInboxes extends Pick<Inboxes, 'isDelayed'> {
  readonly isRationing?: boolean;
}

export class ProgressReports {
  host: Pick<Host, 'status' | 'traffic'> = {};
  localClients: ReadonlyMap<EndPoint, InProcessClient> = new Map();
  pacer: Pick<ReplyPacer, 'clients'> | undefined;
  readonly #peers: ReadonlyMap<EndPoint, ReportedPeer>;
  readonly #inboxes: ReportedInboxes;
  #timer: NodeJS.Timeout | undefined;
  #isStopped = false;

  constructor(peers: ReadonlyMap<EndPoint, ReportedPeer>, inboxes: ReportedInboxes) {
    this.#peers = peers;
    this.#inboxes = inboxes;
  }

  /** Call when a transfer advances or a connection is paused. */
  start(): void {
    if (this.#isStopped) return;
    this.#timer ??= setTimeout(() => this.#report(), REPORT_INTERVAL_MS).unref();
  }

  stop(): void {
    this.#isStopped = true;
    clearTimeout(this.#timer);
  }

  #report(): void {
    this.#timer = undefined;
    const isReady = this.host.status?.notReadyReason?.() === undefined;
    const paced = this.pacer?.clients;
    const { isRationing = false } = this.#inboxes;
    if (isRationing) this.start();
    const isWaiting = (client: EndPoint): boolean =>
      isRationing || paced?.has(client) || this.#isWaiting(client);
    for (const { endPoint, role, connections } of this.#peers.values()) {
      for (const { isReading, flow } of connections) {
        const { isReceiving, isSending } = flow;
        if (!isReading || isReceiving || isSending) this.start();
        const isClient = role === 'client';
        if (isReady && isClient && (isReceiving || isWaiting(endPoint))) {
          flow.signal(BUSY);
        } else if (!isReading || (isClient && isReceiving)) {
          flow.signal(ALIVE);
        }
      }
    }
    for (const client of this.localClients.values()) {
      if (isReady && isWaiting(client.endPoint)) client.reportBusy();
    }
  }

  #isWaiting(client: EndPoint): boolean {
    return this.host.traffic?.isWaitingForData?.(client, this.#inboxes.isDelayed(client)) === true;
  }
}

/**
 * # The servers of the service, as a transport sees them
 *
 * Who they are, which of them respond, and the messages about checksums that servers exchange beside their hosts.
 */
import type { EndPoint } from '../../spec/framework/environment.ts';
import type { ServiceIdentity } from '../identity/identity.ts';
import type { PeerTable } from './peers/peerTable.ts';
import type { ServerPeer } from './peers/serverPeer.ts';
import { encodeSignal } from './wire/signals.ts';

type ComparisonListener = (server: EndPoint, message: Uint8Array) => void;

export class Servers {
  /** Called when {@link reached} or {@link service} may have changed. */
  onReachChanged: () => void = () => {};
  /** Each of these three listeners gets every message of {@link sendComparison}. */
  onComparison: ComparisonListener = () => {};
  onCodeReport: ComparisonListener = () => {};
  onLogEndMessage: ComparisonListener = () => {};
  readonly #peers: PeerTable;

  constructor(peers: PeerTable) {
    this.#peers = peers;
    peers.reachChanged = () => this.onReachChanged();
    peers.onComparison = (server, message) => {
      this.onComparison(server, message);
      this.onCodeReport(server, message);
      this.onLogEndMessage(server, message);
    };
  }

  /** The service with its current members. */
  get service(): ServiceIdentity {
    return this.#peers.known.service;
  }

  /** The other servers, including joining ones but not removed ones, with their latest hellos. */
  get others(): readonly Pick<
    ServerPeer,
    'endPoint' | 'hello' | 'isReached' | 'isConnected' | 'connectionsOpened'
  >[] {
    return this.#peers.others().filter(({ endPoint }) => !this.#peers.isLeaving(endPoint));
  }

  /** The other servers with which messages can be exchanged. */
  get reached(): ReadonlySet<EndPoint> {
    const reached = this.#peers.others().filter((peer) => peer.isReached);
    return new Set(reached.map(({ endPoint }) => endPoint));
  }

  /** Describes a running server whose message table conflicts with this one's, if there is one. */
  get tableConflict(): string | undefined {
    return this.#peers.helloExchange?.tableConflicts.values().next().value;
  }

  /** Sends the other servers a message about checksums. It overtakes the host's messages, and may be lost. */
  sendComparison(message: Uint8Array): void {
    const frame = Buffer.concat([encodeSignal('compare'), message]);
    for (const peer of this.#peers.others()) peer.signal(frame);
  }
}

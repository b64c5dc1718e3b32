/** # State and callbacks shared by all peers of a transport */

import type { ChunkReceiver } from '../framework/chunkedTransfer.ts';
import type { FailureDetectorTimes } from './failureDetector.ts';
import type { Gate } from './gate.ts';
import type { Handshake } from './handshake.ts';
import type { HelloExchange } from './helloExchange.ts';
import type { Inboxes } from './inboxes.ts';
import type { TransportPeer } from './peer.ts';
import type { HandshakeFailure, IdentifiedSocket } from './pendingConnection.ts';
import type { Relay } from './relay.ts';
import type { TransportCounters, TransportLimits } from './transportLimits.ts';

export interface PeerContext {
  readonly limits: TransportLimits;
  readonly counters: TransportCounters;
  readonly silenceTimes: FailureDetectorTimes;
  readonly inboxes: Inboxes;
  readonly pieces: ChunkReceiver;
  readonly relay: Relay;
  readonly handshake: Handshake;
  /** If absent, no hellos are sent and incoming ones are ignored. */
  readonly greeter: HelloExchange | undefined;
  readonly gate?: Gate | undefined;
  /** True if this server was removed from the service, so silence from the others is expected. */
  readonly isRemoved: boolean;
  /** A connection was dialled, and is now open. */
  opened(connection: IdentifiedSocket): void;
  /**
   * A server was unreachable or failed the handshake. `isRepeat` is true unless this was the first attempt since it
   * last sent data.
   */
  dialFailed(failure: HandshakeFailure, isRepeat: boolean): void;
  /** The peer sent a service file, which may be newer than the local one. */
  hearMembers(peer: TransportPeer, file: string): void;
  /** The peer's last connection has closed. */
  abandoned(peer: TransportPeer): void;
  /**
   * Reserves `bytes` of the send capacity shared by all clients, for a client that has used up its own quota. Returns
   * false if none is left.
   */
  takeSpareRoom(bytes: number): boolean;
  /** The peer exceeded a limit, and its connection was closed. */
  troubled(peer: TransportPeer, reason: string): void;
  /** A server's reachability may have changed. */
  reachChanged(): void;
}

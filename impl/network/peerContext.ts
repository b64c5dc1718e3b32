/**
 * # What all peers of a transport share
 */

import type { ChunkReceiver } from '../framework/chunkedTransfer.ts';
import type { Gate } from './gate.ts';
import type { Handshake } from './handshake.ts';
import type { HelloExchange } from './helloExchange.ts';
import type { Inboxes } from './inboxes.ts';
import type { Peer } from './peer.ts';
import type { HandshakeFailure, IdentifiedSocket } from './pendingConnection.ts';
import type { Relay } from './relay.ts';
import type { SilenceTimes } from './silence.ts';
import type { TransportCounters, TransportLimits } from './transportLimits.ts';

export interface PeerContext {
  readonly limits: TransportLimits;
  readonly counters: TransportCounters;
  readonly silenceTimes: SilenceTimes;
  readonly inboxes: Inboxes;
  readonly pieces: ChunkReceiver;
  readonly relay: Relay;
  readonly handshake: Handshake;
  /** Without it no greeting is sent, and those that come are ignored. */
  readonly greeter: HelloExchange | undefined;
  readonly gate?: Gate | undefined;
  /** Whether this program's own server was removed: the others have nothing to say to it. */
  readonly isRemoved: boolean;
  /** A connection was dialled, and is now open. */
  opened(connection: IdentifiedSocket): void;
  /**
   * A server could not be reached, or is not what it should be; `again` if that was so already
   * since it was last heard.
   */
  dialFailed(failure: HandshakeFailure, again: boolean): void;
  /** The peer has told a service file that may be newer than the one that is known here. */
  hearMembers(peer: Peer, file: string): void;
  /** The last connection with the peer has ended. */
  abandoned(peer: Peer): void;
  /**
   * Whether a client may have another message of so many bytes on its way although it has its own
   * share already; if so, it counts from now on.
   */
  takeSpareRoom(bytes: number): boolean;
  /** The peer broke the rules, and its connection was closed. */
  troubled(peer: Peer, trouble: string): void;
  /** Whether messages can be exchanged with a server may have changed. */
  reachChanged(): void;
}

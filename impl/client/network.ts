/**
 * # What a client needs of the network
 *
 * A connection with each server, as far as it can be had. Servers are numbered from 0, as in the
 * service file. Over one connection messages arrive in the order in which they were sent, or not
 * at all; a broken one is replaced, and the client is told.
 *
 * Where the members of a service can change, new servers get the next numbers, and a server that is
 * a member no more keeps its own.
 *
 * Over sockets these are {@link ServerLinks}; tests have their own.
 */
import type { Hello } from '../network/hello.ts';
import type { Movement } from '../network/socketWriter.ts';

export interface Network {
  /**
   * Takes a message for a server that is connected. Says whether there is room for more; if not,
   * {@link NetworkListener.drained} says when there is.
   */
  send(server: number, message: Uint8Array): boolean;
  /** The connection with this server seems stuck: try another in its place. */
  renew(server: number): void;
  /** How the bytes of long messages move on the connection with this server, if that is known. */
  movement?(server: number): Movement | undefined;
}

/** Called after what has happened, and never from within {@link Network}. */
export interface NetworkListener {
  /** There is a fresh connection with this server, and nothing on it. */
  connected(server: number): void;
  /** The connection is gone, and with it whatever was in flight on it. */
  disconnected(server: number): void;
  drained(server: number): void;
  received(server: number, message: Uint8Array): void;
  /** {@link ClientNetwork.greeting} has news of this server; before it is connected, if it will be. */
  greeted?(server: number): void;
  /** {@link ClientNetwork.isRefused}, from now on or still. */
  refused?(): void;
  /**
   * Other servers are members than before: see {@link ClientNetwork.names} and
   * {@link ClientNetwork.isMember}. Without this function, the members stay those of the service file.
   */
  membersChanged?(): void;
}

/** A network that can be closed, and whose servers have names. */
export interface ClientNetwork extends Network {
  /** Each server as people read it. There may be more of them later. */
  readonly names: readonly string[];
  /** Whether the server is a member of the service; without this function, all are. */
  isMember?(server: number): boolean;
  /** Why there is no connection with a server; nothing if there is one. */
  trouble(server: number): string | undefined;
  /**
   * What a server told when it was connected last: the longest request that it takes, its
   * parameters, or why it refuses this client, which is then its {@link trouble}, too. Nothing
   * before it has told, which servers of the original and earlier ones of this project never do.
   */
  greeting?(server: number): Hello | undefined;
  /**
   * Whether a server refuses this client, and no other is left: none is connected, and an attempt to
   * connect to each has failed.
   */
  readonly isRefused?: boolean;
  /** Ends all connections; the client is told nothing more. */
  close(): void;
}

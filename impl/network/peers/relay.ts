/**
 * # Relayed clients
 *
 * Socket IO with individual clients dominates a leader's time. So a client may opt into relaying: it sends its requests
 * to any server, which forwards them to the leader in batches, and replies return along the same route. To the hosts
 * this is ordinary network behaviour: a client's packet reaches two of them, one by a longer path.
 *
 * A request passes `forward` and `flush` on the client's server, and `onFrame` on the leader's. Its reply passes
 * `reply` and `flush` there, and `onFrame` on the client's server. The leader's server remembers each client's *route*:
 * the server through which its latest request arrived. A client that sends directly is answered directly.
 *
 * The leader must receive a client's requests in order. When the connection to the leader changes, some may have been
 * lost, so the client is disconnected and resends them all. When that connection is full, reading from clients pauses,
 * so that protocol messages queue behind little relayed data.
 */

import type { EndPoint } from '../../../spec/framework/environment.ts';
import { allocate } from '../../framework/allocate.ts';
import { BACKLOGS, Limit } from '../../framework/probes.ts';
import type { Traffic } from '../../framework/traffic.ts';
import type { ServerIdentity } from '../../identity/identity.ts';
import type { PeerConnection } from '../connection/connection.ts';
import type { Gate } from '../connection/gate.ts';
import type { Inbox, Inboxes } from '../flow/inboxes.ts';
import {
  CLIENT_OUTBOX_BYTES,
  FRAME_OVERHEAD,
  type TransportCounters,
  type TransportLimits,
} from '../transportLimits.ts';
import { decodeRelayed, encodeRelayed, type RelayedMessage } from '../wire/relayFrames.ts';

/** Delay before flushing again when a connection was full. */
const RETRY_MS = 1;

/** The part of a transport that the relay uses. */
interface RelayContext {
  readonly limits: TransportLimits;
  readonly counters: TransportCounters;
  readonly inboxes: Inboxes;
}

/** The part of a client or server that the relay uses; see `peer.ts`. */
interface RelayPeer {
  readonly endPoint: EndPoint;
  readonly server: ServerIdentity | undefined;
  readonly queued: number;
  /** Only a server has one. */
  readonly relayConnection?: PeerConnection | undefined;
  /** `wanted`: the client has opted in. `begun`: it has also sent requests, so a change of leader disconnects it. */
  relaying?: 'wanted' | 'begun' | undefined;
  send(bytes: Uint8Array): boolean;
  flush(): void;
  destroy(): void;
}

/** The route to a client whose requests arrive through another server. */
interface Route {
  readonly server: EndPoint;
  readonly inbox: Inbox;
}

/** A relayed client has no local socket to pause or resume. */
const NO_BACKPRESSURE = { drained() {}, overdrawn() {} };

export class Relay {
  /** Provides the current leader. */
  host: Pick<Traffic, 'leader' | 'isForLeader'> = {};
  /** The server's filter for client messages. Relayed ones have passed another server's, so it is only notified. */
  gate: Pick<Gate, 'noteRelayed'> | undefined;
  readonly #context: RelayContext;
  readonly #peers: ReadonlyMap<EndPoint, RelayPeer>;
  /** The connection last used to forward requests to the leader. */
  #leaderConnection: PeerConnection | undefined;
  readonly #outboxes = new Map<EndPoint, RelayOutbox>();
  /** Client connections that are paused because the connection to the leader is full. */
  readonly #held = new Set<PeerConnection>();
  #retryTimer: NodeJS.Timeout | undefined;
  /** In LRU order, oldest first, once the table is over half full. */
  readonly #routes = new Map<EndPoint, Route>();
  /** Equal to the limit on connected clients. */
  readonly #maxRoutes: number;

  constructor(context: RelayContext, peers: ReadonlyMap<EndPoint, RelayPeer>) {
    this.#context = context;
    this.#maxRoutes = context.limits.clients;
    this.#peers = peers;
    BACKLOGS.emit(() => ({
      'clients that the relay has paused': this.#held.size,
      'outboxes of the relay with bytes': [...this.#outboxes.values()].filter(
        ({ cost }) => cost !== 0,
      ).length,
    }));
  }

  /**
   * Forwards a client's messages to the leader. Returns the ones that the local host must also receive, so that it
   * notices requests that stay unanswered. Without a connection to a leader, as on the leader itself, returns all.
   *
   * In two cases it drops the messages and disconnects the client, which then resends them:
   * - The connection to the leader has just changed, so the client's earlier requests may be lost.
   * - The outbox has grown to four times its limit, although clients are paused.
   */
  forward(
    client: RelayPeer,
    connection: PeerConnection,
    messages: readonly Uint8Array[],
  ): readonly Uint8Array[] {
    this.#removeRoute(client.endPoint);
    const hasBegun = client.relaying === 'begun';
    const hasLeaderConnectionChanged = this.#checkLeaderConnection();
    if (hasLeaderConnectionChanged && hasBegun) return [];
    client.relaying = 'begun';
    const { counters, inboxes, limits } = this.#context;
    const leader = this.#leaderConnection && this.#leader;
    if (leader === undefined) return messages;
    const outbox = this.#outboxTo(leader);
    if (outbox.cost >= 4 * limits.outboxBytes) {
      counters.droppedQueueFull += messages.length;
      client.destroy();
      return [];
    }
    counters.relayed += messages.length;
    // The host may have nothing to do, but its turn ends with a flush.
    inboxes.onWaiting();
    const { endPoint } = client;
    for (const bytes of messages) outbox.add({ client: endPoint, bytes, isReply: false });
    if (outbox.cost + leader.queued >= limits.clientOutboxBytes) {
      CLIENT_OUTBOX_BYTES.hit();
      connection.hold();
      this.#held.add(connection);
    }
    return messages.filter((bytes) => this.host.isForLeader?.(bytes) !== true);
  }

  /** Queues a reply along the client's latest route. Returns false if there is no usable route. */
  reply(client: EndPoint, bytes: Uint8Array): boolean {
    const route = this.#routes.get(client);
    const server = route && this.#peers.get(route.server);
    if (server?.relayConnection === undefined) return false;
    const outbox = this.#outboxTo(server);
    if (outbox.cost >= this.#context.limits.outboxBytes) return false;
    outbox.add({ client, bytes, isReply: true });
    return true;
  }

  /** Handles a frame of relayed messages from another server. */
  onFrame(server: EndPoint, frame: Uint8Array): void {
    const recipients: RelayPeer[] = [];
    for (const { client, bytes, isReply } of decodeRelayed(frame)) {
      const peer = this.#peers.get(client);
      if (peer?.server !== undefined) continue; // Servers are never relayed.
      if (!isReply) this.#receive(client, server, copyIfSmall(bytes, frame));
      else if (peer === undefined) this.#context.counters.droppedUnroutable++;
      else if (peer.send(bytes)) recipients.push(peer);
    }
    for (const peer of recipients) peer.flush();
  }

  /** Sends queued messages as frames, until each connection is full. */
  flush(send: (server: EndPoint, frame: Uint8Array) => void): void {
    this.#checkLeaderConnection();
    let isFull = false;
    for (const [endPoint, outbox] of this.#outboxes) {
      if (outbox.isEmpty) continue;
      const server = this.#peers.get(endPoint);
      if (server?.relayConnection === undefined) outbox.clear();
      const { clientOutboxBytes: capacity } = this.#context.limits;
      while (!outbox.isEmpty && (server?.queued ?? 0) < capacity)
        send(endPoint, outbox.takeFrame());
      isFull ||= !outbox.isEmpty;
    }
    if (isFull) {
      this.#retryTimer ??= setTimeout(() => {
        this.#retryTimer = undefined;
        this.#context.inboxes.onWaiting();
      }, RETRY_MS);
    } else if (this.#held.size > 0) {
      for (const connection of this.#held) connection.release();
      this.#held.clear();
    }
  }

  get #leader(): RelayPeer | undefined {
    const { leader } = this.host;
    return leader === undefined ? undefined : this.#peers.get(leader);
  }

  /**
   * If the connection to the leader has changed, disconnects the relayed clients that have sent requests, and returns
   * true.
   */
  #checkLeaderConnection(): boolean {
    const connection = this.#leader?.relayConnection;
    if (connection === this.#leaderConnection) return false;
    this.#leaderConnection = connection;
    for (const peer of this.#peers.values()) {
      if (peer.relaying !== 'begun') continue;
      peer.relaying = 'wanted';
      peer.destroy();
    }
    return true;
  }

  #outboxTo({ endPoint }: RelayPeer): RelayOutbox {
    const existing = this.#outboxes.get(endPoint);
    if (existing !== undefined) return existing;
    const outbox = new RelayOutbox();
    this.#outboxes.set(endPoint, outbox);
    return outbox;
  }

  /** Queues a relayed request for the host. Drops it if no leader is known, or the client has too much queued. */
  #receive(client: EndPoint, server: EndPoint, bytes: Uint8Array): void {
    if (this.host.leader === undefined) return;
    const { inboxes, counters, limits } = this.#context;
    const existing = this.#routes.get(client);
    // Skip the LRU update while the table is at most half full.
    const keepsRoute = existing?.server === server && 2 * this.#routes.size <= this.#maxRoutes;
    const { inbox } = keepsRoute ? existing : this.#setRoute(client, server, existing);
    this.gate?.noteRelayed(bytes);
    // The relaying server pauses the client long before this much accumulates.
    if (4 * inbox.cost > limits.heldBytes) counters.droppedQueueFull++;
    else inboxes.put(inbox, [bytes], 0);
  }

  #setRoute(client: EndPoint, server: EndPoint, existing: Route | undefined): Route {
    const inbox = existing?.inbox ?? this.#context.inboxes.open(client, 'client', NO_BACKPRESSURE);
    const route = { server, inbox };
    this.#routes.delete(client);
    this.#routes.set(client, route);
    if (this.#routes.size > this.#maxRoutes) {
      const [oldest = ''] = this.#routes.keys();
      this.#removeRoute(oldest);
    }
    return route;
  }

  #removeRoute(client: EndPoint): void {
    const route = this.#routes.get(client);
    if (route === undefined) return;
    this.#routes.delete(client);
    this.#context.inboxes.close(route.inbox);
  }
}

/** Copies a small part of a frame, because a view may be queued for long and would retain the entire frame. */
function copyIfSmall(part: Uint8Array, frame: Uint8Array): Uint8Array {
  if (2 * part.length > frame.length) return part;
  const copy = allocate(part.length);
  copy.set(part);
  return copy;
}

/** Target size of a frame. The last message may exceed it. */
const FRAME_BYTES = new Limit(256 * 1024, {
  name: 'relayFrameBytes',
  scope: 'replicaServer',
  small: [100, 500],
  goal: 'a relay frame is full',
});

/** The relayed requests and replies that wait for one server. */
export class RelayOutbox {
  #messages: RelayedMessage[] = [];
  #cost = 0;

  get isEmpty(): boolean {
    return this.#messages.length === 0;
  }

  /** Size of the queued messages in bytes, including overhead. */
  get cost(): number {
    return this.#cost;
  }

  add(message: RelayedMessage): void {
    this.#messages.push(message);
    this.#cost += costOf(message);
  }

  /** Removes the oldest messages and encodes them as one frame. */
  takeFrame(): Uint8Array {
    const messages = this.#cost <= FRAME_BYTES.value ? this.#messages : this.#takeBatch();
    if (messages === this.#messages) this.clear();
    return encodeRelayed(messages);
  }

  clear(): void {
    this.#messages = [];
    this.#cost = 0;
  }

  #takeBatch(): readonly RelayedMessage[] {
    let count = 0;
    let cost = 0;
    for (const message of this.#messages) {
      if (FRAME_BYTES.isReachedBy(cost)) break;
      cost += costOf(message);
      count++;
    }
    this.#cost -= cost;
    return this.#messages.splice(0, count);
  }
}

const costOf = ({ bytes }: RelayedMessage): number => bytes.length + FRAME_OVERHEAD;

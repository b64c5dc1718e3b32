/**
 * # Relayed clients
 *
 * Most of a leader's time goes into reading from and writing to the socket of each client. So a client may ask
 * to be relayed: it sends its requests to any server, which passes them on to the leader's server together with
 * those of others, and the replies come back that way. To the hosts that is the network: a packet of the client
 * has reached two of them, one of them on a longer way.
 *
 * The leader's server remembers over which server a client was heard last. One that sends to it directly is
 * answered directly.
 *
 * The leader must not hear a request of a client before those that the client made earlier. So where some may
 * be lost, because the way to the leader is another than before, the client is disconnected, and sends all again.
 * If the way is full, clients are not read from. What hosts say to each other waits for little of that.
 */
import type { EndPoint } from '../../spec/framework/environment.ts';
import { allocate } from '../framework/allocate.ts';
import { endPoint } from '../framework/endPoints.ts';
import type { Host } from '../framework/io.ts';
import { byteArray, u64 } from '../framework/marshal.ts';
import type { PeerConnection } from './connection.ts';
import type { Gate } from './gate.ts';
import type { Inbox } from './inboxes.ts';
import type { Peer } from './peer.ts';
import type { PeerContext } from './peerContext.ts';
import { FRAME_OVERHEAD } from './transportLimits.ts';

/** After how long it is tried again to send what found no room, in milliseconds. */
const AGAIN_MS = 1;

/** A client that was heard over another server. */
interface Route {
  readonly server: EndPoint;
  readonly inbox: Inbox;
}

/** A relayed client is not read from here, so there is nothing to do when its inbox has room. */
const OWNER = { drained() {}, overdrawn() {} };

export class Relay {
  /** Knows who leads. */
  host: Pick<Host, 'leader' | 'isForLeader'> = {};
  gate: Pick<Gate, 'noteRelayed'> | undefined;
  readonly #context: Pick<PeerContext, 'limits' | 'counters' | 'inboxes'>;
  readonly #peers: ReadonlyMap<EndPoint, Peer>;
  /** Over which connection requests went to the leader last. */
  #way: PeerConnection | undefined;
  readonly #outboxes = new Map<EndPoint, RelayOutbox>();
  /** Connections of clients that are not read from, because the way to the leader is full. */
  readonly #held = new Set<PeerConnection>();
  #again: NodeJS.Timeout | undefined;
  /** The client that was heard least recently comes first, once there are many. */
  readonly #routes = new Map<EndPoint, Route>();
  /** How many there are at most: as many as clients that may be connected. */
  readonly #most: number;

  constructor(
    context: Pick<PeerContext, 'limits' | 'counters' | 'inboxes'>,
    peers: ReadonlyMap<EndPoint, Peer>,
  ) {
    this.#context = context;
    this.#most = context.limits.clients;
    this.#peers = peers;
  }

  /**
   * Passes on what a client has sent to this server, and gives what its host is to receive as well: it has to
   * notice if requests wait for long.
   */
  pass(
    client: Peer,
    connection: PeerConnection,
    messages: readonly Uint8Array[],
  ): readonly Uint8Array[] {
    this.#forget(client.endPoint);
    const hasBegun = client.relaying === 'begun';
    if (this.#checkWay() && hasBegun) return [];
    client.relaying = 'begun';
    const { counters, inboxes, limits } = this.#context;
    const leader = this.#way && this.#leader;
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
      connection.hold();
      this.#held.add(connection);
    }
    return messages.filter((bytes) => this.host.isForLeader?.(bytes) !== true);
  }

  /** Sends a message to a client over the server from which it was heard last; says whether it can. */
  reply(client: EndPoint, bytes: Uint8Array): boolean {
    const route = this.#routes.get(client);
    const server = route && this.#peers.get(route.server);
    if (server?.relayConnection === undefined) return false;
    const outbox = this.#outboxTo(server);
    if (outbox.cost >= this.#context.limits.outboxBytes) return false;
    outbox.add({ client, bytes, isReply: true });
    return true;
  }

  /** Takes a frame of another server. */
  hear(server: EndPoint, frame: Uint8Array): void {
    const answered: Peer[] = [];
    for (const { client, bytes, isReply } of decodeRelayed(frame)) {
      const peer = this.#peers.get(client);
      if (peer?.server !== undefined) continue; // Servers speak for themselves.
      if (!isReply) this.#receive(client, server, copyOfPart(bytes, frame));
      else if (peer === undefined) this.#context.counters.droppedUnroutable++;
      else if (peer.send(bytes)) answered.push(peer);
    }
    for (const peer of answered) peer.flush();
  }

  /** Has sent what there is room for, in frames. */
  flush(send: (server: EndPoint, frame: Uint8Array) => void): void {
    this.#checkWay();
    let isFull = false;
    for (const [endPoint, outbox] of this.#outboxes) {
      if (outbox.isEmpty) continue;
      const server = this.#peers.get(endPoint);
      if (server?.relayConnection === undefined) outbox.clear();
      const { clientOutboxBytes: room } = this.#context.limits;
      while (!outbox.isEmpty && (server?.queued ?? 0) < room) send(endPoint, outbox.takeFrame());
      isFull ||= !outbox.isEmpty;
    }
    if (isFull) {
      this.#again ??= setTimeout(() => {
        this.#again = undefined;
        this.#context.inboxes.onWaiting();
      }, AGAIN_MS);
    } else if (this.#held.size > 0) {
      for (const connection of this.#held) connection.release();
      this.#held.clear();
    }
  }

  get #leader(): Peer | undefined {
    const { leader } = this.host;
    return leader === undefined ? undefined : this.#peers.get(leader);
  }

  /**
   * If there is another way to the leader than before, disconnects the clients that have sent something; says
   * whether it is so.
   */
  #checkWay(): boolean {
    const way = this.#leader?.relayConnection;
    if (way === this.#way) return false;
    this.#way = way;
    for (const peer of this.#peers.values()) {
      if (peer.relaying !== 'begun') continue;
      peer.relaying = 'wanted';
      peer.destroy();
    }
    return true;
  }

  #outboxTo({ endPoint }: Peer): RelayOutbox {
    const known = this.#outboxes.get(endPoint);
    if (known !== undefined) return known;
    const outbox = new RelayOutbox();
    this.#outboxes.set(endPoint, outbox);
    return outbox;
  }

  #receive(client: EndPoint, server: EndPoint, bytes: Uint8Array): void {
    if (this.host.leader === undefined) return;
    const { inboxes, counters, limits } = this.#context;
    const known = this.#routes.get(client);
    // As long as there is room for many more, their order does not matter.
    const isInPlace = known?.server === server && 2 * this.#routes.size <= this.#most;
    const { inbox } = isInPlace ? known : this.#setRoute(client, server, known);
    this.gate?.noteRelayed(bytes);
    // The client's own server does not read from it for long before there is as much.
    if (4 * inbox.cost > limits.heldBytes) counters.droppedQueueFull++;
    else inboxes.put(inbox, [bytes], 0);
  }

  #setRoute(client: EndPoint, server: EndPoint, known: Route | undefined): Route {
    const inbox = known?.inbox ?? this.#context.inboxes.open(client, 'client', OWNER);
    const route = { server, inbox };
    this.#routes.delete(client);
    this.#routes.set(client, route);
    if (this.#routes.size > this.#most) {
      const [oldest = ''] = this.#routes.keys();
      this.#forget(oldest);
    }
    return route;
  }

  #forget(client: EndPoint): void {
    const route = this.#routes.get(client);
    if (route === undefined) return;
    this.#routes.delete(client);
    this.#context.inboxes.close(route.inbox);
  }
}

/** A small part is copied, for it may wait for long, and would keep the whole in memory. */
function copyOfPart(part: Uint8Array, whole: Uint8Array): Uint8Array {
  if (2 * part.length > whole.length) return part;
  const copy = allocate(part.length);
  copy.set(part);
  return copy;
}

/** A frame has at most one message more than this many bytes. */
const FRAME_BYTES = 256 * 1024;

export class RelayOutbox {
  #messages: Relayed[] = [];
  #cost = 0;

  get isEmpty(): boolean {
    return this.#messages.length === 0;
  }

  /** What the messages cost, in bytes. */
  get cost(): number {
    return this.#cost;
  }

  add(message: Relayed): void {
    this.#messages.push(message);
    this.#cost += costOf(message);
  }

  /** Takes the oldest messages, in a frame. */
  takeFrame(): Uint8Array {
    const messages = this.#cost <= FRAME_BYTES ? this.#messages : this.#takeSome();
    if (messages === this.#messages) this.clear();
    return encodeRelayed(messages);
  }

  clear(): void {
    this.#messages = [];
    this.#cost = 0;
  }

  #takeSome(): readonly Relayed[] {
    let [count, cost] = [0, 0];
    for (const message of this.#messages) {
      if (cost >= FRAME_BYTES) break;
      cost += costOf(message);
      count++;
    }
    this.#cost -= cost;
    return this.#messages.splice(0, count);
  }
}

const costOf = ({ bytes }: Relayed): number => bytes.length + FRAME_OVERHEAD;

// Frames of relayed messages. As with greetings, they begin with a mark that no message begins with:
//
//     mark (8 bytes), then for each message: 0, or 1 for a reply (8), the client's end point, the message

/** A message of a client, or a reply to it. */
export interface Relayed {
  readonly client: EndPoint;
  readonly bytes: Uint8Array;
  readonly isReply: boolean;
}

const MARK = new TextEncoder().encode('Relayed:');
const BYTES = byteArray(Number.POSITIVE_INFINITY);

/** Whether a frame carries relayed messages; messages themselves do not begin like one. */
export function isRelayFrame(frame: Uint8Array): boolean {
  if (frame[0] !== MARK[0]) return false; // The answer for every message.
  return MARK.every((byte, index) => frame[index] === byte);
}

export function encodeRelayed(messages: readonly Relayed[]): Uint8Array {
  let size = MARK.length;
  for (const { client, bytes } of messages) size += 8 + endPoint.size(client) + BYTES.size(bytes);
  const frame = Buffer.allocUnsafe(size);
  frame.set(MARK);
  let at = MARK.length;
  for (const { client, bytes, isReply } of messages) {
    at = u64.write(isReply ? 1 : 0, frame, at);
    at = BYTES.write(bytes, frame, endPoint.write(client, frame, at));
  }
  return frame;
}

/** The messages of a frame that {@link isRelayFrame}, as far as they can be read. */
export function decodeRelayed(frame: Uint8Array): readonly Relayed[] {
  const messages: Relayed[] = [];
  const input = { bytes: frame, at: MARK.length };
  while (input.at < frame.length) {
    const kind = u64.read(input);
    const client = kind === undefined ? undefined : endPoint.read(input);
    const bytes = client === undefined ? undefined : BYTES.read(input);
    if (client === undefined || bytes === undefined) break;
    messages.push({ client, bytes, isReply: kind === 1 });
  }
  return messages;
}

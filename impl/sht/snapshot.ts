/**
 * # Host snapshots
 *
 * A point-in-time copy of a host's durable state, encoded lazily in chunks. Only data that changes while the snapshot
 * is being written is copied, so the host does not stall however many keys and peers it has.
 */

import type { EndPoint } from '../../spec/framework/environment.ts';
import { endPoint } from '../framework/endPoints.ts';
import {
  array,
  type Codec,
  type CodecValue,
  lengthPrefixed,
  marshal,
  parse,
  taggedUnion,
  tuple,
  u64,
} from '../framework/marshal.ts';
import { Limit } from '../framework/probes.ts';
import { inGroups } from '../framework/snapshotChunks.ts';
import { DelegationMap } from './delegationMap.ts';
import type { PeerState, PendingMessage } from './hostState.ts';
import { CONTENT, KEY_INF, MESSAGE, type ShardCommand } from './messages.ts';
import type { Peer } from './peer.ts';
import type { Table } from './table.ts';

/** The part of a host that is saved and restored. */
export interface DurableShtState {
  delegationMap: DelegationMap;
  readonly table: Table;
  readonly peers: Map<EndPoint, Peer>;
  received: PendingMessage | undefined;
  orders: readonly ShardCommand[];
  numDelegations: number;
  forgotten: number;
  /** Returns the current peers, unaffected by later changes. */
  peersNow(): Iterable<readonly [EndPoint, PeerState]>;
}

/** Returns a length-prefixed codec that accepts only one case of a tagged union. */
const restrictTo = <T extends { readonly type: string }, Type extends T['type']>(
  codec: Codec<T>,
  type: Type,
) =>
  lengthPrefixed({
    ...codec,
    read(input) {
      const value = codec.read(input);
      return value?.type === type ? value : undefined;
    },
  }) as Codec<Extract<T, { readonly type: Type }>>;

const SINGLE = restrictTo(MESSAGE, 'single');
const SHARD = restrictTo(CONTENT, 'shard');

const CHUNK = taggedUnion({
  /** An accepted message stays pending for ever if the host has reached its limit of delegations. */
  host: { numDelegations: u64, waiting: array(tuple({ src: endPoint, msg: SINGLE }), 1) },
  /** The delegation map. Each range is encoded as a shard command with its owner as the recipient. */
  owners: { ranges: array(SHARD) },
  orders: { orders: array(SHARD) },
  peers: {
    peers: array(tuple({ id: endPoint, accepted: u64, acked: u64, unacked: array(SINGLE) })),
  },
  /** Table entries, encoded as a delegation. */
  entries: { delegation: restrictTo(CONTENT, 'delegate') },
  /** The last sequence number that belongs to forgotten clients. */
  forgotten: { last: u64 },
});

type Chunk = CodecValue<typeof CHUNK>;

/** The approximate size of a chunk. */
const CHUNK_BYTES = new Limit(64 * 1024, {
  name: 'tableChunkBytes',
  scope: 'table',
  small: [1],
  goal: 'a snapshot has several chunks of the table',
});

/** The approximate minimum size of an item in a chunk. */
const ITEM_BYTES = 64;

const ALL_KEYS = { low: 0n, high: KEY_INF };

/**
 * Returns the chunks of a snapshot of the current state. No message may be pending, unless it can never be processed.
 */
export const snapshotOf = (h: DurableShtState): Iterator<Uint8Array> =>
  marshalChunks(chunksOf(capture(h)));

function capture(h: DurableShtState) {
  const { numDelegations, received, forgotten } = h;
  const waiting = received ? [received] : [];
  const owners = ownersOf(h).map(asShard);
  const orders = h.orders.map(asShard);
  const peers = h.peersNow();
  const table = h.table.snapshot();
  return { numDelegations, waiting, owners, orders, forgotten, peers, table };
}

function* chunksOf(state: ReturnType<typeof capture>): Generator<Chunk> {
  const { numDelegations, waiting, owners, orders, forgotten, peers, table } = state;
  yield { type: 'host', numDelegations, waiting };
  for (const ranges of inGroups(owners, CHUNK_BYTES.value, () => ITEM_BYTES)) {
    yield { type: 'owners', ranges };
  }
  yield { type: 'orders', orders };
  if (forgotten > 0) yield { type: 'forgotten', last: forgotten };
  for (const group of inGroups(peers, CHUNK_BYTES.value, peerSize)) {
    yield { type: 'peers', peers: group.map(([id, peer]) => ({ id, ...stateOf(peer) })) };
  }
  let chunkCount = 0;
  for (const entries of inGroups(
    table,
    CHUNK_BYTES.value,
    ([, value]) => ITEM_BYTES + value.length,
  )) {
    yield { type: 'entries', delegation: { type: 'delegate', range: ALL_KEYS, entries } };
    CHUNK_BYTES.hitIf(chunkCount++ > 0);
  }
}

function* marshalChunks(chunks: Iterable<Chunk>): Generator<Uint8Array> {
  for (const chunk of chunks) yield marshal(CHUNK, chunk);
}

const asShard = ({ range, recipient }: ShardCommand) =>
  ({ type: 'shard', range, recipient }) as const;

const peerSize = ([, { unackedBytes, unacked }]: readonly [EndPoint, PeerState]): number =>
  ITEM_BYTES * (1 + unacked.length) + unackedBytes;

const stateOf = ({ accepted, acked, unacked }: PeerState) => ({ accepted, acked, unacked });

/** Returns the ranges of the delegation map with their upper bounds. */
const ownersOf = ({ delegationMap: { ranges } }: DurableShtState): readonly ShardCommand[] =>
  ranges.map(({ low, owner }, index) => ({
    range: { low, high: ranges[index + 1]?.low ?? KEY_INF },
    recipient: owner,
  }));

/** Restores a snapshot into a new host. Throws a RangeError if the chunks are invalid. */
export function restoreSnapshot(
  h: DurableShtState & { stranger(id: EndPoint): Peer },
  chunks: Iterable<Uint8Array>,
): void {
  const owners: ShardCommand[] = [];
  for (const bytes of chunks) {
    const chunk = parse(CHUNK, bytes);
    switch (chunk?.type) {
      case 'host':
        h.numDelegations = chunk.numDelegations;
        h.received = chunk.waiting[0];
        break;
      case 'owners':
        owners.push(...chunk.ranges);
        break;
      case 'orders':
        h.orders = chunk.orders.map(({ range, recipient }) => ({ range, recipient }));
        break;
      case 'forgotten':
        h.forgotten = chunk.last;
        break;
      case 'peers':
        for (const { id, accepted, acked, unacked } of chunk.peers) {
          const peer = Object.assign(h.stranger(id), { accepted, acked });
          for (const msg of unacked) peer.append(msg);
          h.peers.set(id, peer);
        }
        break;
      case 'entries':
        for (const [key, value] of chunk.delegation.entries) {
          h.table.set(key, value);
        }
        break;
      default:
        throw invalidSnapshot();
    }
  }
  if (owners.length === 0) throw invalidSnapshot();
  h.delegationMap = new DelegationMap(
    owners.map(({ range: { low }, recipient: owner }) => ({ low, owner })),
  );
}

const invalidSnapshot = (): RangeError =>
  new RangeError('the data is not a valid hash table snapshot');

/**
 * A copy-on-write snapshot of the peers. A host may have a million peers, so a peer is copied only when it changes.
 * This relies on the map being append-only: a host that forgets its clients switches to a new map.
 */
export class PeersSnapshot implements Iterable<readonly [EndPoint, PeerState]> {
  readonly #peers: ReadonlyMap<EndPoint, PeerState>;
  readonly #size: number;
  readonly #preserved = new Map<EndPoint, PeerState>();

  constructor(peers: ReadonlyMap<EndPoint, PeerState>) {
    this.#peers = peers;
    this.#size = peers.size;
  }

  /** Must be called before a peer is modified. */
  preserve(id: EndPoint, peer: PeerState): void {
    // A forgotten client that has returned is a different peer.
    if (this.#preserved.has(id) || this.#peers.get(id) !== peer) return;
    const { accepted, acked, unacked, unackedBytes } = peer;
    this.#preserved.set(id, { accepted, acked, unacked: [...unacked], unackedBytes });
  }

  *[Symbol.iterator](): Generator<readonly [EndPoint, PeerState]> {
    let remaining = this.#size;
    for (const [id, peer] of this.#peers) {
      if (remaining-- === 0) return;
      yield [id, this.#preserved.get(id) ?? peer];
    }
  }
}

/**
 * # A host's whole state on disk
 *
 * Everything that a durable host must remember, in pieces that are made when they are asked for, as all
 * was at one moment. Only what changes meanwhile is copied, so a host does not stand still however many
 * keys and peers it has.
 */
import type { EndPoint } from '../../spec/framework/environment.ts';
import { endPoint } from '../framework/endPoints.ts';
import {
  array,
  type Codec,
  marshal,
  parse,
  taggedUnion,
  tuple,
  u64,
  type ValueOf,
} from '../framework/marshal.ts';
import { inGroups, sized } from '../framework/wholeState.ts';
import { DelegationMap } from './delegationMap.ts';
import type { PeerState, Waiting } from './hostState.ts';
import { CONTENT, KEY_INF, MESSAGE, type Order, valueBytes } from './messages.ts';
import { Peer } from './peer.ts';
import type { Table } from './table.ts';

/** What is saved of a host, and restored. */
export interface Saving {
  delegationMap: DelegationMap;
  readonly table: Table;
  readonly peers: Map<EndPoint, Peer>;
  received: Waiting | undefined;
  orders: readonly Order[];
  numDelegations: number;
  forgotten: number;
  /** All peers as they are now, whatever changes before they are asked for. */
  peersNow(): Iterable<readonly [EndPoint, PeerState]>;
}

/** A message or a content of one type, after its length. */
const only = <T extends { readonly type: string }, Type extends T['type']>(
  codec: Codec<T>,
  type: Type,
) =>
  sized({
    ...codec,
    read(input) {
      const value = codec.read(input);
      return value?.type === type ? value : undefined;
    },
  }) as Codec<Extract<T, { readonly type: Type }>>;

const SINGLE = only(MESSAGE, 'single');
const SHARD = only(CONTENT, 'shard');

const PIECE = taggedUnion({
  /** What was accepted can wait for ever, with a host that may take part in no more delegations. */
  host: { numDelegations: u64, waiting: array(tuple({ src: endPoint, msg: SINGLE }), 1) },
  /** The owners of keys: each range as the order that would bring it there. */
  owners: { ranges: array(SHARD) },
  orders: { orders: array(SHARD) },
  peers: {
    peers: array(tuple({ id: endPoint, accepted: u64, acked: u64, unacked: array(SINGLE) })),
  },
  /** Entries of the table, as the delegation that would bring them. */
  entries: { delegation: only(CONTENT, 'delegate') },
  /** Of clients that were forgotten, the last number. */
  forgotten: { last: u64 },
});

type Piece = ValueOf<typeof PIECE>;

/** About how many bytes a piece has. */
const PIECE_BYTES = 64 * 1024;

/** What an item takes at least, in bytes, about. */
const ENTRY = 64;

const ALL = { low: 0n, high: KEY_INF };

/** The state as it is now. Nothing waits to be processed, unless it waits for ever. */
export function wholeStateOf(h: Saving): Iterator<Uint8Array> {
  const { numDelegations, received, forgotten } = h;
  const waiting = received ? [received] : [];
  const owners = ownersOf(h).map(asShard);
  const orders = h.orders.map(asShard);
  const peers = h.peersNow();
  const table = h.table.snapshot();
  const pieces = function* (): Generator<Piece> {
    yield { type: 'host', numDelegations, waiting };
    for (const ranges of inGroups(owners, PIECE_BYTES, () => ENTRY)) {
      yield { type: 'owners', ranges };
    }
    yield { type: 'orders', orders };
    if (forgotten > 0) yield { type: 'forgotten', last: forgotten };
    for (const some of inGroups(peers, PIECE_BYTES, peerSize)) {
      yield { type: 'peers', peers: some.map(([id, peer]) => ({ id, ...stateOf(peer) })) };
    }
    for (const entries of inGroups(table, PIECE_BYTES, ([, value]) => ENTRY + value.length)) {
      yield { type: 'entries', delegation: { type: 'delegate', range: ALL, entries } };
    }
  };
  return bytesOf(pieces());
}

function* bytesOf(pieces: Iterable<Piece>): Generator<Uint8Array> {
  for (const piece of pieces) yield marshal(PIECE, piece);
}

const asShard = ({ range, recipient }: Order) => ({ type: 'shard', range, recipient }) as const;

const peerSize = ([, { unackedBytes, unacked }]: readonly [EndPoint, PeerState]): number =>
  ENTRY * (1 + unacked.length) + unackedBytes;

const stateOf = ({ accepted, acked, unacked }: PeerState) => ({ accepted, acked, unacked });

/** The ranges of the map, each with its end. */
const ownersOf = ({ delegationMap: { ranges } }: Saving): readonly Order[] =>
  ranges.map(({ low, owner }, place) => ({
    range: { low, high: ranges[place + 1]?.low ?? KEY_INF },
    recipient: owner,
  }));

/** Makes a new host what it was when these pieces were made. Throws where they are none. */
export function restoreWholeState(h: Saving, pieces: Iterable<Uint8Array>): void {
  const owners: Order[] = [];
  for (const bytes of pieces) {
    const piece = parse(PIECE, bytes);
    switch (piece?.type) {
      case 'host':
        h.numDelegations = piece.numDelegations;
        h.received = piece.waiting[0];
        break;
      case 'owners':
        owners.push(...piece.ranges);
        break;
      case 'orders':
        h.orders = piece.orders.map(({ range, recipient }) => ({ range, recipient }));
        break;
      case 'forgotten':
        h.forgotten = piece.last;
        break;
      case 'peers':
        for (const { id, accepted, acked, unacked } of piece.peers) {
          const peer = Object.assign(new Peer(), { accepted, acked, unacked: [...unacked] });
          for (const { content } of peer.unacked) peer.unackedBytes += valueBytes(content);
          h.peers.set(id, peer);
        }
        break;
      case 'entries':
        for (const [key, value] of piece.delegation.entries) {
          h.table.set(key, value);
        }
        break;
      default:
        throw noState();
    }
  }
  if (owners.length === 0) throw noState();
  h.delegationMap = new DelegationMap(
    owners.map(({ range: { low }, recipient: owner }) => ({ low, owner })),
  );
}

const noState = (): RangeError => new RangeError('this is no state of a hash table');

/**
 * Peers as they were at one moment. A host may have a million peers. They are not copied: only what a peer was is
 * kept, when it changes before it has been asked for. Peers never leave the map, and new ones come last: a host that
 * forgets clients goes on with another map.
 */
export class PeersAtOnce implements Iterable<readonly [EndPoint, PeerState]> {
  readonly #peers: ReadonlyMap<EndPoint, PeerState>;
  readonly #size: number;
  readonly #before = new Map<EndPoint, PeerState>();

  constructor(peers: ReadonlyMap<EndPoint, PeerState>) {
    this.#peers = peers;
    this.#size = peers.size;
  }

  /** To be called before a peer changes. */
  keep(id: EndPoint, peer: PeerState): void {
    // A client that was forgotten and has come back is another peer.
    if (this.#before.has(id) || this.#peers.get(id) !== peer) return;
    const { accepted, acked, unacked, unackedBytes } = peer;
    this.#before.set(id, { accepted, acked, unacked: [...unacked], unackedBytes });
  }

  *[Symbol.iterator](): Generator<readonly [EndPoint, PeerState]> {
    let left = this.#size;
    for (const [id, peer] of this.#peers) {
      if (left-- === 0) return;
      yield [id, this.#before.get(id) ?? peer];
    }
  }
}

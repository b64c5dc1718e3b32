/**
 * # Comparing hosts (B1)
 *
 * Compares the state of a running host with the corresponding protocol state, field by field and without copying. The
 * order of peers matters, because messages are resent in that order.
 *
 * Messages are immutable, so pairs that compared equal are cached. For the table, only its size and the keys that
 * changed in the protocol are compared. The caches are cleared periodically, so that an illegal mutation is detected
 * too.
 */
import type { PeerState, PendingMessage, ShtHostState } from '../../impl/sht/hostState.ts';
import type * as impl from '../../impl/sht/messages.ts';
import type { Host } from '../../protocol/sht/host.ts';
import type { KeyRange, Value } from '../../protocol/sht/keys.ts';
import type {
  Content,
  OwnedRange,
  ShardCommand,
  SingleMessage,
} from '../../protocol/sht/messages.ts';
import type { Peer, PeerStates } from '../../protocol/sht/singleDelivery.ts';
import { type Difference, difference } from '../../spec/framework/difference.ts';
import type { Packet } from '../../spec/framework/environment.ts';
import { equal } from '../../spec/framework/equal.ts';
import type { OrderedMap } from '../../spec/framework/orderedMap.ts';
import {
  type Comparison,
  compareFields,
  compareOptional,
  compareSequences,
  listComparison,
  mapComparison,
  perHostComparison,
  prefixPath,
  same,
  sameSize,
} from '../framework/comparison.ts';
import { abstractContent } from './messages.ts';

/** Finds where the state of a running host differs from that of the protocol. */
export const hostComparison = (): Comparison<ShtHostState, Host> =>
  perHostComparison(
    (): HostCache => ({
      equalMessages: new Map(),
      table: undefined,
      checkedPeerCount: -1,
      comparisons: 0,
    }),
    (cache) => {
      const comparer = new HostComparer(cache);
      return (actual, expected, known) => comparer.compare(actual, expected, known);
    },
  );

/** A host's caches are cleared after this many comparisons, or as many as its table has keys if that is more. */
const CACHE_RESET_INTERVAL = 64;

interface HostCache {
  readonly equalMessages: Map<SingleMessage, impl.SingleMessage>;
  /** The protocol's table at the last successful comparison, if cached. */
  table: OrderedMap<Value> | undefined;
  /** How many peers there were when their order was last found to be equal. */
  checkedPeerCount: number;
  comparisons: number;
}

/** Compares running hosts after each of their steps. */
class HostComparer {
  readonly #cache: () => HostCache;
  readonly #comparePeer = peerComparison((actual, expected) =>
    this.#compareMessage(actual, expected),
  );
  readonly #compareHost = stateComparison(
    (actual, expected) => this.#compareMessage(actual, expected),
    (actual, expected) => this.#compareTable(actual, expected),
    (actual, expected, known) => this.#comparePeers(actual, expected, known),
  );

  constructor(currentCache: () => HostCache) {
    this.#cache = currentCache;
  }

  compare(actual: ShtHostState, expected: Host, known?: Host): Difference | undefined {
    const cache = this.#cache();
    if (cache.comparisons++ > Math.max(CACHE_RESET_INTERVAL, expected.table.size)) {
      cache.comparisons = 0;
      cache.equalMessages.clear();
      cache.table = undefined;
      cache.checkedPeerCount = -1;
    }
    return this.#compareHost(actual, expected, known);
  }

  /** The order of peers changes only when some are added or forgotten. */
  #comparePeers(
    actual: ShtHostState['peers'],
    expected: PeerStates,
    known?: PeerStates,
  ): Difference | undefined {
    const cache = this.#cache();
    if (actual.size !== cache.checkedPeerCount || actual.size !== expected.size) {
      const keys = { path: '.keys()', actual: [...actual.keys()], expected: [...expected.keys()] };
      if (compareSequences(keys.actual, keys.expected, same) !== undefined) return keys;
      cache.checkedPeerCount = actual.size;
    }
    if (expected === known) return undefined;
    for (const [id, peer] of expected) {
      if (known?.get(id) === peer) continue;
      const other = actual.get(id);
      const mismatch = other === undefined ? same(other, peer) : this.#comparePeer(other, peer);
      if (mismatch !== undefined) return prefixPath(`.get(${id})`, mismatch);
    }
    return undefined;
  }

  #compareMessage(actual: impl.SingleMessage, expected: SingleMessage): Difference | undefined {
    const cache = this.#cache();
    if (cache.equalMessages.get(expected) === actual) return undefined;
    const mismatch = compareMessageFields(actual, expected);
    if (mismatch === undefined) cache.equalMessages.set(expected, actual);
    return mismatch;
  }

  #compareTable(
    actual: ShtHostState['table'],
    expected: OrderedMap<Value>,
  ): Difference | undefined {
    const cache = this.#cache();
    const known = cache.table;
    cache.table = undefined;
    const mismatch =
      known === undefined
        ? compareSequences(actual, expected, compareEntry)
        : (compareAtKeys(known.differences(expected), actual, expected)
          ?? sameSize(actual, expected));
    if (mismatch === undefined) cache.table = expected;
    return mismatch;
  }
}

/** Compares the values of two tables at the given keys. */
function compareAtKeys(
  keys: Iterable<bigint>,
  actual: ShtHostState['table'],
  expected: OrderedMap<Value>,
): Difference | undefined {
  for (const key of keys) {
    const mismatch = same(actual.get(key), expected.get(key));
    if (mismatch !== undefined) return prefixPath(`.get(${key}n)`, mismatch);
  }
  return undefined;
}

const compareEntry: Comparison<readonly [bigint, Value], readonly [bigint, Value]> = (
  [key, actual],
  [expectedKey, expected],
) => same(key, expectedKey) ?? same(actual, expected);

const compareContent: Comparison<impl.Content, Content> = (actual, expected) => {
  const content = abstractContent(actual);
  return equal(expected, content) ? undefined : difference(expected, content);
};

const compareMessageFields = compareFields<impl.SingleMessage, SingleMessage>({
  type: same,
  seqno: same,
  dst: same,
  content: compareContent,
});

const compareOwnedRange = compareFields<impl.OwnedRange, OwnedRange>({ low: same, owner: same });

const compareRange = compareFields<impl.KeyRange, KeyRange>({ low: same, high: same });

const compareShardCommand = compareFields<impl.ShardCommand, ShardCommand>({
  range: compareRange,
  recipient: same,
});

type MessageComparison = Comparison<impl.SingleMessage, SingleMessage>;

/** Nearly all peers are equal, so a fast equality check runs before the search for a difference. */
function peerComparison(compareMessage: MessageComparison): Comparison<PeerState, Peer> {
  const comparePeer = compareFields<PeerState, Peer>({
    accepted: same,
    acked: same,
    unacked: listComparison(compareMessage),
    unackedBytes: same,
  });
  const isSame = (actual: PeerState, expected: Peer): boolean => {
    const { length } = expected.unacked;
    if (actual.accepted !== expected.accepted || actual.acked !== expected.acked) return false;
    if (actual.unackedBytes !== expected.unackedBytes) return false;
    if (actual.unacked.length !== length) return false;
    for (let index = 0; index < length; index++) {
      const message = actual.unacked[index] as impl.SingleMessage;
      if (compareMessage(message, expected.unacked[index] as SingleMessage) !== undefined)
        return false;
    }
    return true;
  };
  return (actual, expected) =>
    isSame(actual, expected) ? undefined : comparePeer(actual, expected);
}

function stateComparison(
  compareMessage: MessageComparison,
  compareTable: Comparison<ShtHostState['table'], OrderedMap<Value>>,
  comparePeers: Comparison<ShtHostState['peers'], PeerStates>,
): Comparison<ShtHostState, Host> {
  const comparePending = compareFields<PendingMessage, Packet<SingleMessage>>({
    src: same,
    // A message waits at its destination.
    dst: 'constant',
    msg: compareMessage,
  });
  return compareFields<ShtHostState, Host>({
    constants: 'constant',
    delegationMap: ({ ranges }, expected, known) =>
      compareSequences(ranges, expected, compareOwnedRange, known),
    table: compareTable,
    peers: comparePeers,
    forgotten: same,
    received: compareOptional(comparePending),
    orders: listComparison(compareShardCommand),
    numDelegations: same,
    resentAt: same,
    noted: mapComparison(same),
  });
}

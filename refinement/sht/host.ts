/**
 * # Comparing hosts (B1)
 *
 * Compares the state of a running host with the state that the protocol says it is in, field by field and without
 * copies. The order of peers counts, because messages are repeated in this order.
 *
 * Messages never change. So pairs that were found to be equal are remembered, and not compared again. Of the table,
 * only the keys that have changed in the protocol are compared, and the number of keys. From time to time everything
 * remembered is forgotten, so that a forbidden change in place is found, too.
 */
import type { PeerState, PendingMessage, ShtHostState } from '../../impl/sht/hostState.ts';
import type * as impl from '../../impl/sht/messages.ts';
import type { Host } from '../../protocol/sht/host.ts';
import type { KeyRange, Value } from '../../protocol/sht/keys.ts';
import type { Content, Order, OwnedRange, SingleMessage } from '../../protocol/sht/messages.ts';
import type { Peer, Peers } from '../../protocol/sht/singleDelivery.ts';
import { type Difference, difference } from '../../spec/framework/difference.ts';
import type { Packet } from '../../spec/framework/environment.ts';
import { equal } from '../../spec/framework/equal.ts';
import type { OrderedMap } from '../../spec/framework/orderedMap.ts';
import {
  atEachKey,
  type Comparison,
  comparingEach,
  ifAny,
  inEach,
  inFields,
  inOrder,
  same,
  sameSize,
  within,
} from '../framework/comparison.ts';
import { abstractContent } from './messages.ts';

/** Finds where the state of a running host differs from that of the protocol. */
export const hostComparison = (): Comparison<ShtHostState, Host> =>
  comparingEach(() => {
    const one = new OneHost();
    return (actual, expected, known) => one.compare(actual, expected, known);
  });

/**
 * After this many comparisons of a host, or as many as its table has keys, everything remembered of it is forgotten.
 */
const FORGET_AFTER = 64;

/** Compares one running host after each of its steps. */
class OneHost {
  readonly #found = new Map<SingleMessage, impl.SingleMessage>();
  /** The protocol's table that was last found to be equal; nothing if not known. */
  #table: OrderedMap<Value> | undefined;
  /** How many peers there were when their order was last found to be equal. */
  #inOrder = -1;
  #comparisons = 0;
  readonly #inPeer = peerComparison((actual, expected) => this.#sameMessage(actual, expected));
  readonly #inAll = inHost(
    (actual, expected) => this.#sameMessage(actual, expected),
    (actual, expected) => this.#sameTable(actual, expected),
    (actual, expected, known) => this.#samePeers(actual, expected, known),
  );

  compare(actual: ShtHostState, expected: Host, known?: Host): Difference | undefined {
    if (this.#comparisons++ > Math.max(FORGET_AFTER, expected.table.size)) {
      this.#comparisons = 0;
      this.#found.clear();
      this.#table = undefined;
      this.#inOrder = -1;
    }
    return this.#inAll(actual, expected, known);
  }

  /** Their order changes only if peers are added or forgotten. */
  #samePeers(
    actual: ShtHostState['peers'],
    expected: Peers,
    known?: Peers,
  ): Difference | undefined {
    if (actual.size !== this.#inOrder || actual.size !== expected.size) {
      const differs = inOrder([...actual.keys()], [...expected.keys()], same);
      if (differs !== undefined) return within('.keys()', differs);
      this.#inOrder = actual.size;
    }
    if (expected === known) return undefined;
    for (const [id, peer] of expected) {
      if (known?.get(id) === peer) continue;
      const other = actual.get(id);
      const differs = other === undefined ? same(other, peer) : this.#inPeer(other, peer);
      if (differs !== undefined) return within(`.get(${id})`, differs);
    }
    return undefined;
  }

  #sameMessage(actual: impl.SingleMessage, expected: SingleMessage): Difference | undefined {
    if (this.#found.get(expected) === actual) return undefined;
    const differs = inMessage(actual, expected);
    if (differs === undefined) this.#found.set(expected, actual);
    return differs;
  }

  #sameTable(actual: ShtHostState['table'], expected: OrderedMap<Value>): Difference | undefined {
    const known = this.#table;
    this.#table = undefined;
    const differs =
      known === undefined
        ? inOrder(actual, expected, inEntry)
        : (sameAt(known.differences(expected), actual, expected) ?? sameSize(actual, expected));
    if (differs === undefined) this.#table = expected;
    return differs;
  }
}

/** Compares what two tables have at some keys. */
function sameAt(
  keys: Iterable<bigint>,
  actual: ShtHostState['table'],
  expected: OrderedMap<Value>,
): Difference | undefined {
  for (const key of keys) {
    const differs = same(actual.get(key), expected.get(key));
    if (differs !== undefined) return within(`.get(${key}n)`, differs);
  }
  return undefined;
}

const inEntry: Comparison<readonly [bigint, Value], readonly [bigint, Value]> = (
  [key, actual],
  [expectedKey, expected],
) => same(key, expectedKey) ?? same(actual, expected);

const inContent: Comparison<impl.Content, Content> = (actual, expected) => {
  const content = abstractContent(actual);
  return equal(expected, content) ? undefined : difference(expected, content);
};

const inMessage = inFields<impl.SingleMessage, SingleMessage>({
  type: same,
  seqno: same,
  dst: same,
  content: inContent,
});

const inOwnedRange = inFields<impl.OwnedRange, OwnedRange>({ low: same, owner: same });

const inRange = inFields<impl.KeyRange, KeyRange>({ low: same, high: same });

const inOrderToMove = inFields<impl.ShardCommand, Order>({ range: inRange, recipient: same });

type SameMessage = Comparison<impl.SingleMessage, SingleMessage>;

/**
 * Compares peers. Nearly all are equal, which is checked first and quickly; only for others the difference is looked
 * for.
 */
function peerComparison(sameMessage: SameMessage): Comparison<PeerState, Peer> {
  const inPeer = inFields<PeerState, Peer>({
    accepted: same,
    acked: same,
    unacked: inEach(sameMessage),
    unackedBytes: same,
  });
  const isSame = (actual: PeerState, expected: Peer): boolean => {
    const { length } = expected.unacked;
    if (actual.accepted !== expected.accepted || actual.acked !== expected.acked) return false;
    if (actual.unackedBytes !== expected.unackedBytes) return false;
    if (actual.unacked.length !== length) return false;
    for (let index = 0; index < length; index++) {
      const message = actual.unacked[index] as impl.SingleMessage;
      if (sameMessage(message, expected.unacked[index] as SingleMessage) !== undefined)
        return false;
    }
    return true;
  };
  return (actual, expected) => (isSame(actual, expected) ? undefined : inPeer(actual, expected));
}

function inHost(
  sameMessage: SameMessage,
  sameTable: Comparison<ShtHostState['table'], OrderedMap<Value>>,
  samePeers: Comparison<ShtHostState['peers'], Peers>,
): Comparison<ShtHostState, Host> {
  const inWaiting = inFields<PendingMessage, Packet<SingleMessage>>({
    src: same,
    // A message waits at its destination.
    dst: 'constant',
    msg: sameMessage,
  });
  return inFields<ShtHostState, Host>({
    constants: 'constant',
    delegationMap: ({ ranges }, expected, known) => inOrder(ranges, expected, inOwnedRange, known),
    table: sameTable,
    peers: samePeers,
    forgotten: same,
    received: ifAny(inWaiting),
    orders: inEach(inOrderToMove),
    numDelegations: same,
    resentAt: same,
    noted: atEachKey(same),
  });
}

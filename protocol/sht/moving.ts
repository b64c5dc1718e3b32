/**
 * # Moving keys
 *
 * An administrator commands a host to hand a range of its keys to another host. The host sends a *delegation*, which
 * carries the range and all its values. From that instant the host no longer owns the keys: they are in the message,
 * until the recipient adopts them. So at any time every key is either at one host or in one message. The message is
 * delivered exactly once, although the network loses and duplicates packets: see `singleDelivery.ts`.
 *
 * **Three guards** preserve this invariant:
 *
 * 1. *The recipient is not the host itself.* Otherwise the host would still own the keys while their values are in
 *    the message, and would answer that they have none.
 * 2. *The recipient is a host.* Anyone else would never answer for the keys.
 * 3. *The host owns all keys of the range.* Otherwise it would hand over keys that another host owns, without their
 *    values, and two hosts would answer for them.
 *
 * **In chunks.** A range may have more values than fit into a message. So the host remembers the command, and hands
 * over the range chunk by chunk, from its lower end. Each chunk is a separate delegation. A request concerns a single
 * key, and each key moves atomically, so clients cannot observe the chunking. Meanwhile the host serves the keys that
 * have not moved. Unfinished commands never share a key, and the host owns all their keys, so they do not interfere
 * with each other.
 *
 * ## Departures from IronFleet
 *
 * Follows `NextShard` and `NextDelegate` of `Protocol/SHT/Host.i.dfy`. New are chunks, administrators, and rejections
 * with a reason. With `compatible` a host executes a command immediately, or not at all if the range does not fit into
 * one message.
 */
import type { EndPoint } from '../../spec/framework/environment.ts';
import { OrderedMap } from '../../spec/framework/orderedMap.ts';
import { clause, type Verdict } from '../../spec/framework/verdict.ts';
import type { LocalAction, Step } from '../framework/action.ts';
import { withRange } from './budget.ts';
import { isAdministrator, isHost, resolveAlias } from './configuration.ts';
import { assign, ownsAll } from './delegationMap.ts';
import { type Host, mayDelegate, maySendTo, onPending, peerAt, sendTo } from './host.ts';
import { isEmpty, type KeyRange, overlap } from './keys.ts';
import type { Message, RejectionReason, ShardCommand } from './messages.ts';

/** Returns the reason to reject a command, or `undefined` if it is valid. */
export function rejectionReason(
  h: Host,
  command: ShardCommand,
  src: EndPoint,
): RejectionReason | undefined {
  const { constants, delegationMap, orders } = h;
  const { me, parameters } = constants;
  const { range } = command;
  const recipient = resolveAlias(constants, command.recipient);
  if (!isAdministrator(constants, src)) return 'only an administrator may move keys';
  if (isEmpty(range)) return 'the range is empty';
  if (!isHost(constants, recipient)) return 'the recipient is no host';
  if (recipient === me) return 'the recipient is this host itself';
  if (!ownsAll(delegationMap, range, me)) return 'the keys are not all here';
  if (parameters.compatible)
    return fitsOneDelegation(h, range) ? undefined : 'there are too many orders';
  if (orders.some((other) => overlap(other.range, range))) {
    return 'some of the keys are on the move already';
  }
  const isFull =
    orders.length >= parameters.maxOrders || delegationMap.length >= parameters.maxRanges;
  return isFull ? 'there are too many orders' : undefined;
}

/** Whether one delegation can carry all values of a range. */
const fitsOneDelegation = (
  { constants: { parameters }, table }: Host,
  { low, high }: KeyRange,
): boolean => table.within(low, high).size <= parameters.maxDelegationKeys;

const withinDelegationLimit = (h: Host): Verdict =>
  clause('the number of delegations is within the limit', mayDelegate(h));

/** Accepts a valid command. Compatible hosts execute it immediately. */
export const shard = onPending({
  name: 'shard',
  types: ['shard'],
  guard: (h, command, src) =>
    withinDelegationLimit(h)
    ?? clause('the order is valid', rejectionReason(h, command, src) === undefined),
  step: (h, { range, recipient: name }) => {
    const recipient = resolveAlias(h.constants, name);
    return h.constants.parameters.compatible
      ? handOver(h, range, recipient)
      : { state: { ...h, orders: [...h.orders, { range, recipient }] }, sends: [] };
  },
});

/** Hands the keys of a range over to another host, with their values. */
function handOver(h: Host, range: KeyRange, recipient: EndPoint): Step<Host, Message> {
  const counted = { ...h, numDelegations: h.numDelegations + 1 };
  // Compatible hosts count a delegation even if no sequence number is left for it.
  if (!maySendTo(h, recipient)) return { state: counted, sends: [] };
  const { low, high } = range;
  const table = h.table.within(low, high);
  const withoutRange: Host = {
    ...counted,
    delegationMap: assign(h.delegationMap, range, recipient),
    table: withRange(h.table, range, OrderedMap.empty()),
  };
  return sendTo(withoutRange, recipient, { type: 'delegate', range, table });
}

/** True if another delegation may be sent to the recipient of a command. */
function canDelegateTo(h: Host, { recipient }: ShardCommand): boolean {
  const inFlight = peerAt(h, recipient).unacked.length;
  return inFlight < h.constants.parameters.maxDelegationsUnderWay && maySendTo(h, recipient);
}

/** The first part of a range, as large as fits into one delegation, but with at least one value. */
function firstChunk({ constants: { parameters }, table }: Host, range: KeyRange): KeyRange {
  const { maxDelegationKeys, maxDelegationBytes } = parameters;
  let keys = 0;
  let bytes = 0;
  for (const [key, value] of table.within(range.low, range.high)) {
    bytes += value.length;
    if (keys > 0 && (keys === maxDelegationKeys || bytes > maxDelegationBytes)) {
      return { low: range.low, high: key };
    }
    keys++;
  }
  return range;
}

/** The indices of the commands whose recipients can take another delegation, oldest first. */
const readyCommandIndices = (h: Host): readonly number[] =>
  [...h.orders.keys()].filter((index) => canDelegateTo(h, h.orders[index] as ShardCommand));

/**
 * Hands over the next chunk of a command whose recipient is ready. This is the oldest such command unless the host
 * chooses another: it may know that the recipient is unreachable, and then keeps the keys.
 */
export const delegate: LocalAction<Host, Message, number | undefined> = {
  name: 'delegate',
  takes: 'nothing',
  readsClock: false,
  persists: true,
  choices: (h) => [undefined, ...readyCommandIndices(h).slice(1)],
  guard: (h) =>
    clause('there is an order', h.orders.length > 0)
    ?? withinDelegationLimit(h)
    ?? clause('the recipient of an order has room', readyCommandIndices(h).length > 0),
  step: (h, { choice }) => {
    const index = choice ?? (readyCommandIndices(h)[0] as number);
    const { range, recipient } = h.orders[index] as ShardCommand;
    const chunk = firstChunk(h, range);
    const rest = { low: chunk.high, high: range.high };
    const orders = isEmpty(rest)
      ? h.orders.toSpliced(index, 1)
      : h.orders.with(index, { range: rest, recipient });
    return handOver({ ...h, orders }, chunk, recipient);
  },
};

/**
 * Takes over the keys of a delegation, with their values. This host's limits do not matter here. It has acknowledged
 * the delegation, so the sender has dropped the keys; if this host rejected them, they would be lost.
 */
export const adopt = onPending({
  name: 'adopt',
  types: ['delegate'],
  guard: (h, _, src) =>
    withinDelegationLimit(h) ?? clause('the sender is a host', isHost(h.constants, src)),
  step: (h, { range, table }) => ({
    state: {
      ...h,
      delegationMap: assign(h.delegationMap, range, h.constants.me),
      table: withRange(h.table, range, table),
      numDelegations: h.numDelegations + 1,
    },
    sends: [],
  }),
});

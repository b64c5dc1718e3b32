/**
 * # Messages of the hash table
 *
 * Hosts and clients mainly exchange *single messages*. These have sequence numbers and are acknowledged, so that each
 * is delivered once and in order: see `singleDelivery.ts`.
 *
 * ## Departures from IronFleet
 *
 * Follows `Protocol/SHT/{Message,SingleMessage}.i.dfy`. New are `status`, `statusRequest`, `refusal`, `done`,
 * `numbers`, `numbersRequest`, `beginAfter`, `ask` and `answer`.
 */
import type { EndPoint } from '../../spec/framework/environment.ts';
import type { OrderedMap } from '../../spec/framework/orderedMap.ts';
import type { Bound, Key, KeyRange, Value } from './keys.ts';

/** A command to move a range of keys to another host. */
export interface ShardCommand {
  readonly range: KeyRange;
  readonly recipient: EndPoint;
}

/** The reasons for rejecting a request. On the wire, a reason is its index in this list. */
export const REASONS = [
  'the value is too long',
  'only an administrator may move keys',
  'the range is empty',
  'the recipient is no host',
  'the recipient is this host itself',
  'the keys are not all here',
  'some of the keys are on the move already',
  'there are too many orders',
  'the store is full',
  'the recipient was started with other options',
] as const;
export type RejectionReason = (typeof REASONS)[number];

/** The owner of the keys from `low` up to the next range. */
export interface OwnedRange {
  readonly low: Bound;
  readonly owner: EndPoint;
}

/** The content of a single message. */
export type Content =
  | { readonly type: 'get'; readonly key: Key }
  /** Sets a key, or deletes it if there is no value. */
  | { readonly type: 'set'; readonly key: Key; readonly value: Value | undefined }
  | { readonly type: 'reply'; readonly key: Key; readonly value: Value | undefined }
  | { readonly type: 'redirect'; readonly key: Key; readonly owner: EndPoint }
  /** Commands a host to hand over some of its keys. */
  | ({ readonly type: 'shard' } & ShardCommand)
  /** Hands over the keys of a range, with their values. */
  | { readonly type: 'delegate'; readonly range: KeyRange; readonly table: OrderedMap<Value> }
  /** Requests the host's status, and the owners of the keys starting at `from`. */
  | { readonly type: 'statusRequest'; readonly from: Bound; readonly samples: number }
  | Status
  /** Rejects a request. */
  | { readonly type: 'refusal'; readonly reason: RejectionReason }
  /** Confirms a set without echoing the value. */
  | { readonly type: 'done' };

/** A request that may be batched. */
export type Request = Extract<Content, { readonly type: 'get' | 'set' }>;

export interface Status {
  readonly type: 'status';
  /** The number of keys in the host's table. */
  readonly keys: number;
  /** The owners of the keys from the requested bound up to `until`, as far as the host knows. */
  readonly ranges: readonly OwnedRange[];
  readonly until: Bound;
  /** The unfinished shard commands. */
  readonly orders: readonly ShardCommand[];
  /** Evenly spaced keys of the table. */
  readonly samples: readonly Key[];
}

/** The maximum numbers of ranges and of samples in a status. */
export const MAX_STATUS_RANGES = 256;
export const MAX_SAMPLES = 1_024;

export const MAX_BATCH_REQUESTS = 4_096;

export interface SingleMessage {
  readonly type: 'single';
  readonly seqno: number;
  /** The destination according to the sender. Nothing depends on it. */
  readonly dst: EndPoint;
  readonly content: Content;
}

export type Message =
  | SingleMessage
  /** All messages up to this number have been accepted. */
  | { readonly type: 'ack'; readonly seqno: number }
  /** From a client that has lost its state: requests the next sequence numbers. */
  | { readonly type: 'numbersRequest' }
  /**
   * The last number that the sender has accepted from the destination, and the last one that the
   * destination has acknowledged.
   */
  | { readonly type: 'numbers'; readonly accepted: number; readonly acked: number }
  /**
   * The message with this number is not accepted, because its sender is not known. The next
   * numbers, in both directions, are those after `last`.
   */
  | { readonly type: 'beginAfter'; readonly seqno: number; readonly last: number }
  /** A batch of requests, numbered from `seqno`. It acknowledges all answers up to `arrived`; see also `REPORT_MISSING`. */
  | {
      readonly type: 'ask';
      readonly seqno: number;
      readonly arrived: number;
      readonly requests: readonly Request[];
    }
  /** The answers to a batch, numbered from `seqno`. */
  | { readonly type: 'answer'; readonly seqno: number; readonly contents: readonly Content[] }
  /** Malformed bytes. No host sends them. */
  | { readonly type: 'invalid' };

/** The length of all values in a message, in bytes. */
export function bytesOf(content: Content): number {
  switch (content.type) {
    case 'set':
    case 'reply':
      return content.value?.length ?? 0;
    case 'delegate': {
      let bytes = 0;
      for (const [, value] of content.table) bytes += value.length;
      return bytes;
    }
    default:
      return 0;
  }
}

/** Formats a range as a half-open interval. */
export const showRange = ({ low, high }: KeyRange): string =>
  `[${showBound(low)},${showBound(high)})`;

const showBound = (bound: Bound): string => (bound < 0n ? '−∞' : bound >> 64n ? '∞' : `${bound}`);

/** A short description of a message. */
export function describe(msg: Message): string {
  switch (msg.type) {
    case 'single':
      return `${msg.seqno}:${describeContent(msg.content)}`;
    case 'ack':
      return `ack(${msg.seqno})`;
    case 'numbers':
      return `numbers(${msg.accepted},${msg.acked})`;
    case 'beginAfter':
      return `beginAfter(${msg.seqno},${msg.last})`;
    case 'ask':
      return `ask(${msg.seqno}:${msg.requests.map(describeContent).join(' ')})`;
    case 'answer':
      return `answer(${msg.seqno}:${msg.contents.map(describeContent).join(' ')})`;
    default:
      return msg.type;
  }
}

/** Shows a value if it is short and printable, and otherwise its length. */
const showValue = (value: Value | undefined): string => {
  if (value === undefined) return 'nothing';
  return /^[ -~]{0,8}$/.test(value) ? `"${value}"` : `${value.length} bytes`;
};

function describeContent(content: Content): string {
  switch (content.type) {
    case 'get':
      return `get(${content.key})`;
    case 'set':
    case 'reply':
      return `${content.type}(${content.key},${showValue(content.value)})`;
    case 'redirect':
      return `redirect(${content.key},${content.owner})`;
    case 'shard':
      return `shard(${showRange(content.range)},${content.recipient})`;
    case 'delegate':
      return `delegate(${showRange(content.range)},${content.table.size} keys)`;
    case 'statusRequest':
      return `statusRequest(${showBound(content.from)})`;
    case 'status':
      return `status(${content.keys})`;
    case 'refusal':
      return `refusal(${content.reason})`;
    case 'done':
      return content.type;
  }
}

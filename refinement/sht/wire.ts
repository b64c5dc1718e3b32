/**
 * # Messages of the hash table as bytes
 *
 * The definition of the wire format (B0): the fields of each type of message in their order. Bytes that are not
 * exactly one message are `invalid`.
 *
 * - An optional value is case 0 with bytes, or case 1 with nothing.
 * - A bound is case 0 with a key, or case 1 with a number: 0 stands for the bound before all keys, and any other
 *   number for the one after them.
 * - Keys may be any numbers of 64 bits. All other numbers are at most `Number.MAX_SAFE_INTEGER`.
 * - If a delegation has several entries with the same key, the first counts.
 *
 * ## Departures from IronFleet
 *
 * Follows `Impl/SHT/PacketParsing.i.dfy`. New are the messages that IronFleet does not have, and the rule about
 * entries with the same key.
 */
import {
  type Bound,
  KEY_INF,
  KEY_ZERO,
  type KeyRange,
  type Value,
} from '../../protocol/sht/keys.ts';
import {
  type Content,
  MAX_BATCH_REQUESTS,
  MAX_SAMPLES,
  MAX_STATUS_RANGES,
  type Message,
  type OwnedRange,
  REASONS,
  type Request,
  type ShardCommand,
} from '../../protocol/sht/messages.ts';
import { OrderedMap } from '../../spec/framework/orderedMap.ts';
import {
  bytes,
  type Cases,
  COUNT,
  decode,
  EXACT,
  encode,
  endPoint,
  type Format,
  list,
  mapFormat,
  messages,
  record,
  UNIT,
  union,
} from '../framework/formats.ts';

export const INVALID: Message = { type: 'invalid' };

/** The name of the destination in a message is shorter than a mebibyte. */
const DESTINATION = endPoint(0x10_0000 - 1);

/** The number with which IronFleet writes the bound after all keys. */
const KEY_INF_CODE = 42n;

const VALUE = union<Value | undefined>([bytes(), UNIT], (value) => (value === undefined ? 1 : 0));
const BOUND = union<Bound>(
  [
    EXACT,
    mapFormat(
      EXACT,
      (number) => (number === 0n ? KEY_ZERO : KEY_INF),
      (bound) => (bound === KEY_ZERO ? 0n : KEY_INF_CODE),
    ),
  ],
  (bound) => (bound === KEY_ZERO || bound === KEY_INF ? 1 : 0),
);
const RANGE = record<KeyRange>({ low: BOUND, high: BOUND });
const SHARD_COMMAND = { range: RANGE, recipient: endPoint() };

/** For a duplicate key, the first entry wins. */
const TABLE = mapFormat(
  list(record({ key: EXACT, value: bytes() })),
  (entries) => OrderedMap.from(entries.toReversed().map(({ key, value }) => [key, value])),
  (table: OrderedMap<Value>) => Array.from(table, ([key, value]) => ({ key, value })),
);

const ORIGINAL_CONTENTS: Cases<Content> = [
  ['get', { key: EXACT }],
  ['set', { key: EXACT, value: VALUE }],
  ['reply', { key: EXACT, value: VALUE }],
  ['redirect', { key: EXACT, owner: endPoint() }],
  ['shard', SHARD_COMMAND],
  ['delegate', { range: RANGE, table: TABLE }],
];
const CONTENTS: Cases<Content> = [
  ...ORIGINAL_CONTENTS,
  ['statusRequest', { from: BOUND, samples: COUNT }],
  [
    'status',
    {
      keys: COUNT,
      ranges: list(record<OwnedRange>({ low: BOUND, owner: endPoint() }), MAX_STATUS_RANGES),
      until: BOUND,
      orders: list(record<ShardCommand>(SHARD_COMMAND)),
      samples: list(EXACT, MAX_SAMPLES),
    },
  ],
  [
    'refusal',
    {
      reason: mapFormat(
        COUNT,
        (index) => REASONS[index],
        (reason) => REASONS.indexOf(reason),
      ),
    },
  ],
  ['done', {}],
];

/** Batched requests use the same tags as in a single message. */
const REQUEST = messages<Request>([
  ['get', { key: EXACT }],
  ['set', { key: EXACT, value: VALUE }],
]);

const originalMessages = (content: Format<Content>): Cases<Message> => [
  ['single', { seqno: COUNT, dst: DESTINATION, content }],
  ['ack', { seqno: COUNT }],
];

/** The contents that IronFleet's hosts know, and those that hosts of this project know. */
const CONTENT = { original: messages(ORIGINAL_CONTENTS), ours: messages(CONTENTS) };
const MESSAGE = {
  original: messages(originalMessages(CONTENT.original)),
  ours: messages<Message>([
    ...originalMessages(CONTENT.ours),
    ['numbersRequest', {}],
    ['numbers', { accepted: COUNT, acked: COUNT }],
    ['beginAfter', { seqno: COUNT, last: COUNT }],
    ['ask', { seqno: COUNT, arrived: COUNT, requests: list(REQUEST, MAX_BATCH_REQUESTS) }],
    ['answer', { seqno: COUNT, contents: list(CONTENT.ours, MAX_BATCH_REQUESTS) }],
  ]),
};

/** The grammar of messages between hosts of this project. */
export const GRAMMAR = MESSAGE.ours.grammar;

const variant = (compatible: boolean) => (compatible ? 'original' : 'ours');

/** Decodes a message. Malformed bytes yield `INVALID`. */
export const readMessage = (content: Uint8Array, compatible: boolean): Message =>
  decode(MESSAGE[variant(compatible)], content) ?? INVALID;

/** Encodes a message. Throws a RangeError or a SyntaxError if it has no encoding. */
export const writeMessage = (msg: Message, compatible: boolean): Uint8Array =>
  encode(MESSAGE[variant(compatible)], msg);

/** Decodes the payload of a single message. Returns `undefined` if it is malformed. */
export const readContent = (content: Uint8Array, compatible: boolean): Content | undefined =>
  decode(CONTENT[variant(compatible)], content);

/** Encodes the payload of a single message. Throws like `writeMessage`. */
export const writeContent = (content: Content, compatible: boolean): Uint8Array =>
  encode(CONTENT[variant(compatible)], content);

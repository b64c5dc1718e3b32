/**
 * # Messages of the replicated service as bytes
 *
 * The definition of the wire format (B0): the fields of each type of message in their order, and the longest valid
 * length of each. Bytes that are too long, or are not exactly one message, are `invalid`.
 *
 * A heartbeat may carry a report for the failure detector. The protocol allows any output of that detector, so the
 * report must be well-formed but is not part of the message.
 *
 * ## Departures from IronFleet
 *
 * Follows `Impl/RSL/PacketParsing.i.dfy` and `Impl/RSL/CTypes.i.dfy`, where the limits are a predicate beside the
 * grammar. New are the messages that IronFleet does not have.
 */
import type { Ballot } from '../../protocol/rsl/ballot.ts';
import type {
  CachedReply,
  CastVote,
  MemberConfiguration,
  Message,
  Operation,
  ReplyOrLength,
  Request,
  Vote,
  Votes,
} from '../../protocol/rsl/messages.ts';
import {
  type Application,
  MAX_REPLY_BYTES,
  MAX_REQUEST_BYTES,
} from '../../spec/apps/application.ts';
import type { Bytes } from '../../spec/framework/bytes.ts';
import type { EndPoint } from '../../spec/framework/environment.ts';
import { toBytes, toDigits } from '../framework/byteStrings.ts';
import {
  bytes,
  type Cases,
  COUNT,
  decode,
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
import type { Grammar } from '../framework/wire.ts';

/** The message codec for one application and compatibility mode. */
export interface RslWireFormat {
  readonly grammar: Grammar;
  /** Decodes a message. Returns `INVALID` for malformed bytes. */
  read(bytes: Uint8Array): Message;
  /** Encodes a message. Throws a RangeError or a SyntaxError if the format cannot represent it. */
  write(msg: Message): Uint8Array;
}

export const INVALID: Message = { type: 'invalid' };

/** The name of a client is shorter than a mebibyte. */
const CLIENT = endPoint(0x10_0000 - 1);
const MAX_BATCH = 100;
/** The maximum number of votes in a promise that IronFleet's replicas can read. */
const MAX_COMPATIBLE_VOTES = 7;

const BALLOT = record<Ballot>({ seqno: COUNT, proposer: COUNT });
const REQUEST = record<Request>({
  client: CLIENT,
  seqno: COUNT,
  request: bytes(MAX_REQUEST_BYTES),
});
const REPLY = bytes(MAX_REPLY_BYTES);
const FLAG = mapFormat(
  COUNT,
  (number) => number !== 0,
  (isSet) => (isSet ? 1 : 0),
);

/** Encoded as zero bytes: the case number implies the value. */
const IMPLICIT_TRUE = mapFormat(
  UNIT,
  (): true => true,
  () => undefined,
);

const isLength = (reply: ReplyOrLength): reply is number => typeof reply === 'number';

/** A reply, or only its length. */
const REPLY_OR_LENGTH = union<CachedReply>(
  [record({ seqno: COUNT, reply: REPLY }), record({ seqno: COUNT, reply: COUNT })],
  ({ reply }) => (isLength(reply) ? 1 : 0),
);

type CacheEntry = readonly [EndPoint, CachedReply];

const FULL_REPLIES = list(
  mapFormat(
    record<CachedReply & { readonly client: EndPoint }>({
      client: CLIENT,
      seqno: COUNT,
      reply: REPLY,
    }),
    ({ client, ...cached }): CacheEntry => [client, cached],
    ([client, cached]) => ({ client, ...cached }),
  ),
);
const REPLIES_OR_LENGTHS = list(
  mapFormat(
    record({ client: CLIENT, cached: REPLY_OR_LENGTH }),
    ({ client, cached }): CacheEntry => [client, cached],
    ([client, cached]) => ({ client, cached }),
  ),
);

const CONFIGURATIONS = list(
  record<MemberConfiguration>({
    number: COUNT,
    from: COUNT,
    voters: list(COUNT),
    learners: list(COUNT),
    next: COUNT,
    file: bytes(),
  }),
);

const HEARTBEAT = { view: BALLOT, suspicious: FLAG, checkpoint: COUNT };

const HEARTBEAT_WITH_REPORT = {
  ...HEARTBEAT,
  report: record({
    sentAt: COUNT,
    period: COUNT,
    diskMs: COUNT,
    hasLeader: FLAG,
    links: list(record({ status: COUNT, echo: COUNT })),
  }),
};

const withoutReport = (msg: Message): Message =>
  msg.type === 'heartbeat'
    ? { type: msg.type, view: msg.view, suspicious: msg.suspicious, checkpoint: msg.checkpoint }
    : msg;

/** If there are several votes for one operation, the first wins. */
function firstVotes(votes: readonly (Vote & { readonly operation: Operation })[]): Votes {
  const first = new Map<Operation, Vote>();
  for (const { operation, ...vote } of votes) {
    if (!first.has(operation)) first.set(operation, vote);
  }
  return first;
}

/** All message layouts. An entry's index is its case number on the wire, so new entries must be appended. */
function casesOf({ deserialize, serialize }: Application, compatible: boolean): Cases<Message> {
  const interner = new RequestInterner();
  const request: Format<Request> = {
    ...REQUEST,
    of(value) {
      const [client, seqno, content] = value as readonly [Uint8Array, number, Uint8Array];
      return interner.of(client, seqno, toBytes(content));
    },
  };
  const batch = list(request, MAX_BATCH);
  const votes = mapFormat(
    list(
      record<Vote & { readonly operation: Operation }>({ operation: COUNT, ballot: BALLOT, batch }),
      compatible ? MAX_COMPATIBLE_VOTES : undefined,
    ),
    firstVotes,
    (all) => Array.from(all, ([operation, vote]) => ({ operation, ...vote })),
  );
  const proposal = { ballot: BALLOT, operation: COUNT, batch };
  const supply = {
    ballot: BALLOT,
    operation: COUNT,
    app: mapFormat(bytes(), deserialize, serialize),
  };
  const original: Cases<Message> = [
    ['request', { seqno: COUNT, request: bytes(MAX_REQUEST_BYTES) }],
    ['1a', { ballot: BALLOT }],
    ['1b', { ballot: BALLOT, logTruncationPoint: COUNT, votes }],
    ['2a', proposal],
    ['2b', proposal],
    ['heartbeat', HEARTBEAT],
    ['reply', { seqno: COUNT, reply: REPLY }],
    ['appStateRequest', { ballot: BALLOT, operation: COUNT }],
    ['appStateSupply', { ...supply, replyCache: UNIT }],
    ['startingPhase2', { ballot: BALLOT, logTruncationPoint: COUNT }],
  ];
  if (compatible) return original;
  const supplyAfterEviction = { ...supply, replyCache: REPLIES_OR_LENGTHS, forgotten: COUNT };
  return [
    ...original,
    // IronFleet does not have these.
    ['voteRequest', { operation: COUNT }],
    ['appStateSupply', { ...supply, replyCache: FULL_REPLIES }],
    ['reply', { seqno: COUNT, reply: COUNT }],
    ['appStateSupply', { ...supply, replyCache: REPLIES_OR_LENGTHS }],
    ['passedRequest', { request }],
    [
      'appStateSupply',
      { ...supply, replyCache: REPLIES_OR_LENGTHS, configurations: CONFIGURATIONS },
    ],
    ['request', { seqno: COUNT, request: bytes(MAX_REQUEST_BYTES), isRead: IMPLICIT_TRUE }],
    ['confirm', { ballot: BALLOT, round: COUNT }],
    ['confirmed', { ballot: BALLOT, round: COUNT }],
    ['2a', { ballot: BALLOT, operation: COUNT, chosen: COUNT, batch }],
    ['accepted', { ballot: BALLOT, operation: COUNT }],
    ['chosen', { ballot: BALLOT, operation: COUNT }],
    ['heartbeat', HEARTBEAT_WITH_REPORT],
    ['decisions', { decisions: list(record<CastVote>(proposal)) }],
    ['checkpoint', { operation: COUNT }],
    ['truncate', { operation: COUNT }],
    ['forgotten', { seqno: COUNT }],
    ['appStateSupply', supplyAfterEviction],
    ['appStateSupply', { ...supplyAfterEviction, configurations: CONFIGURATIONS }],
  ];
}

/** Returns a message's case number, which is its index in `casesOf`, or `undefined` for the first case of its type. */
function caseOf(msg: Message): number | undefined {
  if (msg.type === 'request') return msg.isRead ? 16 : undefined;
  if (msg.type === '2a') return msg.chosen === undefined ? undefined : 19;
  if (msg.type === 'reply') return isLength(msg.reply) ? 12 : undefined;
  if (msg.type !== 'appStateSupply' || msg.replyCache === undefined) return undefined;
  if (msg.forgotten !== undefined) return msg.configurations === undefined ? 27 : 28;
  if (msg.configurations !== undefined) return 15;
  return msg.replyCache.some(([, { reply }]) => isLength(reply)) ? 13 : 11;
}

export function wireOf(application: Application, compatible: boolean): RslWireFormat {
  const cases = casesOf(application, compatible);
  const format = messages(
    cases,
    (msg) => caseOf(msg) ?? cases.findIndex(([type]) => type === msg.type),
  );
  return {
    grammar: format.grammar,
    read: (content) => withoutReport(decode(format, content) ?? INVALID),
    write: (msg) => encode(format, msg),
  };
}

/** The number of clients at which the interner is cleared, and the number of requests kept for each. */
const MAX_CLIENTS = 4_096;
const REQUESTS_PER_CLIENT = 8;

interface ClientEntry {
  readonly name: EndPoint;
  /** The latest requests of the client. Each new one replaces the oldest. */
  readonly requests: Request[];
  next: number;
}

/**
 * Interns recent requests. The same request occurs in a proposal, in every vote for it, and in promises that report
 * these votes. Sharing one object saves memory and makes comparisons faster.
 */
export class RequestInterner {
  readonly #clients = new Map<Bytes, ClientEntry>();

  /** Returns the shared object for a request with these fields. */
  of(client: Uint8Array, seqno: number, request: Bytes): Request {
    const entry = this.#client(client);
    for (const other of entry.requests) {
      if (other.seqno === seqno && other.request === request) return other;
    }
    const created = { client: entry.name, seqno, request };
    entry.requests[entry.next] = created;
    entry.next = (entry.next + 1) % REQUESTS_PER_CLIENT;
    return created;
  }

  #client(bytes: Uint8Array): ClientEntry {
    const key = toBytes(bytes);
    let client = this.#clients.get(key);
    if (client === undefined) {
      if (this.#clients.size === MAX_CLIENTS) this.#clients.clear();
      client = { name: toDigits(bytes), requests: [], next: 0 };
      this.#clients.set(key, client);
    }
    return client;
  }
}

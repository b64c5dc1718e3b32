/**
 * # Messages of the replicated service
 *
 * What replicas and clients say to one another, as bytes and as the running code holds it.
 *
 * Bytes come from strangers: whatever is not exactly one message, within the limits of all that messages
 * may carry, is none. What is read are views of the bytes, not copies. What cannot be written throws a
 * RangeError before it is seen; no replica holds such a thing.
 *
 * Follows Impl/RSL/{CTypes,PacketParsing}.i.dfy of IronFleet, and CMessageIsMarshallable there; the cases
 * that it does not have come after its own. Departs from it in that numbers above `Number.MAX_SAFE_INTEGER`
 * make a message none.
 */
import { MAX_REPLY_BYTES } from '../../spec/apps/application.ts';
import type { EndPoint } from '../../spec/framework/environment.ts';
import {
  array,
  byteArray,
  type Codec,
  type CodecValue,
  type ReadCursor,
  taggedUnion,
  tuple,
  u64,
} from '../framework/marshal.ts';
import { BATCH, type Batch, CLIENT, REQUEST, REQUEST_BYTES, view, write } from './batch.ts';
import { CONFIGURATIONS, type Configuration } from './configuration.ts';

/** How many votes a promise may hold for the original to read it. */
const MAX_COMPATIBLE_VOTES = 7;

/** The proposer is the index of the replica that proposes in this ballot. */
export const BALLOT = tuple({ seqno: u64, proposer: u64 });
export type Ballot = CodecValue<typeof BALLOT>;

/** The ballot in which a replica has voted, and for what. */
const VOTE = tuple({ ballot: BALLOT, batch: BATCH });
export type Vote = CodecValue<typeof VOTE>;

const pair = <A, B>(first: Codec<A>, second: Codec<B>): Codec<readonly [A, B]> => ({
  minSize: first.minSize + second.minSize,
  size: ([a, b]) => first.size(a) + second.size(b),
  write: ([a, b], bytes, at) => second.write(b, bytes, first.write(a, bytes, at)),
  read(input) {
    const a = first.read(input);
    const b = second.read(input);
    return a === undefined || b === undefined ? undefined : [a, b];
  },
});

/** Whatever is not zero is true. */
const FLAG: Codec<boolean> = {
  minSize: 8,
  size: () => 8,
  write: (value, bytes, at) => u64.write(value ? 1 : 0, bytes, at),
  read(input) {
    const value = u64.read(input);
    return value === undefined ? undefined : value !== 0;
  },
};

const REPLY_BYTES = byteArray(MAX_REPLY_BYTES);
const REPLY = tuple({ seqno: u64, reply: REPLY_BYTES });
const REPLY_LENGTH = tuple({ seqno: u64, reply: u64 });

/**
 * What a client is told of a reply: its bytes, or only how many they are, where it is too long to be
 * sent or no longer kept.
 */
export type ToldReply = Uint8Array | number;

/** The latest reply to a client, or its length, and the request's number. */
export interface CachedReply {
  readonly seqno: number;
  readonly reply: ToldReply;
}

/** 0 and a whole reply, or 1 and its length. */
const CACHED_REPLY: Codec<CachedReply> = {
  minSize: 24,
  size: ({ seqno, reply }) =>
    8 + u64.size(seqno) + (typeof reply === 'number' ? u64.size(reply) : REPLY_BYTES.size(reply)),
  write({ seqno, reply }, bytes, at) {
    const isLength = typeof reply === 'number';
    const start = u64.write(seqno, bytes, FLAG.write(isLength, bytes, at));
    return isLength ? u64.write(reply, bytes, start) : REPLY_BYTES.write(reply, bytes, start);
  },
  read: (input) => [REPLY, REPLY_LENGTH][u64.read(input) ?? -1]?.read(input),
};

/** The application's state at rest, for all operations before this one. */
const STATE = { ballot: BALLOT, operation: u64, app: byteArray(Number.MAX_SAFE_INTEGER) };
/** A client with its latest reply. */
const REPLY_OF = pair(CLIENT, CACHED_REPLY);
const WHOLE_REPLY_OF = pair(CLIENT, REPLY);

/** Each message by its case number: first those of the original. */
const MESSAGE = taggedUnion({
  request: { seqno: u64, request: REQUEST_BYTES },
  '1a': { ballot: BALLOT },
  '1b': { ballot: BALLOT, logTruncationPoint: u64, votes: array(pair(u64, VOTE)) },
  '2a': { ballot: BALLOT, operation: u64, batch: BATCH },
  '2b': { ballot: BALLOT, operation: u64, batch: BATCH },
  heartbeat: { view: BALLOT, suspicious: FLAG, checkpoint: u64 },
  reply: { seqno: u64, reply: REPLY_BYTES },
  appStateRequest: { ballot: BALLOT, operation: u64 },
  appStateSupply: STATE,
  startingPhase2: { ballot: BALLOT, logTruncationPoint: u64 },
  voteRequest: { operation: u64 },
  supplyWithWholeReplies: { ...STATE, replyCache: array(WHOLE_REPLY_OF) },
  replyLength: { seqno: u64, reply: u64 },
  supplyWithReplies: { ...STATE, replyCache: array(REPLY_OF) },
  /** A request that has waited at another replica, see `election.ts`. */
  passedRequest: { request: REQUEST },
  supplyWithMembers: { ...STATE, replyCache: array(REPLY_OF), configurations: CONFIGURATIONS },
  /** A request that changes nothing, see `reads.ts`. */
  read: { seqno: u64, request: REQUEST_BYTES },
  confirm: { ballot: BALLOT, round: u64 },
  confirmed: { ballot: BALLOT, round: u64 },
  /** A 2a that says up to which operation all that its sender has proposed is chosen. */
  proposal: { ballot: BALLOT, operation: u64, chosen: u64, batch: BATCH },
  /** A vote for what its receiver has proposed. */
  accepted: { ballot: BALLOT, operation: u64 },
  /** What was proposed in this ballot for operations before this one is chosen. */
  chosen: { ballot: BALLOT, operation: u64 },
});
type Written = CodecValue<typeof MESSAGE>;

/** The state of a replica, for one that has fallen behind. */
export interface Supply {
  readonly type: 'appStateSupply';
  readonly ballot: Ballot;
  readonly operation: number;
  readonly app: Uint8Array;
  /** In its order; absent in what the original says. */
  readonly replyCache?: readonly (readonly [EndPoint, CachedReply])[] | undefined;
  /** The members; absent where replicas are fixed. */
  readonly configurations?: readonly Configuration[] | undefined;
}

/** A 2a. */
export interface Proposal {
  readonly type: '2a';
  readonly ballot: Ballot;
  readonly operation: number;
  readonly batch: Batch;
  /** If this is given, votes go to the proposer only, and what it has proposed for operations before this one is chosen. */
  readonly chosen?: number | undefined;
}

interface ClientRequest {
  readonly type: 'request';
  readonly seqno: number;
  readonly request: Uint8Array;
  /** Whether the client says that it changes nothing, and needs no place in the log. */
  readonly isRead?: true;
}

export type Message =
  | Exclude<
      Written,
      {
        readonly type:
          | 'request'
          | 'read'
          | 'reply'
          | 'replyLength'
          | 'appStateSupply'
          | `supply${string}`
          | '2a'
          | 'proposal';
      }
    >
  | Proposal
  | ClientRequest
  | ({ readonly type: 'reply' } & CachedReply)
  | Supply;
export type Promise1b = Extract<Written, { readonly type: '1b' }>;

export function marshal(msg: Message): Uint8Array {
  if (msg.type === 'reply') return marshalReply(msg.seqno, msg.reply);
  if (msg.type === 'request') {
    return write(MESSAGE, msg.isRead ? { ...msg, type: 'read' } : msg, msg.request);
  }
  if (msg.type === '2a') {
    const { chosen } = msg;
    const written = chosen === undefined ? msg : ({ ...msg, type: 'proposal', chosen } as const);
    return write(MESSAGE, written, msg.batch.bytes);
  }
  if (msg.type !== 'appStateSupply') return write(MESSAGE, msg);
  const header = marshalSupplyHeader(msg, msg.app.length);
  return Buffer.concat([header, msg.app, ...marshalSupplyEnd(msg)]);
}

/** Where the bytes of a reply begin in its message. */
const REPLY_HEADER = 24;

/** A reply's message; {@link replyIn} finds the reply in it, unless only its length is told. */
export const marshalReply = (seqno: number, reply: ToldReply): Uint8Array =>
  typeof reply === 'number'
    ? write(MESSAGE, { type: 'replyLength', seqno, reply })
    : write(MESSAGE, { type: 'reply', seqno, reply }, reply);

/** The reply in its message, which is a view of it. */
export const replyIn = (message: Uint8Array): Uint8Array => message.subarray(REPLY_HEADER);

/** What is told besides the application's state. */
export type Told = Omit<Supply, 'app'>;

/** Replies are written without saying of each whether it is whole, if all are. */
function formOf({ replyCache, configurations }: Told) {
  if (replyCache === undefined) return 'appStateSupply';
  if (configurations !== undefined) return 'supplyWithMembers';
  const areWhole = replyCache.every(([, { reply }]) => typeof reply !== 'number');
  return areWhole ? 'supplyWithWholeReplies' : 'supplyWithReplies';
}

/** Where the application's state begins in the message that hands it over. */
export const SUPPLY_HEADER = 40;

/** The bytes before an application's state, whose length is `appBytes`. */
export function marshalSupplyHeader(told: Told, appBytes: number): Uint8Array {
  const { ballot, operation } = told;
  const nothing = { app: new Uint8Array(0), replyCache: [], configurations: [] };
  const message = write(MESSAGE, { type: formOf(told), ballot, operation, ...nothing });
  u64.write(appBytes, message, SUPPLY_HEADER - 8);
  return message.subarray(0, SUPPLY_HEADER);
}

/** What comes after an application's state, in pieces. */
export function* marshalSupplyEnd(told: Told): Generator<Uint8Array> {
  const { replyCache, configurations } = told;
  if (replyCache === undefined) return;
  const each = formOf(told) === 'supplyWithWholeReplies' ? WHOLE_REPLY_OF : REPLY_OF;
  yield write(u64, replyCache.length);
  for (const cached of replyCache) yield write(each, cached);
  if (configurations !== undefined) yield write(CONFIGURATIONS, configurations);
}

/** Where the last byte of a message's case number is. */
export const CASE = 7;

/** The case number of a read. */
export const READ = 16;

/** Whether these bytes, if they are a message, are a client's request. */
export const isRequest = (bytes: Uint8Array): boolean => bytes[CASE] === 0 || bytes[CASE] === READ;

/** The first case number that the original does not have. */
const ADDITIONS = 10;

/** A batch that the reader knows already and expects for an operation, if there is one. */
export type KnownBatch = (operation: number) => Batch | undefined;

/**
 * The message that these bytes are, if they are exactly one; `compatible` says to read only what
 * the original does. Where a proposal or a vote carries the batch that is `known` for its
 * operation, that very batch is in the message.
 */
export function parse(
  bytes: Uint8Array,
  compatible: boolean,
  known?: KnownBatch,
): Message | undefined {
  if (compatible && (bytes[CASE] ?? 0) >= ADDITIONS) return undefined;
  const expected = known && withKnownBatch(bytes, known);
  if (expected !== undefined) return expected;
  const input: ReadCursor = { bytes, at: 0 };
  const msg = MESSAGE.read(input);
  if (msg === undefined || input.at !== bytes.length) return undefined;
  switch (msg.type) {
    case '1b':
      if (compatible && msg.votes.length > MAX_COMPATIBLE_VOTES) return undefined;
      return { ...msg, votes: inOrder(msg.votes) };
    case 'read':
      return { ...msg, type: 'request', isRead: true };
    case 'replyLength':
      return { ...msg, type: 'reply' };
    case 'proposal':
      return { ...msg, type: '2a' };
    case 'supplyWithWholeReplies':
    case 'supplyWithReplies':
    case 'supplyWithMembers':
      return { ...msg, type: 'appStateSupply' };
    default:
      return msg;
  }
}

/** The case number of a 2a that says what is chosen. */
export const PROPOSAL = 19;

/** By their case numbers. */
const PROPOSAL_OR_VOTE: Readonly<Record<number, '2a' | '2b'>> = {
  3: '2a',
  4: '2b',
  [PROPOSAL]: '2a',
};

/** A proposal or a vote with the batch that is known, which is compared and not read. */
function withKnownBatch(bytes: Uint8Array, known: KnownBatch): Message | undefined {
  const input: ReadCursor = { bytes, at: 0 };
  const type = PROPOSAL_OR_VOTE[u64.read(input) ?? 0];
  if (type === undefined) return undefined;
  const ballot = BALLOT.read(input);
  const operation = u64.read(input);
  const chosen = bytes[CASE] === PROPOSAL ? u64.read(input) : undefined;
  const batch = operation === undefined ? undefined : known(operation);
  if (ballot === undefined || operation === undefined || batch === undefined) return undefined;
  if (!isRest(input, batch)) return undefined;
  if (type === '2b' || chosen === undefined) return { type, ballot, operation, batch };
  return { type, ballot, operation, batch, chosen };
}

/** Whether the input's rest is this batch, byte for byte. */
function isRest({ bytes, at }: ReadCursor, batch: Batch): boolean {
  const known = batch.bytes;
  if (bytes.length - at !== known.length) return false;
  if (known.buffer === bytes.buffer && known.byteOffset === bytes.byteOffset + at) return true;
  return Buffer.compare(known, view(bytes, at, bytes.length)) === 0;
}

/**
 * The votes in the order of their operations. Of several for one operation, which no replica should
 * write, the first counts.
 */
function inOrder(votes: Promise1b['votes']): Promise1b['votes'] {
  const isLater = (index: number): boolean =>
    (votes[index]?.[0] ?? 0) > (votes[index - 1]?.[0] ?? 0);
  if (votes.every((_, index) => index === 0 || isLater(index))) return votes;
  const first = new Map<number, Vote>();
  for (const [operation, vote] of votes) if (!first.has(operation)) first.set(operation, vote);
  return [...first].sort(([a], [b]) => a - b);
}

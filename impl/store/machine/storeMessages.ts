/**
 * # Store messages
 *
 * The messages of `spec/apps/storeMessages.ts`, as used by clients and servers. Each has a row with its number, its
 * fields in order and, for an operation, the client's result for each reply. Types, encodings and results are derived
 * from the rows. Decoded values are views into the message, not copies.
 */

import { type ByteString, LENGTH_BYTES, readInt32, type StoredValue } from '../../apps/fields.ts';
import {
  BOOLEAN,
  COUNT,
  decode,
  encode,
  type FieldCodec,
  field,
  INTEGER,
  type IncomingMessage,
  list,
  MAX_LIST_LENGTH,
  type MessageSchema,
  type MessageTable,
  NATURAL,
  type OutgoingMessage,
  oneOf,
  type Text,
  text,
} from '../../apps/messages.ts';
import { showBytes } from '../../support/counts.ts';

/** A key with its value, and with its revision if that was asked for. See the example of {@link StoreClient}. */
export type StoreEntry = readonly [key: Buffer, value: Buffer, revision?: number];

const KEY = text<ByteString>((input) => input.string());
const VALUE = text<StoredValue>((input) => input.storedValue());
const REPLY_FIELD = field<StoredValue, Buffer>('latin1', (input) => input.field());

/** An encoded request or reply. */
const PART = field<Uint8Array, Uint8Array>('latin1', (input) => input.view());

const ENTRY: FieldCodec<readonly [key: ByteString, value: StoredValue], StoreEntry> = {
  size: ([key, value]) => REPLY_FIELD.size(key) + REPLY_FIELD.size(value),
  write: ([key, value], bytes, offset) =>
    REPLY_FIELD.write(value, bytes, REPLY_FIELD.write(key, bytes, offset)),
  read: (input) => [input.field(), input.field()],
};

export const MAX_KEY_BYTES = 4 * 1024 * 1024;
export const MAX_VALUE_BYTES = 64 * 1024 * 1024;
export const MAX_REPLIES_BYTES = 32 * 1024 * 1024;

/** The reply `invalid` does not specify the limit, so error messages list them all. */
export const LIMITS_TEXT =
  `the limits are ${showBytes(MAX_KEY_BYTES)} per key, ${showBytes(MAX_VALUE_BYTES)} per value, `
  + `${MAX_LIST_LENGTH} operations and ${showBytes(MAX_REPLIES_BYTES)} of their replies`;

/** Replies to a failed operation, which changes nothing, with the error text for clients. */
export const FAILURES = {
  full: { number: 4, fields: {}, text: 'The store is full' },
  /** A key or a value is too long, or there are too many in a request. */
  invalid: {
    number: 7,
    fields: {},
    text: `The store rejected the request, because it is too long or has too many parts (${LIMITS_TEXT})`,
  },
  notNumber: {
    number: 9,
    fields: {},
    text: 'The value is not a whole number of 64 bits in decimal',
  },
  overflow: { number: 10, fields: {}, text: 'The sum does not fit into 64 bits' },
  denied: {
    number: 14,
    fields: {},
    text: 'The user has no right to do this with these keys, or has been removed',
  },
} as const satisfies Readonly<Record<string, MessageSchema & { readonly text: string }>>;

export const OPERATION_REPLIES = {
  ...FAILURES,
  found: { number: 1, fields: { value: REPLY_FIELD } },
  notFound: { number: 2, fields: {} },
  stored: { number: 3, fields: {} },
  deleted: { number: 5, fields: {} },
  notDeleted: { number: 6, fields: {} },
  /** A length, or a sum. */
  number: { number: 8, fields: { number: INTEGER } },
  /** A value, and the revision of its key. */
  entry: { number: 22, fields: { value: REPLY_FIELD, revision: NATURAL } },
  stamp: { number: 23, fields: { revision: NATURAL, timerChanges: NATURAL } },
} as const satisfies MessageTable;

const OPERATION_REPLY = oneOf(OPERATION_REPLIES);

const BATCHED_REPLIES = {
  ...OPERATION_REPLIES,
  /** `holds` is true if all conditions held. */
  committed: { number: 12, fields: { holds: BOOLEAN, replies: list(OPERATION_REPLY) } },
  /** `index` is the zero-based index of the failed operation, and `reply` is its reply. */
  aborted: { number: 13, fields: { holds: BOOLEAN, index: COUNT, reply: OPERATION_REPLY } },
  /** The revision of the latest change, how many keys there are, and how many of them expire. */
  status: { number: 15, fields: { revision: NATURAL, keys: NATURAL, expiring: NATURAL } },
  /** Identifies a waiter in the queue of a key. */
  ticket: { number: 19, fields: { ticket: NATURAL } },
} as const satisfies MessageTable;

/** The table of changes, given the codec of their keys and values. */
export function changesWith<Bytes extends FieldCodec<never, unknown>>(bytes: Bytes) {
  const fields = { revision: NATURAL, key: bytes };
  return {
    set: { number: 1, fields: { ...fields, value: bytes } },
    /** The value is too long to be kept with its change. */
    setLong: { number: 2, fields },
    deleted: { number: 3, fields },
    expired: { number: 4, fields },
  } as const satisfies MessageTable;
}

const CHANGES = changesWith(REPLY_FIELD);

/** Changes of the commit that has the revisions from `first` to `last`. `first` is 0 if its change is forgotten. */
const COMMITS = {
  commit: { number: 1, fields: { first: NATURAL, last: NATURAL, changes: list(oneOf(CHANGES)) } },
} as const satisfies MessageTable;

const READ_ENTRIES = {
  entry: { number: 1, fields: { key: REPLY_FIELD, value: REPLY_FIELD, revision: NATURAL } },
} as const satisfies MessageTable;

/** An encoded reply. That of an operation is written in place, which saves a buffer. */
const REPLY_PART: FieldCodec<Uint8Array | OutgoingMessage<typeof OPERATION_REPLIES>, Uint8Array> = {
  size: (reply) =>
    reply instanceof Uint8Array ? PART.size(reply) : LENGTH_BYTES + OPERATION_REPLY.size(reply),
  write(reply, bytes, offset) {
    if (reply instanceof Uint8Array) return PART.write(reply, bytes, offset);
    const end = OPERATION_REPLY.write(reply, bytes, offset + LENGTH_BYTES);
    bytes.writeInt32BE(end - offset - LENGTH_BYTES, offset);
    return end;
  },
  read: PART.read,
};

export const REPLIES = {
  ...BATCHED_REPLIES,
  /** `more` is true if the range has further entries. */
  entries: { number: 11, fields: { more: BOOLEAN, entries: list(ENTRY) } },
  /** All requested changes up to this revision. */
  changed: { number: 16, fields: { revision: NATURAL, changes: list(oneOf(CHANGES)) } },
  /** The changes up to this revision are no longer kept. */
  forgotten: { number: 17, fields: { revision: NATURAL } },
  /** `holds` is true if the watched keys were unchanged. */
  batched: { number: 18, fields: { holds: BOOLEAN, replies: list(oneOf(BATCHED_REPLIES)) } },
  /** The latest revision, and the key's value at it; empty if the key is missing. */
  holder: { number: 20, fields: { revision: NATURAL, value: REPLY_FIELD } },
  /** The replies to the first parts of an `each`. The other parts have had no effect. */
  replies: { number: 21, fields: { replies: list(REPLY_PART) } },
  readEntries: { number: 24, fields: { more: BOOLEAN, entries: list(oneOf(READ_ENTRIES)) } },
  /** All requested changes up to this revision, grouped by the commits that made them. */
  commits: { number: 25, fields: { revision: NATURAL, commits: list(oneOf(COMMITS)) } },
} as const satisfies MessageTable;

/** Replies as the store passes them to the encoder. */
export type SentReply = OutgoingMessage<typeof REPLIES>;
export type SentBatchedReply = OutgoingMessage<typeof BATCHED_REPLIES>;

export type ChangeMessage = IncomingMessage<typeof CHANGES>;
export type StoreFailure = keyof typeof FAILURES;
export type OperationReply = IncomingMessage<typeof OPERATION_REPLIES>;
export type StoreReply = IncomingMessage<typeof REPLIES>;

export const isFailure = (type: StoreReply['type']): type is StoreFailure => type in FAILURES;

/** Maps each successful reply of an operation to the client's result. */
type Results = {
  readonly [Type in OperationReply['type']]?: (
    reply: OperationReply & { readonly type: Type },
  ) => unknown;
};

interface RequestSchema extends MessageSchema {
  /** True if the request is read-only and can bypass the log. */
  readonly reads?: true;
  /** The first version of the store that supports the request. */
  readonly since: number;
}

type Requests = Readonly<Record<string, RequestSchema>>;

const noResult = () => undefined;
const LENGTH = { number: ({ number }) => Number(number) } as const satisfies Results;

/** A value with the revision of its key's last change. See the example of {@link StoreClient.read}. */
export interface StoreValue {
  /** The key's value. */
  readonly value: Buffer;
  /** The revision of the key's last change. Setting a time to live is no change. */
  readonly revision: number;
}

/** Operations, which a transaction may have. */
export const OPERATIONS = {
  get: {
    number: 1,
    since: 1,
    fields: { key: KEY },
    results: { found: ({ value }) => value, notFound: noResult },
    reads: true,
  },
  /** Also removes the key's time to live. */
  set: { number: 2, since: 1, fields: { key: KEY, value: VALUE }, results: { stored: noResult } },
  /** Returns whether the key existed. */
  delete: {
    number: 3,
    since: 1,
    fields: { key: KEY },
    results: { deleted: () => true, notDeleted: () => false },
  },
  length: {
    number: 4,
    since: 1,
    fields: { key: KEY },
    results: { ...LENGTH, notFound: noResult },
    reads: true,
  },
  /** Returns the new length. */
  append: { number: 5, since: 1, fields: { key: KEY, value: VALUE }, results: LENGTH },
  /** Adds to a signed 64-bit decimal value and returns the sum. A missing key counts as 0. */
  add: {
    number: 6,
    since: 1,
    fields: { key: KEY, amount: INTEGER },
    results: { number: ({ number }) => number },
  },
  /** Sets a key, which keeps its time to live. */
  replace: {
    number: 9,
    since: 2,
    fields: { key: KEY, value: VALUE },
    results: { stored: noResult },
  },
  /** Sets a key's time to live, in milliseconds. Returns whether the key exists. */
  expire: {
    number: 10,
    since: 2,
    fields: { key: KEY, ttl: NATURAL },
    results: { stored: () => true, notFound: () => false },
  },
  /** Removes a key's time to live. Returns whether it had one. */
  persist: {
    number: 11,
    since: 2,
    fields: { key: KEY },
    results: { deleted: () => true, notDeleted: () => false },
  },
  /** Returns the remaining time to live: infinity if the key does not expire, `undefined` if it does not exist. */
  ttl: {
    number: 12,
    since: 2,
    fields: { key: KEY },
    results: {
      number: ({ number }) => (number < 0n ? Number.POSITIVE_INFINITY : Number(number)),
      notFound: noResult,
    },
  },
  read: {
    number: 20,
    since: 6,
    fields: { key: KEY },
    results: {
      entry: ({ value, revision }): StoreValue => ({ value, revision }),
      notFound: noResult,
    },
    reads: true,
  },
  revisionOf: {
    number: 21,
    since: 6,
    fields: { key: KEY },
    results: { stamp: ({ revision }) => revision, notFound: noResult },
    reads: true,
  },
  /** Like `expire`, but the key also expires when the leader's wall clock has passed `deadline`. */
  expireAt: {
    number: 22,
    since: 6,
    fields: { key: KEY, ttl: NATURAL, deadline: NATURAL },
    results: { stored: () => true, notFound: () => false },
  },
  /** Returns the number of deleted keys. */
  deletePrefix: { number: 23, since: 6, fields: { prefix: KEY }, results: LENGTH },
} as const satisfies Readonly<Record<string, RequestSchema & { readonly results: Results }>>;

/** The conditions of a transaction. */
export const CONDITIONS = {
  is: { number: 1, since: 1, fields: { key: KEY, value: VALUE } },
  exists: { number: 2, since: 1, fields: { key: KEY } },
  missing: { number: 3, since: 1, fields: { key: KEY } },
  /** The key expires in less than `ttl`. */
  expiresWithin: { number: 4, since: 2, fields: { key: KEY, ttl: NATURAL } },
  /** The key exists and does not expire in less than `ttl`. */
  outlasts: { number: 5, since: 2, fields: { key: KEY, ttl: NATURAL } },
  revision: { number: 6, since: 6, fields: { key: KEY, revision: NATURAL } },
} as const satisfies Requests;

const OPERATION = oneOf(OPERATIONS);

/** The requests allowed in a batch. */
export const BATCHED = {
  ...OPERATIONS,
  /** Executes `operations` if all conditions hold, and `otherwise` if not: all of them or, if one fails, none. */
  transaction: {
    number: 8,
    since: 1,
    fields: {
      conditions: list(oneOf(CONDITIONS)),
      operations: list(OPERATION),
      otherwise: list(OPERATION),
    },
  },
  status: { number: 13, since: 2, fields: {}, reads: true },
  /** Joins the queue of a key that has another value, or renews the waiter's time to live. */
  enqueue: { number: 16, since: 4, fields: { key: KEY, value: KEY, ttl: NATURAL } },
  dequeue: { number: 17, since: 4, fields: { key: KEY, value: KEY } },
} as const satisfies Requests;

const WATCHED = {
  unchanged: { number: 1, since: 2, fields: { key: KEY, since: NATURAL } },
  /** The key exists, and `revisionOf` would still reply with these numbers. */
  untouched: { number: 2, since: 6, fields: { key: KEY, ...OPERATION_REPLIES.stamp.fields } },
} as const satisfies Requests;

const RANGE = { from: KEY, to: KEY, limit: COUNT, keysOnly: BOOLEAN } as const;

const USER_REQUESTS = {
  ...BATCHED,
  /**
   * Returns the entries with `from ≤ key < to` in byte order; an empty `to` means no upper bound. The store may return
   * fewer than `limit` and set `more`. With `keysOnly`, values are left empty.
   */
  range: { number: 7, since: 1, fields: RANGE, reads: true },
  /** Like `range`, with the revision of each key. */
  readRange: { number: 24, since: 6, fields: RANGE, reads: true },
  /** The changes after a revision, of keys that begin with `prefix`. */
  changes: { number: 14, since: 2, fields: { prefix: KEY, since: NATURAL }, reads: true },
  /** Like `changes`, grouped by commit. With `isKey`, only the key that equals `prefix` matches. */
  commits: {
    number: 25,
    since: 6,
    fields: { prefix: KEY, isKey: BOOLEAN, since: NATURAL },
    reads: true,
  },
  /** Executes the requests in one step, each independently of the others, unless a watched key has changed. */
  batch: {
    number: 15,
    since: 2,
    fields: { watched: list(oneOf(WATCHED)), requests: list(oneOf(BATCHED)) },
  },
  /** Returns the ticket while it is waiting for the key, and the key's holder afterwards. */
  turn: { number: 18, since: 4, fields: { key: KEY, ticket: NATURAL }, reads: true },
  /** Handles the requests in order, each as if it had come alone, until their replies or their work exceed a limit. */
  each: {
    number: 19,
    since: 5,
    fields: { readOnly: BOOLEAN, maxReplyBytes: COUNT, requests: list(PART) },
  },
} as const satisfies Requests;

export const REQUESTS = {
  ...USER_REQUESTS,
  /** A request with the rights of the user that has this key. Only servers may send it. */
  as: { number: 100, since: 2, fields: { user: KEY, request: oneOf(USER_REQUESTS) } },
} as const satisfies Requests;

export type BatchedRequest = OutgoingMessage<typeof BATCHED>;
export type UserRequest = OutgoingMessage<typeof USER_REQUESTS>;
/**
 * An operation: an object with `type`, the fields of its type, and `key` unless it has a `prefix`.
 * See the example of {@link StoreClient.transaction}.
 *
 * | type | fields | effect and result |
 * | --- | --- | --- |
 * | `get` | | returns the value, or `undefined` |
 * | `read` | | returns `{ value, revision }`, or `undefined` |
 * | `revisionOf` | | returns the key's revision, or `undefined` |
 * | `set` | `value` | sets the key, and removes its time to live |
 * | `replace` | `value` | sets the key, and keeps its time to live |
 * | `delete` | | deletes the key, and returns whether it existed |
 * | `deletePrefix` | `prefix` | deletes all keys with the prefix, and returns their number |
 * | `length` | | returns the value's length in bytes, or `undefined` |
 * | `append` | `value` | appends to the value, and returns the resulting length |
 * | `add` | `amount` | adds a bigint to a signed 64-bit decimal value (0 if missing), and returns the sum |
 * | `expire` | `ttl` | sets the time to live in milliseconds, and returns whether the key exists |
 * | `expireAt` | `ttl`, `deadline` | like `expire`, but at the latest when the leader's wall clock passes `deadline`, in ms since 1970 |
 * | `persist` | | removes the time to live, and returns whether there was one |
 * | `ttl` | | returns the remaining time to live, `Infinity` without one, or `undefined` without the key |
 */
export type StoreOperation = OutgoingMessage<typeof OPERATIONS>;
/**
 * A condition of a transaction: an object with `type`, `key` and the fields of its type.
 * See the example of {@link StoreClient.transaction}.
 *
 * | type | fields | holds if the key |
 * | --- | --- | --- |
 * | `is` | `value` | has this value |
 * | `exists` | | exists |
 * | `missing` | | does not exist |
 * | `revision` | `revision` | exists, and has this revision |
 * | `expiresWithin` | `ttl` | expires in less than `ttl` milliseconds |
 * | `outlasts` | `ttl` | exists, and does not expire in less than `ttl` milliseconds |
 */
export type Condition = OutgoingMessage<typeof CONDITIONS>;
export type StoreRequest = OutgoingMessage<typeof REQUESTS>;
export type Transaction = StoreRequest & { readonly type: 'transaction' };

/** The result of an operation. */
export type ResultOf<Type extends StoreOperation['type']> = {
  [Reply in keyof (typeof OPERATIONS)[Type]['results']]: (typeof OPERATIONS)[Type]['results'][Reply] extends (
    reply: never,
  ) => infer Result
    ? Result
    : never;
}[keyof (typeof OPERATIONS)[Type]['results']];

/** True if the request can bypass the log. */
export function isReadOnly(request: StoreRequest | IncomingMessage<typeof REQUESTS>): boolean {
  if (request.type === 'as') return isReadOnly(request.request);
  if (request.type === 'each') return request.readOnly;
  return request.type === 'transaction'
    ? request.operations.every(isReadOnly) && request.otherwise.every(isReadOnly)
    : 'reads' in REQUESTS[request.type];
}

/** Returns the first version of the store that supports a request and everything nested in it. */
export function versionOf(request: StoreRequest): number {
  let version: number = REQUESTS[request.type].since;
  const raise = (since: number): void => {
    version = Math.max(version, since);
  };
  if (request.type === 'as') raise(versionOf(request.request));
  if (request.type === 'batch') {
    for (const { type } of request.watched) raise(WATCHED[type].since);
    for (const each of request.requests) raise(versionOf(each));
  }
  if (request.type !== 'transaction') return version;
  for (const { type } of request.conditions) raise(CONDITIONS[type].since);
  for (const { type } of request.operations) raise(OPERATIONS[type].since);
  for (const { type } of request.otherwise) raise(OPERATIONS[type].since);
  return version;
}

/** An encoded message begins with its number, the *tag*. */
export const TAG_BYTES = 4;

/** The length of the header that `as` puts before a request of the user with a key of this length. */
export const userHeaderBytes = (keyLength: number): number => TAG_BYTES + LENGTH_BYTES + keyLength;

/** Returns the length of that header in an encoded request, or 0 without one. */
export const userHeaderBytesOf = (request: Uint8Array): number =>
  readInt32(request, 0) === REQUESTS.as.number ? userHeaderBytes(readInt32(request, TAG_BYTES)) : 0;

/** Returns the tag of an encoded request, or of the one inside `as`. The result is arbitrary for malformed bytes. */
export const tagOf = (request: Uint8Array): number =>
  readInt32(request, userHeaderBytesOf(request));

const REQUEST = oneOf(REQUESTS);
const REPLY = oneOf(REPLIES);

/** Throws a TypeError if a key or value is neither bytes nor a well-formed string. */
export const encodeRequest = (request: StoreRequest): Buffer => encode(REQUEST, request);

/** Returns `undefined` if the bytes are malformed. */
export const decodeReply = (bytes: Uint8Array): StoreReply | undefined => decode(REPLY, bytes);

/** Returns `undefined` if the bytes are not a request that this version of the store supports. */
export const decodeRequest = (
  bytes: Uint8Array,
  version?: number,
): IncomingMessage<typeof REQUESTS> | undefined => decode(REQUEST, bytes, version);

export const encodeReply = (reply: SentReply): Buffer => encode(REPLY, reply);

/** Replies without fields. Callers never modify a reply, so each is encoded once. */
const EMPTY_REPLIES: ReadonlyMap<string, Uint8Array> = new Map(
  Object.entries(OPERATION_REPLIES)
    .filter(([, { fields }]) => Object.keys(fields).length === 0)
    .map(([type]) => [type, encodeReply({ type } as SentReply)]),
);

export const encodeCached = (reply: SentReply): Uint8Array =>
  EMPTY_REPLIES.get(reply.type) ?? encodeReply(reply);

/** Encoded sizes in bytes. */
export const sizeOfReply = REPLY.size;
export const sizeOfEntry = ENTRY.size;

/**
 * Builds a poll that waits for one key to change, and needs only the right to read that key. If the key is unchanged,
 * the reply has `holds` set and contains the store's revision.
 */
export const keyPoll = (key: Text, since: number): UserRequest => ({
  type: 'batch',
  watched: [{ type: 'unchanged', key, since }],
  requests: [{ type: 'status' }],
});

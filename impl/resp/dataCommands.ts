/**
 * # Data commands
 *
 * Each command is translated into one atomic request to the service. Only `KEYS` and one script need several.
 */
import { ENTRY_BYTES } from '../apps/entryMap.ts';
import type {
  OperationReply,
  StoreOperation,
  Transaction,
} from '../store/machine/storeMessages.ts';
import {
  EXPIRY_OPTIONS,
  EXPIRY_SYNTAX,
  expire,
  expireOperation,
  expiryIn,
  timeLeft,
  UNITS,
} from './expiry.ts';
import { listKeys, scan } from './listing.ts';
import {
  ErrorReply,
  NOT_AN_INTEGER,
  OK,
  type RespReply,
  StatusReply,
  SYNTAX_ERROR,
  unknownSubcommand,
  wrongArity,
} from './replies.ts';
import {
  count,
  type DataCommand,
  expectNumber,
  expectStatus,
  expectValue,
  planAll,
  planOne,
  planTransaction,
  type RequestPlan,
  STATUS,
} from './requestPlan.ts';
import { evaluate, hashOf } from './scripts.ts';
import { type OptionGroups, type Options, parseInteger, parseOptions, toToken } from './words.ts';

type Definition = readonly [syntax: string, summary: string, ask: DataCommand['ask']];

/** Defines one command per time unit, such as `EXPIRE` for `EX`. */
const forUnits = (
  names: Partial<Record<keyof typeof UNITS, string>>,
  define: (unit: (typeof UNITS)[keyof typeof UNITS], token: Buffer) => Definition,
): Record<string, Definition> =>
  Object.fromEntries(
    Object.entries(names).map(([token, name]) => [
      name,
      define(UNITS[token as keyof typeof UNITS], Buffer.from(token)),
    ]),
  );

const READ_COMMANDS: Readonly<Record<string, Definition>> = {
  GET: [
    'key',
    'Returns the value of a key',
    ([, key]) => planOne({ type: 'get', key }, expectValue),
  ],
  MGET: [
    'key...',
    'Returns the values of keys',
    ([, ...keys]) =>
      planAll(
        keys.map((key) => ({ type: 'get', key })),
        (replies) => replies.map(expectValue),
      ),
  ],
  STRLEN: [
    'key',
    'Returns the length of the value of a key, in bytes',
    ([, key]) => planOne({ type: 'length', key }, (reply) => expectNumber(reply) ?? 0),
  ],
  EXISTS: [
    'key...',
    'Returns how many of the keys exist',
    ([, ...keys]) =>
      planAll(
        keys.map((key) => ({ type: 'length', key })),
        (replies) => count(replies, (reply) => expectNumber(reply) !== undefined),
      ),
  ],
  GETRANGE: [
    'key start end',
    'Returns a substring of the value of a key',
    ([, key, start, end]) => getRange(key, parseInteger(start), parseInteger(end)),
  ],
  TYPE: [
    'key',
    'Returns the type of a key: string, or none',
    ([, key]) =>
      planOne(
        { type: 'length', key },
        (reply) => new StatusReply(expectNumber(reply) === undefined ? 'none' : 'string'),
      ),
  ],
  MEMORY: [
    'USAGE [key] [SAMPLES count]',
    "Returns how many bytes of the store's budget a key and its value take",
    ([, word, ...[key, ...options]]) => memoryUsage(word, key, options),
  ],
  DBSIZE: [
    '',
    'Returns the number of keys',
    () => ({ request: STATUS, answer: (reply) => expectStatus(reply).keys }),
  ],
  ...forUnits({ EX: 'TTL', PX: 'PTTL', EXAT: 'EXPIRETIME', PXAT: 'PEXPIRETIME' }, (unit) => [
    'key',
    `Returns when a key expires, in ${unit.name}; -1 if it does not, and -2 if it is missing`,
    ([, key]) => timeLeft(key, unit),
  ]),
};

/** These commands read ranges, which are not allowed in a batch. */
const LIST_COMMANDS: Readonly<Record<string, Definition>> = {
  SCAN: [
    'cursor [MATCH pattern] [COUNT count] [TYPE type]',
    'Lists the keys incrementally. Start with cursor 0, and stop when 0 is returned',
    ([, cursor, ...options], scans) => scan(cursor, options, scans),
  ],
  KEYS: ['pattern', 'Lists the keys that match a pattern', ([, pattern]) => listKeys(pattern)],
};

const countDeleted = (replies: readonly OperationReply[]): number =>
  count(replies, ({ type }) => type === 'deleted');

const remove: DataCommand['ask'] = ([, ...keys]) =>
  planAll(
    keys.map((key) => ({ type: 'delete', key })),
    countDeleted,
  );

const WRITE_COMMANDS: Readonly<Record<string, Definition>> = {
  SET: [
    `key value [NX|XX|IFEQ expected|IFNE unexpected] [GET] [${EXPIRY_SYNTAX}|KEEPTTL]`,
    'Sets a key; with NX only if it is missing, XX if it exists, IFEQ if it has that value, IFNE if not. GET returns the old value',
    ([name, key, value, ...options]) => set(name, key, value, options),
  ],
  ...forUnits({ EX: 'SETEX', PX: 'PSETEX' }, (unit, token) => [
    `key ${unit.name} value`,
    'Sets a key with a time to live',
    ([name, key, time, value]) => set(name, key, value as Buffer, [token, time]),
  ]),
  ...forUnits({ EX: 'EXPIRE', PX: 'PEXPIRE', EXAT: 'EXPIREAT', PXAT: 'PEXPIREAT' }, (unit) => [
    `key ${unit.name} [NX|XX|GT|LT]`,
    'Sets when a key expires; with NX only if it does not, XX if it does, GT if that is later, LT if earlier',
    (words) => expire(words, unit),
  ]),
  PERSIST: [
    'key',
    'Removes the time to live of a key',
    ([, key]) => planOne({ type: 'persist', key }, ({ type }) => (type === 'deleted' ? 1 : 0)),
  ],
  GETEX: [
    `key [${EXPIRY_SYNTAX}|PERSIST]`,
    'Returns the value of a key, and sets or removes its time to live',
    ([name, key, ...options]) => getEx(name, key, options),
  ],
  GETSET: [
    'key value',
    'Sets a key, and returns its old value',
    ([name, key, value]) => set(name, key, value, [Buffer.from('GET')]),
  ],
  GETDEL: [
    'key',
    'Deletes a key, and returns its value',
    ([, key]) =>
      planAll(
        [
          { type: 'get', key },
          { type: 'delete', key },
        ],
        ([old]) => old && expectValue(old),
      ),
  ],
  SETNX: ['key value', 'Sets a key if it is missing', ([, ...pair]) => setMissing('setnx', pair)],
  MSETNX: [
    '(key value)...',
    'Sets keys if all of them are missing',
    ([, ...pairs]) => setMissing('msetnx', pairs),
  ],
  MSET: [
    '(key value)...',
    'Sets keys',
    ([, ...pairs]) => {
      const operations = toSetOperations(pairs);
      return operations === undefined ? wrongArity('mset') : planAll(operations, () => OK);
    },
  ],
  DEL: ['key...', 'Deletes keys, and returns how many existed', remove],
  UNLINK: ['key...', 'Deletes keys, as DEL does', remove],
  DELEX: [
    'key [IFEQ expected|IFNE unexpected]',
    'Deletes a key; with IFEQ only if it has that value, with IFNE only if it has another',
    ([, key, ...options]) => delEx(key, options),
  ],
  DELIFEQ: [
    'key expected',
    'Deletes a key if it has this value',
    ([, key, value]) => deleteIf(key, new Map([['IFEQ', value]])),
  ],
  APPEND: [
    'key value',
    'Appends to the value of a key, and returns the new length',
    ([, key, value]) => planOne({ type: 'append', key, value }, expectNumber),
  ],
  INCR: [
    'key',
    'Increments the integer value of a key by 1',
    ([, key]) => planOne({ type: 'add', key, amount: 1n }, expectNumber),
  ],
  DECR: [
    'key',
    'Decrements the integer value of a key by 1',
    ([, key]) => planOne({ type: 'add', key, amount: -1n }, expectNumber),
  ],
  INCRBY: [
    'key increment',
    'Increments the integer value of a key',
    ([, key, text]) => add(key, parseInteger(text)),
  ],
  DECRBY: [
    'key decrement',
    'Decrements the integer value of a key',
    ([, key, text]) => subtract(key, parseInteger(text)),
  ],
  EVAL: [
    'script numkeys [key]... [arg]...',
    "Emulates one of redis-py's lock scripts. Lua is not supported",
    ([, script, ...words]) => evaluate(hashOf(script), words, 'text'),
  ],
  EVALSHA: [
    'sha1 numkeys [key]... [arg]...',
    'Like EVAL, for the script with this hash',
    ([, hash, ...words]) => evaluate(toToken(hash).toLowerCase(), words, 'hash'),
  ],
};

/** All data commands, by upper-case name. */
export const DATA_COMMANDS: Readonly<Record<string, DataCommand>> = Object.fromEntries(
  [READ_COMMANDS, LIST_COMMANDS, WRITE_COMMANDS].flatMap((definitions) =>
    Object.entries(definitions).map(([name, [syntax, summary, ask]]) => [
      name,
      {
        syntax,
        summary,
        ask,
        isWriting: definitions === WRITE_COMMANDS,
        isQueued: definitions !== LIST_COMMANDS,
      },
    ]),
  ),
);

/** Redis also compares digests of values, which the store cannot do. */
const DIGEST_OPTIONS = { IFDEQ: 1, IFDNE: 1 } as const;
const NO_DIGESTS = new ErrorReply('ERR this server has no digests of values: use IFEQ or IFNE');
const COMPARISON_OPTIONS = { IFEQ: 1, IFNE: 1, ...DIGEST_OPTIONS } as const;

const SET_OPTIONS: OptionGroups = [
  { NX: 0, XX: 0, ...COMPARISON_OPTIONS },
  { GET: 0 },
  { ...EXPIRY_OPTIONS, KEEPTTL: 0 },
];
const GETEX_OPTIONS: OptionGroups = [{ ...EXPIRY_OPTIONS, PERSIST: 0 }];

const hasDigest = (options: Options): boolean =>
  Object.keys(DIGEST_OPTIONS).some((token) => options.has(token));

function set(
  name: Buffer,
  key: Buffer,
  value: Buffer,
  words: readonly Buffer[],
): RequestPlan | ErrorReply {
  const plain: StoreOperation = { type: 'set', key, value };
  if (words.length === 0) return planOne(plain, () => OK);
  const options = parseOptions(words, SET_OPTIONS);
  if (options === undefined) return SYNTAX_ERROR;
  const expiry = expiryIn(name, options);
  if (expiry instanceof ErrorReply) return expiry;
  if (hasDigest(options)) return NO_DIGESTS;
  if (options.has('KEEPTTL')) {
    const { request: fallback } = setIf(options, key, [plain]);
    return { ...setIf(options, key, [{ type: 'replace', key, value }]), fallback };
  }
  if (expiry === undefined) return setIf(options, key, [plain]);
  const expiring = expireOperation(key, expiry);
  return setIf(options, key, expiry.ttl > 0 ? [plain, expiring] : [expiring]);
}

/**
 * Returns a transaction that executes `reads`, and then `writes` if the condition among the options holds. The store has no
 * condition for `IFNE`, so that one swaps the branches.
 */
function conditional(
  options: Options,
  key: Buffer,
  writes: readonly StoreOperation[],
  reads: readonly StoreOperation[] = [],
): Omit<Transaction, 'type'> {
  const branches = { operations: [...reads, ...writes], otherwise: reads };
  if (options.has('NX')) return { conditions: [{ type: 'missing', key }], ...branches };
  if (options.has('XX')) return { conditions: [{ type: 'exists', key }], ...branches };
  const value = options.get('IFEQ') ?? options.get('IFNE');
  if (value === undefined) return { conditions: [], ...branches };
  const conditions = [{ type: 'is', key, value } as const];
  if (options.has('IFEQ')) return { conditions, ...branches };
  return { conditions, operations: branches.otherwise, otherwise: branches.operations };
}

/** Plans the writes of a `SET` according to its condition and its option `GET`. */
function setIf(options: Options, key: Buffer, writes: readonly StoreOperation[]): RequestPlan {
  if (options.has('GET')) {
    const transaction = conditional(options, key, writes, [{ type: 'get', key }]);
    return planTransaction(transaction, ([old]) => old && expectValue(old));
  }
  const transaction = conditional(options, key, writes);
  if (transaction.conditions.length === 0) return planAll(writes, () => OK);
  return planTransaction(transaction, (replies) => (replies.length > 0 ? OK : undefined));
}

const deleteIf = (key: Buffer, options: Options): RequestPlan =>
  planTransaction(conditional(options, key, [{ type: 'delete', key }]), countDeleted);

const INVALID_CONDITION = new ErrorReply('ERR Invalid condition. Use IFEQ, IFNE, IFDEQ, or IFDNE');

function delEx(key: Buffer, words: readonly Buffer[]): RequestPlan | ErrorReply {
  if (words.length === 0) return planAll([{ type: 'delete', key }], countDeleted);
  if (words.length !== 2) return wrongArity('delex');
  const options = parseOptions(words, [COMPARISON_OPTIONS]);
  if (options === undefined) return failIfExists(key, INVALID_CONDITION, 0);
  return hasDigest(options) ? NO_DIGESTS : deleteIf(key, options);
}

/** Redis looks for the key before it checks some arguments. */
const failIfExists = (key: Buffer, error: ErrorReply, ifMissing: RespReply): RequestPlan =>
  planOne({ type: 'length', key }, (reply) =>
    expectNumber(reply) === undefined ? ifMissing : error,
  );

function getEx(name: Buffer, key: Buffer, words: readonly Buffer[]): RequestPlan | ErrorReply {
  const options = parseOptions(words, GETEX_OPTIONS);
  if (options === undefined) return SYNTAX_ERROR;
  const expiry = expiryIn(name, options);
  if (expiry instanceof ErrorReply) return failIfExists(key, expiry, undefined);
  const operations: StoreOperation[] = [{ type: 'get', key }];
  if (expiry !== undefined) operations.push(expireOperation(key, expiry));
  if (options.has('PERSIST')) operations.push({ type: 'persist', key });
  return planAll(operations, ([old]) => old && expectValue(old));
}

/** Both offsets are inclusive. Negative ones count from the end of the value. */
function getRange(
  key: Buffer,
  start: bigint | undefined,
  end: bigint | undefined,
): RequestPlan | ErrorReply {
  if (start === undefined || end === undefined) return NOT_AN_INTEGER;
  return planOne({ type: 'get', key }, (reply) => {
    const value = expectValue(reply);
    if (value === undefined || (start < 0 && start > end && end < 0)) return '';
    const index = (position: bigint): number =>
      Math.max(0, Number(position) + (position < 0 ? value.length : 0));
    return value.subarray(index(start), index(end) + 1);
  });
}

function memoryUsage(
  word: Buffer,
  key: Buffer | undefined,
  options: readonly Buffer[],
): RequestPlan | ErrorReply {
  if (toToken(word) !== 'USAGE' || key === undefined) return unknownSubcommand(word, 'USAGE');
  if (options.length > 0 && (options.length !== 2 || toToken(options[0]) !== 'SAMPLES'))
    return SYNTAX_ERROR;
  return planOne({ type: 'length', key }, (reply) => {
    const length = expectNumber(reply);
    return length === undefined ? undefined : Number(length) + key.length + ENTRY_BYTES;
  });
}

/** Sets all keys, or none if one of them exists. */
function setMissing(name: string, pairs: readonly Buffer[]): RequestPlan | ErrorReply {
  const operations = toSetOperations(pairs);
  if (operations === undefined) return wrongArity(name);
  const conditions = operations.map(({ key }) => ({ type: 'missing', key }) as const);
  return planTransaction({ conditions, operations }, (_, holds) => (holds ? 1 : 0));
}

/** Pairs up alternating keys and values. Returns `undefined` if the last value is missing. */
function toSetOperations(
  pairs: readonly Buffer[],
): readonly (StoreOperation & { readonly type: 'set' })[] | undefined {
  if (pairs.length % 2 === 1) return undefined;
  return pairs.flatMap((key, position) => {
    const value = position % 2 === 0 ? pairs[position + 1] : undefined;
    return value === undefined ? [] : [{ type: 'set', key, value } as const];
  });
}

const add = (key: Buffer, amount: bigint | undefined): RequestPlan | ErrorReply =>
  amount === undefined ? NOT_AN_INTEGER : planOne({ type: 'add', key, amount }, expectNumber);

const MIN_INT64 = -(2n ** 63n);

const subtract = (key: Buffer, amount: bigint | undefined): RequestPlan | ErrorReply =>
  amount === MIN_INT64
    ? new ErrorReply('ERR decrement would overflow')
    : add(key, amount === undefined ? undefined : -amount);

/**
 * # Commands that concern keys
 *
 * Each becomes one request of the service, which takes effect at one moment. Only `KEYS` and one script need several.
 */
import { ENTRY_BYTES } from '../apps/entryMap.ts';
import type { Condition, StoreOperation } from '../apps/storeMessages.ts';
import { EXPIRY_SYNTAX, expire, expiring, optionsIn, timeLeft, UNITS } from './expiry.ts';
import { listKeys, scan } from './listing.ts';
import {
  all,
  count,
  numberIn,
  one,
  provided,
  type Question,
  STATUS,
  type Steps,
  statusIn,
  valueIn,
} from './questions.ts';
import {
  Failure,
  NO_INTEGER,
  OK,
  Status,
  SYNTAX,
  unknownSubcommand,
  wrongArity,
} from './replies.ts';
import type { Scans } from './scans.ts';
import { evaluate, hashOf } from './scripts.ts';
import { type GivenWords, integerIn, tokenIn } from './words.ts';

export interface DataCommand {
  /** As `commands.ts` reads it. */
  readonly syntax: string;
  readonly summary: string;
  readonly isWriting: boolean;
  /** Whether it may be in a transaction. */
  readonly isQueued: boolean;
  ask(words: GivenWords, scans: Scans): Question | Steps | Failure;
}

type Definition = readonly [syntax: string, summary: string, ask: DataCommand['ask']];

/** A command for each way to give a time, such as `EXPIRE` for `EX`. */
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

const READING: Readonly<Record<string, Definition>> = {
  GET: ['key', 'Gives the value of a key', ([, key]) => one({ type: 'get', key }, valueIn)],
  MGET: [
    'key...',
    'Gives the values of keys',
    ([, ...keys]) =>
      all(
        keys.map((key) => ({ type: 'get', key })),
        (replies) => replies.map(valueIn),
      ),
  ],
  STRLEN: [
    'key',
    'Gives the length of the value of a key, in bytes',
    ([, key]) => one({ type: 'length', key }, (reply) => numberIn(reply) ?? 0),
  ],
  EXISTS: [
    'key...',
    'Tells how many of the keys exist',
    ([, ...keys]) =>
      all(
        keys.map((key) => ({ type: 'length', key })),
        (replies) => count(replies, (reply) => numberIn(reply) !== undefined),
      ),
  ],
  GETRANGE: [
    'key start end',
    'Gives a part of the value of a key',
    ([, key, start, end]) => getRange(key, integerIn(start), integerIn(end)),
  ],
  TYPE: [
    'key',
    'Gives the type of a key: string, or none',
    ([, key]) =>
      one(
        { type: 'length', key },
        (reply) => new Status(numberIn(reply) === undefined ? 'none' : 'string'),
      ),
  ],
  MEMORY: [
    'USAGE [key] [SAMPLES count]',
    "Tells how many bytes of the store's budget a key and its value take",
    ([, word, ...[key, ...options]]) => memoryUsage(word, key, options),
  ],
  DBSIZE: [
    '',
    'Tells how many keys there are',
    () => ({ request: STATUS, answer: (reply) => statusIn(reply).keys }),
  ],
  ...forUnits({ EX: 'TTL', PX: 'PTTL', EXAT: 'EXPIRETIME', PXAT: 'PEXPIRETIME' }, (unit) => [
    'key',
    `Tells when a key expires, in ${unit.name}; -1 if it does not, and -2 if it is missing`,
    ([, key]) => timeLeft(key, unit),
  ]),
};

/** They read ranges, which cannot be in a batch. */
const LISTING: Readonly<Record<string, Definition>> = {
  SCAN: [
    'cursor [MATCH pattern] [COUNT count] [TYPE type]',
    'Lists the keys, a part at a time. Begin with cursor 0, and end when you get 0',
    ([, cursor, ...options], scans) => scan(cursor, options, scans),
  ],
  KEYS: ['pattern', 'Lists the keys that match a pattern', ([, pattern]) => listKeys(pattern)],
};

const remove: DataCommand['ask'] = ([, ...keys]) =>
  all(
    keys.map((key) => ({ type: 'delete', key })),
    (replies) => count(replies, ({ type }) => type === 'deleted'),
  );

const WRITING: Readonly<Record<string, Definition>> = {
  SET: [
    `key value [NX|XX] [GET] [${EXPIRY_SYNTAX}|KEEPTTL]`,
    'Sets a key; with NX only if it is missing, with XX only if it exists. GET gives the value before',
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
    ([, key]) => one({ type: 'persist', key }, ({ type }) => (type === 'deleted' ? 1 : 0)),
  ],
  GETEX: [
    `key [${EXPIRY_SYNTAX}|PERSIST]`,
    'Gives the value of a key, and sets or removes its time to live',
    ([name, key, ...options]) => getEx(name, key, options),
  ],
  GETSET: [
    'key value',
    'Sets a key, and gives the value before',
    ([name, key, value]) => set(name, key, value, [Buffer.from('GET')]),
  ],
  GETDEL: [
    'key',
    'Deletes a key, and gives its value',
    ([, key]) =>
      all(
        [
          { type: 'get', key },
          { type: 'delete', key },
        ],
        ([old]) => old && valueIn(old),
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
      const operations = setsOf(pairs);
      return operations === undefined ? wrongArity('mset') : all(operations, () => OK);
    },
  ],
  DEL: ['key...', 'Deletes keys, and tells how many there were', remove],
  UNLINK: ['key...', 'Deletes keys, as DEL does', remove],
  APPEND: [
    'key value',
    'Appends to the value of a key, and gives the new length',
    ([, key, value]) => one({ type: 'append', key, value }, numberIn),
  ],
  INCR: [
    'key',
    'Adds 1 to the number that a key has',
    ([, key]) => one({ type: 'add', key, amount: 1n }, numberIn),
  ],
  DECR: [
    'key',
    'Subtracts 1 from the number that a key has',
    ([, key]) => one({ type: 'add', key, amount: -1n }, numberIn),
  ],
  INCRBY: [
    'key increment',
    'Adds to the number that a key has',
    ([, key, text]) => add(key, integerIn(text)),
  ],
  DECRBY: [
    'key decrement',
    'Subtracts from the number that a key has',
    ([, key, text]) => subtract(key, integerIn(text)),
  ],
  EVAL: [
    'script numkeys [key]... [arg]...',
    "Does what one of the scripts of redis-py's lock does. There is no Lua",
    ([, script, ...words]) => evaluate(hashOf(script), words, 'text'),
  ],
  EVALSHA: [
    'sha1 numkeys [key]... [arg]...',
    'Does what EVAL does, for the script with this hash',
    ([, hash, ...words]) => evaluate(tokenIn(hash).toLowerCase(), words, 'hash'),
  ],
};

/** By name, in capitals. */
export const DATA_COMMANDS: Readonly<Record<string, DataCommand>> = Object.fromEntries(
  [READING, LISTING, WRITING].flatMap((definitions) =>
    Object.entries(definitions).map(([name, [syntax, summary, ask]]) => [
      name,
      {
        syntax,
        summary,
        ask,
        isWriting: definitions === WRITING,
        isQueued: definitions !== LISTING,
      },
    ]),
  ),
);

function set(
  name: Buffer,
  key: Buffer,
  value: Buffer,
  words: readonly Buffer[],
): Question | Failure {
  const plain: StoreOperation = { type: 'set', key, value };
  if (words.length === 0) return one(plain, () => OK);
  const options = optionsIn(name, words, ['NX', 'XX', 'GET'], 'KEEPTTL');
  if (options === undefined || (options.flags.has('NX') && options.flags.has('XX'))) return SYNTAX;
  const { flags, ttl } = options;
  if (ttl instanceof Failure) return ttl;
  if (flags.has('KEEPTTL')) {
    const { request: fallback } = setIf(flags, key, [plain]);
    return { ...setIf(flags, key, [{ type: 'replace', key, value }]), fallback };
  }
  if (ttl === undefined) return setIf(flags, key, [plain]);
  return setIf(flags, key, ttl > 0 ? [plain, expiring(key, ttl)] : [expiring(key, ttl)]);
}

/** Executes the writes of a `SET` as its flags `NX`, `XX` and `GET` say. */
function setIf(
  flags: ReadonlySet<string>,
  key: Buffer,
  writes: readonly StoreOperation[],
): Question {
  const [nx, xx, get] = ['NX', 'XX', 'GET'].map((flag) => flags.has(flag));
  const conditions: Condition[] = nx
    ? [{ type: 'missing', key }]
    : xx
      ? [{ type: 'exists', key }]
      : [];
  if (get) {
    const read: StoreOperation = { type: 'get', key };
    const branches = { conditions, operations: [read, ...writes], otherwise: [read] };
    return provided(branches, ([old]) => old && valueIn(old));
  }
  if (conditions.length === 0) return all(writes, () => OK);
  return provided({ conditions, operations: writes }, (_, holds) => (holds ? OK : undefined));
}

function getEx(name: Buffer, key: Buffer, words: readonly Buffer[]): Question | Failure {
  const options = optionsIn(name, words, [], 'PERSIST');
  if (options === undefined) return SYNTAX;
  const { flags, ttl } = options;
  // Redis looks for the key before it checks the time.
  if (ttl instanceof Failure) {
    return one({ type: 'length', key }, (reply) =>
      numberIn(reply) === undefined ? undefined : ttl,
    );
  }
  const operations: StoreOperation[] = [{ type: 'get', key }];
  if (ttl !== undefined) operations.push(expiring(key, ttl));
  if (flags.has('PERSIST')) operations.push({ type: 'persist', key });
  return all(operations, ([old]) => old && valueIn(old));
}

/** Both ends are included. Negative ones count from the end of the value. */
function getRange(
  key: Buffer,
  start: bigint | undefined,
  end: bigint | undefined,
): Question | Failure {
  if (start === undefined || end === undefined) return NO_INTEGER;
  return one({ type: 'get', key }, (reply) => {
    const value = valueIn(reply);
    if (value === undefined || (start < 0 && start > end && end < 0)) return '';
    const index = (at: bigint): number => Math.max(0, Number(at) + (at < 0 ? value.length : 0));
    return value.subarray(index(start), index(end) + 1);
  });
}

function memoryUsage(
  word: Buffer,
  key: Buffer | undefined,
  options: readonly Buffer[],
): Question | Failure {
  if (tokenIn(word) !== 'USAGE' || key === undefined) return unknownSubcommand(word, 'USAGE');
  if (options.length > 0 && (options.length !== 2 || tokenIn(options[0]) !== 'SAMPLES'))
    return SYNTAX;
  return one({ type: 'length', key }, (reply) => {
    const length = numberIn(reply);
    return length === undefined ? undefined : Number(length) + key.length + ENTRY_BYTES;
  });
}

/** Sets all keys, or none if one of them exists. */
function setMissing(name: string, pairs: readonly Buffer[]): Question | Failure {
  const operations = setsOf(pairs);
  if (operations === undefined) return wrongArity(name);
  const conditions = operations.map(({ key }) => ({ type: 'missing', key }) as const);
  return provided({ conditions, operations }, (_, holds) => (holds ? 1 : 0));
}

/** Keys and values in turn; nothing if the last value is missing. */
function setsOf(pairs: readonly Buffer[]): readonly StoreOperation[] | undefined {
  if (pairs.length % 2 === 1) return undefined;
  return pairs.flatMap((key, at) => {
    const value = at % 2 === 0 ? pairs[at + 1] : undefined;
    return value === undefined ? [] : [{ type: 'set', key, value } as const];
  });
}

const add = (key: Buffer, amount: bigint | undefined): Question | Failure =>
  amount === undefined ? NO_INTEGER : one({ type: 'add', key, amount }, numberIn);

const LEAST = -(2n ** 63n);

const subtract = (key: Buffer, amount: bigint | undefined): Question | Failure =>
  amount === LEAST
    ? new Failure('ERR decrement would overflow')
    : add(key, amount === undefined ? undefined : -amount);

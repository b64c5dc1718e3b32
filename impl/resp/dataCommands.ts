/**
 * # Commands that concern keys
 *
 * Each becomes one request of the service, which takes effect at one moment.
 */
import { LONGEST_LIST } from '../apps/messages.ts';
import type { Condition, Operation } from '../apps/storeMessages.ts';
import { after } from '../rsl/client/storeClient.ts';
import { matcherOf, prefixOf } from './glob.ts';
import {
  all,
  count,
  numberIn,
  one,
  provided,
  type Question,
  unexpected,
  valueIn,
} from './questions.ts';
import { Failure, OK, type Reply, wrongArity } from './replies.ts';
import { NO_CURSOR, type Scans } from './scans.ts';

/** The arity of a command has been checked before it is asked, so its first words are there. */
type GivenWords = readonly [name: Buffer, first: Buffer, second: Buffer, ...others: Buffer[]];

export interface DataCommand {
  /** As `commands.ts` reads it. */
  readonly syntax: string;
  readonly summary: string;
  readonly isWriting: boolean;
  ask(words: GivenWords, scans: Scans): Question | Failure;
}

type Definition = readonly [syntax: string, summary: string, ask: DataCommand['ask']];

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
  SCAN: [
    'cursor [MATCH pattern] [COUNT count] [TYPE type]',
    'Lists the keys, a part at a time. Begin with cursor 0, and end when you get 0',
    ([, cursor, ...options], scans) => scan(cursor, options, scans),
  ],
};

const remove: DataCommand['ask'] = ([, ...keys]) =>
  all(
    keys.map((key) => ({ type: 'delete', key })),
    (replies) => count(replies, ({ type }) => type === 'deleted'),
  );

const WRITING: Readonly<Record<string, Definition>> = {
  SET: [
    'key value [NX|XX] [GET] [KEEPTTL]',
    'Sets a key; with NX only if it is missing, with XX only if it exists. GET gives the value before',
    ([, key, value, ...options]) => set(key, value, options),
  ],
  GETSET: [
    'key value',
    'Sets a key, and gives the value before',
    ([, key, value]) => set(key, value, [Buffer.from('GET')]),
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
};

/** By name, in capitals. */
export const DATA_COMMANDS: Readonly<Record<string, DataCommand>> = Object.fromEntries(
  [READING, WRITING].flatMap((definitions) =>
    Object.entries(definitions).map(([name, [syntax, summary, ask]]) => [
      name,
      { syntax, summary, ask, isWriting: definitions === WRITING },
    ]),
  ),
);

const SYNTAX = new Failure('ERR syntax error');
const NO_EXPIRY = new Failure('ERR syntax error: keys of this service do not expire');
const NO_INTEGER = new Failure('ERR value is not an integer or out of range');

function set(key: Buffer, value: Buffer, options: readonly Buffer[]): Question | Failure {
  const names = new Set(options.map((option) => option.toString('latin1').toUpperCase()));
  const [nx, xx, get] = ['NX', 'XX', 'GET'].map((name) => names.delete(name));
  if (['EX', 'PX', 'EXAT', 'PXAT'].some((name) => names.has(name))) return NO_EXPIRY;
  names.delete('KEEPTTL'); // No key expires.
  if (names.size > 0 || (nx && xx)) return SYNTAX;
  const write: Operation = { type: 'set', key, value };
  const conditions: Condition[] = nx
    ? [{ type: 'missing', key }]
    : xx
      ? [{ type: 'exists', key }]
      : [];
  if (get) {
    const read: Operation = { type: 'get', key };
    const branches = { conditions, operations: [read, write], otherwise: [read] };
    return provided(branches, ([old]) => old && valueIn(old));
  }
  if (conditions.length === 0) return one(write, () => OK);
  return provided({ conditions, operations: [write] }, (_, holds) => (holds ? OK : undefined));
}

/** Sets all keys, or none if one of them exists. */
function setMissing(name: string, pairs: readonly Buffer[]): Question | Failure {
  const operations = setsOf(pairs);
  if (operations === undefined) return wrongArity(name);
  const conditions = operations.map(({ key }) => ({ type: 'missing', key }) as const);
  return provided({ conditions, operations }, (_, holds) => (holds ? 1 : 0));
}

/** Keys and values in turn; nothing if the last value is missing. */
function setsOf(pairs: readonly Buffer[]): readonly Operation[] | undefined {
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

/** A whole number of 64 bits, as Redis writes it. */
function integerIn(word: Buffer): bigint | undefined {
  const text = word.length > 20 ? '' : word.toString('latin1');
  if (!/^(?:0|-?[1-9]\d*)$/.test(text)) return undefined;
  const number = BigInt(text);
  return BigInt.asIntN(64, number) === number ? number : undefined;
}

/** How many keys a part of a scan has if the client does not say, and at most. */
const USUAL_COUNT = 10;
const MOST_COUNT = BigInt(LONGEST_LIST);

/** Longer patterns could take long for each key. */
const LONGEST_PATTERN = 256;

const UNKNOWN_CURSOR = new Failure(
  'ERR invalid cursor: this server does not know it, or no longer; begin again with SCAN 0',
);

function scan(cursor: Buffer, options: readonly Buffer[], scans: Scans): Question | Failure {
  const place = scans.find(cursor.toString('latin1'));
  if (place === undefined) return UNKNOWN_CURSOR;
  const given = scanOptionsIn(options);
  if (given instanceof Failure) return given;
  const { limit, pattern, type } = given;
  const prefix = prefixOf(pattern);
  const from = place.length === 0 ? prefix : place;
  const isWanted = matcherOf(pattern);
  return {
    request: { type: 'range', from, to: after(prefix), limit, keysOnly: true },
    answer(reply): Reply {
      if (reply.type !== 'entries') throw unexpected(reply);
      const keys = reply.entries.map(([key]) => key);
      const last = reply.more ? keys.at(-1) : undefined;
      const next = last === undefined ? NO_CURSOR : scans.keep(Buffer.concat([last, Buffer.of(0)]));
      return [next, type === 'string' ? keys.filter(isWanted) : []];
    },
  };
}

interface ScanOptions {
  readonly limit: number;
  readonly pattern: Uint8Array;
  /** Which type of keys is wanted. All have type `string`. */
  readonly type: string;
}

function scanOptionsIn(options: readonly Buffer[]): ScanOptions | Failure {
  let limit = USUAL_COUNT;
  let pattern = Buffer.from('*');
  let type = 'string';
  for (let at = 0; at < options.length; at += 2) {
    const [name, value] = [options[at]?.toString('latin1').toUpperCase(), options[at + 1]];
    if (value === undefined) return SYNTAX;
    if (name === 'COUNT') {
      const number = integerIn(value);
      if (number === undefined) return NO_INTEGER;
      if (number < 1n) return SYNTAX;
      limit = Number(number > MOST_COUNT ? MOST_COUNT : number);
    } else if (name === 'MATCH') {
      if (value.length > LONGEST_PATTERN) return new Failure('ERR the pattern is too long');
      pattern = Buffer.from(value);
    } else if (name === 'TYPE') {
      type = value.toString('latin1').toLowerCase();
    } else {
      return SYNTAX;
    }
  }
  return { limit, pattern, type };
}

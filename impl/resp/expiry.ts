/**
 * # Times to live
 *
 * A key's expiry is a remaining time. A point in time is converted to one with this server's wall clock, and is also kept
 * as the key's deadline; see `spec/apps/storeTime.ts`.
 */
import { MAX_TTL } from '../../spec/apps/storeMessages.ts';
import type { Expiry } from '../../spec/apps/storeTime.ts';
import type { Condition, StoreOperation } from '../store/machine/storeMessages.ts';
import { ErrorReply, MAX_ECHOED_BYTES, NOT_AN_INTEGER } from './replies.ts';
import { expectNumber, planOne, planTransaction, type RequestPlan } from './requestPlan.ts';
import { type CommandWords, type Options, parseInteger, toToken } from './words.ts';

interface TimeUnit {
  readonly name: string;
  readonly ms: number;
  readonly isAbsolute: boolean;
}

/** The time units, by their `SET` option. */
export const UNITS = {
  EX: { name: 'seconds', ms: 1000, isAbsolute: false },
  PX: { name: 'milliseconds', ms: 1, isAbsolute: false },
  EXAT: { name: 'unix-time-seconds', ms: 1000, isAbsolute: true },
  PXAT: { name: 'unix-time-milliseconds', ms: 1, isAbsolute: true },
} as const satisfies Readonly<Record<string, TimeUnit>>;

export const EXPIRY_SYNTAX = Object.entries(UNITS)
  .map(([token, { name }]) => `${token} ${name}`)
  .join('|');

/** Longer than every time to live. */
export const FOREVER = MAX_TTL + 1;

const invalidTime = (command: Buffer | string, reason = ''): ErrorReply =>
  new ErrorReply(`ERR invalid expire time in '${`${command}`.toLowerCase()}' command${reason}`);

/** The time to live of the result is 0 or less if the time has passed. */
export function expiryOf(
  command: Buffer | string,
  time: bigint | undefined,
  unit: TimeUnit,
): Expiry | ErrorReply {
  if (time === undefined) return NOT_AN_INTEGER;
  const ms = time * BigInt(unit.ms);
  const now = BigInt(Date.now());
  const deadline = unit.isAbsolute ? ms : ms + now;
  if ([ms, deadline].some((each) => each !== BigInt.asIntN(64, each))) return invalidTime(command);
  const ttl = Number(deadline - now);
  if (ttl > MAX_TTL) return invalidTime(command, ': a time to live is at most 100 years');
  return unit.isAbsolute ? { ttl, deadline: Number(deadline) } : { ttl };
}

/** A time that has passed deletes the key. */
export function expireOperation(key: Buffer, { ttl, deadline }: Expiry): StoreOperation {
  if (ttl <= 0) return { type: 'delete', key };
  return deadline === undefined
    ? { type: 'expire', key, ttl }
    : { type: 'expireAt', key, ttl, deadline };
}

export const EXPIRY_OPTIONS = Object.fromEntries(
  Object.keys(UNITS).map((token) => [token, 1] as const),
);

/** The expiry that the options of `SET` or `GETEX` give, if any. */
export function expiryIn(command: Buffer, options: Options): Expiry | ErrorReply | undefined {
  for (const [token, unit] of Object.entries(UNITS)) {
    if (!options.has(token)) continue;
    const time = parseInteger(options.get(token));
    return time !== undefined && time <= 0n ? invalidTime(command) : expiryOf(command, time, unit);
  }
  return undefined;
}

/** The options of `EXPIRE`, as conditions on the current time to live. A key without one never expires. */
const CONDITIONS: Readonly<Record<string, (key: Buffer, ttl: number) => Condition>> = {
  NX: (key) => ({ type: 'outlasts', key, ttl: FOREVER }),
  XX: (key) => ({ type: 'expiresWithin', key, ttl: FOREVER }),
  GT: (key, ttl) => ({ type: 'expiresWithin', key, ttl: Math.max(0, ttl) }),
  LT: (key, ttl) => ({ type: 'outlasts', key, ttl: Math.max(0, ttl + 1) }),
};

export function expire(
  [command, key, time, ...words]: CommandWords,
  unit: TimeUnit,
): RequestPlan | ErrorReply {
  const unknown = words.find((word) => !Object.hasOwn(CONDITIONS, toToken(word)));
  if (unknown !== undefined) {
    return new ErrorReply(
      `ERR Unsupported option ${unknown.toString('utf8', 0, MAX_ECHOED_BYTES)}`,
    );
  }
  const flags = new Set(words.map(toToken));
  if (flags.has('NX') && flags.size > 1) return incompatible('NX and XX, GT or LT');
  if (flags.has('GT') && flags.has('LT')) return incompatible('GT and LT');
  const expiry = expiryOf(command, parseInteger(time), unit);
  if (expiry instanceof ErrorReply) return expiry;
  const conditions = [...flags].flatMap((flag) => CONDITIONS[flag]?.(key, expiry.ttl) ?? []);
  return planTransaction({ conditions, operations: [expireOperation(key, expiry)] }, ([reply]) =>
    reply?.type === 'stored' || reply?.type === 'deleted' ? 1 : 0,
  );
}

const incompatible = (options: string): ErrorReply =>
  new ErrorReply(`ERR ${options} options at the same time are not compatible`);

export const timeLeft = (key: Buffer, { ms, isAbsolute }: TimeUnit): RequestPlan =>
  planOne({ type: 'ttl', key }, (reply) => {
    const remaining = Number(expectNumber(reply) ?? -2);
    return remaining < 0 ? remaining : Math.round((remaining + (isAbsolute ? Date.now() : 0)) / ms);
  });

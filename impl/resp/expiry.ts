/**
 * # Times to live
 *
 * The store only tracks a key's remaining time. Absolute times are converted with this server's wall clock when the
 * command is executed.
 */
import { MAX_TTL } from '../../spec/apps/storeMessages.ts';
import type { Condition, StoreOperation } from '../store/machine/storeMessages.ts';
import { ErrorReply, MAX_ECHOED_BYTES, NOT_AN_INTEGER } from './replies.ts';
import { expectNumber, planOne, planTransaction, type RequestPlan } from './requestPlan.ts';
import { type CommandWords, parseInteger, toToken } from './words.ts';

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

/** Converts a time to milliseconds from now. The result is 0 or less if the time has passed. */
export function ttlOf(
  command: Buffer | string,
  time: bigint | undefined,
  unit: TimeUnit,
): number | ErrorReply {
  if (time === undefined) return NOT_AN_INTEGER;
  const ms = time * BigInt(unit.ms);
  const now = BigInt(Date.now());
  const deadline = unit.isAbsolute ? ms : ms + now;
  if ([ms, deadline].some((each) => each !== BigInt.asIntN(64, each))) return invalidTime(command);
  const ttl = Number(deadline - now);
  return ttl > MAX_TTL ? invalidTime(command, ': a time to live is at most 100 years') : ttl;
}

/** A time that has passed deletes the key. */
export const expireOperation = (key: Buffer, ttl: number): StoreOperation =>
  ttl > 0 ? { type: 'expire', key, ttl } : { type: 'delete', key };

/**
 * Parses the options of `SET` and `GETEX`: flags, and either a time or `alternativeFlag`. Returns `undefined` on a
 * syntax error. If an option is repeated, the last one wins.
 */
export function parseSetOptions(
  command: Buffer,
  words: readonly Buffer[],
  knownFlags: readonly string[],
  alternativeFlag: string,
):
  | { readonly flags: ReadonlySet<string>; readonly ttl: number | ErrorReply | undefined }
  | undefined {
  const flags = new Set<string>();
  let ttl: number | ErrorReply | undefined;
  for (let i = 0; i < words.length; i++) {
    const token = toToken(words[i]);
    flags.add(token);
    if (token === alternativeFlag || knownFlags.includes(token)) continue;
    if (!Object.hasOwn(UNITS, token) || ++i === words.length) return undefined;
    const time = parseInteger(words[i]);
    const unit = UNITS[token as keyof typeof UNITS];
    ttl = time !== undefined && time <= 0n ? invalidTime(command) : ttlOf(command, time, unit);
  }
  const times = [...flags].filter((flag) => !knownFlags.includes(flag));
  return times.length > 1 ? undefined : { flags, ttl };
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
  const ttl = ttlOf(command, parseInteger(time), unit);
  if (ttl instanceof ErrorReply) return ttl;
  const conditions = [...flags].flatMap((flag) => CONDITIONS[flag]?.(key, ttl) ?? []);
  return planTransaction({ conditions, operations: [expireOperation(key, ttl)] }, ([reply]) =>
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

/**
 * # Times to live
 *
 * The store knows only how long a key has left. A point in time is converted by this server's wall clock, when the
 * command is executed.
 */
import { MAX_TTL } from '../../spec/apps/storeMessages.ts';
import type { Condition, StoreOperation } from '../apps/storeMessages.ts';
import { numberIn, one, provided, type Question } from './questions.ts';
import { Failure, MOST_TOLD, NO_INTEGER } from './replies.ts';
import { type GivenWords, integerIn, tokenIn } from './words.ts';

interface Unit {
  readonly name: string;
  readonly ms: number;
  readonly isAbsolute: boolean;
}

/** The ways to give a time, by their options of `SET`. */
export const UNITS = {
  EX: { name: 'seconds', ms: 1000, isAbsolute: false },
  PX: { name: 'milliseconds', ms: 1, isAbsolute: false },
  EXAT: { name: 'unix-time-seconds', ms: 1000, isAbsolute: true },
  PXAT: { name: 'unix-time-milliseconds', ms: 1, isAbsolute: true },
} as const satisfies Readonly<Record<string, Unit>>;

export const EXPIRY_SYNTAX = Object.entries(UNITS)
  .map(([token, { name }]) => `${token} ${name}`)
  .join('|');

/** Longer than every time to live. */
export const FOREVER = MAX_TTL + 1;

const invalidTime = (command: Buffer | string, reason = ''): Failure =>
  new Failure(`ERR invalid expire time in '${`${command}`.toLowerCase()}' command${reason}`);

/** A time as milliseconds from now. It is 0 or less if the time has passed. */
export function ttlOf(
  command: Buffer | string,
  time: bigint | undefined,
  unit: Unit,
): number | Failure {
  if (time === undefined) return NO_INTEGER;
  const [ms, now] = [time * BigInt(unit.ms), BigInt(Date.now())];
  const deadline = unit.isAbsolute ? ms : ms + now;
  if ([ms, deadline].some((each) => each !== BigInt.asIntN(64, each))) return invalidTime(command);
  const ttl = Number(deadline - now);
  return ttl > MAX_TTL ? invalidTime(command, ': a time to live is at most 100 years') : ttl;
}

/** A time that has passed deletes the key. */
export const expiring = (key: Buffer, ttl: number): StoreOperation =>
  ttl > 0 ? { type: 'expire', key, ttl } : { type: 'delete', key };

/**
 * The options of `SET` and `GETEX`: flags, and either a time or the flag `instead`. Gives nothing for a syntax error.
 * An option may be repeated; the last time counts.
 */
export function optionsIn(
  command: Buffer,
  words: readonly Buffer[],
  known: readonly string[],
  instead: string,
): { readonly flags: ReadonlySet<string>; readonly ttl: number | Failure | undefined } | undefined {
  const flags = new Set<string>();
  let ttl: number | Failure | undefined;
  for (let at = 0; at < words.length; at++) {
    const token = tokenIn(words[at]);
    flags.add(token);
    if (token === instead || known.includes(token)) continue;
    if (!Object.hasOwn(UNITS, token) || ++at === words.length) return undefined;
    const time = integerIn(words[at]);
    const unit = UNITS[token as keyof typeof UNITS];
    ttl = time !== undefined && time <= 0n ? invalidTime(command) : ttlOf(command, time, unit);
  }
  const times = [...flags].filter((flag) => !known.includes(flag));
  return times.length > 1 ? undefined : { flags, ttl };
}

/** The options of `EXPIRE`, as conditions on the present time to live. A key without one counts as lasting for ever. */
const CONDITIONS: Readonly<Record<string, (key: Buffer, ttl: number) => Condition>> = {
  NX: (key) => ({ type: 'outlasts', key, ttl: FOREVER }),
  XX: (key) => ({ type: 'expiresWithin', key, ttl: FOREVER }),
  GT: (key, ttl) => ({ type: 'expiresWithin', key, ttl: Math.max(0, ttl) }),
  LT: (key, ttl) => ({ type: 'outlasts', key, ttl: Math.max(0, ttl + 1) }),
};

export function expire([command, key, time, ...words]: GivenWords, unit: Unit): Question | Failure {
  const unknown = words.find((word) => !Object.hasOwn(CONDITIONS, tokenIn(word)));
  if (unknown !== undefined) {
    return new Failure(`ERR Unsupported option ${unknown.toString('utf8', 0, MOST_TOLD)}`);
  }
  const flags = new Set(words.map(tokenIn));
  if (flags.has('NX') && flags.size > 1) return incompatible('NX and XX, GT or LT');
  if (flags.has('GT') && flags.has('LT')) return incompatible('GT and LT');
  const ttl = ttlOf(command, integerIn(time), unit);
  if (ttl instanceof Failure) return ttl;
  const conditions = [...flags].flatMap((flag) => CONDITIONS[flag]?.(key, ttl) ?? []);
  return provided({ conditions, operations: [expiring(key, ttl)] }, ([reply]) =>
    reply?.type === 'stored' || reply?.type === 'deleted' ? 1 : 0,
  );
}

const incompatible = (options: string): Failure =>
  new Failure(`ERR ${options} options at the same time are not compatible`);

export const timeLeft = (key: Buffer, { ms, isAbsolute }: Unit): Question =>
  one({ type: 'ttl', key }, (reply) => {
    const left = Number(numberIn(reply) ?? -2);
    return left < 0 ? left : Math.round((left + (isAbsolute ? Date.now() : 0)) / ms);
  });

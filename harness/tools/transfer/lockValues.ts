/**
 * # Recognising the keys of locks
 *
 * The store does not mark a lock: it is a key with a time to live, whose value identifies the holder. An import skips an
 * entry with such a value if the lock is held again. Any other entry for that key is an error.
 */
import { isLockValue } from '../../../impl/store/client/lock.ts';

/** A UUID of version 1, without hyphens. The groups are the low, middle and high digits of its time. */
const REDIS_PY_TOKEN = /^([\da-f]{8})([\da-f]{4})1([\da-f]{3})[89ab][\da-f]{15}$/;
const TOKEN_BYTES = 32;

const UUID_EPOCH_MS = Date.UTC(1582, 9, 15);
const UUID_TICKS_PER_MS = 10_000;

/** One hash in 64 has the pattern of a token, but only one in 100,000 also has a time within a year of now. */
const MAX_TOKEN_AGE_MS = 365 * 86_400_000;

/** True for the value of a lock of `StoreClient`, or of redis-py. `now` is in milliseconds since 1970. */
export const namesHolder = (value: Buffer, now = Date.now()): boolean =>
  isLockValue(value) || isRedisPyToken(value, now);

function isRedisPyToken(value: Buffer, now: number): boolean {
  const match = value.length === TOKEN_BYTES && REDIS_PY_TOKEN.exec(value.toString('latin1'));
  if (!match) return false;
  const [, low, middle, high] = match;
  const time = UUID_EPOCH_MS + Number(`0x${high}${middle}${low}`) / UUID_TICKS_PER_MS;
  return Math.abs(now - time) < MAX_TOKEN_AGE_MS;
}
